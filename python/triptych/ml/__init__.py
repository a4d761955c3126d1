"""MLlib's estimators, trained by Triptych: change ``pyspark.ml`` to ``triptych.ml``."""
import sys

from triptych.ml import classification, recommendation, regression
from triptych.ml._incremental import IncrementalLearner
from triptych.ml._mode import ModeParams

__all__ = ["IncrementalLearner", "ModeParams", "classification", "recommendation", "regression"]

# PySpark looks for the Python class of a saved estimator under the name of its Java class.
for _module in (classification, recommendation, regression):
    sys.modules["dev." + _module.__name__] = _module
