"""A script that changes only its imports trains in a session that ``triptych.session()`` did not create."""

import os
import subprocess
import sys

import pytest
from conftest import REMOTE

PROGRAM = """
from pyspark.sql import SparkSession
from triptych.ml.feature import VectorAssembler
from triptych.ml.regression import LinearRegression

spark = SparkSession.builder.config("spark.ui.enabled", "false").getOrCreate()
rows = VectorAssembler(inputCols=["id"], outputCol="features").transform(spark.range(50).selectExpr("*", "3 * id y"))
rows.head()  # The executor starts without the jar.
print(LinearRegression(labelCol="y", mode="async").fit(rows).coefficients[0])
spark.stop()
"""


def test_estimator_adds_the_jar_to_a_running_session(tmp_path):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("SPARK_")}
    environment.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable)
    if REMOTE:
        environment.update(SPARK_REMOTE="local[1]", SPARK_TESTING="1")  # on a free port
    else:
        environment.update(PYSPARK_SUBMIT_ARGS="--master local-cluster[1,1,1024] pyspark-shell")

    command = [sys.executable, "-c", PROGRAM]
    result = subprocess.run(
        command, check=False, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300
    )

    assert result.returncode == 0, result.stderr
    assert float(result.stdout.split()[-1]) == pytest.approx(3, abs=1e-3)
