"""One Spark session for all tests: classic, or Spark Connect with SPARK_REMOTE=local[4]."""
import os

import pytest
from pyspark.ml.feature import VectorAssembler
from pyspark.sql import SparkSession

import triptych

REMOTE = "SPARK_REMOTE" in os.environ
classic_only = pytest.mark.skipif(REMOTE, reason="needs the driver's JVM, which Spark Connect hides")


@pytest.fixture(scope="session")
def spark():
    builder = SparkSession.builder.config("spark.ui.enabled", "false").config("spark.sql.shuffle.partitions", "4")
    session = triptych.session(builder if REMOTE else builder.master("local[4]"))
    yield session
    session.stop()


@pytest.fixture(scope="session")
def data(spark):
    """400 rows of two classes that a line tells apart."""
    rows = spark.range(400).selectExpr(
        "double(id % 2) AS label", "label * 2 - 1 + (id % 7) / 10 AS x", "(id % 3) / 3 AS y"
    )
    return VectorAssembler(inputCols=["x", "y"], outputCol="features").transform(rows)
