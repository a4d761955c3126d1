import numpy as np
import pytest
from conftest import classic_only
from pyspark.ml.recommendation import ALS

import triptych
from triptych.ml import recommendation, tuning
from triptych.ml.evaluation import RecommendationEvaluator


@classic_only
def test_recommends_the_best_unseen_items_of_an_mllib_model(spark):
    rows = spark.range(300).selectExpr("id % 20 AS who", "id * 7 % 31 AS what", "float(id % 5) AS rating")
    model = ALS(rank=3, maxIter=2, seed=1, userCol="who", itemCol="what", numUserBlocks=1, numItemBlocks=1).fit(rows)

    lists = triptych.recommend(model, top=3, seen=rows, users=rows.where("who = 4")).sort("rank").collect()

    user = model.userFactors.where("id = 4").head().features
    seen = {row.what for row in rows.where("who = 4").collect()}
    scores = {item.id: np.dot(user, item.features) for item in model.itemFactors.collect() if item.id not in seen}
    best = sorted(scores, key=scores.get, reverse=True)[:3]
    assert [(row.who, row.what) for row in lists] == [(4, item) for item in best]
    assert [row.score for row in lists] == pytest.approx([scores[item] for item in best], abs=1e-5)
    with pytest.raises(TypeError, match="expected an ALSModel"):
        triptych.recommend(rows)


@classic_only
def test_tunes_by_lists_and_serves_a_new_user_from_a_loaded_model(spark, tmp_path):
    log = spark.range(600).selectExpr("int(id / 20) AS user", "int(id % 20) AS item", "1.0 AS rating")
    log = log.where("user % 2 = item % 2 AND pmod(hash(user, item), 5) > 0")
    als = recommendation.ALS(implicitPrefs=True, maxIter=3, seed=1)
    grid = tuning.ParamGridBuilder().addGrid(als.rank, [1, 2]).build()
    evaluator = RecommendationEvaluator(metricName="recall", k=3)
    search = tuning.TrainValidationSplit(estimator=als, estimatorParamMaps=grid, evaluator=evaluator, seed=1)
    search.save(str(tmp_path / "search"))
    best = tuning.TrainValidationSplit.load(str(tmp_path / "search")).fit(log).bestModel
    best.save(str(tmp_path / "model"))
    model = recommendation.ALSModel.load(str(tmp_path / "model"))
    history = spark.sql("VALUES (99, 1, 1), (99, 3, 1), (99, 5, 1) AS t(user, item, rating)")
    in_stock = spark.range(10).toDF("item")

    lists = triptych.recommend(model, top=2, history=history, items=in_stock, estimator=als)

    assert model.rank == 2
    assert {(row.user, row.item) for row in lists.collect()} == {(99, 7), (99, 9)}
    both = spark.sql("VALUES 0, 99 AS t(user)")
    lists = triptych.recommend(model, top=1, history=history, users=both, estimator=als)
    assert {(row.user, row.item % 2) for row in lists.collect()} == {(0, 0), (99, 1)}
