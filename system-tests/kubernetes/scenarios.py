"""Runs the commands and files of docs/tasks/kubernetes.md on the real pods of a one-node cluster.

scenarios:
  guide           the first job and the Job with a sidecar, unchanged
  python          an unmodified PySpark job in each mode
  sync, gossip    a job whose executor pod is deleted
  async           the same on the StatefulSet's servers, one of which is killed first
  rolling-update  the servers are replaced during training
  restart         the Job's driver pod is deleted, and the next one resumes
  no-executors    the driver says that its executors cannot start
  embeddings      a model larger than the driver's pod, with the memory that explain names
  slow-executor   compare names an executor with a CPU limit; prints the times of all modes
"""

from __future__ import annotations

import argparse
import functools
import json
import os
import random
import re
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from pods import BUCKET, HERE, Driver, Failed, edited, exists, expect, guide, kubectl, pods, run, s3, shell, wait_for

TRAINING = r"epoch [1-9]"
LONG_FIT = " --model-replicas 2 --epochs 400"
# The image's JVMs otherwise use only the quick compiler.
FULL_SPEED: dict[str, object] = {
    f"spark.{role}Env.JAVA_TOOL_OPTIONS": "-XX:+TieredCompilation" for role in ("kubernetes.driver", "executor")
}


def upload_inputs() -> None:
    generator = random.Random(1)
    rows = [[generator.gauss(0, 1) for _ in range(20)] for _ in range(20_000)]
    lines = (
        f"{int(row[0] - row[1] + generator.gauss(0, 1) > 0)} " + " ".join(f"{j + 1}:{x:.3f}" for j, x in enumerate(row))
        for row in rows
    )
    s3("PUT", "clicks.libsvm", "\n".join(lines).encode())
    for script in "job.py", "embeddings.py", "slow_executor.py":
        s3("PUT", script, (HERE / script).read_bytes())
    os.environ["JOB"] = f"{BUCKET}/job.py"


def saved_run(name: str, mode: str) -> Any:
    expect(exists(f"models/{name}/weights/{mode}/data/_SUCCESS"), f"{name}: no model on S3")
    (saved,) = json.loads(s3("GET", f"models/{name}/runs.json"))["runs"]
    return saved


@functools.cache
def optimum() -> float:
    Driver.submit("first", guide("--mode sync")).finish()
    return float(saved_run("first", "sync")["finalObjective"])


def expect_optimum(name: str, mode: str) -> None:
    objective = saved_run(name, mode)["finalObjective"]
    print(f"  {name}: objective {objective:.6f}, optimum {optimum():.6f}")
    expect(abs(objective / optimum() - 1) < 0.005, f"{name}: expected the optimum")


def expect_accuracy(log: str, least: float) -> None:
    (accuracy,) = re.findall(r"^accuracy: (.*)", log, re.MULTILINE)
    expect(float(accuracy) > least, f"expected an accuracy above {least}, got {accuracy}")


def first_jobs() -> None:
    shell(guide("sidecar.yaml"))
    driver = Driver("sidecar", "job-name=triptych-train")
    driver.finish()
    expect_optimum(driver.pod, "async")


def python() -> None:
    for mode in "sync", "async", "gossip":
        command = edited(guide("job.py"), "mode=async", f"mode={mode}") + f" s3a://bucket/models/python-{mode}"
        log = Driver.submit(f"python-{mode}", command).finish()
        expect(log.count("Triptych fits LogisticRegression") == 1, "expected one line about the estimator")
        expect(re.search(rf"^Mode: +{mode}", log, re.MULTILINE), f"expected a plan for {mode} mode")
        expect(exists(f"models/python-{mode}/data/_SUCCESS"), f"{mode}: no model on S3")
        expect_accuracy(log, 0.79)


def delete_executor(driver: Driver) -> None:
    kubectl("delete", "pods", "-l", "spark-exec-id=2", "--wait=false")
    driver.await_line("Lost executor 2")


def deleted_executor(mode: str, options: str) -> None:
    driver = Driver.submit(mode, edited(guide("--mode sync"), "--mode sync", f"--mode {mode}") + options)
    driver.await_line(TRAINING)
    delete_executor(driver)
    driver.finish()
    expect_optimum(mode, mode)


def killed_server() -> None:
    shell(guide("statefulset.yaml"))
    driver = Driver.submit("async", guide("--servers") + LONG_FIT)
    driver.await_line(TRAINING)
    container = pods("app=triptych-ps")[0]["status"]["containerStatuses"][0]["containerID"]
    run("ctr", "-n", "k8s.io", "tasks", "kill", "-s", "KILL", container.removeprefix("containerd://"))
    delete_executor(driver)
    expect("failed over" in driver.finish(), "expected a failover")
    expect_optimum("async", "async")


