"""Compares the modes of ALS, and then times each of them on all rows."""

import time

import triptych
from triptych.ml.recommendation import ALS

spark = triptych.session()
deadline = time.monotonic() + 600
while spark._jsc.sc().getExecutorMemoryStatus().size() < 3 and time.monotonic() < deadline:  # with the driver
    time.sleep(1)

columns = ["int(10000 * rand(1)) AS u", "int(3000 * pow(rand(2), 2)) AS item"]
spark.range(0, 500_000, 1, 4).selectExpr(
    *columns, "float(3 + sin(u % 11) * cos(item % 7) + randn(3) / 2) AS rating"
).write.mode("overwrite").parquet("s3a://bucket/ratings")
ratings = spark.read.parquet("s3a://bucket/ratings")
estimator = ALS(userCol="u", mode="sync", coldStartStrategy="drop", seed=1)

for line in triptych.compare(ratings, estimator=estimator, budget="4m").summary.splitlines():
    print("result:", line)
for mode in 2 * ["sync", "async", "gossip"]:
    start = time.monotonic()
    estimator.copy({estimator.mode: mode}).fit(ratings)
    print(f"result: {mode} took {time.monotonic() - start:.1f} s")
spark.stop()
