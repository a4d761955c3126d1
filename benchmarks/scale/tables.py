"""Runs the measurements behind docs/internals/benchmarks.md, which take about seven hours in all."""

from __future__ import annotations

import argparse
import shlex
import subprocess
from pathlib import Path

import solvers

MODES = "sync async gossip"
HOSTS = "benchmark-scale hosts"
# The commands of each section of the page.
SECTIONS = {
    "native": ["benchmark-scale held-out all --seeds 31 --runs 3"],
    "other": [
        f"benchmark-scale held-out movielens biases {MODES} --seeds 31 32 33",
        f"benchmark-scale held-out text {MODES} --seeds 31 32 33 --param validationFraction=0.1",
    ],
    "many-features": [
        f"benchmark-scale held-out {problem} async --runs 1 --master local-cluster[2,1,4096]"
        " --param deployment=executors --param numWorkers=2 --param numServers=2"
        " --conf spark.plugins=dev.triptych.async.plugin.TriptychPlugin"
        for problem in ("rare-pairs", "many-rare-pairs")
    ],
    "hosts": [f"{HOSTS} {problem} {MODES} mllib --seeds 41" for problem in ("ratings", "digits")]
    + [f"{HOSTS} pairs {MODES} --seeds 41 --runs 1"],
    "two-hosts": [
        f"{HOSTS} {problem} {MODES} --runs 1 --hosts {hosts} --slots 1 --pin --param maxIter=3 --seeds {seed}"
        for problem, seed in (("many-pairs", 44), ("many-digits", 45))
        for hosts in (1, 2)
    ],
    "many-users": [
        f"{HOSTS} {problem} sync mllib --slots 2 --driver-memory 640m --seeds 51"
        for problem in ("many-plays", "many-ratings --param maxIter=3")
    ],
    "modes": ["benchmark-advice modes"],
    "simulation": ["benchmark-advice scaling", "benchmark-advice simulation"],
    "slow-host": ["benchmark-advice stragglers"],
    "large": [f"benchmark-scale held-out large {MODES} --heap 1g"],
    "incremental": [f"benchmark-scale incremental {MODES} refit warm-start vw widths --seed 2"],
    "estimators": ["benchmark Estimators 1 phishing mushrooms a9a"],
    "logs": ["benchmark-advice logs --logs lastfm.csv steam.csv movielens.csv"],
    "top-lists": ["benchmark-advice top-lists"],
    "stability": ["benchmark-advice stability"],
    "traffic": ["benchmark TrafficComparison"],
}


def main(arguments: list[str], programs: Path) -> int:
    """Goes on after a failed command, such as one that needs root, and then returns 1."""
    parser = argparse.ArgumentParser("benchmark-scale tables", description=__doc__)
    parser.add_argument("sections", nargs="*", help=f"{', '.join(SECTIONS)}; all by default")
    sections = parser.parse_args(arguments).sections or list(SECTIONS)
    for unknown in set(sections) - set(SECTIONS):
        parser.error(f"expected sections among {', '.join(SECTIONS)}, got {unknown}")
    status = 0
    for section in sections:
        for command in SECTIONS[section]:
            print(f"## {section}: bin/{command}", flush=True)
            program, *rest = shlex.split(command)
            if subprocess.run([programs / program, *rest], check=False, timeout=solvers.TIMEOUT_SECONDS).returncode:
                print(f"{section}: failed", flush=True)
                status = 1
    return status
