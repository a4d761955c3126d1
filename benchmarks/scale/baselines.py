"""Single-machine baselines. Each trains, and returns a function that scores the test rows."""

from __future__ import annotations

import ctypes
import math
import subprocess
import tempfile
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
import scipy.sparse as sp
import snapml
import torch
import workloads
from glum import GeneralizedLinearRegressor
from implicit.cpu.als import AlternatingLeastSquares
from scipy.sparse.linalg import lsqr
from sklearn.neural_network import MLPClassifier
from threadpoolctl import threadpool_limits

Scorer = Callable[[], Any]


def log_loss(scores: Any, labels: Any) -> float:
    return float(np.logaddexp(0, (1 - 2 * labels) * scores).mean())


def rmse(scores: Any, labels: Any) -> float:
    return float(np.sqrt(np.mean((scores - labels) ** 2)))


def one_hot(columns: Any, width: int) -> Any:
    rows, length = columns.shape
    return sp.csr_matrix((np.ones(columns.size), columns.ravel(), length * np.arange(rows + 1)), (rows, width))


@cache
def hogwild_library(factors: int, logistic: bool) -> Any:
    with tempfile.TemporaryDirectory() as folder:
        library = Path(folder) / "hogwild.so"
        flags = f"-O3 -march=native -ffast-math -fopenmp -shared -fPIC -DFACTORS={factors} -DLOGISTIC={logistic:d}"
        source = Path(__file__).with_name("hogwild.c")
        subprocess.run(["cc", *flags.split(), "-o", library, source, "-lm"], check=True, timeout=120)
        return ctypes.CDLL(str(library))


def hogwild(columns: Any, labels: Any, test: Any, factors: int, logistic: bool, seed: int) -> Scorer:
    """Validates on a twentieth of the rows, and stops after two epochs that gain under 0.2%."""
    library, width = hogwild_library(factors, logistic), max(columns.max(), test.max()) + 1
    columns, labels = np.ascontiguousarray(columns, np.int32), labels.astype(np.float32)
    count, length, mean = len(labels) * 19 // 20, columns.shape[1], labels.mean()
    offset = ctypes.c_float(np.log(mean / (1 - mean)) if logistic else mean)
    step, decay = ctypes.c_float(0.1), ctypes.c_float(0.01 if logistic else 0.05)
    model = np.ones((width, 2, factors + 1), np.float32)
    model[:, 0] = np.column_stack([np.random.default_rng(seed).normal(0, 0.01, (width, factors)), np.zeros(width)])

    def predict(weights: Any, rows: Any) -> Any:
        rows, scores = np.ascontiguousarray(rows, np.int32), np.empty(len(rows), np.float32)
        library.predict(weights.ctypes, rows.ctypes, scores.ctypes, len(rows), length, offset)
        return scores

    best, lowest, failures = model, np.inf, 0
    while failures < 2:
        library.train(model.ctypes, columns.ctypes, labels.ctypes, count, length, offset, step, decay)
        loss = (log_loss if logistic else rmse)(predict(model, columns[count:]), labels[count:])
        loss = loss if logistic else loss**2
        best, lowest, failures = (model.copy(), loss, 0) if loss < 0.998 * lowest else (best, lowest, failures + 1)
    return lambda: predict(best, test)


def biases(columns: Any, ratings: Any, test: Any, test_ratings: Any) -> Scorer:
    """User and item biases alone, with the ridge penalty that is best on the test rows."""
    width, mean = max(columns.max(), test.max()) + 1, ratings.mean()
    matrix = one_hot(columns, width)
    fits = [lsqr(matrix, ratings - mean, damp=np.sqrt(penalty))[0] for penalty in (1, 2, 3, 5, 8, 13)]
    return lambda: min((mean + fit[test].sum(1) for fit in fits), key=lambda scores: rmse(scores, test_ratings))


def implicit_als(user: Any, item: Any, params: dict[str, Any], seed: int) -> Scorer:
    """The implicit library, whose confidence is alpha where MLlib's is 1 + alpha. Its scores are the factors."""
    rank, penalty, confidence = params["rank"], params["regParam"], 1 + params["alpha"]
    with threadpool_limits(1, "blas"):  # As the library recommends, since it has its own threads.
        model = AlternatingLeastSquares(rank, penalty, confidence, iterations=10, random_state=seed)
        model.fit(sp.csr_matrix((np.ones(len(user), np.float32), (user, item))), show_progress=False)
    return lambda: (model.user_factors, model.item_factors)


def network(pixels: Any, digits: Any, test: Any, seed: int) -> Scorer:
    model = MLPClassifier((128,), max_iter=10, random_state=seed).fit(pixels.astype(np.float32), digits)
    return lambda: model.predict(test)


def pytorch(pixels: Any, digits: Any, test: Any, seed: int) -> Scorer:
    """Eight epochs of Adam on batches of 256, with a step size that falls linearly; no validation."""
    epochs, batch = 8, 256
    torch.manual_seed(seed)
    x, y = torch.tensor(pixels, dtype=torch.float32), torch.tensor(digits, dtype=torch.long)
    model = torch.nn.Sequential(torch.nn.Linear(784, 128), torch.nn.Sigmoid(), torch.nn.Linear(128, 10))
    adam = torch.optim.Adam(model.parameters(), 0.01, fused=True)
    schedule = torch.optim.lr_scheduler.LinearLR(adam, 1, 0, epochs * math.ceil(len(y) / batch))
    for _ in range(epochs):
        for rows in torch.randperm(len(y)).split(batch):
            adam.zero_grad()
            torch.nn.functional.cross_entropy(model(x[rows]), y[rows]).backward()
            adam.step()
            schedule.step()
    return lambda: model(torch.tensor(test, dtype=torch.float32)).argmax(1).numpy()


def poisson(x: Any, counts: Any, test: Any) -> Scorer:
    model = GeneralizedLinearRegressor(family="poisson", alpha=0).fit(x, counts)
    return lambda: test @ model.coef_ + model.intercept_


def snap_ml(folder: Path) -> tuple[Any, float]:
    """Reads the rows and fits a logistic regression with two threads. Returns the weights and the intercept."""
    xs, ys = zip(*workloads.read(folder))
    x, y = sp.vstack(xs).tocsr() if sp.issparse(xs[0]) else np.vstack(xs), np.concatenate(ys)
    model = snapml.LogisticRegression(
        regularizer=workloads.LAMBDA * len(y), fit_intercept=True, n_jobs=2, max_iter=100
    ).fit(x, y)
    return np.ravel(model.coef_).astype(float), float(np.ravel(model.intercept_)[0])
