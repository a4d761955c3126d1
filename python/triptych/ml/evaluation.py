"""PySpark's evaluators, with a weighted R² that does not depend on the weights' unit, and one for recommendations."""

from typing import TYPE_CHECKING

from pyspark.ml import evaluation as _mllib
from pyspark.ml.param import TypeConverters
from pyspark.ml.recommendation import ALSModel
from pyspark.ml.util import JavaMLReadable, JavaMLWritable
from pyspark.sql import DataFrame, functions

from triptych._classic import classic_session
from triptych.ml._declared import _param
from triptych.ml._fallback import inherit_names


class RegressionEvaluator(_mllib.RegressionEvaluator):
    """MLlib's evaluator, whose own R² takes the sum of the weights for a number of rows."""

    __module__ = _mllib.__name__  # PySpark derives the name of the Java class from it.

    def _evaluate(self, dataset: DataFrame) -> float:
        return _evaluate(self, dataset)


class RecommendationEvaluator(_mllib.JavaEvaluator, JavaMLReadable["RecommendationEvaluator"], JavaMLWritable):
    """Scores the lists of an ``ALSModel``, without each user's training items. Triptych's validators accept it."""

    __module__ = "dev.triptych.ml.evaluation"

    metricName = _param("metricName", TypeConverters.toString, "ndcg, precision or recall")
    k = _param("k", TypeConverters.toInt, "length of each list (>= 1)")

    def __init__(self, *, metricName: str = "ndcg", k: int = 10) -> None:
        super().__init__()
        classic_session("RecommendationEvaluator", "run the search with spark-submit")
        self._java_obj = self._new_java_obj("dev.triptych.ml.evaluation.RecommendationEvaluator", self.uid)
        self._set(metricName=metricName, k=k)

    def evaluateModel(self, model: ALSModel, training: DataFrame, test: DataFrame) -> float:
        """Returns the mean over the users with new items in the test rows. Unknown users get the most popular items."""
        if not isinstance(model, ALSModel):
            raise TypeError(f"model: expected an ALSModel, got {type(model).__name__}")
        self._transfer_params_to_java()
        model._transfer_params_to_java()
        return float(self._call_java("evaluateModel", model._java_obj, training, test))


def _evaluate(evaluator: _mllib.RegressionEvaluator, rows: DataFrame) -> float:
    if evaluator.getMetricName() == "r2" and evaluator.isSet("weightCol") and evaluator.getWeightCol():
        # MLlib's R² is right if the sum of the weights equals that of their squares.
        weight = functions.col(evaluator.getWeightCol()).cast("double")
        [(unit,)] = rows.select(functions.try_divide(functions.sum(weight * weight), functions.sum(weight))).collect()
        evaluator = evaluator.copy().setWeightCol(f"{evaluator.uid}_weight")
        rows = rows.withColumn(evaluator.getWeightCol(), weight / (unit or 1.0))
    return float(_mllib.JavaEvaluator._evaluate(evaluator, rows))


inherit_names(__name__)
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.evaluation import *  # type: ignore[assignment, unused-ignore]
