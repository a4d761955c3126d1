"""Plain pyspark.ml code trains with Triptych through its launcher or a Spark Connect setting."""

import os
import subprocess
import sys
from pathlib import Path

import plain_script
import pyspark
import pytest
from conftest import REMOTE, classic_only
from pyspark.ml import classification, recommendation, regression

import triptych.ml
from triptych.__main__ import _is_replaced, main

connect_only = pytest.mark.skipif(not REMOTE, reason="tests the Spark Connect server")


@pytest.fixture
def backend(spark):
    spark.conf.set("spark.connect.ml.backend.classes", "dev.triptych.ml.connect.TriptychBackend")
    yield
    spark.conf.unset("spark.connect.ml.backend.classes")


@classic_only
def test_submitted_script_is_fitted_in_the_configured_mode(tmp_path, capsys):
    assert main(["--launcher"]) == 0
    submit = Path(pyspark.__file__).with_name("bin") / "spark-submit"
    options = ["--conf=spark.triptych.mode=gossip", f"--py-files={plain_script.__file__}"]
    command = [submit, *options, capsys.readouterr().out.strip(), "plain_script.py", "pipeline"]
    environment = {**os.environ, "PYSPARK_PYTHON": sys.executable}

    result = subprocess.run(
        command, check=False, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300
    )

    assert result.returncode == 0, result.stdout + result.stderr
    assert float(result.stdout.split()[-1]) == pytest.approx(3, abs=1e-3)
    assert result.stdout.count("Triptych fits GeneralizedLinearRegression instead of MLlib") == 1
    assert "mode gossip (set by spark.triptych.mode)" in result.stderr


def test_a_setting_limits_the_replaced_estimators(spark):
    try:
        spark.conf.set("spark.triptych.estimators", "LinearSVC, LogisticRegression")
        assert _is_replaced("LogisticRegression", spark)
        assert not _is_replaced("ALS", spark)
        spark.conf.set("spark.triptych.estimators", "Logistic")
        with pytest.raises(ValueError, match='unknown value "Logistic"'):
            _is_replaced("ALS", spark)
    finally:
        spark.conf.unset("spark.triptych.estimators")


def test_the_configured_mode_is_the_default(spark, tmp_path):
    try:
        spark.conf.set("spark.triptych.mode", "async")
        estimator = triptych.ml.classification.LinearSVC()
    finally:
        spark.conf.unset("spark.triptych.mode")
    assert estimator.getMode() == "async"
    if not REMOTE:
        estimator.save(str(tmp_path / "saved"))
        assert type(estimator).load(str(tmp_path / "saved")).getMode() == "async"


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
@pytest.mark.parametrize("mode", ["async", "gossip"])
def test_backend_fits_in_the_configured_mode(spark, data, backend, mode):
    def fit(module, **params):
        return module.FMClassifier(seed=1, maxIter=5, **params).fit(data).linear

    in_sync_mode = fit(classification)
    try:
        spark.conf.set("spark.triptych.mode", mode)
        configured = fit(classification)
    finally:
        spark.conf.unset("spark.triptych.mode")
    assert in_sync_mode == fit(triptych.ml.classification, mode="sync") != configured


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