def rolling_update() -> None:
    shell(guide("statefulset.yaml"))
    # The pace makes training outlast the update on any machine.
    driver = Driver.submit("rolling-update", guide("--servers") + " --workers 2 --pace 10s --epochs 18")
    driver.await_line(r"AsyncRun: .* epochs")
    kubectl("rollout", "restart", "statefulset/triptych-ps")
    kubectl("rollout", "status", "statefulset/triptych-ps", "--timeout", "10m")
    driver.await_line(r"triptych-ps-0\S* was lost")
    driver.finish()
    expect_optimum("rolling-update", "async")


def restart() -> None:
    data = "            - --data="
    options = "".join(f"            - {each}\n" for each in ["--epochs=1000", "--checkpoint-every=5s"])
    manifest = edited(Path("docs/kubernetes/sidecar.yaml").read_text(), data, options + data)
    kubectl("apply", "-f", "-", text=edited(manifest, "checkpoints/clicks", "checkpoints/restart"))
    first = Driver("restart-1", "job-name=triptych-train")
    first.await_line("checkpoint 2 after")
    kubectl("delete", "pod", first.pod, "--grace-period=1")
    second = Driver("restart-2", "job-name=triptych-train")
    second.finish()
    expect(saved_run(second.pod, "async")["settings"].get("resumed") == "yes", "the second driver did not resume")
    expect_optimum(second.pod, "async")


def no_executors() -> None:
    settings: dict[str, object] = {"spark.executor.extraJavaOptions": "-javaagent:missing.jar"}
    log = Driver.submit("no-executors", guide("--mode sync"), settings).finish("Failed")
    expect("no executor could start" in log, "expected the cause in the driver's log")
    expect("a stopped SparkContext" not in log, "expected no line about a stopped SparkContext")


def script(name: str) -> str:
    return edited(edited(guide("job.py"), '"$JOB"', f"{BUCKET}/{name}"), " job.py", f" {name}")


def slow_executor() -> None:
    kubectl("apply", "-f", str(HERE / "throttle.yaml"))
    settings = FULL_SPEED | {"spark.executor.cores": 1, "spark.kubernetes.executor.label.throttled": "true"}
    log = Driver.submit("slow-executor", script("slow_executor.py"), settings).finish(seconds=1800)
    results = re.findall(r"^result:(.*)", log, re.MULTILINE)
    print(*results, sep="\n")
    expect(any("executor 1 on" in line for line in results), "expected the summary to name the executor")


def embeddings() -> None:
    def submit(action: str, driver: str, executor: str) -> Driver:
        settings = FULL_SPEED | {"spark.driver.memory": driver, "spark.executor.memory": executor}
        return Driver.submit(f"embeddings-{action}", f"{script('embeddings.py')} {action}", settings)

    plan = submit("explain", "2g", "7g").finish()
    (heaps,) = re.findall(r"^Memory: +driver (\w+), each executor (\w+)", plan, re.MULTILINE)
    driver = submit("fit", *heaps)
    log = driver.finish(seconds=2400)
    limit = kubectl("get", "pod", driver.pod, "-o", "jsonpath={.spec.containers[0].resources.limits.memory}")
    (entries,) = re.findall(r"^entries: (\d+)", log, re.MULTILINE)
    size = int(entries) * 129 * 4 >> 20
    print(f"  heaps of {heaps[0]} and {heaps[1]}; {size} MiB of float32 weights, in a driver's pod of {limit}")
    expect(size > int(limit.removesuffix("Mi")), "expected a model larger than the driver's pod")
    expect("Lost executor" not in log, "an executor was lost")
    expect_accuracy(log, 0.99)


SCENARIOS: dict[str, Callable[[], None]] = {
    "guide": first_jobs,
    "python": python,
    "sync": lambda: deleted_executor("sync", " --sync-algorithm sgd --workers 2 --batch 500 --pace 5s --epochs 10"),
    "gossip": lambda: deleted_executor("gossip", LONG_FIT),
    "async": killed_server,
    "rolling-update": rolling_update,
    "restart": restart,
    "no-executors": no_executors,
    "embeddings": embeddings,
    "slow-executor": slow_executor,
}


def passes(name: str) -> bool:
    start, outcome = time.monotonic(), "passed"
    try:
        SCENARIOS[name]()
    except Failed as problem:
        outcome = f"FAILED ({problem})"
    print(f"check-kubernetes: {name}: {outcome} in {time.monotonic() - start:.0f} s", flush=True)
    kubectl("delete", "jobs", "--all")
    kubectl("delete", "pods", "-l", "spark-role=driver")
    wait_for("the end of the executors", lambda: not pods("spark-role=executor"))
    return outcome == "passed"


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="bin/check-kubernetes", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("scenario", nargs="*", help="default: all")
    parser.add_argument("--on-node", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    for unknown in set(options.scenario) - set(SCENARIOS):
        parser.error(f"unknown scenario: {unknown}")
    if not options.on_node:
        os.execv(HERE / "cluster.sh", ["cluster.sh", sys.executable, "-B", __file__, "--on-node", *options.scenario])
    upload_inputs()
    shell(guide("create namespace"))
    failed = [name for name in options.scenario or SCENARIOS if not passes(name)]
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
