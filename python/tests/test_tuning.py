"""PySpark's validators are the oracle."""

import pytest
from conftest import REMOTE, classic_only
from pyspark.ml import Pipeline, Transformer
from pyspark.ml import tuning as mllib
from pyspark.ml.evaluation import MulticlassClassificationEvaluator
from pyspark.ml.feature import StandardScaler
from pyspark.ml.util import DefaultParamsReadable, DefaultParamsWritable

from triptych.ml import _search, tuning
from triptych.ml.classification import LogisticRegression


def search(kind, stages=(), evaluator=None, penalty=1.0, **params):
    logistic = LogisticRegression()
    return kind(
        estimator=Pipeline(stages=[*stages, logistic]),
        estimatorParamMaps=[{logistic.regParam: penalty}, {logistic.regParam: 0.05}],
        evaluator=evaluator or MulticlassClassificationEvaluator(metricName="logLoss"),
        **params,
    )


def cached(spark):
    return set(spark.sparkContext._jsc.getPersistentRDDs())


def test_cross_validation_has_pysparks_results(data):
    scaler = StandardScaler(inputCol="features", outputCol="scaled")
    shuffled = data.repartition("x").sortWithinPartitions("x", "y")  # Caching changes its partitions.
    found, expected = (
        search(kind, [scaler], penalty=1, numFolds=2, collectSubModels=True).fit(shuffled)
        for kind in (tuning.CrossValidator, mllib.CrossValidator)
    )

    assert type(found) is mllib.CrossValidatorModel
    assert found.avgMetrics == pytest.approx(expected.avgMetrics, abs=1e-7)
    assert found.stdMetrics == pytest.approx(expected.stdMetrics, abs=1e-7)
    assert found.bestModel.stages[-1].getRegParam() == 0.05
    assert list(found.subModels[1][0].stages[0].std) == pytest.approx(list(expected.subModels[1][0].stages[0].std))
    assert found.subModels[1][0].stages[1].getRegParam() == 1


def test_split_has_pysparks_results_and_saves_as_pysparks(data, tmp_path):
    ours = search(tuning.TrainValidationSplit, trainRatio=0.6, seed=3)
    found, expected = ours.fit(data), search(mllib.TrainValidationSplit, trainRatio=0.6, seed=3).fit(data)
    found.save(f"{tmp_path}/model")
    Pipeline(stages=[ours]).save(f"{tmp_path}/pipeline")

    assert found.validationMetrics == pytest.approx(expected.validationMetrics, abs=1e-7)
    assert not any("triptych" in file.read_text() for file in (tmp_path / "model").rglob("metadata/part-*"))
    [loaded] = Pipeline.load(f"{tmp_path}/pipeline").getStages()
    assert isinstance(loaded, mllib.TrainValidationSplit if REMOTE else tuning.TrainValidationSplit)
    assert (loaded.uid, loaded.getTrainRatio()) == (ours.uid, 0.6)


@classic_only
@pytest.mark.parametrize("saved_by", [tuning, mllib], ids=["triptych", "pyspark"])
def test_a_saved_cross_validator_loads_with_its_grid(spark, tmp_path, saved_by):
    search(saved_by.CrossValidator, numFolds=4).save(f"{tmp_path}/search")
    loaded = tuning.CrossValidator.load(f"{tmp_path}/search")

    assert (type(loaded), loaded.getNumFolds()) == (tuning.CrossValidator, 4)
    [logistic] = loaded.getEstimator().getStages()
    assert [params[logistic.regParam] for params in loaded.getEstimatorParamMaps()] == [1, 0.05]


class Negated(MulticlassClassificationEvaluator):
    def _evaluate(self, dataset):
        return -super()._evaluate(dataset)


class Identity(Transformer, DefaultParamsReadable, DefaultParamsWritable):
    def _transform(self, dataset):
        return dataset


@classic_only
def test_python_code_is_never_skipped(data):
    assert _search.runs_in_jvm(search(tuning.CrossValidator))
    assert not _search.runs_in_jvm(search(tuning.CrossValidator, [Identity()]))
    assert search(tuning.TrainValidationSplit, evaluator=Negated()).fit(data).validationMetrics == [-1, -1]


@classic_only
def test_validator_with_a_python_stage_is_saved(spark, tmp_path):
    search(tuning.CrossValidator, [Identity()], numFolds=5).save(f"{tmp_path}/validator")

    loaded = tuning.CrossValidator.load(f"{tmp_path}/validator")

    assert (type(loaded), loaded.getNumFolds()) == (tuning.CrossValidator, 5)
    assert [list(params.values()) for params in loaded.getEstimatorParamMaps()] == [[1.0], [0.05]]


@classic_only
def test_failed_search_leaves_nothing_cached(spark, data):
    before = cached(spark)
    failing = search(tuning.CrossValidator, evaluator=MulticlassClassificationEvaluator(labelCol="missing"))

    with pytest.raises(Exception, match="missing"):
        failing.fit(data)

    assert cached(spark) <= before
