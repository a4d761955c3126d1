"""Fits a problem with default params, and prints the seconds, loading included, and the test metric."""

from __future__ import annotations

import argparse
import importlib
import itertools
import json
import math
import sys
import tempfile
import time
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

import problems
import solvers

import triptych

ESTIMATORS = ["sync", "async", "gossip", "mllib"]
# The problems behind the table of docs/benchmarks.md, each with its peers.
SUITE = {
    "pairs": ["native"],
    "ratings": ["native", "mllib"],
    "plays": ["implicit", "mllib"],
    "digits": ["sklearn"],
    "wide": ["snapml"],
}
PEERS = ["native", "implicit", "sklearn", "snapml", "biases", "constant"]


class Fit(NamedTuple):
    seconds: float
    metric: float
    trace: list[Any]
    megabytes: float = 0
    driver_megabytes: float = 0
    busiest_shard: float = 0


def parse(arguments: list[str]) -> argparse.Namespace:
    epilog = "\n".join(f"{name}: {make.__doc__}" for name, make in problems.ALL.items())
    parser = argparse.ArgumentParser(
        "benchmark-scale held-out",
        description=__doc__,
        epilog=epilog,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("problem", choices=[*problems.ALL, "all"], help=f"all is {', '.join(SUITE)}")
    parser.add_argument("solvers", nargs="+", choices=[*ESTIMATORS, *PEERS, "peers"])
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="of the data and of the fit")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=A,B", help="fits all combinations")
    parser.add_argument("--runs", type=int, default=0, help="repeats each fit, and prints the medians")
    parser.add_argument("--target", type=float, help="prints the training seconds to this validation loss")
    parser.add_argument("--trace", action="store_true", help="prints the training seconds to each validation loss")
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="4g", help="of the driver and of each executor")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
    parser.add_argument("--switch", help=argparse.SUPPRESS)
    return parser.parse_args(arguments)


def _value(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text


def _grid(params: list[str]) -> list[dict[str, Any]]:
    choices = {name: map(_value, values.split(",")) for name, _, values in (each.partition("=") for each in params)}
    return [dict(zip(choices, values)) for values in itertools.product(*choices.values())]


def _estimator(problem: problems.Problem, solver: str, params: dict[str, Any], seed: int) -> Any:
    module, name = problem.estimator.split(".")
    package, mode = ("pyspark", {}) if solver == "mllib" else ("triptych", {"mode": solver})
    estimator = getattr(importlib.import_module(f"{package}.ml.{module}"), name)(**{**problem.params, **params}, **mode)
    return estimator.setSeed(seed) if estimator.hasParam("seed") else estimator


def _megabytes_sent(switch: str | None) -> tuple[float, float]:
    """Reads the kernel's counters of all test hosts, and of the driver's link."""
    if switch is None:
        return 0, 0
    sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "system-tests" / "cluster"))
    counters = importlib.import_module("network_switch")
    return counters.bytes_sent(switch) / 1e6, counters.bytes_of_first_port(switch) / 1e6


def _busiest_shard(model: Any) -> float:
    """Returns its bytes over the mean of all shards, or 0 for a single one."""
    loads = [shard.bytesReceived() + shard.bytesSent() for shard in triptych._run(model).run().participants().shards()]
    return float(max(loads) * len(loads) / sum(loads)) if len(loads) > 1 else 0


def _run(
    spark: Any,
    problem: problems.Problem,
    folder: str,
    solver: str,
    params: dict[str, Any],
    seed: int,
    switch: str | None,
) -> Fit:
    before, start = _megabytes_sent(switch), time.monotonic()
    if solver not in ESTIMATORS:
        predict = problem.peers[solver]()
        return Fit(time.monotonic() - start, problem.metric(predict()), [])
    model = _estimator(problem, solver, params, seed).fit(spark.read.parquet(folder))
    seconds, after = time.monotonic() - start, _megabytes_sent(switch)
    trace = [] if solver == "mllib" else triptych.trace(model).collect()
    traffic = after[0] - before[0], after[1] - before[1], _busiest_shard(model) if solver == "async" else 0
    return Fit(seconds, problem.metric(problem.predict(model)), trace, *traffic)


def _seconds_to(target: float, trace: list[Any]) -> float:
    return min((point.seconds for point in trace if (point.validationLoss or math.inf) <= target), default=math.inf)


def _describe(fits: list[Fit], metric_name: str, target: float | None) -> str:
    """Leaves the first of several fits out of the medians."""
    warm = fits[1:] or fits
    first = f" (first {fits[0].seconds:.1f} s)" if len(fits) > 1 else ""
    text = f"{median(fit.seconds for fit in warm):.1f} s{first}, {metric_name} {median(fit.metric for fit in warm):.4f}"
    if warm[0].megabytes:
        text += f", {median(fit.megabytes for fit in warm):.0f} MB sent"
        text += f" ({median(fit.driver_megabytes for fit in warm):.0f} on the driver's link)"
    if warm[0].busiest_shard:
        text += f", busiest shard {max(fit.busiest_shard for fit in warm):.2f} times the mean"
    ends = [fit.trace[-1] for fit in warm if fit.trace]
    if ends:
        text += f", {median(end.epochs for end in ends):.0f} epochs"
        text += f" of {median(end.seconds / end.epochs for end in ends):.2f} s"
    if ends and target is not None:
        text += f", target after {median(_seconds_to(target, fit.trace) for fit in warm):.1f} s"
    return text


def main(arguments: list[str], jar: Path) -> int:
    options = parse(arguments)
    spark = solvers.session(str(jar), options)
    for name, seed in itertools.product(SUITE if options.problem == "all" else [options.problem], options.seeds):
        with tempfile.TemporaryDirectory() as folder:
            problem = problems.ALL[name](Path(folder), seed)
            peers = SUITE.get(name, list(problem.peers))
            chosen = [solver for each in options.solvers for solver in (peers if each == "peers" else [each])]
            known = [*ESTIMATORS, *problem.peers]
            if not set(chosen) <= set(known):
                print(f"{name}: expected solvers among {', '.join(known)}", file=sys.stderr)
                return 2
            for params, solver in itertools.product(_grid(options.param), chosen):
                fits = [
                    _run(spark, problem, folder, solver, params, seed, options.switch) for _ in range(1 + options.runs)
                ]
                label = " ".join([solver, *(f"{key}={value}" for key, value in params.items())])
                result = _describe(fits, problem.metric_name, options.target)
                print(f"{name}, seed {seed}, {label}: {result}", flush=True)
                if options.trace:
                    checks = [point for point in fits[-1].trace if point.validationLoss is not None]
                    print(*(f"  {point.seconds:.1f} s: {point.validationLoss:.4f}" for point in checks), flush=True)
    return 0
