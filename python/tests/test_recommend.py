import numpy as np
import pytest
from conftest import classic_only
from pyspark.ml.recommendation import ALS

import triptych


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
