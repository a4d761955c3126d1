"""Recommendations from any ``ALSModel``."""

from __future__ import annotations

from pyspark.ml.recommendation import ALS, ALSModel
from pyspark.sql import DataFrame

from triptych._classic import classic_session


def recommend(
    model: ALSModel,
    top: int = 10,
    seen: DataFrame | None = None,
    users: DataFrame | None = None,
    items: DataFrame | None = None,
    history: DataFrame | None = None,
    estimator: ALS | None = None,
) -> DataFrame:
    """Each user's best items, one per row: the model's user and item columns, ``rank`` from 1, and ``score``.

    seen : rows with the model's user and item columns, such as the training data; these pairs are left out
    users : rows with the model's user column (default: all users of the model). Unknown users get the most
        popular items of ``seen`` without a score, or nothing without ``seen``
    items : rows with the model's item column; only these are recommended
    history : rows like the training data. Their users are solved for with the items fixed, and get lists without
        these items
    estimator : the ``ALS`` that fitted the model; ``history`` needs it if the model was loaded
    """
    if not isinstance(model, ALSModel):
        raise TypeError(f"model: expected an ALSModel, got {type(model).__name__}")
    spark = classic_session("recommend", "use the model's recommendForAllUsers or recommendForUserSubset")
    java = spark._jvm.dev.triptych.ml.recommendation.Recommender
    model._transfer_params_to_java()
    factors = model._java_obj
    if history is not None:
        factors = java.ofHistory(factors, history._jdf, None if estimator is None else estimator._to_java())
        pairs = history.select(model.getUserCol(), model.getItemCol())
        seen = pairs if seen is None else pairs.union(seen.select(*pairs.columns))
        users = history if users is None else users
    tables = (None if table is None else table._jdf for table in (seen, users, items))
    return DataFrame(java.recommend(factors, top, *tables), spark)
