"""Runs the held-out benchmark on four test hosts, of which one is five times slower.  Needs root and iproute2."""

from __future__ import annotations

import importlib
import os
import subprocess
import sys
from pathlib import Path

import held_out
import pyspark
import solvers

BITS_PER_SECOND = 10e9
LATENCY_SECONDS = 1e-4
NUM_HOSTS = 4
SLOWDOWN = 5


def main(arguments: list[str], jar: Path) -> int:
    """Takes the arguments of the held-out benchmark."""
    held_out.parse(arguments)
    here, spark = Path(__file__).resolve().parent, pyspark.__path__[0]
    sys.path.insert(0, str(here.parents[1] / "system-tests" / "cluster"))
    hosts = importlib.import_module("network_hosts")
    if not hosts.is_supported():
        print("benchmark-scale slow-host: needs root and iproute2", file=sys.stderr)
        return 2
    os.environ.update(SPARK_HOME=spark, PYSPARK_PYTHON=sys.executable)
    master = f"--master=spark://{hosts.address(0)}:{hosts.MASTER_PORT}"
    script = ["--jars", str(jar), str(here / "run.py"), "held-out", *arguments, master, "--heap=1g"]
    with (
        hosts.Cluster(spark, BITS_PER_SECOND, LATENCY_SECONDS, NUM_HOSTS, cores=1) as cluster,
        cluster.slowed(NUM_HOSTS, SLOWDOWN),
    ):
        command = [*cluster.submit(NUM_HOSTS), *script, "--conf=spark.scheduler.maxRegisteredResourcesWaitingTime=5m"]
        return subprocess.run(command, check=False, timeout=solvers.TIMEOUT_SECONDS).returncode
