"""Feature stages. ``Word2Vec`` takes the params of PySpark's class, and those of ``ModeParams``."""

from typing import TYPE_CHECKING

from pyspark.ml import feature as _mllib

from triptych.ml._fallback import inherit_names
from triptych.ml._mode import ModeParams

_JAVA_PACKAGE = "dev.triptych.ml.feature"


class Word2Vec(ModeParams, _mllib.Word2Vec):
    """Skip-gram embeddings of words or items; ``fit`` returns PySpark's own model."""

    __module__ = _JAVA_PACKAGE


inherit_names(__name__)
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.feature import *  # type: ignore[assignment, unused-ignore]
