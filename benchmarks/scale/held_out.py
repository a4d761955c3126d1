"""Fits a problem with default params, and prints the seconds, loading included, and the test metric."""

from __future__ import annotations

import argparse
import importlib
import itertools
import json
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import problems
import solvers

ESTIMATORS = ["sync", "async", "gossip", "mllib"]
PEERS = ["native", "implicit", "sklearn", "biases", "constant"]


def parse(arguments: list[str]) -> argparse.Namespace:
    epilog = "\n".join(f"{name}: {make.__doc__}" for name, make in problems.ALL.items())
    parser = argparse.ArgumentParser(
        "benchmark-scale held-out",
        description=__doc__,
        epilog=epilog,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("problem", choices=problems.ALL)
    parser.add_argument("solvers", nargs="+", choices=[*ESTIMATORS, *PEERS])
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="of the data and of the fit")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=A,B", help="fits all combinations")
    parser.add_argument("--runs", type=int, default=0, help="repeats each fit, and prints the medians")
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="4g", help="of the driver and of each executor")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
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


def _run(
    spark: Any, problem: problems.Problem, folder: str, solver: str, params: dict[str, Any], seed: int
) -> tuple[float, float]:
    """Returns the seconds and the metric of one fit."""
    start = time.monotonic()
    if solver in ESTIMATORS:
        model = _estimator(problem, solver, params, seed).fit(spark.read.parquet(folder))
        seconds, scores = time.monotonic() - start, problem.predict(model)
    else:
        predict = problem.peers[solver]()
        seconds, scores = time.monotonic() - start, predict()
    return seconds, problem.metric(scores)


def main(arguments: list[str], jar: Path) -> int:
    options = parse(arguments)
    spark = solvers.session(str(jar), options)
    for seed in options.seeds:
        with tempfile.TemporaryDirectory() as folder:
            problem = problems.ALL[options.problem](Path(folder), seed)
            known = [*ESTIMATORS, *problem.peers]
            if not set(options.solvers) <= set(known):
                print(f"{options.problem}: expected solvers among {', '.join(known)}", file=sys.stderr)
                return 2
            for params, solver in itertools.product(_grid(options.param), options.solvers):
                runs = [_run(spark, problem, folder, solver, params, seed) for _ in range(1 + options.runs)]
                seconds, metric = map(statistics.median, zip(*runs[1:] or runs))
                name = " ".join([solver, *(f"{key}={value}" for key, value in params.items())])
                first = f" (first {runs[0][0]:.1f} s)" if options.runs else ""
                print(f"seed {seed}, {name}: {seconds:.1f} s{first}, {problem.metric_name} {metric:.4f}", flush=True)
    return 0
