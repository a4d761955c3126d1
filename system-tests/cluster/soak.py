"""Repeats small fits of all modes in one application on local-cluster, and checks that nothing leaks.

Each round has plain, checkpointed and cancelled fits. Between rounds the script samples the heap after garbage
collection, the threads, file descriptors and local files of the driver and both executors. The first third of the
time is warm-up. It exits with status 1 if a resource grows afterward, a fit fails or an RDD stays cached.
Needs Linux, a JDK, triptych.jar (mvn package), NumPy, and SPARK_HOME or an installed pyspark.
"""

from __future__ import annotations

import argparse
import gc
import importlib.util
import os
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from soak_usage import ALLOWANCES, Jvm, executors_of, floors
from spark_home import HOME, JAR, find_spark

NUM_EXECUTORS = 2
MIN_SAMPLES = 6
MAX_SAMPLES = 30
# Spark retains this history even without its web UI. By default it would grow for thousands of jobs.
HISTORY = {
    "spark.ui.retainedJobs": "20",
    "spark.ui.retainedStages": "20",
    "spark.ui.retainedTasks": "100",
    "spark.ui.dagGraph.retainedRootRDDs": "20",
    "spark.sql.ui.retainedExecutions": "5",
}


def start_spark(spark: Path, folder: Path) -> Any:
    """Starts a session that writes only to the folder."""
    # The workers of a local-cluster write to SPARK_HOME/work.
    home = folder / "spark"
    (home / "conf").mkdir(parents=True)
    for name in ("bin", "jars", "python"):
        (home / name).symlink_to(spark / name)
    (home / "RELEASE").touch()
    (home / "conf/log4j2.properties").write_text(
        "rootLogger.level = warn\nrootLogger.appenderRef.file.ref = file\n"
        f"appender.file.type = File\nappender.file.name = file\nappender.file.fileName = {folder}/spark.log\n"
        "appender.file.layout.type = PatternLayout\nappender.file.layout.pattern = %d{HH:mm:ss} %p %c{1}: %m%n%ex\n",
        encoding="utf-8",
    )
    (folder / "local").mkdir()
    shutil.copy(JAR, folder)
    shutil.copytree(HOME / "python/triptych", folder / "python/triptych")
    os.environ.update(SPARK_HOME=str(home), SPARK_LOCAL_IP="127.0.0.1", SPARK_LOCAL_DIRS=str(folder / "local"))
    os.environ.update(PYSPARK_PYTHON=sys.executable, OPENBLAS_NUM_THREADS="1")
    sys.path[:0] = [str(folder / "python"), *map(str, (spark / "python/lib").glob("*.zip"))]
    from pyspark.sql import SparkSession

    # Soft references are caches, which would otherwise count as live objects.
    jvm = f"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:SoftRefLRUPolicyMSPerMB=0 -Djava.io.tmpdir={folder}/local"
    settings = {
        **HISTORY,
        "spark.master": f"local-cluster[{NUM_EXECUTORS},2,1024]",
        "spark.plugins": "dev.triptych.async.plugin.TriptychPlugin",
        "spark.triptych.testing.replicaCores": "2",
        "spark.driver.host": "127.0.0.1",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.locality.wait": "0s",
        "spark.scheduler.minRegisteredResourcesRatio": "1",
        "spark.cores.max": str(2 * NUM_EXECUTORS),
        "spark.sql.warehouse.dir": str(folder / "warehouse"),
    }
    for role in ("driver", "executor"):
        settings[f"spark.{role}.extraJavaOptions"] = jvm
        settings[f"spark.{role}.extraClassPath"] = str(folder / JAR.name)
    return SparkSession.builder.config(map=dict(settings)).getOrCreate()


def sample(driver: Jvm, executors: list[Jvm], folder: Path, number: int) -> dict[str, dict[str, float]]:
    # Spark removes broadcasts and shuffles once the driver has collected their handles.
    gc.collect()
    time.sleep(1)
    driver.jcmd("GC.run")
    time.sleep(1)
    theirs = [local for executor in executors for local in executor.folders]
    return {
        jvm.name: jvm.measure(theirs if jvm is driver else [], folder / f"{jvm.name.replace(' ', '')}-{number}.txt")
        for jvm in (driver, *executors)
    }


def report(samples: list[dict[str, dict[str, float]]]) -> bool:
    """Prints each resource's floor after warm-up and at the end, and returns whether all are flat."""
    print("\n| Process | Resource | After warm-up | At the end | Allowed growth | Result |\n|---|---|---|---|---|---|")
    is_flat = True
    for name in samples[0]:
        for resource, allowance in ALLOWANCES.items():
            first, last = floors([usage[name][resource] for usage in samples])
            is_flat &= last - first <= allowance
            result = "flat" if last - first <= allowance else "**GROWS**"
            print(f"| {name} | {resource} | {first:.4g} | {last:.4g} | {allowance:g} | {result} |")
    return is_flat


def soak(spark: Any, folder: Path, seconds: float) -> bool:
    from soak_fits import Fits

    fits = Fits(spark, folder)
    driver = Jvm("driver", spark._jvm.java.lang.ProcessHandle.current().pid(), [folder / "local"])
    executors = executors_of(driver.pid)
    if len(executors) != NUM_EXECUTORS:
        sys.exit(f"soak: expected {NUM_EXECUTORS} executors, found {len(executors)}; see {folder}")
    print(f"Each cell lists: {', '.join(jvm.name for jvm in (driver, *executors))}.\n")
    print(f"| Minute | Fits | {' | '.join(ALLOWANCES)} |\n|---|---|{'---|' * len(ALLOWANCES)}", flush=True)
    samples: list[dict[str, dict[str, float]]] = []
    start = sampled = time.monotonic()
    while time.monotonic() - start < seconds or len(samples) < MIN_SAMPLES:
        fits.run_round()
        if time.monotonic() - sampled < seconds / MAX_SAMPLES:
            continue
        if executors_of(driver.pid) != executors:
            sys.exit(f"soak: an executor was lost; see {folder}")
        usage = sample(driver, executors, folder, fits.count)
        sampled = time.monotonic()
        if sampled - start > seconds / 3:
            samples.append(usage)
        cells = [" / ".join(f"{values[resource]:.4g}" for values in usage.values()) for resource in ALLOWANCES]
        print(f"| {(sampled - start) / 60:.1f} | {fits.count} | {' | '.join(cells)} |", flush=True)
    is_flat = report(samples)
    print(f"\n{fits.count} fits, of which {fits.cancelled} were cancelled and {fits.checkpointed} wrote checkpoints.")
    for problem, count in fits.problems.items():
        print(f"**FAILED** {count} times: {problem}")
    return is_flat and not fits.problems


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="bin/soak", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--minutes", type=float, default=30, help="minimum duration (default: 30)")
    options = parser.parse_args()
    if not 0 < options.minutes < float("inf"):
        parser.exit(2, f"bin/soak: --minutes: expected a positive number, got {options.minutes:g}\n")
    if not shutil.which("jcmd") or not importlib.util.find_spec("numpy"):
        parser.exit(2, "bin/soak: expected a JDK's jcmd on the PATH, and NumPy (pip install numpy)\n")
    home = find_spark(parser)
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(1))
    folder = Path(tempfile.mkdtemp(prefix="soak-")).resolve()
    print(f"Logs, thread names, open files and class histograms: {folder}\n", flush=True)
    with start_spark(home, folder) as spark:
        return 0 if soak(spark, folder, 60 * options.minutes) else 1


if __name__ == "__main__":
    sys.exit(main())
