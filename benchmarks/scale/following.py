"""Tests the advice of compare by following it."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

import problems

import triptych


def follow(problem: problems.Problem, given: Any, rows: Any, budget: str, megabytes: Callable[[], float]) -> None:
    """Prints a comparison, and then one more fit of the advised and the given estimator on the same cached rows."""
    rows.cache().count()
    result = triptych.compare(rows, estimator=given, budget=budget, best_effort_only=True)
    print(result.summary, flush=True)
    estimators = {"advised": result.best_estimator}
    if result.best_estimator.extractParamMap() != given.extractParamMap():
        estimators["as given"] = given
    for name, estimator in estimators.items():
        before, start = megabytes(), time.monotonic()
        model = estimator.fit(rows)
        seconds, sent = time.monotonic() - start, megabytes() - before
        quality = f"{problem.metric_name} {problem.metric(problem.predict(model)):.4f}"
        print(f"Next fit, {name} ({estimator.getMode()}): {seconds:.1f} s, {quality}, {sent:.0f} MB sent", flush=True)
    rows.unpersist()
