"""Times model parallelism against the data-parallel modes on four test hosts."""

from __future__ import annotations

import json
from pathlib import Path
from statistics import median
from typing import Any

import clusters

BITS_PER_SECOND = 1e9
LATENCY_SECONDS = 1e-4
EXECUTOR_MEMORY = "3500m"
ROWS = 200_000
WIDEST = 10_000_000
FEATURES = [10_000, 100_000, 300_000, 1_000_000, WIDEST]
SUBOPTIMALITY = 1e-3
REQUIRED_SPEEDUP = 3
MODEL_PARALLEL = "model-parallel"
MODES = [MODEL_PARALLEL, "all-reduce", "async", "tree"]
# Modes that send the widest model whole take minutes, so they run once.
WIDEST_COMPARISONS = [
    "--modes sync,async --parallelism model --seeds 5",
    "--modes sync --aggregation all-reduce --seeds 1 --budget 6m",
    "--modes sync --aggregation tree --seeds 1 --budget 6m",
]
OTHER_COMPARISONS = ["--modes sync,async --parallelism data,model --aggregation all-reduce --seeds 3"]


def load(folder: Path) -> Any:
    return json.loads((folder / "runs.json").read_text())


def options(features: int) -> list[str]:
    return ["--data", f"synthetic:clicklog,rows={ROWS},features={features},nonzeros=50,test=0", "--workers", "4"]


def run(cluster: clusters.Cluster, steps: dict[Path, list[str]], log: Path) -> None:
    cluster.commands({out: [*words, "--no-weights"] for out, words in steps.items()}, log)


def seconds_to_target(run: dict[str, Any], target: float) -> float:
    for before, after in zip(run["trace"], run["trace"][1:]):
        if after["objective"] <= target:
            share = (before["objective"] - target) / (before["objective"] - after["objective"])
            return float(before["seconds"] + share * (after["seconds"] - before["seconds"]))
    return float("inf")


def targets(out: Path) -> dict[int, float]:
    """Returns the objective at the wanted suboptimality, by number of features."""
    folders = {features: out / f"optimum-{features}" for features in FEATURES}
    exact = ["--parallelism", "model", "--tolerance", "1e-9"]
    with clusters.start("local") as local:
        run(local, {folders[d]: ["train", *options(d), *exact] for d in FEATURES}, out / "optima.log")
    traces = {d: [point["objective"] for point in load(folders[d])["runs"][0]["trace"]] for d in FEATURES}
    return {d: min(trace) + SUBOPTIMALITY * (trace[0] - min(trace)) for d, trace in traces.items()}


def mode_of(run: Any) -> str:
    settings = run["settings"]
    return MODEL_PARALLEL if "parallelism" in settings else str(settings.get("aggregation", run["mode"]))


def cell(runs: list[Any], target: float) -> str:
    if not runs:
        return "not run"
    seconds = sorted(seconds_to_target(each, target) for each in runs)
    if median(seconds) == float("inf"):
        return f"over {min(each['trainSeconds'] for each in runs):.0f}"
    return f"{median(seconds):.3g}" + (f" ({seconds[0]:.3g} to {seconds[-1]:.3g})" if len(seconds) > 1 else "")


def train_with_small_driver(out: Path) -> None:
    folder = out / "small-driver"
    if not clusters.is_finished(folder):
        command = ["train", *options(100_000_000), "--parallelism", "model", "--out", str(folder)]
        with clusters.start("local-cluster") as cluster:
            small = clusters.Cluster([*cluster.submit, "--driver-memory", "512m"])
            small.triptych(command, out / "small-driver.log")
    trained = load(folder)["runs"][0]
    print(f"1e8 features with a 512 MB driver: {trained['stopReason']} after {trained['trainSeconds']:.1f} s")


def benchmark(out: Path) -> bool:
    """Prints the seconds to the target. Returns whether model parallelism wins clearly on the widest data."""
    goals = targets(out)
    # Runs with a common optimizer would otherwise enter the medians of each mode's defaults.
    defaults = ["--no-control", "--best-effort-only"]
    steps = {
        out / f"compare-{d}-{k}": ["compare", *options(d), "--target", str(goals[d]), *defaults, *words.split()]
        for d in FEATURES
        for k, words in enumerate(WIDEST_COMPARISONS if d == WIDEST else OTHER_COMPARISONS)
    }
    with clusters.on_hosts(BITS_PER_SECOND, LATENCY_SECONDS, 4, EXECUTOR_MEMORY) as hosts:
        run(hosts, steps, out / "comparisons.log")
    print("| Features | " + " | ".join(MODES) + " |")
    medians: dict[str, float] = {}
    for d in FEATURES:
        runs = [each for file in out.glob(f"compare-{d}-*/runs.json") for each in load(file.parent)["runs"]]
        by_mode = {mode: [each for each in runs if mode_of(each) == mode] for mode in MODES}
        print(f"| {d:,} | " + " | ".join(cell(by_mode[mode], goals[d]) for mode in MODES) + " |")
        medians = {
            mode: median(seconds_to_target(each, goals[d]) for each in some) for mode, some in by_mode.items() if some
        }
    own = medians.pop(MODEL_PARALLEL)
    speedup = min(medians.values()) / own
    print(f"With {WIDEST:,} features, model parallelism was {speedup:.1f} times as fast as the best other mode.")
    train_with_small_driver(out)
    return speedup >= REQUIRED_SPEEDUP
