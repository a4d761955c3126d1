from pyspark.ml.clustering import *
