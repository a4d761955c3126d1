"""Runs the held-out benchmark on test hosts, which are network namespaces.  Needs root and iproute2."""

from __future__ import annotations

import argparse
import importlib
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import held_out
import pyspark
import solvers

HERE = Path(__file__).resolve().parent


def load() -> Any:
    """Returns the module of the test hosts."""
    sys.path.insert(0, str(HERE.parents[1] / "system-tests" / "cluster"))
    hosts = importlib.import_module("network_hosts")
    if not hosts.is_supported():
        print("benchmark-scale: test hosts need root and iproute2", file=sys.stderr)
        raise SystemExit(2)
    os.environ.update(SPARK_HOME=pyspark.__path__[0], PYSPARK_PYTHON=sys.executable)
    return hosts


def pin(cluster: Any) -> None:
    """Gives each host one core."""
    cores = sorted(os.sched_getaffinity(0))
    for host in cluster.workers:
        cluster.pin(host, cores[(host - 1) % len(cores)])


def _run(hosts: Any, cluster: Any, slots: int, arguments: list[str], jar: Path, driver: str) -> int:
    master = f"--master=spark://{hosts.address(0)}:{hosts.MASTER_PORT}"
    script = [str(HERE / "run.py"), "held-out", *arguments, master, "--heap=3g"]
    # The second is Spark's default, which the test hosts change.
    waits = ["--conf=spark.scheduler.maxRegisteredResourcesWaitingTime=5m", "--conf=spark.locality.wait=3s"]
    command = [*cluster.submit(slots), "--driver-memory", driver, "--jars", str(jar), *script, *waits]
    return subprocess.run(command, check=False, timeout=solvers.TIMEOUT_SECONDS).returncode


def main(arguments: list[str], jar: Path) -> int:
    """Passes all other arguments to the held-out benchmark."""
    parser = argparse.ArgumentParser(
        "benchmark-scale hosts", description=__doc__, epilog="Other arguments are those of benchmark-scale held-out."
    )
    parser.add_argument("--hosts", type=int, default=4)
    parser.add_argument("--slots", type=int, default=4, help="of each host")
    parser.add_argument("--gbps", type=float, default=1, help="of each link, in each direction")
    parser.add_argument("--pin", action="store_true", help="gives each host one core")
    parser.add_argument("--slow-host", type=float, default=1, metavar="K", help="runs one host 1/K of the time")
    parser.add_argument("--slow-first", action="store_true", help="slows the first host, not the last")
    parser.add_argument("--driver-memory", default="2g")
    options, rest = parser.parse_known_args(arguments)
    held_out.parse(rest)
    hosts = load()
    with hosts.Cluster(
        pyspark.__path__[0], 1e9 * options.gbps, None, options.hosts, options.slots, worker_memory="4g"
    ) as cluster:
        if options.pin:
            pin(cluster)
        if options.slow_host > 1:
            cluster.slow_down(1 if options.slow_first else options.hosts, options.slow_host)
        rest += [f"--switch={cluster.switch.name}", f"--conf=spark.triptych.linkGbps={options.gbps}"]
        return _run(hosts, cluster, options.hosts * options.slots, rest, jar, options.driver_memory)
