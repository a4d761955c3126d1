"""Tests the advice of compare and the predictions of simulate. Finished steps in --out are reused.

follow      compares twelve configurations, then times each printed train command in another JVM
simulation  simulates the configurations of up to 500,000 rows and compares with their real times
stability   repeats the default comparison in new processes and looks for contradictions
parallelism times model parallelism against the data-parallel modes as the features grow
"""

from __future__ import annotations

import argparse
import json
import math
import subprocess
import sys
import time
from dataclasses import dataclass
from itertools import combinations
from pathlib import Path
from statistics import median, quantiles
from typing import Any

import clusters
import parallelism

DRIVER = Path(__file__).with_name("driver.py")
TOLERATED_RATIO = 1.2
MAX_DEFAULT_SECONDS = 60
MIN_STRAGGLER_COST = 0.95
MAX_SIMULATED_ROWS = 500_000
SHAPES = {
    "narrow": "synthetic:clicklog,rows={},test=0",
    "wide": "synthetic:clicklog,rows={},test=0,features=1048576,nonzeros=39 --lambda 1e-5",
    "medium": "synthetic:clicklog,rows={},test=0,features=50000",
    "dense": "synthetic:gaussian,rows={},test=0,features=100,classes=2",
    "non-IID": "synthetic:heterogeneous,rows={},test=0 --partition by-label",
}


@dataclass(frozen=True)
class Configuration:
    cluster: str
    shape: str
    rows: int
    workers: int
    budget_seconds: int

    @property
    def name(self) -> str:
        return f"{self.cluster}-{self.shape}-{self.rows}"

    @property
    def cells(self) -> str:
        return f"{self.cluster},{self.shape},{self.rows},{self.workers}"

    @property
    def options(self) -> list[str]:
        data = SHAPES[self.shape].format(self.rows).split()
        return ["--data", *data, "--workers", str(self.workers), "--no-control", "--best-effort-only"]

    def costs(self, out: Path) -> Path:
        return out / f"costs-{self.cluster}-{self.workers}.yaml"


CONFIGURATIONS = [
    Configuration("local", "narrow", 20_000, 2, 60),
    Configuration("local", "dense", 200_000, 2, 60),
    Configuration("local", "non-IID", 100_000, 4, 60),
    Configuration("local", "wide", 200_000, 2, 90),
    Configuration("local", "narrow", 2_000_000, 4, 150),
    Configuration("local", "wide", 2_000_000, 4, 300),
    Configuration("local-cluster", "narrow", 500_000, 2, 100),
    Configuration("local-cluster", "dense", 100_000, 2, 100),
    Configuration("local-cluster", "medium", 200_000, 2, 100),
    Configuration("network", "narrow", 20_000, 4, 100),
    Configuration("network", "non-IID", 50_000, 4, 100),
    Configuration("network", "medium", 50_000, 4, 300),
]


def read(file: Path) -> Any:
    return json.loads(file.read_text())


def medians(folder: Path) -> dict[str, float]:
    """Returns each mode's seconds to 1% relative suboptimality on homogeneous workers."""
    file = read(folder / "runs.json")
    return {
        " ".join([run["mode"], run["settings"].get("aggregation", "")]).strip(): entry.get("seconds", math.inf)
        for entry in file["verdict"]["contests"][0]["entries"]
        for run in [file["runs"][entry["run"]]]
    }


def compare_and_follow(kind: str, chosen: list[Configuration], out: Path) -> None:
    with clusters.start(kind) as cluster:
        for each in chosen:
            folder = out / each.name
            if not folder.exists():
                arguments = ["compare", *each.options, "--budget", f"{each.budget_seconds}s", "--out", str(folder)]
                seconds = cluster.triptych(arguments, out / f"{each.name}.log")
                (folder / "seconds").write_text(f"{seconds:.0f}")
        steps: list[Any] = [str(out / each.name) for each in chosen]
        for workers, costs in {each.workers: each.costs(out) for each in chosen}.items():
            if not costs.exists():
                steps.append(["measure", "--workers", str(workers), "--out", str(costs)])
        cluster.script(DRIVER, [json.dumps(steps)], out / f"{kind}.log")


def follow(configurations: list[Configuration], out: Path) -> bool:
    missing = [each for each in configurations if not (out / each.name / "followed.json").exists()]
    for kind in dict.fromkeys(each.cluster for each in missing):
        compare_and_follow(kind, [each for each in missing if each.cluster == kind], out)
    print("cluster,data,rows,workers,budget_seconds,compare_seconds,advice,advice_seconds,best,best_seconds,ratio")
    passed = 0
    for each in configurations:
        folder = out / each.name
        advice = next(iter(read(folder / "runs.json")["verdict"]["contests"][0]["first"]), "none")
        times = {label: median(seconds) for label, seconds in read(folder / "followed.json").items()}
        times.setdefault(advice, math.inf)
        best = min(times, key=times.__getitem__)
        ratio = times[advice] / times[best]
        passed += ratio <= TOLERATED_RATIO
        print(
            f"{each.cells},{each.budget_seconds},{(folder / 'seconds').read_text()},"
            f"{advice},{times[advice]:.3g},{best},{times[best]:.3g},{ratio:.2f}"
        )
    print(f"{passed} of {len(configurations)} within {TOLERATED_RATIO} times the best mode", file=sys.stderr)
    return passed >= len(configurations) - 1


