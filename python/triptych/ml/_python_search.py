"""Evaluates a grid with PySpark's own calls, where the JVM's ``Search`` cannot run.

A Spark Connect client has no JVM, so these metrics are those of MLlib's evaluators, on input for which they are right.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Iterator
from multiprocessing.pool import ThreadPool
from typing import Any

from pyspark.ml import PipelineModel, util
from pyspark.ml.evaluation import BinaryClassificationEvaluator, MulticlassClassificationEvaluator, RegressionEvaluator
from pyspark.ml.functions import vector_to_array
from pyspark.ml.linalg import VectorUDT
from pyspark.ml.recommendation import ALSModel
from pyspark.sql import Column, DataFrame, functions
from pyspark.sql.types import NumericType
from pyspark.util import inheritable_thread_target

from triptych.ml import evaluation


class PythonSearch:
    """Has the methods of ``JvmSearch``."""

    def __init__(self, validator: Any, dataset: DataFrame) -> None:
        self.rows = dataset
        self._validator = validator
        self._models: list[list[Any]] = []

    def evaluate(self, training: DataFrame, validation: DataFrame) -> list[float] | None:
        """Fits all candidates on the next fold, and returns their metrics, or None if its rows define none."""
        grid = self._validator.getEstimatorParamMaps()
        metrics: list[float | None] = [None] * len(grid)
        models: list[Any] = [None] * len(grid)
        with _cached(training) as training_rows, _cached(validation) as validation_rows:
            fits = self._validator.getEstimator().fitMultiple(training_rows, grid)

            def fit_next(_: object) -> None:
                index, model = next(fits)
                evaluator = self._validator.getEvaluator()
                if isinstance(evaluator, evaluation.RecommendationEvaluator):
                    metrics[index] = _list_metric(evaluator, model, training_rows, validation_rows)
                else:
                    predictions = model.transform(validation_rows, grid[index])
                    metrics[index] = _metric(evaluator, _known_pairs(model, evaluator, predictions))
                if self._validator.getCollectSubModels():
                    models[index] = model

            in_session: Callable[..., Any] = inheritable_thread_target(training.sparkSession)
            with ThreadPool(min(self._validator.getParallelism(), len(grid))) as pool:
                list(pool.imap_unordered(in_session(fit_next), grid))
        self._models.append(models)
        if all(metric is None for metric in metrics):
            return None
        return [math.nan if metric is None else metric for metric in metrics]

    def models(self, fold: int) -> list[Any]:
        """Returns the models of an evaluated fold, with ``collectSubModels``."""
        return self._models[fold]

    def report_choice(self, candidate: int, metric: float) -> None:
        """Reports nothing, like PySpark's validators."""


@contextlib.contextmanager
def _persisted(rows: DataFrame) -> Iterator[DataFrame]:
    try:
        yield rows.cache()
    finally:
        rows.unpersist()


# After Spark 4.0, PySpark can keep the folds in files instead.
_cached = getattr(util, "_cache_spark_dataset", _persisted)


def _list_metric(evaluator: Any, model: Any, training: DataFrame, validation: DataFrame) -> float | None:
    """Scores the first ``ALSModel`` of a pipeline on the output of the stages before it."""
    for stage in model.stages if isinstance(model, PipelineModel) else [model]:
        if isinstance(stage, ALSModel):
            metric = float(evaluator.evaluateModel(stage, training, validation))
            return None if math.isnan(metric) else metric
        training, validation = stage.transform(training), stage.transform(validation)
    raise ValueError("evaluator: RecommendationEvaluator expects ALS as the last estimator")


def _known_pairs(model: Any, evaluator: Any, predictions: DataFrame) -> DataFrame:
    """Drops the rows for which a recommender has predicted NaN, unless a later stage has replaced it."""
    if isinstance(model, PipelineModel):
        for stage in model.stages:
            predictions = _known_pairs(stage, evaluator, predictions)
    elif isinstance(model, ALSModel):
        read = [evaluator.getOrDefault(p) for p in ("predictionCol", "rawPredictionCol") if evaluator.hasParam(p)]
        name = read[0] if read else model.getPredictionCol()
        if name in predictions.columns and isinstance(predictions.schema[name].dataType, NumericType):
            return predictions.filter(~functions.isnan(name))
    return predictions


def _metric(evaluator: Any, predictions: DataFrame) -> float | None:
    """Returns None if the labels and weights leave the metric undefined, and NaN if the predictions do."""
    kinds = (BinaryClassificationEvaluator, MulticlassClassificationEvaluator, RegressionEvaluator)
    if type(evaluator) not in (*kinds, evaluation.RegressionEvaluator):
        return float(evaluator.evaluate(predictions))
    evaluator = evaluator.copy()
    is_weighted = evaluator.isSet("weightCol") and evaluator.getWeightCol() != ""
    weight = functions.col(evaluator.getWeightCol()).cast("double") if is_weighted else functions.lit(1.0)
    label = functions.col(evaluator.getLabelCol()).cast("double")
    rows = predictions.filter(~weight.eqNullSafe(0))
    is_area = isinstance(evaluator, BinaryClassificationEvaluator)
    [(is_defined, has_nan)] = rows.select(
        (functions.count("*") > 0) & _is_defined(evaluator, label),
        functions.bool_or(functions.isnan(_score(rows, evaluator.getRawPredictionCol()) if is_area else label)),
    ).collect()
    if has_nan:
        return math.nan
    if not is_defined:
        return None
    if is_area and not evaluator.isSet("numBins"):
        evaluator.setNumBins(0)  # The default bins can put all rare positives into the first one.
    return evaluation._evaluate(evaluator, rows)


def _is_defined(evaluator: Any, label: Column) -> Column:
    """Returns the aggregate that says whether some labels suffice for the metric."""
    name = evaluator.getMetricName()
    lowest, highest = functions.min(label), functions.max(label)
    conditions = [
        (name.startswith("areaUnder"), highest > 0.5),
        (name == "areaUnderROC", lowest <= 0.5),
        (name == "r2" and not evaluator.getThroughOrigin(), lowest < highest),
        ("falsepositiverate" in name.lower(), lowest < highest),
    ]
    is_defined = functions.bool_or(label == evaluator.getMetricLabel()) if "ByLabel" in name else functions.lit(True)
    for applies, condition in conditions:
        if applies:
            is_defined &= condition
    return is_defined


def _score(rows: DataFrame, name: str) -> Column:
    column = functions.col(name)
    return vector_to_array(column)[1] if isinstance(rows.select(column).schema[0].dataType, VectorUDT) else column
