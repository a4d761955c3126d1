"""Replays drifting days of clicks. Each solver learns a day and is scored on the next one."""

from __future__ import annotations

import argparse
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from statistics import mean
from typing import Any

import baselines
import numpy as np
import solvers
import vowpalwabbit
import workloads
from sklearn.datasets import dump_svmlight_file

from triptych.ml.classification import LogisticRegression

MODES = ["sync", "async", "gossip"]
SOLVERS = [*MODES, "refit", "warm-start", "vw"]
# The share of each true weight's variance that is drawn anew every day.
DRIFT = 0.02
# The precision of the true weights. As a penalty on the sum of the losses, it is the best one for a refit.
PRECISION = 1 / 0.3**2
VW_RATES = [0.25, 0.5, 1]
Days = list[Path]
# The seconds that a day took, and a function that returns the next day's scores.
Step = tuple[float, Callable[[], Any]]


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("benchmark-scale incremental", description=__doc__)
    parser.add_argument("solvers", nargs="+", choices=SOLVERS)
    parser.add_argument("--days", type=int, default=10)
    parser.add_argument("--rows", type=float, default=1e6, help="of a day, in multiples of 100,000")
    parser.add_argument("--half-life", type=float, help="of the modes, in days")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="4g", help="of the driver and of each executor")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
    return parser.parse_args(arguments)


def prepare(options: argparse.Namespace, cache: Path) -> Days:
    """Writes one folder for each day and one for the day after, unless they exist."""
    files = max(1, int(options.rows) // workloads.ROWS_PER_FILE)
    home = cache / f"days-{options.days}-{files}-{options.seed}"
    days = [home / f"{day:02}" for day in range(options.days + 1)]
    if not (home / "complete").exists():
        shutil.rmtree(home, ignore_errors=True)
        for number, (x, y) in enumerate(workloads.clicks(files * len(days), options.seed, DRIFT, files)):
            days[number // files].mkdir(parents=True, exist_ok=True)
            workloads.write(x, y, days[number // files] / f"{number:05}.parquet")
        (home / "complete").touch()
    return days


def _scorer(model: Any, day: Path) -> Callable[[], Any]:
    weights, intercept = model.coefficients.toArray(), model.intercept
    return lambda: np.concatenate([x @ weights + intercept for x, _ in workloads.read(day)])


def learner(spark: Any, days: Days, mode: str, half_life: float | None) -> Iterator[Step]:
    """Default params. Every day has a new learner, which loads the folder as a daily job would."""
    with tempfile.TemporaryDirectory() as folder:
        for number, day in enumerate(days[:-1]):
            start = time.monotonic()
            today = LogisticRegression(mode=mode).incremental(folder, half_life)
            today.update(spark.read.parquet(str(day)), number)
            model = today.model()
            yield time.monotonic() - start, _scorer(model, days[number + 1])


def refit(spark: Any, days: Days, is_warm: bool) -> Iterator[Step]:
    """Synchronous L-BFGS on all past days; or, from yesterday's model, on today's rows alone."""
    model = None
    for number in range(len(days) - 1):
        start = time.monotonic()
        rows = spark.read.parquet(*map(str, days[number if is_warm else 0 : number + 1]))
        estimator = LogisticRegression(regParam=PRECISION / rows.count(), standardization=False)
        model = (estimator.setInitialModel(model) if is_warm and model else estimator).fit(rows)
        yield time.monotonic() - start, _scorer(model, days[number + 1])


def run_vowpal_wabbit(*arguments: Any) -> None:
    vowpalwabbit.Workspace(arg_list=["--quiet", "--loss_function=logistic", *map(str, arguments)]).finish()


def vowpal_wabbit(days: Days, rate: float) -> Iterator[Step]:
    """One online pass over each day's text file, which resumes from the saved model and optimizer state."""
    for day in days:
        if not day.with_suffix(".vw").exists():
            with day.with_suffix(".part").open("w") as out:
                for x, y in workloads.read(day):
                    dump_svmlight_file(x.copy(), 2 * y - 1, str(day.with_suffix(".svm")))
                    lines = day.with_suffix(".svm").read_text().splitlines(True)
                    out.writelines(line.replace(" ", " | ", 1) for line in lines)
            day.with_suffix(".svm").unlink()
            day.with_suffix(".part").rename(day.with_suffix(".vw"))
    with tempfile.TemporaryDirectory() as folder:
        model, scores = Path(folder, "model"), Path(folder, "scores")
        for day, following in zip(days, days[1:]):
            start = time.monotonic()
            resume = ["-i", model] if model.exists() else ["-b", 21]
            run_vowpal_wabbit("-d", day.with_suffix(".vw"), "-l", rate, "-f", model, *resume)
            seconds = time.monotonic() - start
            run_vowpal_wabbit("-d", following.with_suffix(".vw"), "-t", "-i", model, "-p", scores)
            yield seconds, lambda: np.loadtxt(scores)


def replay(name: str, steps: Iterator[Step], days: Days) -> None:
    seconds, losses = [], []
    for day, (took, scores) in zip(days[1:], steps):
        seconds.append(took)
        losses.append(baselines.log_loss(scores(), np.concatenate([y for _, y in workloads.read(day)])))
    print(
        f"{name}: {sum(seconds):.1f} s in all, {seconds[-1]:.1f} s on the last day;"
        f" next-day log loss {mean(losses):.5f} on average, {losses[-1]:.5f} at the end",
        flush=True,
    )


def main(arguments: list[str], jar: Path, cache: Path) -> int:
    options = parse(arguments)
    spark = solvers.session(str(jar), options)
    days = prepare(options, cache)
    for _ in learner(spark, days[:4], "sync", None):
        pass  # Warms up the JVM, whose compiler needs about three fits.
    for name in options.solvers:
        if name == "vw":
            for rate in VW_RATES:
                replay(f"vw, learning rate {rate}", vowpal_wabbit(days, rate), days)
        elif name in MODES:
            replay(name, learner(spark, days, name, options.half_life), days)
        else:
            replay(name, refit(spark, days, name == "warm-start"), days)
    return 0
