"""Replays days of clicks whose weights drift and whose IDs turn over. Each model is scored on the following day."""

from __future__ import annotations

import argparse
import tempfile
import time
from pathlib import Path
from typing import Any

import baselines
import incremental
import numpy as np
import pandas as pd
import solvers
from pyspark.ml.functions import vector_to_array

from triptych.ml.classification import EmbeddingClassifier

COLUMNS = [f"c{k}" for k in range(12)]
# The IDs of the larger half of the columns are replaced after so many days, each on a day of its own.
LIFETIME = 6
# The true weights rotate by this angle every day.
DRIFT = 0.14


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("benchmark-scale id-days", description=__doc__)
    parser.add_argument("solvers", nargs="+", choices=["learner", "refit", "vw"])
    parser.add_argument("--factors", type=int, nargs="+", default=[0, 8])
    parser.add_argument("--expire-after", type=int, default=0, help="days")
    parser.add_argument("--days", type=int, default=10)
    parser.add_argument("--rows", type=float, default=3e5, help="of a day")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="6g", help="of the driver and of each executor")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
    return parser.parse_args(arguments)


def _hash(numbers: Any) -> Any:
    return pd.util.hash_array(numbers.astype(np.uint64).ravel()).reshape(numbers.shape)


def clicks(day: int, rows: int, seed: int) -> pd.DataFrame:
    """The bytes of an ID's hash are its two weights, between which it drifts, and its four factors."""
    random = np.random.default_rng([seed, day])
    columns = np.arange(len(COLUMNS))
    ranks = (np.geomspace(4, 1e6, len(COLUMNS)) ** random.random((rows, len(COLUMNS)))).astype(np.int64)
    generation = (day + ranks % LIFETIME) // LIFETIME * (2 * columns >= len(COLUMNS))
    ids = _hash((ranks << 32) + (generation << 20) + (seed << 4) + columns)
    true = (_hash(ids).view(np.uint8).reshape(*ids.shape, 8) - 127.5) / 295
    factors = true[:, :, 2:6]
    scores = true[:, :, :2].sum(1) @ [np.cos(DRIFT * day), np.sin(DRIFT * day)] - 1.5
    scores += (factors.sum(1) ** 2 - (factors**2).sum(1)).sum(1) / 2
    labels = random.random(rows) < 1 / (1 + np.exp(-scores))
    return pd.DataFrame(ids.view(np.int64), columns=COLUMNS).assign(label=labels.astype(float))


def prepare(options: argparse.Namespace, cache: Path) -> list[Path]:
    """Writes two files for each day and for the day after, unless they exist."""
    home = cache / f"id-days-{int(options.rows)}-{options.seed}"
    days = [home / f"{day:02}" for day in range(options.days + 1)]
    for number, day in enumerate(days):
        if not (day / "_complete").exists():
            day.mkdir(parents=True, exist_ok=True)
            table = clicks(number, int(options.rows), options.seed)
            table[::2].to_parquet(day / "0.parquet", index=False)
            table[1::2].to_parquet(day / "1.parquet", index=False)
            (day / "_complete").touch()
    return days


def loss(model: Any, rows: Any) -> float:
    scored = model.transform(rows).withColumn("p", vector_to_array("probability"))
    return float(scored.selectExpr("avg(-ln(p[int(label)]))").first()[0])


def learner(spark: Any, days: list[Path], estimator: Any, expire_after: int) -> str:
    """Every day has a new learner, which opens the folder as a daily job would."""
    sizes = []
    with tempfile.TemporaryDirectory() as folder:
        for number, day in enumerate(days[:-1]):
            start = time.monotonic()
            today = estimator.incremental(folder, expireAfter=expire_after)
            today.update(spark.read.parquet(str(day)), number)
            model = today.model()
            seconds = time.monotonic() - start
            sizes.append(model.embeddings.count())
    return f"{seconds:.1f} s, log loss {loss(model, spark.read.parquet(str(days[-1]))):.4f}, entries by day {sizes}"


def refit(spark: Any, days: list[Path], estimator: Any) -> str:
    start = time.monotonic()
    model = estimator.fit(spark.read.parquet(*map(str, days[:-1])))
    return f"{time.monotonic() - start:.1f} s, log loss {loss(model, spark.read.parquet(str(days[-1]))):.4f}"


def vowpal_wabbit(days: list[Path], rate: float) -> str:
    """One online pass over each day's text file, with 2^24 hashed weights."""
    with tempfile.TemporaryDirectory() as folder:
        model, scores = Path(folder, "model"), Path(folder, "scores")
        for day in days:
            text = day.with_suffix(".vw")
            if not text.exists():
                table = pd.read_parquet(day)
                table.insert(0, "bar", "|")
                table.insert(0, "sign", (2 * table.pop("label") - 1).astype(int))
                table.to_csv(text, sep=" ", header=False, index=False)
            if day == days[-1]:
                incremental.run_vowpal_wabbit("-d", text, "--hash", "all", "-t", "-i", model, "-p", scores)
            else:
                start = time.monotonic()
                resume = ["-i", model] if model.exists() else ["-b", 24]
                incremental.run_vowpal_wabbit("-d", text, "--hash", "all", "-l", rate, "-f", model, *resume)
                seconds = time.monotonic() - start
        found = baselines.log_loss(np.loadtxt(scores), pd.read_parquet(days[-1])["label"].to_numpy())
    return f"{seconds:.1f} s, log loss {found:.4f}"


def main(arguments: list[str], jar: Path, cache: Path) -> int:
    options = parse(arguments)
    spark = solvers.session(str(jar), options)
    days = prepare(options, cache)
    for factors in options.factors:
        estimator = EmbeddingClassifier(idCols=COLUMNS, factorSize=factors)
        if "learner" in options.solvers:
            print(f"learner, {factors} factors: {learner(spark, days, estimator, options.expire_after)}", flush=True)
        if "refit" in options.solvers:
            print(f"refit, {factors} factors: {refit(spark, days, estimator)}", flush=True)
    for rate in incremental.VW_RATES if "vw" in options.solvers else []:
        print(f"vw, learning rate {rate}: {vowpal_wabbit(days, rate)}", flush=True)
    return 0
