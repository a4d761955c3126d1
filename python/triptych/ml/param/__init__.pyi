from pyspark.ml.param import *
