"""Fits a problem without tuning, and prints the seconds, loading included, and the test metric."""

from __future__ import annotations

import argparse
import importlib
import itertools
import json
import math
import multiprocessing
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

import following
import memory
import problems
import report
import solvers

import triptych

MODES = ["sync", "async", "gossip"]
ESTIMATORS = [*MODES, "mllib"]
# The first table of docs/internals/benchmarks.md. A problem's first solver that is no mode is its peer.
SUITE = {
    "pairs": ["native", *MODES],
    "digits": ["pytorch", *MODES],
    "claims": ["glum", *MODES],
    "amounts": ["sync", "mllib"],
    "wide": ["snapml", *MODES],
    "ratings": ["native", *MODES],
    "plays": ["implicit", *MODES],
}
PEERS = ["native", "implicit", "pytorch", "sklearn", "snapml", "glum", "biases", "constant"]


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
    names = ", ".join([*ESTIMATORS, *PEERS, report.SCAN])
    parser.add_argument("solvers", nargs="*", help=f"{names}; default: a peer, all modes and the scan")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="of the data and of the fit")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=A,B", help="a grid; null unsets")
    parser.add_argument("--runs", type=int, default=0, help="further rounds of all solvers, whose medians count")
    parser.add_argument("--memory", action="store_true", help="measures peak memory in a further, untimed round")
    parser.add_argument("--target", type=float, help="prints the training seconds to this validation loss")
    parser.add_argument("--trace", action="store_true", help="prints the training seconds to each validation loss")
    parser.add_argument("--compare", metavar="BUDGET", help="compares the modes instead, and follows the advice")
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="4g", help="of the driver and of each executor")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
    parser.add_argument("--switch", help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args(arguments)
    if options.memory and options.master.partition("[")[0] != "local":
        parser.error("--memory measures one JVM; expected a local --master")
    return options


def _value(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text


def _grid(params: list[str]) -> list[dict[str, Any]]:
    choices = {name: map(_value, values.split(",")) for name, _, values in (each.partition("=") for each in params)}
    return [
        {name: value for name, value in zip(choices, values) if value is not None}
        for values in itertools.product(*choices.values())
    ]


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
    if solver == report.SCAN:
        spark.read.parquet(folder).write.format("noop").mode("overwrite").save()
        return Fit(time.monotonic() - start, math.nan, [])
    if solver not in ESTIMATORS:
        predict = problem.peers[solver]()
        return Fit(time.monotonic() - start, problem.metric(predict()), [])
    model = _estimator(problem, solver, params, seed).fit(spark.read.parquet(folder))
    seconds, after = time.monotonic() - start, _megabytes_sent(switch)
    is_direct = solver == "mllib" or (solver == "sync" and problem.estimator.endswith("LinearRegression"))
    trace = [] if is_direct else triptych.trace(model).collect()
    traffic = after[0] - before[0], after[1] - before[1], _busiest_shard(model) if solver == "async" else 0
    return Fit(seconds, problem.metric(problem.predict(model)), trace, *traffic)


def _peak_megabytes(
    spark: Any, problem: problems.Problem, folder: str, solver: str, params: dict[str, Any], seed: int
) -> float:
    if solver in problem.peers:
        return memory.of_process(problem.peers[solver])
    return memory.of_heap(spark, lambda: _estimator(problem, solver, params, seed).fit(spark.read.parquet(folder)))


def _seconds_to(target: float, trace: list[Any]) -> float:
    return min((point.seconds for point in trace if (point.validationLoss or math.inf) <= target), default=math.inf)


def _describe(fits: list[Fit], metric_name: str, target: float | None) -> str:
    """Leaves the first of several fits out of the medians."""
    warm = fits[1:] or fits
    first = f" (first {fits[0].seconds:.1f} s)" if len(fits) > 1 else ""
    text = f"{median(fit.seconds for fit in warm):.2f} s{first}"
    if not math.isnan(warm[0].metric):
        text += f", {metric_name} {median(fit.metric for fit in warm):.4f}"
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


def _measure(name: str, seed: int, options: argparse.Namespace, jar: Path) -> list[report.Result]:
    """Alternates the solvers, so that a change in the machine's speed affects all of them."""
    spark, results = solvers.session(str(jar), options), []
    with tempfile.TemporaryDirectory() as folder:
        problem = problems.ALL[name](Path(folder), seed)
        chosen = options.solvers or [*SUITE.get(name, [*problem.peers, *MODES]), report.SCAN]
        known = [*ESTIMATORS, *problem.peers, report.SCAN]
        if not set(chosen) <= set(known):
            print(f"{name}: expected solvers among {', '.join(known)}", file=sys.stderr)
            raise SystemExit(2)
        for params in _grid(options.param):
            if options.compare:
                given, rows = _estimator(problem, "sync", params, seed), spark.read.parquet(folder)
                following.follow(problem, given, rows, options.compare, lambda: _megabytes_sent(options.switch)[0])
                continue
            fits: dict[str, list[Fit]] = {solver: [] for solver in chosen}
            for solver in chosen * (1 + options.runs):
                fits[solver].append(_run(spark, problem, folder, solver, params, seed, options.switch))
            label = " ".join([name, *(f"{key}={value}" for key, value in params.items())])
            for solver, own in fits.items():
                summary = _describe(own, problem.metric_name, options.target)
                print(f"{label}, seed {seed}, {solver}: {summary}", flush=True)
                if options.trace:
                    checks = [point for point in own[-1].trace if point.validationLoss is not None]
                    print(*(f"  {point.seconds:.1f} s: {point.validationLoss:.4f}" for point in checks), flush=True)
            rounds = {solver: [(fit.seconds, fit.metric, fit.megabytes) for fit in own] for solver, own in fits.items()}
            measured = [solver for solver in chosen if options.memory and solver != report.SCAN]
            peaks = {solver: _peak_megabytes(spark, problem, folder, solver, params, seed) for solver in measured}
            results.append(report.Result(label, problem.metric_name, rounds, peaks))
    return results


def main(arguments: list[str], jar: Path) -> int:
    options, results = parse(arguments), []
    for name, seed in itertools.product(SUITE if options.problem == "all" else [options.problem], options.seeds):
        if options.problem == "all":
            # A new JVM makes each problem's first fit a cold one.
            with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
                results += process.submit(_measure, name, seed, options, jar).result(solvers.TIMEOUT_SECONDS)
        else:
            results += _measure(name, seed, options, jar)
    if results:
        print(report.markdown(results, MODES))
    return 0
