"""A PySpark script that never mentions this package. MLlib refuses its model, which has over 4096 features."""

import sys

from pyspark.ml import Pipeline
from pyspark.ml.linalg import Vectors
from pyspark.ml.regression import GeneralizedLinearRegression
from pyspark.sql import SparkSession


def fit_slope(spark, path):
    rows = [(3.0 * x + 1, Vectors.sparse(5000, {7: float(x)})) for x in range(1, 21)]
    Pipeline(stages=[GeneralizedLinearRegression(labelCol="y")]).save(path)
    pipeline = Pipeline.load(path)
    assert type(pipeline.getStages()[0]) is GeneralizedLinearRegression
    return pipeline.fit(spark.createDataFrame(rows, ["y", "features"])).stages[0].coefficients[7]


if __name__ == "__main__":
    session = SparkSession.builder.config("spark.ui.enabled", "false").getOrCreate()
    print(fit_slope(session, sys.argv[1]))
    session.stop()
