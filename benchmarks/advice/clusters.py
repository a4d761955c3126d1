"""Starts Triptych on local Spark, on local-cluster, or on test hosts behind a slow network."""

from __future__ import annotations

import importlib
import json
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
DRIVER = Path(__file__).with_name("driver.py")
MASTERS = {"local": "local[2]", "local-cluster": "local-cluster[2,1,2048]"}
TIMEOUT_SECONDS = 3600
SECONDS_PER_COMMAND = 900


@dataclass(frozen=True)
class Cluster:
    """Runs programs in new driver processes."""

    submit: list[str]

    def run(self, arguments: list[str], log: Path, timeout: float = TIMEOUT_SECONDS) -> float:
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
            subprocess.run(command, env=environment, stdout=output, stderr=output, check=True, timeout=timeout)
        return time.monotonic() - start

    def triptych(self, arguments: list[str], log: Path) -> float:
        return self.run(["--class", "dev.triptych.cli.Triptych", str(JAR), *arguments], log)

    def commands(self, steps: dict[Path, list[str]], log: Path) -> None:
        """Runs the unfinished commands in one driver, so that later ones find compiled code."""
        left = [[*words, "--out", str(out)] for out, words in unfinished(steps).items()]
        if left:
            arguments = ["--driver-memory", "6g", "--jars", str(JAR), str(DRIVER), json.dumps(left)]
            self.run(arguments, log, max(TIMEOUT_SECONDS, SECONDS_PER_COMMAND * len(left)))


def is_finished(out: Path) -> bool:
    """An interrupted comparison also leaves a runs.json, with the runs that it had finished."""
    file = out / "runs.json"
    return file.exists() and json.loads(file.read_text()).get("protocol", {}).get("ending") != "interrupted"


def unfinished(steps: dict[Path, list[str]]) -> dict[Path, list[str]]:
    """Returns the commands whose output folder has no result yet."""
    return {out: words for out, words in steps.items() if not is_finished(out)}


@contextmanager
def start(kind: str) -> Iterator[Cluster]:
    """Opens ``local`` or ``local-cluster``."""
    options = ["--driver-memory", "4g", "--executor-memory", "2g", "--conf", "spark.locality.wait=0"]
    loopback = ["--conf", "spark.driver.host=127.0.0.1", "--conf", "spark.ui.enabled=false"]
    yield Cluster([str(SPARK / "bin" / "spark-submit"), "--master", MASTERS[kind], *options, *loopback])


@contextmanager
def on_hosts(
    bits_per_second: float, latency_seconds: float | None, num_hosts: int, executor_memory: str
) -> Iterator[Cluster]:
    """Opens a cluster of test hosts with one task slot each; needs root and iproute2."""
    sys.path.insert(0, str(HOME / "system-tests" / "cluster"))
    hosts = importlib.import_module("network_hosts")
    os.environ["SPARK_HOME"] = str(SPARK)
    with hosts.Cluster(SPARK, bits_per_second, latency_seconds, num_hosts, worker_memory=executor_memory) as running:
        yield Cluster([*running.submit(num_hosts), "--executor-memory", executor_memory])
