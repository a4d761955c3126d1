"""Measures what a straggler costs async training, against the ideal cost N / (N - 1 + 1/k)."""

from __future__ import annotations

import json
import math
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory

import clusters

# The data of the default comparison, and its objective at 1% relative suboptimality.
PROBLEM = "--data synthetic:clicklog,rows=30000,features=6000,nonzeros=120 --target 0.23956"
# Four hosts share two cores, so only throttled workers have a speed of their own.
SETTINGS = {
    "cores": (2, "compare --seeds 9"),
    "hosts": (4, "compare --seeds 1 --pace 1s"),
    "simulated": (16, "simulate --seeds 1 --pace 1s --no-calibrate"),
}
PARTITIONS = ["iid", "by-label"]
STRAGGLERS = {"none": 1, "1:2x": 2, "1:5x": 5, "1:20x": 20, "moving:5x": 5}
TOLERATED_RATIO = 1.25


def _seconds(folder: Path) -> float:
    entry = json.loads((folder / "runs.json").read_text())["verdict"]["contests"][0]["entries"][0]
    return float(entry.get("seconds", math.inf))


def _measure(out: Path, setting: str) -> list[float]:
    """Prints a line for each partitioning, and returns the costs over the ideal ones."""
    workers, command = SETTINGS[setting]
    folders = {
        (partition, straggler): out / f"stragglers-{setting}-{partition}-{straggler}".replace(":", "-")
        for partition, straggler in product(PARTITIONS, STRAGGLERS)
    }
    steps = {
        folder: [
            *f"{command} {PROBLEM} --modes async --no-control --no-weights".split(),
            *("--workers", str(workers), "--partition", partition),
            *([] if straggler == "none" else ["--slow-worker", straggler]),
        ]
        for (partition, straggler), folder in folders.items()
    }
    if clusters.unfinished(steps):
        opened = clusters.on_hosts(1e9, None, workers, "1g") if setting == "hosts" else clusters.start("local")
        with opened as cluster, TemporaryDirectory() as tmp:
            # Without a warm-up, the baseline would run on cold JVMs and flatter every ratio.
            warm_up = {} if setting == "simulated" else {Path(tmp, "warm-up"): steps[folders["iid", "1:5x"]]}
            cluster.commands({**warm_up, **steps}, out / f"stragglers-{setting}.log")
    ratios = []
    for partition in PARTITIONS:
        even = _seconds(folders[partition, "none"])
        line = [
            _seconds(folders[partition, straggler]) / even / (workers / (workers - 1 + 1 / factor))
            for straggler, factor in STRAGGLERS.items()
        ][1:]
        print(setting, workers, partition, f"{even:.3g}", *(f"{ratio:.2f}" for ratio in line), sep=",", flush=True)
        ratios += line
    return ratios


def benchmark(out: Path, only: str) -> bool:
    """Returns whether every cost is within the tolerated ratio of its ideal."""
    print("setting,workers,partition,seconds_without_straggler", *list(STRAGGLERS)[1:], sep=",")
    ratios = [ratio for setting in SETTINGS if only in setting for ratio in _measure(out, setting)]
    return bool(ratios) and all(ratio <= TOLERATED_RATIO for ratio in ratios)
