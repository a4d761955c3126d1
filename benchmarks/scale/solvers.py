"""The solvers. Each yields the measurements of one fit after another."""

from __future__ import annotations

import atexit
import json
import os
import subprocess
import tempfile
import threading
import time
from argparse import Namespace
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import baselines
import numpy as np
import pyspark
import workloads
from pyspark.ml import classification as mllib
from pyspark.sql import SparkSession

import triptych
from triptych.ml import classification

Measurements = dict[str, float]
TIMEOUT_SECONDS = 4 * 3600


def _spark_settings(options: Namespace) -> dict[str, str]:
    os.environ.setdefault("SPARK_LOCAL_IP", "127.0.0.1")
    os.environ.update(SPARK_HOME=pyspark.__path__[0], SPARK_SCALA_VERSION="2.13")
    return {
        "spark.master": options.master,
        "spark.driver.memory": options.heap,
        "spark.executor.memory": options.heap,
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        **dict(each.split("=", 1) for each in options.conf),
    }


@contextmanager
def _watching_memory(spark: Any, result: Measurements, enabled: bool) -> Iterator[None]:
    """Samples the driver's heap after a full collection, and the cache, every five seconds."""
    done = threading.Event()

    def watch() -> None:
        memory = spark._jvm.java.lang.management.ManagementFactory.getMemoryMXBean()
        while enabled and not done.wait(5):
            spark._jvm.System.gc()
            heap = memory.getHeapMemoryUsage().getUsed()
            cached = spark._jsc.sc().getRDDStorageInfo()
            sizes = {"peak heap MB": heap}
            for rdd in cached:
                sizes[f"MB of {rdd.name()}"] = rdd.memSize() + rdd.diskSize()
            result.update({name: max(result.get(name, 0), size / 1e6) for name, size in sizes.items()})

    watcher = ThreadPoolExecutor(1).submit(watch)
    try:
        yield
    finally:
        done.set()
        watcher.result(60)


def session(jar: str, options: Namespace) -> Any:
    spark = SparkSession.builder.config(map={"spark.jars": jar, **_spark_settings(options)}).getOrCreate()
    atexit.register(spark.stop)
    return spark


def estimator(mode: str, jar: str, folder: Path, options: Namespace) -> Iterator[Measurements]:
    """Times LogisticRegression.fit, including the Parquet scan."""
    spark = session(jar, options)
    rows = spark.read.parquet(str(folder))
    rows.count()
    rows = rows.repartition(options.partitions) if options.partitions else rows
    params = {"regParam": workloads.LAMBDA, "standardization": False, "maxIter": options.max_iter}
    epochs = {"epochs": options.epochs} if options.epochs else {}
    while True:
        result: Measurements = {}
        with _watching_memory(spark, result, options.memory):
            start = time.monotonic()
            if mode == "mllib":
                model = mllib.LogisticRegression(**params).fit(rows)
            else:
                model = classification.LogisticRegression(mode=mode, **params, **epochs).fit(rows)
            result["seconds"] = time.monotonic() - start
        if mode != "mllib":
            last = triptych.trace(model).tail(1)[0]
            result.update({"passes": last.epochs, "s per pass": last.seconds / last.epochs})
        yield {**result, "objective": workloads.objective(folder, model.coefficients.toArray(), model.intercept)}


def _train(arguments: list[str], jar: str, folder: Path, options: Namespace) -> list[Measurements]:
    """Runs the train command and returns its trace."""
    submit = [f"{pyspark.__path__[0]}/bin/spark-submit"]
    submit += [f"--conf={key}={value}" for key, value in _spark_settings(options).items()]
    submit += [jar, "train", "--data", str(folder), "--intercept", f"--lambda={workloads.LAMBDA}", *arguments]
    with tempfile.TemporaryDirectory() as out:
        subprocess.run([*submit, "--out", out], check=True, timeout=TIMEOUT_SECONDS, stdout=2)
        return list(json.loads(Path(out, "runs.json").read_text())["runs"][0]["trace"])


def command(mode: str, jar: str, folder: Path, options: Namespace) -> Iterator[Measurements]:
    """Times the whole process of the train command, which reports its own objective."""
    epochs = [f"--epochs={options.epochs}"] if options.epochs and mode != "sync" else []
    while True:
        start = time.monotonic()
        last = _train([f"--mode={mode}", *epochs], jar, folder, options)[-1]
        yield {"seconds": time.monotonic() - start, "passes": last["epochs"], "objective": last["objective"]}


def straggler(jar: str, folder: Path, options: Namespace) -> Iterator[Measurements]:
    """Training seconds to 1% relative suboptimality, with one of two workers five times slower."""
    modes = {
        "sync": ["--mode=sync"],
        "async": ["--mode=async"],
        "ad-psgd": ["--mode=gossip", "--gossip-algorithm=ad-psgd"],
    }
    common = ["--workers=2", "--slow-worker=1:5x", "--epochs=10", "--snapshots=40", "--no-weights"]
    while True:
        traces = {name: _train(mode + common, jar, folder, options) for name, mode in modes.items()}
        optimum = min(trace[-1]["objective"] for trace in traces.values())
        target = optimum + 0.01 * (traces["sync"][0]["objective"] - optimum)
        yield {
            name: next((point["seconds"] for point in trace if point["objective"] <= target), float("inf"))
            for name, trace in traces.items()
        }


def memory_bandwidth() -> Iterator[Measurements]:
    """Reads 1 GB sequentially with two threads, five times; then multiplies float64 matrices with native BLAS."""
    halves = [np.ones(62_500_000, np.int64) for _ in range(2)]
    matrix = np.ones((3000, 3000))
    with ThreadPoolExecutor(2) as threads:
        while True:
            start = time.monotonic()
            list(threads.map(np.max, halves * 5))
            middle = time.monotonic()
            np.matmul(matrix, matrix)
            flops = 2 * len(matrix) ** 3 / (time.monotonic() - middle)
            yield {"GB per s": 5 / (middle - start), "GFLOP per s": flops / 1e9}


def snap_ml(folder: Path, options: Namespace) -> Iterator[Measurements]:
    """Times reading and fitting with two threads."""
    while True:
        start = time.monotonic()
        weights, intercept = baselines.snap_ml(folder, options.max_iter)
        seconds = time.monotonic() - start
        yield {"seconds": seconds, "objective": workloads.objective(folder, weights, intercept)}


def vowpal_wabbit(folder: Path) -> Iterator[Measurements]:
    """Times passes over Vowpal Wabbit's binary cache."""
    import vowpalwabbit
    from sklearn.datasets import dump_svmlight_file

    with tempfile.TemporaryDirectory() as work:
        libsvm, text = Path(work, "part"), Path(work, "rows")
        with text.open("w") as out:
            for x, y in workloads.read(folder):
                dump_svmlight_file(x.copy(), 2 * y - 1, str(libsvm))
                out.writelines(line.replace(" ", " | ", 1) for line in libsvm.read_text().splitlines(True))
        arguments = ["-d", str(text), "-c", "-b", "20", "--loss_function=logistic", "--holdout_off", "--quiet"]
        vowpalwabbit.Workspace(arg_list=arguments).finish()
        while True:
            start = time.monotonic()
            vowpalwabbit.Workspace(arg_list=arguments).finish()
            yield {"s per pass": time.monotonic() - start}
