"""Starts Triptych on local Spark, on local-cluster, or on test hosts behind a slow network."""

from __future__ import annotations

import importlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pyspark

HOME = Path(__file__).resolve().parents[2]
JAR = HOME / "compare" / "target" / "triptych.jar"
SPARK = Path(pyspark.__file__).parent
BITS_PER_SECOND = 100e6
LATENCY_SECONDS = 0.005
MASTERS = {"local": "local[2]", "local-cluster": "local-cluster[2,1,2048]"}
TIMEOUT_SECONDS = 3600


@dataclass(frozen=True)
class Cluster:
    """Runs programs in new driver processes."""

    submit: list[str]

    def run(self, arguments: list[str], log: Path) -> float:
        """Returns the wall-clock seconds of one spark-submit."""
        environment = {
            **os.environ,
            "SPARK_HOME": str(SPARK),
            "PYSPARK_PYTHON": sys.executable,
            "OPENBLAS_NUM_THREADS": "1",
            "SPARK_DIST_CLASSPATH": str(JAR),
            "SPARK_SUBMIT_OPTS": "-Dlog4j2.configurationFile=triptych-log4j2.properties",
        }
        start = time.monotonic()
        with log.open("w") as output:
            command = [*self.submit, *arguments]
            subprocess.run(command, env=environment, stdout=output, stderr=output, check=True, timeout=TIMEOUT_SECONDS)
        return time.monotonic() - start

    def triptych(self, arguments: list[str], log: Path) -> float:
        return self.run(["--class", "dev.triptych.cli.Triptych", str(JAR), *arguments], log)

    def script(self, path: Path, arguments: list[str], log: Path) -> float:
        return self.run(["--jars", str(JAR), str(path), *arguments], log)


@contextmanager
def start(kind: str) -> Iterator[Cluster]:
    """Opens a cluster; the kind ``network`` needs root and iproute2."""
    if kind in MASTERS:
        options = ["--driver-memory", "4g", "--executor-memory", "2g", "--conf", "spark.locality.wait=0"]
        loopback = ["--conf", "spark.driver.host=127.0.0.1", "--conf", "spark.ui.enabled=false"]
        yield Cluster([str(SPARK / "bin" / "spark-submit"), "--master", MASTERS[kind], *options, *loopback])
        return
    with on_hosts(BITS_PER_SECOND, LATENCY_SECONDS) as cluster:
        yield cluster


@contextmanager
def on_hosts(bits_per_second: float, latency_seconds: float, executor_memory: str = "1g") -> Iterator[Cluster]:
    """Opens a cluster of four test hosts with one executor each."""
    sys.path.insert(0, str(HOME / "system-tests" / "cluster"))
    hosts = importlib.import_module("network_hosts")
    os.environ["SPARK_HOME"] = str(SPARK)
    with hosts.Cluster(SPARK, bits_per_second, latency_seconds, worker_memory=executor_memory) as running:
        yield Cluster([*running.submit(4), "--executor-memory", executor_memory])
