import pytest
from conftest import REMOTE

from triptych.ml.classification import FMClassifier, LogisticRegression, MultilayerPerceptronClassifier
from triptych.ml.recommendation import ALS


@pytest.mark.parametrize(
    "estimator, params, output",
    [
        (LogisticRegression, {"regParam": 0.1}, "rawPrediction"),
        (FMClassifier, {"factorSize": 2}, "rawPrediction"),
        (MultilayerPerceptronClassifier, {"layers": [2, 3, 2]}, "rawPrediction"),
        (ALS, {"rank": 2}, "prediction"),
    ],
)
def test_initial_model_survives_copies_and_param_maps(data, estimator, params, output):
    learner = estimator(maxIter=3, seed=1, **params)
    if REMOTE:
        with pytest.raises(RuntimeError, match="setInitialModel needs classic PySpark"):
            learner.setInitialModel(None)
        return
    rows = data.selectExpr("*", "int(10 * x) AS user", "int(3 * y) AS item", "x + y AS rating")
    first = learner.fit(rows)

    second = learner.setInitialModel(first).copy().fit(rows, {learner.maxIter: 0})

    expected, actual = (model.transform(rows).sort("x", "y").head()[output] for model in (first, second))
    assert actual == pytest.approx(expected) if output == "prediction" else actual[1] == pytest.approx(expected[1])
    with pytest.raises(TypeError, match=f"expected a {type(first).__name__}, got DataFrame"):
        learner.setInitialModel(rows)
