"""The estimators on ID columns, in pipelines and validators."""

import pytest
from conftest import REMOTE, classic_only
from pyspark.ml import Pipeline, PipelineModel
from pyspark.ml.evaluation import BinaryClassificationEvaluator
from pyspark.ml.feature import VectorAssembler

import triptych
from triptych.ml.classification import EmbeddingClassifier
from triptych.ml.regression import EmbeddingRegressionModel, EmbeddingRegressor
from triptych.ml.tuning import TrainValidationSplit, TrainValidationSplitModel


@pytest.fixture(scope="module")
def log(spark):
    """Only the pair of visitor and ad tells the label."""
    return spark.range(0, 2000, 1, 2).selectExpr(
        "pmod(hash(id), 6) AS visitor",
        "string(pmod(hash(id, 1), 4)) AS ad",
        "double((visitor + int(ad)) % 2) AS label",
        "id % 10 AS price",
        "100 * visitor + 10 * price AS amount",
    )


@classic_only
def test_params_have_the_defaults_of_java(spark):
    estimator = EmbeddingClassifier(idCols=["visitor"])

    assert (estimator.getMode(), estimator.getMinCount(), estimator.getFactorSize()) == ("async", 5, 8)
    assert {param.name for param in estimator.params} == {param.name() for param in estimator._java_obj.params()}
    with pytest.raises(TypeError, match="inputCols"):
        EmbeddingClassifier(inputCols=["visitor"])


@classic_only
def test_a_pipeline_is_fitted_saved_and_loaded(log, tmp_path):
    regressor = EmbeddingRegressor(idCols=["visitor"], featuresCol="numbers", labelCol="amount", epochs=5)
    Pipeline(stages=[VectorAssembler(inputCols=["price"], outputCol="numbers"), regressor]).save(f"{tmp_path}/plain")
    fitted = Pipeline.load(f"{tmp_path}/plain").fit(log)
    fitted.save(f"{tmp_path}/fitted")

    loaded = PipelineModel.load(f"{tmp_path}/fitted")

    model = loaded.stages[-1]
    assert isinstance(model, EmbeddingRegressionModel)
    assert "Dictionary:" in triptych.plan(fitted)
    assert model.embeddings.where("NOT shared").count() == 6 + 1
    assert model.featureMeans[0] == pytest.approx(4.5, abs=0.1)
    assert loaded.transform(log).selectExpr("avg(abs(prediction - amount))").first()[0] < 20


@classic_only
def test_a_validator_prefers_factors_and_saves_no_checkpoint_folder(log, tmp_path):
    estimator = EmbeddingClassifier(idCols=["visitor", "ad"], epochs=8, checkpointDir=f"{tmp_path}/checkpoints")
    grid = [{estimator.factorSize: size} for size in (0, 4)]
    evaluator = BinaryClassificationEvaluator()
    search = TrainValidationSplit(estimator=estimator, estimatorParamMaps=grid, evaluator=evaluator)
    search.fit(log).save(f"{tmp_path}/model")

    loaded = TrainValidationSplitModel.load(f"{tmp_path}/model")

    assert loaded.validationMetrics[0] < 0.7
    assert loaded.validationMetrics[1] > 0.95
    assert len(loaded.bestModel.embeddings.first().factors) == 4
    assert not loaded.getEstimator().isSet("checkpointDir")


@classic_only
def test_a_learner_drops_expired_ids(log, tmp_path):
    learner = EmbeddingClassifier(idCols=["visitor", "ad"], mode="sync").incremental(tmp_path, expireAfter=1)
    learner.update(log, 1)
    learner.update(log.where("visitor < 2"), 2)

    model = learner.model()

    visitors = model.embeddings.where("`column` = 'visitor' AND NOT shared")
    assert sorted(row.id for row in visitors.collect()) == ["0", "1"]
    assert model.transform(log).where("visitor < 2 AND prediction != label").count() == 0


@pytest.mark.skipif(not REMOTE, reason="only Spark Connect refuses")
def test_spark_connect_names_the_alternative(spark):
    with pytest.raises(RuntimeError, match="FeatureHasher"):
        EmbeddingClassifier(idCols=["visitor"])
