from pyspark.ml.image import *
