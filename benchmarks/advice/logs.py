"""Compares the recommendations of train --problem mf with those of the implicit package."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import clusters
import numpy as np
import pandas as pd
import scipy.sparse as sp
from implicit.als import AlternatingLeastSquares
from threadpoolctl import threadpool_limits

MODES = ["sync", "async", "gossip"]
RANK = 10
SEEDS = [1, 2, 3]
TOLERATED_RATIO = 0.95


def _split(log: Path, folder: Path) -> tuple[Any, Any]:
    """Holds out a fifth of the pairs, of users and items that the rest has. Writes both parts."""
    events = pd.read_csv(log, usecols=[0, 1, 2]).set_axis(["user", "item", "count"], axis=1)
    pairs = events.groupby(["user", "item"], as_index=False)["count"].sum().query("count > 0")
    test = pairs.sample(frac=0.2, random_state=0)
    training = pairs.drop(test.index)
    test = test[test.user.isin(training.user) & test.item.isin(training.item)]
    folder.mkdir(exist_ok=True)
    training.to_csv(folder / "training.csv", index=False)
    test.to_csv(folder / "test.csv", index=False)
    users, items = pd.Index(training.user.unique()), pd.Index(training.item.unique())
    seen, held_out = (
        sp.csr_matrix(
            (np.log1p(part["count"]), (users.get_indexer(part.user), items.get_indexer(part.item))),
            (len(users), len(items)),
        )
        for part in (training, test)
    )
    return seen, held_out


def _precision(scores: Any, seen: Any, test: Any) -> float:
    lists = np.argpartition(np.where(seen.toarray() > 0, np.inf, -scores), 10)[:, :10]
    return float(np.take_along_axis(test.toarray() > 0, lists, 1)[test.getnnz(axis=1) > 0].mean())


def _of_library(seen: Any, test: Any, seed: int) -> float:
    """Its defaults, on log counts."""
    with threadpool_limits(1, "blas"):
        model = AlternatingLeastSquares(RANK, random_state=seed)
        model.fit(seen, show_progress=False)
    return _precision(model.user_factors @ model.item_factors.T, seen, test)


def benchmark(out: Path, logs: list[Path]) -> bool:
    """Returns whether every mode is within the tolerance of both the library and the most popular items."""
    parts = {log.stem: _split(log, out / log.stem) for log in logs}
    steps = {
        out / name / f"{mode}-{seed}": [
            *f"train --problem mf --feedback implicit --label-column count --factors {RANK} --no-weights".split(),
            *("--data", str(out / name / "training.csv"), "--test", str(out / name / "test.csv")),
            *("--mode", mode, "--seed", str(seed)),
        ]
        for name in parts
        for mode in MODES
        for seed in SEEDS
    }
    with clusters.start("local") as cluster:
        cluster.commands(steps, out / "logs.log")
    print("log,pairs,popular,implicit", *MODES, sep=",")
    passed = True
    for name, (seen, test) in parts.items():
        popular = _precision(seen.getnnz(axis=0), seen, test)
        library = np.mean([_of_library(seen, test, seed) for seed in SEEDS])
        ours = [np.mean([_of_run(out / name / f"{mode}-{seed}") for seed in SEEDS]) for mode in MODES]
        print(name, seen.nnz, *(f"{value:.4f}" for value in (popular, library, *ours)), sep=",")
        passed &= bool(min(ours) >= TOLERATED_RATIO * max(library, popular))
    return passed


def _of_run(folder: Path) -> float:
    return float(json.loads((folder / "runs.json").read_text())["runs"][0]["finalTestMetrics"]["precisionAt10"])
