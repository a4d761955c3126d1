"""Injects network faults into running trainings on four test hosts and prints a Markdown table.

Faults start after a third of a run and affect one of three executors:
  partition  it exchanges no packets with any host
  one-way    its packets arrive, but it receives none
  peers      it reaches the driver but no other executor, so Spark notices nothing
  healed     a partition of 30 s, after which an executor that Spark has given up on is back
  loss       1% of the packets between all hosts are dropped
  pause      its host's processes are stopped for 30 s, with default timeouts
  firewall   from the start, only Spark's pinned ports and spark.triptych.port accept connections
  blocked    the same firewall without spark.triptych.port; only tree aggregation may finish

A run must reach the undisturbed objective. After a partition it may instead stop in time and name who is missing.
Hosts have one task slot, or two for the modes with replicas.
Partitions last until the run ends, unless healed. All faults but the pause use spark.network.timeout=20s, which makes
--max-wait 60s. Exits with status 1 if a case fails.
Needs root, iproute2, a JDK, triptych.jar (mvn package) and SPARK_HOME or an installed pyspark.
"""

from __future__ import annotations

import argparse
import math
import re
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import network_hosts
import network_pushes
from network_application import JVM_OPTIONS, Application, compile_driver
from network_hosts import Cluster, address, host_name
from network_wire import Filter
from spark_home import JAR, find_spark

NUM_WORKERS = 3
VICTIM = 2
FAULT_AT_SHARE = 1 / 3
# Small constant steps keep the objective falling, so that a run that ends early misses the tolerance.
TRAINING = (
    f"--data synthetic:clicklog,rows=3000,features=200 --workers {NUM_WORKERS} --epochs 3 --pace 3s --snapshots 6"
    " --optimizer sgd --schedule constant"
)
# Enough rows to keep two cores of each replica busy.
REPLICAS = (
    "--problem fm --data synthetic:clicklog,rows=150000,features=2000,nonzeros=40"
    f" --model-replicas {NUM_WORKERS} --epochs 8 --snapshots 6"
)


@dataclass(frozen=True)
class Mode:
    options: str
    tolerance: float  # Of the objective, as a share of the undisturbed run's decrease.


MODES = {
    "tree": Mode(f"{TRAINING} --mode sync --aggregation tree --batch 100 --step-size 0.2", 1e-9),
    "all-reduce": Mode(f"{TRAINING} --mode sync --aggregation all-reduce --batch 10 --step-size 0.02", 1e-9),
    "async": Mode(f"{TRAINING} --mode async --shards 2 --batch 10 --step-size 0.007", 0.02),
    "async-executors": Mode(
        f"{TRAINING} --mode async --deployment executors --shards 3 --batch 10 --step-size 0.007", 0.02
    ),
    "gossip": Mode(f"{TRAINING} --mode gossip --batch 10 --step-size 0.02", 0.02),
}
WORKER_MODES = list(MODES)
REPLICA_MODES = {f"{mode}-replicas": Mode(f"{REPLICAS} --mode {mode}", 0.02) for mode in ("sync", "async", "gossip")}
MODES.update(REPLICA_MODES)

SHORT_TIMEOUTS = {
    "spark.network.timeout": "20s",
    "spark.network.timeoutInterval": "2s",
    "spark.executor.heartbeatInterval": "2s",
    # Spark waits this long for every cached block or broadcast that it tries to fetch from an unreachable host.
    "spark.shuffle.io.connectionTimeout": "10s",
    "spark.shuffle.io.connectionCreationTimeout": "2s",
    "spark.shuffle.io.maxRetries": "0",
}
SPARK_PORTS = {"spark.driver.port": "7100", "spark.blockManager.port": "7200"}
PINNED_PORTS = {**SPARK_PORTS, "spark.triptych.port": "7300"}
# Each port is the first of a range of 1 + spark.port.maxRetries.
OPEN_PORTS = frozenset(
    [network_hosts.MASTER_PORT, *network_hosts.WORKER_PORTS]
    + [int(first) + offset for first in PINNED_PORTS.values() for offset in range(17)]
)
OTHERS = [host for host in range(NUM_WORKERS + 1) if host != VICTIM]


def isolate(hosts: Collection[int]) -> Filter:
    return Filter(cut=frozenset(pair for host in hosts for pair in [(host, VICTIM), (VICTIM, host)]))


@dataclass(frozen=True)
class Fault:
    settings: dict[str, str]
    rules: Filter = field(default_factory=Filter)
    pauses: bool = False
    seconds: float = math.inf
    may_stop: bool = False

    @property
    def is_firewall(self) -> bool:
        return self.rules.open_ports is not None


