"""Fits in local mode with ``spark.executor.userClassPathFirst``, under which tasks prefer their own classes."""

import os
import subprocess
import sys
from pathlib import Path

import pyspark
from conftest import classic_only

import triptych

SESSION = """
import triptych
from pyspark.sql import SparkSession
from triptych.ml import classification, evaluation, feature, recommendation, regression, tuning

builder = SparkSession.builder.config("spark.ui.enabled", "false").config("spark.sql.shuffle.partitions", "2")
spark = triptych.session(builder.master("local[2]").config("spark.executor.userClassPathFirst", "true"))
rows = spark.range(200).selectExpr("id / 200 x", "3 * x y", "double(x > 0.5) label", "id % 5 user", "id % 7 item")
rows = feature.VectorAssembler(inputCols=["x"], outputCol="features").transform(rows)

def search(estimator):
    evaluator = evaluation.RegressionEvaluator(labelCol="y")
    return tuning.TrainValidationSplit(estimator=estimator, estimatorParamMaps=[{}], evaluator=evaluator, seed=1)
"""


def run(folder, *command, options=""):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("SPARK_")}
    environment.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_SUBMIT_ARGS=f"{options} pyspark-shell")
    environment.update(PYSPARK_PYTHON=sys.executable)
    result = subprocess.run(
        command, check=False, cwd=folder, env=environment, capture_output=True, text=True, timeout=300
    )
    assert result.returncode == 0, result.stderr


@classic_only
def test_packaged_jar_is_shared_by_driver_and_tasks(tmp_path):
    program = """
assert search(regression.LinearRegression(labelCol="y")).fit(rows).validationMetrics[0] < 1e-6
for mode in "sync", "async", "gossip":
    assert classification.LogisticRegression(mode=mode, regParam=0.01).fit(rows).summary.accuracy > 0.95
assert recommendation.ALS(ratingCol="y", rank=2, maxIter=2).fit(rows).itemFactors.count() == 7
"""
    run(tmp_path, sys.executable, "-c", SESSION + program)


@classic_only
def test_second_copy_from_the_users_jars_is_refused(tmp_path):
    program = """
import pyspark.ml.regression, pytest
for estimator in regression.LinearRegression(), search(pyspark.ml.regression.LinearRegression(labelCol="y")):
    with pytest.raises(Exception, match="spark.executor.userClassPathFirst.*--driver-class-path"):
        estimator.fit(rows)
"""
    run(tmp_path, sys.executable, "-c", SESSION + program, options=f"--jars {triptych.jar()}")


@classic_only
def test_submitted_command_trains(tmp_path):
    submit = Path(pyspark.__file__).with_name("bin") / "spark-submit"
    options = ["--master=local[2]", "--conf=spark.executor.userClassPathFirst=true"]
    command = ["train", "--data=synthetic:gaussian,rows=500,features=5", "--problem=linear", "--out=out"]

    run(tmp_path, submit, *options, triptych.jar(), *command)

    assert (tmp_path / "out/runs.json").is_file()
