"""Calibrates the simulator on two test hosts, and tests its bytes and times on four and eight."""

from __future__ import annotations

import json
import math
import sys
from pathlib import Path
from statistics import median
from typing import NamedTuple

import clusters

CLICKS = "--data synthetic:clicklog,rows=100000,nonzeros=20,test=0"
PROBLEMS = {
    "linear": f"{CLICKS},features=100000 --lambda 1e-4 --target 0.38",
    "fm": f"{CLICKS},features=20000 --problem fm --target loss=0.345",
}
HOSTS = [2, 4, 8]
# The network must be the limit, because all hosts share the cores of one machine.
GBPS = 0.05
TOLERATED_BYTES = 1.2
TOLERATED_MEDIAN_SECONDS = 1.4


class Cost(NamedTuple):
    """The seconds are until the target, or of the whole run if it missed that."""

    reached: bool
    seconds: float
    epochs: float
    megabytes_per_epoch: float


def _costs(folder: Path) -> dict[str, Cost]:
    file = json.loads((folder / "runs.json").read_text())
    costs = {}
    for entry in file["verdict"]["contests"][0]["entries"]:
        run = file["runs"][entry["run"]]
        epochs = run["trace"][-1]["epochs"]
        megabytes = run["counters"]["crossExecutorBytes"] / 1e6
        seconds = entry.get("seconds", run["trainSeconds"])
        costs[run["mode"]] = Cost("seconds" in entry, seconds, epochs, megabytes / epochs)
    return costs


def _factor(one: float, other: float) -> float:
    return max(one / other, other / one)


def _options(problem: str, hosts: int) -> list[str]:
    once = "--seeds 1 --no-control --best-effort-only --no-whole-fits --no-weights"
    return f"{PROBLEMS[problem]} --model-replicas {hosts} {once}".split()


def benchmark(out: Path) -> bool:
    """Returns whether all bytes and the median time are within their tolerance."""

    def folder(kind: str, problem: str, hosts: int) -> Path:
        return out / f"scaling-{kind}-{problem}-{hosts}"

    for hosts in HOSTS:
        steps = {folder("real", problem, hosts): ["compare", *_options(problem, hosts)] for problem in PROBLEMS}
        if clusters.unfinished(steps):
            with clusters.on_hosts(1e9 * GBPS, None, hosts, "1g") as cluster:
                cluster.commands(steps, out / f"scaling-{hosts}.log")
    cases = [(problem, hosts) for problem in PROBLEMS for hosts in HOSTS[1:]]
    steps = {
        folder("simulated", problem, hosts): [
            *("simulate", *_options(problem, hosts)),
            *("--costs", str(folder("real", problem, HOSTS[0]) / "costs.yaml")),
        ]
        for problem, hosts in cases
    }
    with clusters.start("local") as cluster:
        cluster.commands(steps, out / "scaling-simulated.log")
    columns = [f"{kind}_{field}" for field in Cost._fields for kind in ("real", "simulated")]
    print("problem,hosts,mode", *columns, sep=",")
    of_bytes, of_seconds = [], []
    for case in cases:
        simulated = _costs(folder("simulated", *case))
        for mode, real in _costs(folder("real", *case)).items():
            print(*case, mode, *(f"{value:.3g}" for pair in zip(real, simulated[mode]) for value in pair), sep=",")
            of_bytes.append(_factor(real.megabytes_per_epoch, simulated[mode].megabytes_per_epoch))
            is_same_end = real.reached == simulated[mode].reached
            of_seconds.append(_factor(real.seconds, simulated[mode].seconds) if is_same_end else math.inf)
    for name, factors in {"bytes": of_bytes, "times": of_seconds}.items():
        print(f"error factors of {name}: median {median(factors):.2f}, max {max(factors):.2f}", file=sys.stderr)
    return max(of_bytes) <= TOLERATED_BYTES and median(of_seconds) <= TOLERATED_MEDIAN_SECONDS
