"""MLlib's estimators, trained by Triptych: change ``pyspark.ml`` to ``triptych.ml``."""
import sys
from typing import TYPE_CHECKING

from triptych.ml import _fallback, classification, feature, recommendation, regression, tuning
from triptych.ml._incremental import IncrementalLearner as IncrementalLearner
from triptych.ml._mode import ModeParams as ModeParams

if TYPE_CHECKING:  # A star import would hide Triptych's modules behind PySpark's.
    from pyspark.ml import Estimator as Estimator
    from pyspark.ml import Model as Model
    from pyspark.ml import Pipeline as Pipeline
    from pyspark.ml import PipelineModel as PipelineModel
    from pyspark.ml import PredictionModel as PredictionModel
    from pyspark.ml import Predictor as Predictor
    from pyspark.ml import TorchDistributor as TorchDistributor
    from pyspark.ml import Transformer as Transformer
    from pyspark.ml import UnaryTransformer as UnaryTransformer

_fallback.inherit_names(__name__, extra=["IncrementalLearner", "ModeParams"])

# PySpark looks for the Python class of a saved estimator under the name of its Java class.
for _module in (classification, feature, recommendation, regression, tuning):
    sys.modules["dev." + _module.__name__] = _module
