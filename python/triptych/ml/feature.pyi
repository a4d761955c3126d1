from pyspark.ml.feature import *