def simulation(configurations: list[Configuration], out: Path) -> bool:
    chosen = [each for each in configurations if each.rows <= MAX_SIMULATED_ROWS]
    if not all(each.costs(out).exists() for each in chosen):
        sys.exit("benchmark-advice: simulation needs the results of follow; run that first")
    steps = []
    for each in chosen:
        folder = out / f"{each.name}-simulated"
        network = [] if each.cluster == "network" else ["--network", "1000Gbit,0ms"]
        if not folder.exists():
            steps.append(["simulate", *each.options, "--costs", str(each.costs(out)), *network, "--out", str(folder)])
    with clusters.start("local") as cluster:
        cluster.script(DRIVER, [json.dumps(steps)], out / "simulation.log")
    print("cluster,data,rows,workers,mode,measured_seconds,simulated_seconds")
    errors, ratio_errors, regrets = [], [], []
    for each in chosen:
        measured, simulated = medians(out / each.name), medians(out / f"{each.name}-simulated")
        factors = []
        for label, seconds in measured.items():
            guess = simulated.get(label, math.inf)
            print(f"{each.cells},{label},{seconds:.3g},{guess:.3g}")
            if math.isfinite(seconds + guess):
                factors.append(guess / seconds)
        errors += [max(factor, 1 / factor) for factor in factors]
        ratio_errors += [max(one / other, other / one) for one, other in combinations(factors, 2)]
        regrets.append(measured[min(measured, key=lambda mode: simulated.get(mode, math.inf))] / min(measured.values()))
    for name, values in {"times": errors, "ratios of two modes": ratio_errors}.items():
        spread = f"median {median(values):.2f}, 80th percentile {quantiles(values, n=5)[3]:.2f}, max {max(values):.2f}"
        print(f"error factors of {len(values)} {name}: {spread}", file=sys.stderr)
    print("simulated winner over real winner, in real time:", *(f"{x:.2f}" for x in regrets), file=sys.stderr)
    return True


def straggler_costs(contests: list[Any]) -> list[float]:
    """Returns each mode's median with a straggler over that without, for both questions."""
    seconds = {
        (contest["question"], entry["label"], contest["slowed"]): entry.get("seconds", math.inf)
        for contest in contests
        for entry in contest["entries"]
    }
    return [value / seconds[question, label, False] for (question, label, slowed), value in seconds.items() if slowed]


def contradicts(one: Any, other: Any) -> bool:
    """Each contest finds the other's fastest mode clearly slower than its own."""
    return bool(one["first"][0] not in other["first"] and other["first"][0] not in one["first"])


def stability(repeats: int, out: Path) -> bool:
    print("run,seconds,ending,least_straggler_cost,fewest_points,best_effort,straggler,same_optimizer,straggler")
    passed, results = True, []
    for repeat in range(1, repeats + 1):
        folder = out / f"default-{repeat}"
        if not folder.exists():
            command = [str(clusters.HOME / "bin" / "triptych"), "compare", "--out", str(folder)]
            start = time.monotonic()
            subprocess.run(command, capture_output=True, check=True, timeout=600)
            (folder / "seconds").write_text(f"{time.monotonic() - start:.0f}")
        file, seconds = read(folder / "runs.json"), int((folder / "seconds").read_text())
        contests, ending = file["verdict"]["contests"], file["protocol"]["ending"]
        cost = min(straggler_costs(contests), default=math.nan)
        points = min(len(run["trace"]) for run in file["runs"])
        winners = [" or ".join(contest["first"]) for contest in contests]
        print(repeat, seconds, ending, f"{cost:.2f}", points, *winners, sep=",", flush=True)
        passed &= seconds <= MAX_DEFAULT_SECONDS and ending == "complete" and cost >= MIN_STRAGGLER_COST
        results += [contest for contest in contests if contest["first"]]
    pairs = [(one, other) for one, other in combinations(results, 2) if one["title"] == other["title"]]
    contradictions = sum(contradicts(one, other) for one, other in pairs)
    print(f"{contradictions} contradictions", file=sys.stderr)
    return passed and contradictions == 0


def main() -> int:
    parser = argparse.ArgumentParser(
        "benchmark-advice", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("test", choices=["follow", "simulation", "stability", "parallelism"])
    parser.add_argument("--out", type=Path, default=clusters.HOME / "target" / "advice" / "results")
    parser.add_argument("--only", default="", help="configurations whose name contains this, such as local-wide")
    parser.add_argument("--repeats", type=int, default=10, help="of stability")
    options = parser.parse_args()
    out = options.out.resolve()
    out.mkdir(parents=True, exist_ok=True)
    chosen = [each for each in CONFIGURATIONS if options.only in each.name]
    if not chosen:
        parser.error(f"--only: expected part of a name such as {CONFIGURATIONS[0].name}, got {options.only}")
    if options.test == "parallelism":
        return 0 if parallelism.benchmark(out) else 1
    if options.test == "stability":
        return 0 if stability(options.repeats, out) else 1
    return 0 if (follow if options.test == "follow" else simulation)(chosen, out) else 1


if __name__ == "__main__":
    sys.exit(main())
