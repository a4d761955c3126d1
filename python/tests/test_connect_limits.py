"""Over Spark Connect, an unsupported function says so in one line, with an alternative."""

import pytest
from conftest import REMOTE

import triptych
from triptych.ml import IncrementalLearner
from triptych.ml.classification import LogisticRegression
from triptych.ml.recommendation import ALS

pytestmark = pytest.mark.skipif(not REMOTE, reason="needs Spark Connect")


def refused(function, alternative):
    line = f"^{function} needs classic PySpark; with Spark Connect, .*{alternative}.*$"
    return pytest.raises(RuntimeError, match=line)


@pytest.mark.parametrize(
    "function, alternative, call",
    [
        ("compare", "triptych compare", triptych.compare),
        ("compare", "triptych compare", lambda data: triptych.compare(data, LogisticRegression())),
        ("compare", "triptych compare", lambda data: triptych.compare("synthetic:gaussian")),
        ("explain", "logs", lambda data: LogisticRegression().explain(data)),
        ("plan", "logs", lambda data: triptych.plan(LogisticRegression(maxIter=1).fit(data))),
        ("setInitialModel", "without", lambda data: LogisticRegression().setInitialModel(None)),
        ("incremental training", "spark-submit", lambda data: LogisticRegression().incremental("learner")),
        ("incremental training", "spark-submit", lambda data: IncrementalLearner.load("learner")),
    ],
)
def test_function_is_refused(data, function, alternative, call):
    with refused(function, alternative):
        call(data)


def test_trace_names_an_alternative_that_works(data):
    model = LogisticRegression(maxIter=2).fit(data)

    with refused("trace", "summary.objectiveHistory"):
        triptych.trace(model)
    assert model.summary.objectiveHistory[-1] < model.summary.objectiveHistory[0]


def test_recommend_names_an_alternative_that_works(spark):
    ratings = spark.range(6).selectExpr("id % 3 AS user", "id % 2 AS item", "id AS rating")
    model = ALS(rank=2, maxIter=1, seed=1).fit(ratings)

    with refused("recommend", "recommendForAllUsers"):
        triptych.recommend(model)
    assert model.recommendForAllUsers(1).count() == 3
