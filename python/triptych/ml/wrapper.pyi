from pyspark.ml.wrapper import *
