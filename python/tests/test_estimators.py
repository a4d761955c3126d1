import pytest
from pyspark.ml import Pipeline, PipelineModel
from pyspark.ml.evaluation import BinaryClassificationEvaluator
from pyspark.ml.tuning import CrossValidator, ParamGridBuilder, TrainValidationSplit

import triptych
from conftest import classic_only
from triptych.ml.classification import (
    FMClassifier,
    LinearSVC,
    LogisticRegression,
    MultilayerPerceptronClassifier,
)
from triptych.ml.feature import SQLTransformer, Word2Vec
from triptych.ml.recommendation import ALS
from triptych.ml.regression import FMRegressor, GeneralizedLinearRegression, LinearRegression

ESTIMATORS = [
    (LogisticRegression, {}),
    (LinearSVC, {}),
    (FMClassifier, {"factorSize": 2}),
    (MultilayerPerceptronClassifier, {"layers": [2, 3, 2]}),
    (LinearRegression, {"solver": "l-bfgs"}),
    (FMRegressor, {"factorSize": 2}),
    (GeneralizedLinearRegression, {"family": "poisson"}),
]


@pytest.mark.parametrize("mode", ["sync", "async", "gossip"])
@pytest.mark.parametrize("estimator, params", ESTIMATORS)
def test_every_estimator_trains_pysparks_own_model(data, estimator, params, mode):
    model = estimator(mode=mode, numWorkers=2, seed=1, **params).fit(data)  # PySpark draws a seed for each process

    assert type(model).__module__ in ("pyspark.ml.classification", "pyspark.ml.regression")
    right = model.transform(data).where("(prediction > 0.5) = (label > 0.5)").count()
    assert right > 360


@pytest.mark.parametrize("mode", ["sync", "async"])
def test_ratings_are_recommended_by_pysparks_own_model(spark, mode):
    ratings = spark.range(800).selectExpr("id % 40 AS user", "id div 40 AS item", "3.5 - id % 2 AS rating")

    model = ALS(regParam=0.01, biases=True, mode=mode, numWorkers=2, seed=1).fit(ratings)

    assert type(model).__module__ == "pyspark.ml.recommendation"
    assert model.rank == 12
    assert model.transform(ratings).where("abs(prediction - rating) < 0.2").count() == 800


def test_model_parallelism_fits_the_data_parallel_model(data):
    logistic = LogisticRegression(regParam=0.01, tol=1e-10, numWorkers=2)
    expected = logistic.fit(data)
    assert logistic.getSyncParallelism() == "data"

    model = logistic.setSyncParallelism("model").fit(data)

    assert list(model.coefficients) == pytest.approx(list(expected.coefficients), abs=1e-5)
    with pytest.raises(Exception, match="expected a linear or softmax model"):
        FMClassifier(syncParallelism="model").fit(data)


def test_params_have_defaults_setters_and_copies():
    logistic = LogisticRegression(regParam=0.1)
    assert (logistic.getMode(), logistic.getRegParam(), logistic.getMaxIter()) == ("sync", 0.1, 100)

    changed = logistic.copy({logistic.mode: "gossip"}).setEpochs(3)

    assert (changed.getMode(), changed.getEpochs(), changed.uid) == ("gossip", 3.0, logistic.uid)
    assert logistic.getMode() == "sync"


@classic_only
@pytest.mark.parametrize("estimator", [*dict(ESTIMATORS), ALS, Word2Vec])
def test_logged_params_have_no_planned_values(spark, estimator):
    original = estimator(mode="gossip")
    logged = {param.name: original.getOrDefault(param) for param in original.params if original.isDefined(param)}
    in_java = {pair.param().name() for pair in original._java_obj.extractParamMap().toList()}

    assert {param.name for param in original.extractParamMap()} == set(logged)
    assert set(logged) == {name for name in in_java if original.hasParam(name)}
    assert not {"epochs", "topology", "gossipAlgorithm", "tol", "stepSize"} & set(logged)
    assert {param.name: value for param, value in estimator(**logged).extractParamMap().items()} == logged
    assert original.getMaxIter() == original._java_obj.getMaxIter()


