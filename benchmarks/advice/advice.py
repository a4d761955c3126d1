"""Tests the advice of compare and the predictions of simulate. Finished steps in --out are reused.

modes       prints each mode's time on five models, with a fast network, a slow one and a straggler; needs root
simulation  predicts the slow network and the straggler from the costs on the fast network
scaling     predicts the bytes and times on four and eight test hosts from two; needs root
stability   repeats the default comparison in new processes and looks for contradictions
stragglers  measures what a straggler costs async, on real cores, on test hosts and simulated; needs root
parallelism times model parallelism against the data-parallel modes as the features grow
logs        compares precision@10 on the files of --logs with that of the implicit package
top-lists   times the ten best items of 100,000 users beside MLlib and the implicit package
"""

from __future__ import annotations

import argparse
import hashlib
import json
import math
import subprocess
import sys
import time
from itertools import combinations
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import clusters
import logs
import modes
import parallelism
import scaling
import stragglers

MAX_DEFAULT_SECONDS = 60
MIN_PASSED_SHARE = 0.9
MIN_STRAGGLER_COST = 0.95


def read(file: Path) -> Any:
    return json.loads(file.read_text())


def straggler_costs(contests: list[Any]) -> list[float]:
    """Returns each mode's median with a straggler over that without."""
    seconds = {
        (contest["question"], entry["label"], contest["slowed"]): entry.get("seconds", math.inf)
        for contest in contests
        for entry in contest["entries"]
    }
    return [value / seconds[question, label, False] for (question, label, slowed), value in seconds.items() if slowed]


def contradicts(one: Any, other: Any) -> bool:
    """Each contest finds the other's fastest mode clearly slower than its own."""
    return bool(one["first"][0] not in other["first"] and other["first"][0] not in one["first"])


def async_speedup(contests: list[Any]) -> float:
    """Returns sync's median over async's, with the same optimizer and a straggler."""
    for contest in contests:
        seconds = {entry["label"]: entry.get("seconds", math.inf) for entry in contest["entries"]}
        if contest["slowed"] and contest["question"] == "same-optimizer":
            return float(seconds.get("sync", math.nan) / seconds.get("async", math.nan))
    return math.nan


def stability(repeats: int, slots: int, out: Path) -> bool:
    print("run,seconds,decided,least_straggler_cost,async_speedup,fewest_points,winners...")
    num_passed, results = 0, []
    for repeat in range(1, repeats + 1):
        folder = out / f"default-{slots}-{repeat}"
        if not (folder / "seconds").exists():
            command = [str(clusters.HOME / "bin" / "triptych"), "compare", "--out", str(folder)]
            start = time.monotonic()
            subprocess.run([*command, f"--master=local[{slots}]"], capture_output=True, check=True, timeout=600)
            (folder / "seconds").write_text(f"{time.monotonic() - start:.0f}")
        file, seconds = read(folder / "runs.json"), int((folder / "seconds").read_text())
        advice = file["verdict"]["recommendation"]
        contests = [contest for contest in file["verdict"]["contests"] if contest["question"] == "same-optimizer"]
        rankings = [{"title": "Whole fits", "first": advice["first"]}, *contests]
        cost = min(straggler_costs(contests), default=math.nan)
        points = min(len(run["trace"]) for run in file["runs"])
        winners = [" or ".join(contest["first"]) for contest in rankings]
        speedup = f"{async_speedup(contests):.2f}"
        print(repeat, seconds, advice["decided"], f"{cost:.2f}", speedup, points, *winners, sep=",", flush=True)
        num_passed += seconds <= MAX_DEFAULT_SECONDS and advice["decided"] and cost >= MIN_STRAGGLER_COST
        results += [contest for contest in rankings if contest["first"]]
    pairs = [(one, other) for one, other in combinations(results, 2) if one["title"] == other["title"]]
    contradictions = sum(contradicts(one, other) for one, other in pairs)
    print(f"{contradictions} contradictions", file=sys.stderr)
    return num_passed >= MIN_PASSED_SHARE * repeats and contradictions == 0


def time_top_lists(log: Path) -> None:
    with clusters.start("local") as cluster, TemporaryDirectory() as tmp:
        cluster.run(["--jars", str(clusters.JAR), str(Path(__file__).with_name("top_lists.py")), tmp], log)
    print(log.read_text(), end="")


def main() -> int:
    parser = argparse.ArgumentParser(
        "benchmark-advice", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    tests = ["modes", "simulation", "scaling", "stability", "stragglers", "parallelism", "logs", "top-lists"]
    parser.add_argument("test", choices=tests)
    parser.add_argument("--out", type=Path, help="default: a folder in target/advice for each build of the jar")
    parser.add_argument("--only", default="", help="part of a model's name, such as MLP; or cores, hosts or simulated")
    parser.add_argument("--repeats", type=int, default=10, help="of stability")
    parser.add_argument("--slots", type=int, default=2, help="of stability")
    parser.add_argument("--logs", type=Path, nargs="+", default=[], help="CSV files of user, item and count")
    options = parser.parse_args()
    build = hashlib.sha256(clusters.JAR.read_bytes()).hexdigest()[:8]
    out = (options.out or clusters.HOME / "target" / "advice" / build).resolve()
    out.mkdir(parents=True, exist_ok=True)
    if options.test == "logs":
        if not options.logs:
            parser.error("logs: expected --logs with at least one file")
        if missing := [str(log) for log in options.logs if not log.is_file()]:
            parser.error(f"--logs: expected CSV files of user, item and count; not found: {', '.join(missing)}")
        return 0 if logs.benchmark(out, options.logs) else 1
    if options.test == "top-lists":
        time_top_lists(out / "top-lists.log")
        return 0
    if options.test == "stragglers":
        return 0 if stragglers.benchmark(out, options.only) else 1
    chosen = [name for name in modes.PROBLEMS if options.only in name]
    if not chosen:
        parser.error(f"--only: expected part of one of {', '.join(modes.PROBLEMS)}, got {options.only}")
    if options.test == "parallelism":
        return 0 if parallelism.benchmark(out) else 1
    if options.test == "scaling":
        return 0 if scaling.benchmark(out) else 1
    if options.test == "stability":
        return 0 if stability(options.repeats, options.slots, out) else 1
    test = {"modes": modes.table, "simulation": modes.simulation}[options.test]
    return 0 if test(out, chosen) else 1


if __name__ == "__main__":
    status = main()
    if status:
        print("The benchmark ran to its end, but its results are outside its tolerance.")
    sys.exit(status)
