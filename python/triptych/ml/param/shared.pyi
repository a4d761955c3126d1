from pyspark.ml.param.shared import *
