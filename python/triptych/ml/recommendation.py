"""Recommenders. Each takes the params of PySpark's class of the same name, and those of ``ModeParams``."""
from typing import TYPE_CHECKING

from pyspark.ml import recommendation as _mllib

from triptych.ml._fallback import inherit_names
from triptych.ml._incremental import Incremental
from triptych.ml._initial import InitialModel
from triptych.ml._mode import ModeParams

_JAVA_PACKAGE = "dev.triptych.ml.recommendation"


class ALS(ModeParams, Incremental, InitialModel, _mllib.ALS):
    """Matrix factorization of ratings; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE
    _MODEL = _mllib.ALSModel
    _PLANNED = (*ModeParams._PLANNED, "maxIter", "regParam")


inherit_names(__name__)
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.recommendation import *  # type: ignore[assignment]  # noqa: F403