FAULTS = {
    "loss": Fault(SHORT_TIMEOUTS, Filter(loss=0.01)),
    "partition": Fault(SHORT_TIMEOUTS, isolate(OTHERS), may_stop=True),
    "one-way": Fault(SHORT_TIMEOUTS, Filter(cut=frozenset((host, VICTIM) for host in OTHERS)), may_stop=True),
    "peers": Fault(SHORT_TIMEOUTS, isolate(OTHERS[1:]), may_stop=True),
    "healed": Fault(SHORT_TIMEOUTS, isolate(OTHERS), seconds=30, may_stop=True),
    "pause": Fault({}, pauses=True, seconds=30),
    "firewall": Fault({**SHORT_TIMEOUTS, **PINNED_PORTS}, Filter(open_ports=OPEN_PORTS)),
    "blocked": Fault({**SHORT_TIMEOUTS, **SPARK_PORTS}, Filter(open_ports=OPEN_PORTS), may_stop=True),
}
# From the fault to the end of a run, whether it finishes or stops.
LIMIT_SECONDS = 180


@dataclass
class Result:
    run: dict[str, Any] | None = None  # As in runs.json, if it finished.
    message: str | None = None  # If it stopped.
    seconds: float = 0
    dropped: int = 0
    suspects: list[str] = field(default_factory=list)  # Patterns that name the host; empty until the fault starts.
    victim: str = ""
    executor_log: str = ""


class CaseError(Exception):
    """A run did not behave as it must."""


def names_of(application: Application, host: int, task: int | str) -> list[str]:
    """Returns patterns for a host, its executor and its worker, which has the index of its task."""
    executors = [rf"executor {name}\b" for name, place in application.executors.items() if place == address(host)]
    worker = rf"(worker|node|task|neighbou?r)s?:? \[?(\d+, )*{task}\b"
    return [re.escape(address(host)), host_name(host), worker, *executors]


def train(cluster: Cluster, application: Application, mode: Mode, fault: Fault | None) -> Result:
    """Runs one training, and repairs the cluster afterward."""
    result = Result()
    sizes = application.log_sizes()
    if fault and fault.is_firewall:
        cluster.wire.apply(fault.rules)
    application.train(mode.options)
    if fault and fault.is_firewall:
        result.suspects = [name for host in range(NUM_WORKERS + 1) for name in names_of(application, host, r"\d")]
    start = disturbed = time.monotonic()
    repair_at = math.inf

    def repair() -> None:
        result.dropped += cluster.wire.apply(Filter())
        if fault and fault.pauses:
            cluster.send_signal(VICTIM, signal.SIGCONT)

    while result.run is None and result.message is None and time.monotonic() < disturbed + LIMIT_SECONDS:
        event = application.next_event()
        if event["event"] == "exited":
            break
        if event["event"] == "finished":
            result.run = event["runs"]["runs"][0]
        elif event["event"] == "stopped":
            result.message = event["message"].splitlines()[0]
        elif event["event"] == "progress" and fault and not result.suspects and FAULT_AT_SHARE <= event["share"] < 0.8:
            task = event["tasks"][address(VICTIM)]
            result.suspects = names_of(application, VICTIM, task)
            result.victim = f" (cut off: task {task} on {address(VICTIM)})"
            cluster.wire.apply(fault.rules)
            if fault.pauses:
                cluster.send_signal(VICTIM, signal.SIGSTOP)
            disturbed = time.monotonic()
            repair_at = disturbed + fault.seconds
        if time.monotonic() > repair_at:
            repair()
            repair_at = math.inf
    result.seconds = time.monotonic() - start
    result.executor_log = application.executor_logs_since(sizes)
    repair()
    if fault and fault.rules.cut:
        # TCP's backoff would keep the host's old connections silent long after the partition.
        cluster.kill(VICTIM)
        application.forget_host(VICTIM)
        cluster.start_worker(VICTIM)
    return result


