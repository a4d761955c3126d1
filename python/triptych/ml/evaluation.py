"""PySpark's evaluators, with a weighted R² that does not depend on the unit of the weights."""

from typing import TYPE_CHECKING

from pyspark.ml import evaluation as _mllib
from pyspark.sql import DataFrame, functions

from triptych.ml._fallback import inherit_names


class RegressionEvaluator(_mllib.RegressionEvaluator):
    """MLlib's evaluator, whose own R² takes the sum of the weights for a number of rows."""

    __module__ = _mllib.__name__  # PySpark derives the name of the Java class from it.

    def _evaluate(self, dataset: DataFrame) -> float:
        return _evaluate(self, dataset)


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
