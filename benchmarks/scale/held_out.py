"""Fits a problem with default params, and prints the seconds and the test metric of each solver and seed."""

from __future__ import annotations

import argparse
import importlib
import itertools
import json
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import problems
import solvers

ESTIMATORS = ["sync", "async", "gossip", "mllib"]


def parse(arguments: list[str]) -> argparse.Namespace:
    epilog = "\n".join(f"{name}: {make.__doc__}" for name, make in problems.ALL.items())
    parser = argparse.ArgumentParser(
        "benchmark-scale held-out",
        description=__doc__,
        epilog=epilog,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("problem", choices=problems.ALL)
    parser.add_argument("solvers", nargs="+", choices=[*ESTIMATORS, "native", "biases", "sklearn", "constant"])
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="of the data and of the fit")
    parser.add_argument("--param", action="append", default=[], metavar="NAME=A,B", help="fits all combinations")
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
                start = time.monotonic()
                if solver in ESTIMATORS:
                    model = _estimator(problem, solver, params, seed).fit(spark.read.parquet(folder))
                    seconds, scores = time.monotonic() - start, problem.predict(model)
                else:
                    scores = problem.peers[solver]()
                    seconds = time.monotonic() - start
                name = " ".join([solver, *(f"{key}={value}" for key, value in params.items())])
                result = f"{problem.metric_name} {problem.metric(scores):.4f}"
                print(f"seed {seed}, {name}: {seconds:.1f} s, {result}", flush=True)
    return 0