def test_a_wrong_mode_is_refused_by_name(data):
    with pytest.raises(Exception, match="mode.*telepathy"):
        LogisticRegression(mode="telepathy").fit(data)


def test_estimators_and_pipelines_are_saved_and_loaded(data, tmp_path):
    logistic = LogisticRegression(mode="async", numWorkers=2, regParam=0.01)
    logistic.write().overwrite().save(f"{tmp_path}/logistic")
    assert LogisticRegression.load(f"{tmp_path}/logistic").getMode() == "async"

    Pipeline(stages=[logistic]).write().overwrite().save(f"{tmp_path}/pipeline")
    again = Pipeline.load(f"{tmp_path}/pipeline")
    assert type(again.getStages()[0]) is LogisticRegression

    again.fit(data).write().overwrite().save(f"{tmp_path}/model")
    assert "prediction" in PipelineModel.load(f"{tmp_path}/model").transform(data).columns


def test_a_cross_validator_chooses_params(data):
    logistic = LogisticRegression(maxIter=20)
    grid = ParamGridBuilder().addGrid(logistic.regParam, [0.001, 100.0]).build()

    found = CrossValidator(
        estimator=logistic,
        estimatorParamMaps=grid,
        evaluator=BinaryClassificationEvaluator(),
        numFolds=2,
        parallelism=2,
    ).fit(data)

    assert len(found.avgMetrics) == 2
    assert type(found.bestModel).__name__ == "LogisticRegressionModel"


@classic_only
def test_the_trace_says_how_the_objective_fell(data):
    trace = triptych.trace(LogisticRegression(mode="async", numWorkers=2).fit(data))

    objectives = [row.objective for row in trace.orderBy("seconds").collect()]
    assert len(objectives) > 1
    assert objectives[-1] < objectives[0]


@classic_only
def test_models_without_a_training_summary_have_a_trace_and_a_plan(spark, data):
    ratings = spark.createDataFrame([(0, 0, 1.0), (1, 1, 2.0)], ["user", "item", "rating"])
    recommender = ALS(rank=2, maxIter=1).fit(ratings)
    machine = FMRegressor(maxIter=2).fit(data)

    assert [row.epochs for row in triptych.trace(recommender).collect()] == [0, 1]
    assert "alternating least squares" in triptych.plan(recommender)
    assert triptych.plan(machine.copy()) == FMRegressor(maxIter=2).explain(data)


@classic_only
def test_a_validated_pipeline_has_the_plan_of_its_model(data):
    logistic = LogisticRegression(mode="gossip", epochs=1)
    stages = [logistic, SQLTransformer(statement="SELECT * FROM __THIS__")]
    search = TrainValidationSplit(
        estimator=Pipeline(stages=stages), estimatorParamMaps=[{}], evaluator=BinaryClassificationEvaluator()
    )

    assert triptych.plan(search.fit(data)) == logistic.explain(data)


@classic_only
def test_explain_gives_the_plan_that_fit_executes(data):
    logistic = LogisticRegression(mode="async", numWorkers=2, regParam=0.01)
    assert "Refinement:  synchronous L-BFGS" in logistic.explain(data)

    plan = logistic.setRefinement(False).explain(data)
    model = logistic.fit(data)

    assert "Refinement:  none (set explicitly)" in plan
    assert triptych.plan(model) == plan
    assert {row.phase for row in triptych.trace(model).collect()} == {"main"}


@classic_only
def test_validation_rows_are_named_by_a_column_or_a_fraction(data):
    marked = data.selectExpr("*", "abs(hash(features)) % 3 = 0 AS held")
    given = LogisticRegression(validationIndicatorCol="held").fit(marked)
    drawn = LogisticRegression().setValidationFraction(0.25).fit(data)

    assert given.summary.predictions.count() == marked.where("NOT held").count()
    assert "100 held-out rows" in triptych.plan(drawn)
    assert triptych.trace(given).tail(1)[0].validationMetric > 0.5
