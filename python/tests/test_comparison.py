import sys

import pytest
from pyspark.errors import IllegalArgumentException
from pyspark.ml import Pipeline, recommendation
from pyspark.ml.feature import VectorAssembler

import triptych
from conftest import classic_only
from triptych.ml.classification import LogisticRegression


@pytest.fixture(scope="module")
def found(data):
    return triptych.compare(data, epochs=2, workers=2, scale="none")


@classic_only
def test_a_comparison_of_a_data_frame_has_runs_a_sentence_and_a_report(found, tmp_path):
    assert sorted(found.runs["mode"]) == ["async", "gossip", "sync"]
    assert found.trace["objective"].notna().all()
    assert found.headline in repr(found)
    assert "<iframe" in found._repr_html_()
    found.save(tmp_path)
    assert {"report.html", "runs.json", "trace.csv"} <= {file.name for file in tmp_path.iterdir()}


@classic_only
def test_a_comparison_ranks_its_modes(found):
    assert list(found.ranking["mode"]) == ["sync", "async", "gossip"]
    assert not found.ranking["straggler"].any()


@classic_only
def test_a_comparison_prints_as_the_report_only_in_zeppelin(found, monkeypatch):
    assert str(found) == repr(found) == found.summary

    monkeypatch.setattr(sys.modules["__main__"], "__zeppelin__", object(), raising=False)

    assert str(found) == repr(found) == f"\n%html {found._repr_html_()}\n%text "
    assert f"{found}" == found.summary


@pytest.fixture
def mlflow(tmp_path, monkeypatch):
    mlflow = pytest.importorskip("mlflow")
    monkeypatch.setenv("MLFLOW_ALLOW_FILE_STORE", "true")  # a database needs more than mlflow-skinny
    mlflow.set_tracking_uri((tmp_path / "mlruns").as_uri())
    return mlflow


@classic_only
def test_the_times_of_whole_fits_are_logged_to_mlflow(data, mlflow):
    result = triptych.compare(data, estimator=LogisticRegression(regParam=0.01), modes="sync,async", budget="40s")

    result.log_to_mlflow()

    *nested, comparison = mlflow.search_runs(output_format="list", order_by=["start_time DESC"])
    sync = result.ranking.query("question == 'best-effort' and mode == 'sync'")["seconds"].item()
    assert comparison.data.metrics["fitSeconds.sync"] == sync
    history = mlflow.MlflowClient().get_metric_history
    assert sync in [fit.value for run in nested for fit in history(run.info.run_id, "fitSeconds")]


@classic_only
def test_a_model_is_logged_to_the_active_mlflow_run_or_a_new_one(data, mlflow):
    model = LogisticRegression(regParam=0.01).fit(data)

    triptych.log_to_mlflow(model)
    with mlflow.start_run(run_name="mine"):
        triptych.log_to_mlflow(model)
        assert mlflow.active_run() is not None

    runs = mlflow.search_runs(output_format="list")
    assert sorted(run.info.run_name for run in runs) == ["mine", "triptych.fit"]
    for run in runs:
        logged = mlflow.MlflowClient().get_metric_history(run.info.run_id, "objective")
        assert [(at.step, at.value) for at in logged] == [
            (at.updates, at.objective) for at in triptych.trace(model).collect()
        ]
        assert mlflow.artifacts.load_text(run.info.artifact_uri + "/plan.txt") == triptych.plan(model)


@classic_only
def test_a_comparison_is_logged_to_mlflow(found, mlflow):
    found.log_to_mlflow()

    *modes, comparison = mlflow.search_runs(output_format="list", order_by=["start_time DESC"])
    assert {run.data.params["mode"] for run in modes} == {"sync", "async", "gossip"}
    files = mlflow.artifacts.list_artifacts(run_id=comparison.info.run_id)
    assert "report.html" in [file.path for file in files]
    for run in modes:
        objectives = mlflow.MlflowClient().get_metric_history(run.info.run_id, "objective")
        assert [at.value for at in objectives] == list(
            found.trace.query("run == @run.info.run_name")["objective"]
        )


@classic_only
def test_nested_mlflow_runs_are_in_the_experiment_of_the_active_run(found, mlflow):
    experiment = mlflow.create_experiment("mine")

    with mlflow.start_run(experiment_id=experiment):
        found.log_to_mlflow()

    assert len(mlflow.search_runs([experiment])) == 2 + len(found.runs)


@classic_only
def test_the_callers_cache_is_kept(data):
    rows = data.where("x > -2").cache()
    try:
        triptych.compare(rows, modes="sync", epochs=1)

        assert rows.storageLevel.useMemory
    finally:
        rows.unpersist()


@classic_only
def test_a_wrong_option_is_refused_in_one_line(data):
    with pytest.raises(IllegalArgumentException, match="^workers: expected at least 1, got 0$"):
        triptych.compare(data, workers=0)


@classic_only
def test_a_comparison_takes_a_raw_table(spark, capsys):
    rows = [(i, "yes" if i % 3 else "no", "red" if i % 3 else "blue", None if i < 2 else 1.0) for i in range(60)]
    table = spark.createDataFrame(rows, "key int, bought string, color string, size double")
    found = triptych.compare(table, label_column="bought", ignore_columns=["key"], holdout=0.3, modes="sync", epochs=5)
    assert found.trace["testMetric"].iloc[-1] == 1
    printed = capsys.readouterr().out
    assert "color (2 values)" in printed and "size (2 cells, mean 1)" in printed and "key (ignored)" in printed


@classic_only
def test_the_best_estimator_keeps_the_params_of_pysparks(spark):
    plays = spark.range(300).selectExpr("int(id % 17) AS listener", "int(id % 23) AS item", "float(id % 5) AS rating")
    given = recommendation.ALS(rank=3, implicitPrefs=True, userCol="listener")

    result = triptych.compare(plays, estimator=given, modes="sync", epochs=2)

    model = result.best_estimator.fit(plays)
    assert (model.rank, model.getUserCol(), result.best_estimator.getImplicitPrefs()) == (3, "listener", True)
    assert triptych.trace(model).tail(1)[0].objective == pytest.approx(result.runs["objective"][0], rel=1e-4)
    assert result.failures == {}


@classic_only
def test_a_pipeline_is_compared_on_test_rows(spark):
    rows = spark.range(300).selectExpr("sin(id) AS x", "double(sin(id) + cos(7 * id) > 0) AS label")
    pipeline = Pipeline(stages=[VectorAssembler(inputCols=["x"], outputCol="features"), LogisticRegression()])

    result = triptych.compare(rows, estimator=pipeline, test=rows.selectExpr("-x AS x", "label"), modes="sync", seeds=1)

    assert float(result.summary.splitlines()[2].split()[-1]) < 0.3  # The AUC.
    assert result.best_estimator.fit(rows).stages[-1].coefficients[0] > 1
