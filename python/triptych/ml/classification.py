"""Classifiers. Each takes the params of PySpark's class of the same name, and those of ``ModeParams``."""
from typing import TYPE_CHECKING

from pyspark.ml import classification as _mllib

from triptych.ml import _embedding
from triptych.ml._fallback import inherit_names
from triptych.ml._incremental import Incremental
from triptych.ml._initial import InitialModel
from triptych.ml._mode import ModeParams

_JAVA_PACKAGE = "dev.triptych.ml.classification"


class LogisticRegression(ModeParams, Incremental, InitialModel, _mllib.LogisticRegression):
    """Logistic regression, binary or multinomial; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.LogisticRegressionModel


class LinearSVC(ModeParams, Incremental, InitialModel, _mllib.LinearSVC):
    """A linear support vector machine; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.LinearSVCModel


class FMClassifier(ModeParams, Incremental, InitialModel, _mllib.FMClassifier):
    """A factorization machine for two classes; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.FMClassificationModel
    _PLANNED = (*ModeParams._PLANNED, "regParam")


class MultilayerPerceptronClassifier(ModeParams, InitialModel, _mllib.MultilayerPerceptronClassifier):
    """A small neural network; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.MultilayerPerceptronClassificationModel


class EmbeddingClassificationModel(_embedding.EmbeddingModel, _embedding.ClassColumns):
    """The model of an ``EmbeddingClassifier``. Its score is the log odds of class 1."""

    __module__ = _JAVA_PACKAGE


class EmbeddingClassifier(_embedding.EmbeddingEstimator, _embedding.ClassColumns):
    """Predicts the labels 0 and 1 from the raw IDs in ``idCols``, with a factorization machine."""

    __module__ = _JAVA_PACKAGE
    _MODEL = EmbeddingClassificationModel


inherit_names(__name__, extra=["EmbeddingClassificationModel", "EmbeddingClassifier"])
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.classification import *  # type: ignore[assignment]  # noqa: F403
