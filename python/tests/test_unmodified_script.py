"""Plain pyspark.ml code trains with Triptych through ``python -m triptych`` or a Spark Connect setting."""

import subprocess
import sys

import plain_script
import pytest
from conftest import REMOTE, classic_only
from pyspark.ml import classification, recommendation, regression

import triptych.ml
from triptych.__main__ import main

connect_only = pytest.mark.skipif(not REMOTE, reason="tests the Spark Connect server")


@pytest.fixture
def backend(spark):
    spark.conf.set("spark.connect.ml.backend.classes", "dev.triptych.ml.connect.TriptychBackend")
    yield
    spark.conf.unset("spark.connect.ml.backend.classes")


@classic_only
def test_module_runs_the_script_with_our_estimators(tmp_path):
    command = [sys.executable, "-m", "triptych", plain_script.__file__, "pipeline"]
    result = subprocess.run(command, check=False, cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert result.returncode == 0, result.stderr
    assert float(result.stdout.split()[-1]) == pytest.approx(3, abs=1e-3)


def test_missing_script_is_reported_in_one_line(capsys):
    assert main(["missing.py"]) == 2
    assert capsys.readouterr().err.startswith("triptych: missing.py: no such file; usage:")


@connect_only
def test_script_fails_with_mllib(spark, tmp_path):
    with pytest.raises(Exception, match="4096"):
        plain_script.fit_slope(spark, str(tmp_path / "pipeline"))


@connect_only
def test_backend_runs_the_script_with_our_estimators(spark, backend, tmp_path):
    assert plain_script.fit_slope(spark, str(tmp_path / "pipeline")) == pytest.approx(3, abs=1e-3)


@connect_only
@pytest.mark.parametrize(
    "module, name, params, result",
    [
        (classification, "LogisticRegression", {}, "coefficients"),
        (classification, "LinearSVC", {}, "coefficients"),
        (classification, "FMClassifier", {"seed": 1}, "linear"),
        (classification, "MultilayerPerceptronClassifier", {"seed": 1, "layers": [2, 2, 2]}, "weights"),
        (regression, "FMRegressor", {"seed": 1}, "linear"),
        (regression, "LinearRegression", {"solver": "l-bfgs"}, "coefficients"),
        (recommendation, "ALS", {"userCol": "label", "itemCol": "label", "ratingCol": "x", "rank": 2}, "rank"),
    ],
)
def test_backend_gives_the_model_of_our_estimator(data, backend, module, name, params, result):
    ours = getattr(triptych.ml, module.__name__.rpartition(".")[2])
    if name == "ALS":
        params = {**params, "numUserBlocks": 1, "numItemBlocks": 1}
    actual, expected = (getattr(getattr(m, name)(maxIter=1, **params).fit(data), result) for m in (module, ours))
    assert actual == expected or actual.squared_distance(expected) < 1e-12
