"""The fits that bin/soak repeats."""

from __future__ import annotations

import random
import shutil
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any

from pyspark.ml import classification
from pyspark.ml.linalg import Vectors
from pyspark.sql import SparkSession

import triptych
from triptych.ml.classification import FMClassifier, LogisticRegression

MAX_FIT_SECONDS = 300
MAX_CANCEL_SECONDS = 60
TOLERANCE = 0.05  # Of the objective, relative to the optimum.
REG_PARAM = 0.05
STEPS = {"numWorkers": 4, "epochs": 3, "batchSize": 20}
REPLICAS = {"numReplicas": 2, "epochs": 3}
MODES: dict[str, dict[str, Any]] = {
    "sync": {"maxIter": 5},
    "tree": {"numWorkers": 4, "aggregation": "tree", "maxIter": 5},
    "all-reduce": {"numWorkers": 4, "aggregation": "all-reduce", "maxIter": 5},
    "async on the driver": {"mode": "async", **STEPS},
    "async on executors": {"mode": "async", "deployment": "executors", "numServers": 2, **STEPS},
    "gossip": {"mode": "gossip", **STEPS},
    # In sync mode only non-convex models have replicas.
    "sync replicas": {"factorSize": 2, **REPLICAS},
    "async replicas": {"mode": "async", **REPLICAS},
    "gossip replicas": {"mode": "gossip", **REPLICAS},
}
ENDLESS = {"syncAlgorithm": "sgd", "epochs": 1e6, "batchSize": 20, "stepSize": 0.01}


class Fits:
    """Runs rounds of fits and collects what went wrong."""

    def __init__(self, spark: SparkSession, folder: Path) -> None:
        self.count = self.cancelled = self.checkpointed = 0
        self.problems: Counter[str] = Counter()
        self._context: Any = spark.sparkContext
        self._checkpoints = folder / "checkpoints"
        self._random = random.Random(1)
        self._rounds = 0
        self._thread = ThreadPoolExecutor(1)  # Each Python thread has a thread in the driver.
        points = [[self._random.gauss(0, 1) for _ in range(20)] for _ in range(2000)]
        rows = [(float(sum(x[:5]) + self._random.gauss(0, 2) > 0), Vectors.dense(x)) for x in points]
        spark.createDataFrame(rows, ["label", "features"]).repartition(4).write.parquet(str(folder / "data"))
        self._data = spark.read.parquet(str(folder / "data"))
        mllib = classification.LogisticRegression(regParam=REG_PARAM).fit(self._data)
        self._optimum = mllib.summary.objectiveHistory[-1]
        self._unpenalized = classification.LogisticRegression().fit(self._data).summary.objectiveHistory[-1]

    def run_round(self) -> None:
        """Fits every mode, a third of them with checkpoints, and cancels a further fit of another third, in turn."""
        for index, (name, params) in enumerate(MODES.items()):
            turn = (index + self._rounds) % 3
            self._run(name, {**params, **(self._checkpointed() if turn == 0 else {})}, cancel=False)
            if turn == 1:
                extra = self._checkpointed() if self._rounds % 2 else {}
                endless = {"epochs": ENDLESS["epochs"]} if "numReplicas" in params else ENDLESS
                self._run(f"cancelled {name}", {**params, **endless, **extra}, cancel=True)
        self._rounds += 1

    def _checkpointed(self) -> dict[str, Any]:
        return {"checkpointDir": str(self._checkpoints), "checkpointSeconds": 0.02}

    def _run(self, name: str, params: dict[str, Any], cancel: bool) -> None:
        self.count += 1
        group = f"fit {self.count}"
        fit = self._thread.submit(self._fit, group, params)
        if cancel:
            self.cancelled += 1
            if wait([fit], self._random.uniform(0, 2)).done:
                self.problems[f"{name}: ended before it was cancelled: {fit.exception()!s:.300}"] += 1
            # A cancellation between two jobs has no effect, as with MLlib.
            deadline = time.monotonic() + MAX_CANCEL_SECONDS
            while not fit.done() and time.monotonic() < deadline:
                self._context.cancelJobGroup(group)
                wait([fit], 0.1)
        if not wait([fit], 0 if cancel else MAX_FIT_SECONDS).done:
            sys.exit(f"soak: {name}: fit {self.count} did not end")
        if not cancel and fit.exception():
            self.problems[f"{name}: {fit.exception()!s:.300}"] += 1
        elif not cancel and not abs(fit.result() - 1) <= TOLERANCE:
            self.problems[f"{name}: the objective is not within {TOLERANCE:.0%} of MLlib's"] += 1
        # Checked now, because garbage collection would remove the evidence.
        for rdd in self._context._jsc.getPersistentRDDs().values():
            self.problems[f"{name}: an RDD stayed cached"] += 1
            rdd.unpersist()
        self.checkpointed += any(path.is_file() for path in self._checkpoints.rglob("*"))
        shutil.rmtree(self._checkpoints, ignore_errors=True)

    def _fit(self, group: str, params: dict[str, Any]) -> float:
        """Returns the objective relative to MLlib's linear model; the data has no interactions."""
        self._context.setJobGroup(group, group, interruptOnCancel=True)
        is_machine = "factorSize" in params
        estimator = FMClassifier(**params) if is_machine else LogisticRegression(regParam=REG_PARAM, **params)
        model = estimator.setSeed(self.count).fit(self._data)
        if "numReplicas" in params and "2 per replica" not in triptych.plan(model):
            raise AssertionError("expected replicas of two cores")
        if is_machine:  # In PySpark its summary is a method.
            return float(model.summary().objectiveHistory[-1] / self._unpenalized)
        return float(model.summary.objectiveHistory[-1] / self._optimum)
