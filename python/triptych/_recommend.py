"""Recommendations from any ``ALSModel``."""

from __future__ import annotations

from pyspark.ml.recommendation import ALSModel
from pyspark.sql import DataFrame

from triptych._classic import classic_session


def recommend(
    model: ALSModel, top: int = 10, seen: DataFrame | None = None, users: DataFrame | None = None
) -> DataFrame:
    """Each user's best items, one per row: the model's user and item columns, ``rank`` from 1, and ``score``.

    seen : rows with the model's user and item columns, such as the training data; these pairs are left out
    users : rows with the model's user column (default: all users of the model). Unknown users get the most
        popular items of ``seen`` without a score, or nothing without ``seen``
    """
    if not isinstance(model, ALSModel):
        raise TypeError(f"model: expected an ALSModel, got {type(model).__name__}")
    spark = classic_session("recommend", "use the model's recommendForAllUsers or recommendForUserSubset")
    java = spark._jvm.dev.triptych.ml.recommendation.Recommender
    model._transfer_params_to_java()
    tables = (None if table is None else table._jdf for table in (seen, users))
    return DataFrame(java.recommend(model._java_obj, top, *tables), spark)
