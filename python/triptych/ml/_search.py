"""Runs the fits of a validator in the JVM's ``Search``."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
from pyspark.ml import Pipeline
from pyspark.ml.evaluation import JavaEvaluator
from pyspark.ml.param import Params
from pyspark.ml.wrapper import JavaEstimator, JavaParams, JavaTransformer
from pyspark.sql import DataFrame
from pyspark.sql.utils import is_remote

from triptych import _jar
from triptych.ml._mode import _NO_JAR, ModeParams
from triptych.ml._shared import close_in_jvm

# The implementations that only call the JVM.
_FORWARDING = {
    "_fit": (JavaEstimator._fit, ModeParams._fit),
    "_transform": (JavaTransformer._transform,),
    "_evaluate": (JavaEvaluator._evaluate,),
}


def _stages(estimator: Any) -> list[Any]:
    return list(estimator.getStages()) if type(estimator) is Pipeline else [estimator]


def _is_wrapper(stage: Any) -> bool:
    """Returns whether a stage or evaluator has no Python code of its own, which the JVM would skip."""
    kind = type(stage)
    return (
        isinstance(stage, JavaParams)
        and kind.__module__.startswith(("pyspark.ml.", "dev.triptych.ml."))
        and any(getattr(kind, name, None) in known for name, known in _FORWARDING.items())
    )


def runs_in_jvm(validator: Any) -> bool:
    """Returns whether the JVM can evaluate the validator's grid. Otherwise PySpark's own code must."""
    grid = validator.getEstimatorParamMaps()
    stages = _stages(validator.getEstimator())
    owners = {stage.uid for stage in stages if isinstance(stage, Params)}
    return (
        not is_remote()
        and len(grid) > 0
        and validator.getParallelism() > 0
        and all(map(_is_wrapper, [*stages, validator.getEvaluator()]))
        and all(
            getattr(param, "parent", None) in owners and value is not None and not isinstance(value, Params)
            for params in grid
            for param, value in params.items()
        )
    )


def _java_params(stages: Sequence[Any], params: dict[Any, Any]) -> Any:
    java_params = JavaParams._empty_java_param_map()
    for param, value in params.items():
        owner = next(stage for stage in stages if stage.uid == param.parent)
        java_params.put([owner._make_java_param_pair(param, param.typeConverter(value))])
    return java_params


class Search:
    """An open search.

    rows : the cached dataset, from which to make the folds
    """

    def __init__(self, validator: Any, java_search: Any, dataset: DataFrame) -> None:
        self._validator = validator
        self._java = java_search
        self.rows = DataFrame(java_search.cache(dataset._jdf), dataset.sparkSession)

    def evaluate(self, training: DataFrame, validation: DataFrame) -> list[float]:
        """Fits all candidates on the next fold, and returns their metrics."""
        return list(self._java.evaluate(training._jdf, validation._jdf))

    def models(self, fold: int) -> list[Any]:
        """Returns the models of an evaluated fold, with ``collectSubModels``."""
        return [JavaParams._from_java(model) for model in self._java.models(fold)]

    def fit_best(self, metrics: Sequence[float]) -> Any:
        """Fits the best candidate on all rows."""
        choose = np.argmax if self._validator.getEvaluator().isLargerBetter() else np.argmin
        best = int(choose(metrics))
        self._java.reportChoice(best, float(metrics[best]))
        return self._validator.getEstimator().fit(self.rows, self._validator.getEstimatorParamMaps()[best])


@contextlib.contextmanager
def open_search(validator: Any, dataset: DataFrame, num_folds: int) -> Iterator[Search]:
    """Starts a search. Leaving the context cancels its fits, also after Ctrl-C, and releases its caches."""
    _jar.attach()
    estimator = validator.getEstimator()
    session: Any = dataset.sparkSession
    arguments = (
        validator.uid,
        session._jsparkSession,
        estimator._to_java(),
        [_java_params(_stages(estimator), params) for params in validator.getEstimatorParamMaps()],
        validator.getEvaluator()._to_java(),
        num_folds,
        validator.getParallelism(),
        validator.getCollectSubModels(),
    )
    try:
        java_search = session._jvm.dev.triptych.ml.tuning.Search(*arguments)
    except TypeError as e:
        raise RuntimeError(_NO_JAR) from e
    try:
        yield Search(validator, java_search, dataset)
    finally:
        close_in_jvm(java_search)
