"""A PySpark job that knows nothing of Triptych."""

import sys

from pyspark.ml.classification import LogisticRegression
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
rows = spark.read.format("libsvm").load("s3a://bucket/clicks.libsvm")
model = LogisticRegression(regParam=0.001).fit(rows)
model.save(sys.argv[1])
print("accuracy:", model.evaluate(rows).accuracy)
spark.stop()
