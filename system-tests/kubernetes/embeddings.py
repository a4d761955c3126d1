"""Explains, or else fits, saves, loads and applies, a model of 2.2 million IDs with 128 factors."""

import sys

import triptych
from triptych.ml.classification import EmbeddingClassificationModel, EmbeddingClassifier

spark = triptych.session()
rare = {f"rare{k}": f"xxhash64(id, {k})" for k in range(4)}
log = spark.range(0, 560_000, 1, 8).selectExpr(
    "id", "id % 50 AS ad", "int(ad < 10) AS label", *(f"{value} AS {name}" for name, value in rare.items())
)
estimator = EmbeddingClassifier(idCols=["ad", *rare], minCount=1, factorSize=128, epochs=1)
today, tomorrow = log.where("id < 550000"), log.where("id >= 550000")
if sys.argv[1] == "explain":
    print(estimator.explain(today))
else:
    estimator.fit(today).save("s3a://bucket/models/ids")
    model = EmbeddingClassificationModel.load("s3a://bucket/models/ids")
    print("entries:", model.embeddings.count())
    print("accuracy:", model.transform(tomorrow).selectExpr("avg(int(label = prediction))").first()[0])
spark.stop()
