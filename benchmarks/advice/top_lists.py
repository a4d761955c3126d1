"""A Spark driver that times top-ten lists beside MLlib's and the implicit package's, and checks them.

Its argument is a folder for temporary files. Random factors of equal scale are the worst case for Triptych.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any

import numpy as np
import pandas as pd
import scipy.sparse as sp
from implicit.als import AlternatingLeastSquares
from pyspark.sql import SparkSession

USERS, ITEMS, SEEN_PER_USER = 100_000, 20_000, 20
RANKS = [10, 64]
RUNS = 3


def _seconds(work: Callable[[], object], runs: int) -> float:
    times = []
    for _ in range(runs):
        start = time.monotonic()
        work()
        times.append(time.monotonic() - start)
    return median(times)


def _table(spark: Any, frame: Any, file: Path) -> Any:
    frame.to_parquet(file, row_group_size=len(frame) // 8)
    table = spark.read.parquet(str(file)).cache()
    table.count()
    return table._jdf


def _num_wrong(lists: Any, users: Any, items: Any, seen: Any) -> int:
    """Counts the users whose scores differ from the ten best of a brute-force search."""
    found = lists.sort_values(["user", "rank"]).item.to_numpy().reshape(USERS, 10)
    wrong = 0
    for rows in np.array_split(np.arange(USERS), 100):
        scores = users[rows] @ items.T
        scores[seen[rows].nonzero()] = -np.inf
        best = -np.sort(np.partition(-scores, 10)[:, :10])
        wrong += int((np.abs(np.take_along_axis(scores, found[rows], 1) - best) > 1e-4).any(1).sum())
    return wrong


def _measure(spark: Any, rank: int, folder: Path) -> None:
    random = np.random.default_rng(rank)
    users, items = (random.normal(size=(count, rank)).astype(np.float32) for count in (USERS, ITEMS))
    user = np.repeat(np.arange(USERS, dtype=np.int32), SEEN_PER_USER)
    pairs = pd.DataFrame({"user": user, "item": random.integers(ITEMS, size=len(user), dtype=np.int32)})
    seen = sp.csr_matrix((np.ones(len(pairs), np.float32), (pairs.user, pairs.item)), (USERS, ITEMS))
    factors = (
        _table(spark, pd.DataFrame({"id": np.arange(len(side), dtype=np.int32), "features": list(side)}), folder / name)
        for name, side in {f"users-{rank}": users, f"items-{rank}": items}.items()
    )
    model = spark._jvm.org.apache.spark.ml.recommendation.ALSModel("als", rank, *factors)
    model.setUserCol("user").setItemCol("item")
    table = _table(spark, pairs, folder / f"seen-{rank}")
    recommend = spark._jvm.dev.triptych.ml.recommendation.Recommender.recommend
    library = AlternatingLeastSquares(rank)
    library.user_factors, library.item_factors = users, items

    def run(lists: Any) -> None:
        lists.write().format("noop").mode("overwrite").save()

    def of_library(filters: bool) -> None:
        for rows in np.array_split(np.arange(USERS), 100):
            library.recommend(rows, seen[rows], filter_already_liked_items=filters)

    recommend(model, 10, table, None).write().parquet(str(folder / f"lists-{rank}"))
    times = [
        _seconds(lambda: run(recommend(model, 10, None, None)), RUNS),
        _seconds(lambda: of_library(False), RUNS),
        _seconds(lambda: run(model.recommendForAllUsers(10)), 1),
        _seconds(lambda: run(recommend(model, 10, table, None)), RUNS),
        _seconds(lambda: of_library(True), RUNS),
    ]
    wrong = _num_wrong(pd.read_parquet(folder / f"lists-{rank}"), users, items, seen)
    print(rank, *(f"{seconds:.2f}" for seconds in times), wrong, sep=",", flush=True)


def main() -> None:
    print("rank,triptych,implicit,mllib,triptych_unseen,implicit_unseen,wrong_lists")
    with SparkSession.builder.getOrCreate() as spark:
        for rank in RANKS:
            _measure(spark, rank, Path(sys.argv[1]))


if __name__ == "__main__":
    main()
