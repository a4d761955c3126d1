import pytest
from conftest import classic_only
from pyspark.ml.evaluation import BinaryClassificationEvaluator
from pyspark.ml.tuning import CrossValidator

from triptych.ml.classification import LogisticRegression

pytestmark = classic_only


def cached_inputs(spark):
    return [key for key, rdd in spark.sparkContext._jsc.getPersistentRDDs().items() if rdd.name() == "input rows"]


def grid(estimator, *penalties):
    return [{estimator.regParam: penalty} for penalty in penalties]


def test_candidates_share_one_cache_until_the_last_is_fitted(spark, data):
    estimator = LogisticRegression()
    fits = estimator.fitMultiple(data, grid(estimator, 0.1, 0.2, 0.3))
    next(fits)
    [shared] = cached_inputs(spark)
    _, model = next(fits)
    assert cached_inputs(spark) == [shared]
    next(fits)
    assert cached_inputs(spark) == []
    assert list(model.coefficients) == pytest.approx(list(LogisticRegression(regParam=0.2).fit(data).coefficients))


def test_abandoned_and_failed_searches_release_the_cache(spark, data):
    estimator = LogisticRegression()
    next(estimator.fitMultiple(data, grid(estimator, 0.1, 0.2)))
    with pytest.raises(Exception, match="regParam"):
        estimator.fit(data, grid(estimator, 0.1, -1.0, 0.2))
    assert cached_inputs(spark) == []


def test_parallel_cross_validation(spark, data):
    estimator = LogisticRegression(elasticNetParam=1.0)
    search = CrossValidator(estimator=estimator, evaluator=BinaryClassificationEvaluator(), numFolds=2, parallelism=3)
    search.setEstimatorParamMaps(grid(estimator, 0.1, 9.0, 0.2))
    assert search.fit(data).avgMetrics == pytest.approx([1, 0.5, 1])
    assert cached_inputs(spark) == []
