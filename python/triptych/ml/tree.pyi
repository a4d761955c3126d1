from pyspark.ml.tree import *
