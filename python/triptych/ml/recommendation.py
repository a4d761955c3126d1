"""Recommenders. Each takes the params of PySpark's class of the same name, and those of ``ModeParams``."""
from typing import TYPE_CHECKING

from pyspark.ml import recommendation as _mllib
from pyspark.ml.param import TypeConverters

from triptych.ml._declared import _param
from triptych.ml._fallback import inherit_names
from triptych.ml._incremental import Incremental
from triptych.ml._initial import InitialModel
from triptych.ml._mode import ModeParams

_JAVA_PACKAGE = "dev.triptych.ml.recommendation"


class ALS(ModeParams, Incremental, InitialModel, _mllib.ALS):
    """Matrix factorization of ratings; ``fit`` returns PySpark's own model.

    biases : whether the model of explicit ratings has the mean and a bias for each user and item, in two
        further factors; by default it has in every mode, unless regParam is set or the ratings are few
    """

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.ALSModel
    _PLANNED = (*ModeParams._PLANNED, "regParam")

    biases = _param("biases", TypeConverters.toBoolean, "whether users and items have biases")

    def setBiases(self, value: bool) -> "ALS":
        """Sets whether users and items have biases."""
        return self._set(biases=value)

    def getBiases(self) -> bool:
        """Returns whether users and items have biases, if that was set."""
        return bool(self.getOrDefault(self.biases))


inherit_names(__name__)
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.recommendation import *  # type: ignore[assignment]  # noqa: F403
