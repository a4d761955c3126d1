from pyspark.ml.base import *