def judge(name: str, mode_name: str, result: Result, undisturbed: dict[str, Any]) -> str:
    """Returns the outcome of a case that passed."""
    fault, mode = FAULTS.get(name), MODES[mode_name]
    if result.run is None and result.message is None:
        raise CaseError(f"neither finished nor stopped within {LIMIT_SECONDS} s")
    if fault and not result.suspects:
        raise CaseError(f"ended before the fault: {result.message or 'no progress was reported'}")
    must_stop = name == "blocked" and mode_name != "tree"
    if result.run is None:
        # Spark's prefix names the task that reported the failure, not the one that is missing.
        cause = re.sub(r"Job aborted.*?\(TID \d+\) \([^)]*\):", "", str(result.message))
        if name != "blocked":  # A list of all workers names nobody.
            cause = cause.replace(str(list(range(NUM_WORKERS))), "")
        if not fault or not fault.may_stop or (name == "blocked" and not must_stop):
            raise CaseError(f"stopped: {result.message}")
        if not any(re.search(suspect, cause) for suspect in result.suspects):
            raise CaseError(f"stopped without naming who is missing{result.victim}: {result.message}")
        return f"stopped{result.victim}: `{result.message}`"
    if mode_name in REPLICA_MODES and result.run["settings"]["replica-cores"] != "2":
        raise CaseError("expected replicas of two cores")
    if must_stop:
        raise CaseError("finished although the firewall should have blocked it")
    if fault and result.dropped == 0 and name in ("loss", "partition", "one-way", "healed"):
        raise CaseError("the fault dropped no packet")
    decrease = undisturbed["trace"][0]["objective"] - undisturbed["finalObjective"]
    error = abs(result.run["finalObjective"] - undisturbed["finalObjective"]) / decrease
    if not error <= mode.tolerance:
        raise CaseError(f"objective off by {error:.2g} of the decrease, expected at most {mode.tolerance:g}")
    outcome = f"finished, objective off by {error:.1g}" if fault else f"objective {result.run['finalObjective']:.6f}"
    if result.run["mode"] == "async":
        pushes = network_pushes.audit(result.executor_log, [shard["updates"] for shard in result.run["shards"]])
        outcome += f"; {pushes.acknowledged} acknowledged and {pushes.unacknowledged} other pushes applied once"
    return outcome + (f"; {result.dropped} packets dropped" if result.dropped else "")


def run_cases(cluster: Cluster, faults: list[str], modes: list[str]) -> bool:
    """Prints a row for each case and returns whether all passed. Faults with equal settings share an application."""
    print("| Fault | Mode | Outcome | Seconds |\n|---|---|---|---|", flush=True)
    undisturbed: dict[str, dict[str, Any]] = {}
    application, settings = None, None
    passed = True
    try:
        for name in ["none", *faults]:
            wanted = FAULTS[faults[0] if name == "none" else name].settings
            for mode in modes:
                if application is None or settings != wanted:
                    if application:
                        application.close()
                    application, settings = Application(cluster, wanted, cluster.folder / "driver.log"), wanted
                with application.log.open("a") as log:
                    print(f"=== {name}, {mode}", file=log)
                result = train(cluster, application, MODES[mode], FAULTS.get(name))
                if name == "none":
                    if result.run is None:
                        sys.exit(f"network-faults: the undisturbed {mode} run failed; see {application.log}")
                    undisturbed[mode] = result.run
                try:
                    outcome = judge(name, mode, result, undisturbed[mode])
                except (CaseError, network_pushes.PushError) as e:
                    outcome, passed = f"**FAILED**: {e}", False
                print(f"| {name} | {mode} | {outcome} | {result.seconds:.0f} |", flush=True)
                if result.run is None and result.message is None:
                    application.dump_threads()
                    settings = None  # The driver is stuck.
    finally:
        if application:
            application.close()
    return passed


def subset_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(names):
            raise argparse.ArgumentTypeError(f'expected some of {",".join(names)}, got "{text}"')
        return text.split(",")

    return parse


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="bin/network-faults", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--faults", type=subset_of(FAULTS), default=list(FAULTS), help="default: all")
    parser.add_argument("--modes", type=subset_of(MODES), default=list(MODES), help="default: " + ",".join(MODES))
    options = parser.parse_args()
    if not network_hosts.is_supported():
        parser.exit(2, "network-faults: network namespaces require root and iproute2\n")
    spark = find_spark(parser)
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(1))
    folder = Path(tempfile.mkdtemp(prefix="network-faults-"))
    print(f"Logs: {folder}\n", flush=True)
    shutil.copy(JAR, folder)
    compile_driver(spark, folder)
    daemons = {"SPARK_DAEMON_JAVA_OPTS": f"{JVM_OPTIONS} -Dspark.deploy.maxExecutorRetries=-1"}
    passed = True
    for slots, names in (1, WORKER_MODES), (2, list(REPLICA_MODES)):
        if modes := [mode for mode in options.modes if mode in names]:
            with Cluster(spark, 1e9, 0.0005, NUM_WORKERS, slots, folder, daemons) as cluster:
                passed &= run_cases(cluster, options.faults, modes)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
