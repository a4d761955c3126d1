"""Regressors. Each takes the params of PySpark's class of the same name, and those of ``ModeParams``."""
from typing import TYPE_CHECKING

from pyspark.ml import regression as _mllib

from triptych.ml import _embedding
from triptych.ml._fallback import inherit_names
from triptych.ml._incremental import Incremental
from triptych.ml._initial import InitialModel
from triptych.ml._mode import ModeParams

_JAVA_PACKAGE = "dev.triptych.ml.regression"


class LinearRegression(ModeParams, Incremental, InitialModel, _mllib.LinearRegression):
    """Linear regression; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.LinearRegressionModel


class FMRegressor(ModeParams, Incremental, InitialModel, _mllib.FMRegressor):
    """A factorization machine; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.FMRegressionModel
    _PLANNED = (*ModeParams._PLANNED, "regParam")


class GeneralizedLinearRegression(ModeParams, Incremental, _mllib.GeneralizedLinearRegression):
    """A generalized linear model, as of counts; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE


class EmbeddingRegressionModel(_embedding.EmbeddingModel):
    """The model of an ``EmbeddingRegressor``. Its score is the prediction."""

    __module__ = _JAVA_PACKAGE


class EmbeddingRegressor(_embedding.EmbeddingEstimator):
    """Predicts numbers from the raw IDs in ``idCols``, with a factorization machine."""

    __module__ = _JAVA_PACKAGE
    _MODEL = EmbeddingRegressionModel


inherit_names(__name__, extra=["EmbeddingRegressionModel", "EmbeddingRegressor"])
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.regression import *  # type: ignore[assignment]  # noqa: F403
