"""Problems with a test set, for the estimators' default params.  Lower metrics are better, except for recall."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import baselines
import numpy as np
import pandas as pd
import pyarrow.parquet as pq
import scipy.sparse as sp
import workloads
from pyspark.ml.linalg import SparseMatrix
from sklearn.datasets import load_svmlight_file

NUM_FILES = 4
USERS, ITEMS = 100_000, 20_000
CLAIMS = 1_000_000


@dataclass
class Problem:
    """The training rows are in the folder that the problem's function gets."""

    estimator: str
    params: dict[str, Any]
    metric_name: str
    metric: Callable[[Any], float]  # Of the test rows' scores.
    predict: Callable[[Any], Any]  # From an MLlib model to those scores.
    peers: dict[str, Callable[[], baselines.Scorer]] = field(default_factory=dict)


def _write_vectors(x: Any, y: Any, folder: Path, part: int = 0) -> None:
    for number, rows in enumerate(np.array_split(np.arange(len(y)), NUM_FILES), part * NUM_FILES):
        workloads.write(x[rows], y[rows], folder / f"{number}.parquet")


def _read_vectors(folder: Path, part: str) -> tuple[Any, Any]:
    """Returns the indices or the values of rows of equal length, and the labels."""
    table = pq.read_table(folder)
    entries = table["features"].combine_chunks().field(part).values.to_numpy()
    return entries.reshape(len(table), -1), table["label"].to_numpy()


def _fetch(name: str) -> list[str]:
    command = [str(Path(__file__).resolve().parents[2] / "bin" / "triptych"), "datasets", "fetch", name]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=1800).stdout
    return [line.removesuffix(" (cached)") for line in output.splitlines()]


def _machine_scores(x: Any, linear: Any, factors: Any) -> Any:
    return x @ linear + (((x @ factors) ** 2).sum(1) - x.power(2) @ np.einsum("jf,jf->j", factors, factors)) / 2


def _array(matrix: Any) -> Any:
    """PySpark's toArray loops over the rows of a sparse matrix in Python."""
    if not isinstance(matrix, SparseMatrix):
        return matrix.toArray()
    return sp.csr_matrix((matrix.values, matrix.rowIndices, matrix.colPtrs), (matrix.numRows, matrix.numCols)).toarray()


def _clicks(folder: Path, seed: int, sizes: Any, num_rows: int, scale: float) -> Problem:
    """One Zipf-distributed category of each field; clicks follow a factorization machine of rank 4."""
    random, stride, total = np.random.default_rng(seed), round(max(sizes)), num_rows + 100_000
    columns = (sizes ** random.random((total, len(sizes)))).astype(np.int32) - 1 + stride * np.arange(len(sizes))
    x = baselines.one_hot(columns, stride * len(sizes))
    scores = _machine_scores(x, random.normal(0, scale, x.shape[1]), random.normal(0, scale, (x.shape[1], 4)))
    y = 1.0 * (random.random(total) < 1 / (1 + np.exp(1 + scores.mean() - scores)))
    _write_vectors(x[:num_rows], y[:num_rows], folder)
    share = y[:num_rows].mean()
    baselines.hogwild_library(8, True)
    return Problem(
        "classification.FMClassifier",
        {},
        "log loss",
        lambda predicted: baselines.log_loss(predicted, y[num_rows:]),
        lambda model: model.intercept + _machine_scores(x[num_rows:], model.linear.toArray(), _array(model.factors)),
        {
            "native": lambda: baselines.hogwild(*_read_vectors(folder, "indices"), columns[num_rows:], 8, True, seed),
            "constant": lambda: lambda: np.log(share / (1 - share)),
        },
    )


def pairs(folder: Path, seed: int) -> Problem:
    """500,000 clicks with pairwise effects of 16 fields."""
    return _clicks(folder, seed, np.geomspace(4, 1 << 14, 16), 500_000, 0.25)


def many_pairs(folder: Path, seed: int) -> Problem:
    """Ten times as many rows."""
    return _clicks(folder, seed, np.geomspace(4, 1 << 14, 16), 5_000_000, 0.25)


def rare_pairs(folder: Path, seed: int) -> Problem:
    """200,000 such clicks with 2^24 features, most of which never occur."""
    return _clicks(folder, seed, np.geomspace(4, 1 << 20, 16), 200_000, 0.25)


def many_rare_pairs(folder: Path, seed: int) -> Problem:
    """Ten times as many rows."""
    return _clicks(folder, seed, np.geomspace(4, 1 << 20, 16), 2_000_000, 0.25)


def _write_ratings(table: Any, folder: Path) -> None:
    table = table.astype({"user": np.int32, "item": np.int32, "rating": np.float32})
    for number, rows in enumerate(np.array_split(np.arange(len(table)), NUM_FILES)):
        table.iloc[rows].to_parquet(folder / f"{number}.parquet", index=False)


def _factors(frame: Any, ids: Any) -> Any:
    known = frame.toPandas()
    return pd.DataFrame(np.stack(known.features), known.id).reindex(ids).to_numpy()


def _recommender(folder: Path, seed: int, table: Any, num_rows: int, params: dict[str, Any]) -> Problem:
    _write_ratings(table.iloc[:num_rows], folder)
    test, mean, first_item = table.iloc[num_rows:], table.rating.iloc[:num_rows].mean(), table.user.max() + 1
    stars, rank = test.rating.to_numpy(), params.get("rank", 10)
    baselines.hogwild_library(rank, False)

    def predict(model: Any) -> Any:
        products = _factors(model.userFactors, test.user) * _factors(model.itemFactors, test.item)
        return np.nan_to_num(products.sum(1), nan=mean)

    def read() -> tuple[Any, Any, Any]:
        rows = pd.read_parquet(folder)
        training, held_out = (np.column_stack([each.user, first_item + each.item]) for each in (rows, test))
        return training, rows.rating.to_numpy(), held_out

    return Problem(
        "recommendation.ALS",
        params,
        "RMSE",
        lambda predicted: baselines.rmse(predicted, stars),
        predict,
        {
            "native": lambda: baselines.hogwild(*read(), rank, False, seed),
            "biases": lambda: baselines.biases(*read(), stars),
        },
    )


def _tastes(random: Any, draws: int) -> Any:
    """Distinct pairs of skewed users and items in random order, with the product of their 8 factors."""
    cells = (USERS * random.random(draws) ** 2).astype(int) * ITEMS + (ITEMS * random.random(draws) ** 3).astype(int)
    user, item = np.divmod(random.permutation(np.unique(cells)), ITEMS)
    taste = sum(random.normal(0, 0.5, USERS)[user] * random.normal(0, 0.5, ITEMS)[item] for _ in range(8))
    return pd.DataFrame({"user": user, "item": item, "rating": taste})


def ratings(folder: Path, seed: int) -> Problem:
    """5 million ratings of 100,000 users and 20,000 items, with biases, 8 factors and noise of 0.6."""
    random = np.random.default_rng(seed)
    table = _tastes(random, 6_000_000)
    biases = random.normal(0, 0.4, USERS)[table.user] + random.normal(0, 0.4, ITEMS)[table.item]
    table["rating"] += biases + random.normal(3.5, 0.6, len(table))
    return _recommender(folder, seed, table, len(table) * 9 // 10, {"rank": 16, "regParam": 0.05})


def plays(folder: Path, seed: int, rank: int = 16) -> Problem:
    """4 million such pairs with a high product, as implicit feedback; recall at 10 for every 50th user."""
    table = _tastes(np.random.default_rng(seed), 24_000_000).query("rating > 0.5").assign(rating=1.0)
    num_rows, params = len(table) * 9 // 10, {"rank": rank, "regParam": 0.05, "implicitPrefs": True, "alpha": 10.0}
    _write_ratings(table.iloc[:num_rows], folder)
    seen, test = (
        sp.csr_matrix((part.rating, (part.user, part.item)), (USERS, ITEMS))[::50].toarray()
        for part in (table.iloc[:num_rows], table.iloc[num_rows:])
    )

    def recall(factors: Any) -> float:
        scores = np.nan_to_num(factors[0][::50] @ factors[1].T) - 1e9 * seen
        return float(np.take_along_axis(test, np.argpartition(-scores, 10)[:, :10], 1).sum() / test.sum())

    def library() -> baselines.Scorer:
        rows = pd.read_parquet(folder)
        return baselines.implicit_als(rows.user, rows.item, params, seed)

    return Problem(
        "recommendation.ALS",
        params,
        "recall",
        recall,
        lambda model: (_factors(model.userFactors, range(USERS)), _factors(model.itemFactors, range(ITEMS))),
        {"implicit": library},
    )


def plays_128(folder: Path, seed: int) -> Problem:
    """The same at rank 128."""
    return plays(folder, seed, 128)


def _many_users(folder: Path, seed: int, users: int, is_implicit: bool) -> Problem:
    """12.5 ratings per user of 100,000 skewed items. Half of a user's items are popular in one of 16 groups."""
    random, items, count = np.random.default_rng(seed), 100_000, users * 25 // 2
    user = np.concatenate([random.permutation(count) % users, np.arange(100_000)]).astype(np.int32)
    shift = (random.random(len(user)) < 0.5) * (user % 16 * 6007)
    item = ((items * random.random(len(user)) ** 3 + shift) % items).astype(np.int32)
    rating = random.normal(3.5, 0.6, len(user)) + random.normal(0, 0.4, users)[user]
    rating += random.normal(0, 0.4, items)[item]
    for _ in range(2):
        rating += random.normal(0, 0.7, users)[user] * random.normal(0, 0.7, items)[item]
    table = pd.DataFrame({"user": user, "item": item, "rating": 1.0 if is_implicit else rating})
    _write_ratings(table.iloc[:count], folder)
    test = table.iloc[count:].copy()

    def predict(model: Any) -> Any:
        """Scores each test user's own item and that of the previous one."""
        own = _factors(model.userFactors.where(f"id < {len(test)}"), test.user)
        factors = _factors(model.itemFactors, test.item)
        return (own * factors).sum(1), (own * np.roll(factors, 1, 0)).sum(1)

    def metric(scores: Any) -> float:
        own, other = scores
        return float(np.mean(own > other)) if is_implicit else baselines.rmse(own, test.rating.to_numpy())

    params = {"rank": 32, "regParam": 0.1, "implicitPrefs": is_implicit, "alpha": 10.0}
    return Problem("recommendation.ALS", params, "AUC" if is_implicit else "RMSE", metric, predict, {})


def many_ratings(folder: Path, seed: int) -> Problem:
    """50 million ratings of 4 million users and 100,000 items, at rank 32."""
    return _many_users(folder, seed, 4_000_000, False)


def many_plays(folder: Path, seed: int) -> Problem:
    """The pairs of many-ratings as implicit feedback; the AUC is against another user's item."""
    return _many_users(folder, seed, 4_000_000, True)


def movielens_table() -> pd.DataFrame:
    return pd.read_csv(_fetch("ml_latest_small")[0]).iloc[:, :3].set_axis(["user", "item", "rating"], axis=1)


def movielens_histories() -> list[list[int]]:
    """Returns each user's movies in the order of their ratings."""
    table = pd.read_csv(_fetch("ml_latest_small")[0]).set_axis(["user", "item", "rating", "time"], axis=1)
    return list(table.sort_values(["time", "item"]).groupby("user")["item"].agg(list))


def movielens(folder: Path, seed: int) -> Problem:
    """MovieLens latest-small; a random fifth is the test set, without the items that only it has."""
    table = movielens_table()
    table, num_rows = table.sample(frac=1, random_state=seed), len(table) * 4 // 5
    return _recommender(folder, seed, table[table.item.isin(table.item.iloc[:num_rows])], num_rows, {})


def text(folder: Path, seed: int, rows: int = 10_000) -> Problem:
    """Documents of 25 words as TF-IDF, of which 15% are about one of two topics."""
    random, total, length, width = np.random.default_rng(seed), rows + 4_000, 25, 1 << 17

    def zipf(size: int, exponent: float) -> Any:
        weights = np.arange(1, size + 1) ** -exponent
        return random.choice(size, (total, length), p=weights / weights.sum())

    y = random.integers(2, size=total)
    topics = np.stack([random.choice(np.arange(30, 3000), 600, replace=False) for _ in range(2)])
    words = np.where(random.random((total, length)) < 0.15, topics[y[:, None], zipf(600, 0.7)], zipf(20_000, 1.0))
    counts = baselines.one_hot(random.integers(width, size=20_000)[words], width)
    counts.sum_duplicates()
    x = sp.csr_matrix(counts @ sp.diags(np.log((total + 1) / (counts.getnnz(axis=0) + 1))))
    x.sort_indices()
    _write_vectors(x[:rows], y[:rows], folder)
    return Problem(
        "classification.LogisticRegression",
        {"regParam": 0.01},
        "error",
        lambda scores: float(np.mean((scores > 0) != y[rows:])),
        lambda model: x[rows:] @ model.coefficients.toArray() + model.intercept,
    )


def _digits(folder: Path, seed: int, shifts: list[tuple[int, int]]) -> Problem:
    files = sorted((load_svmlight_file(file, n_features=784) for file in _fetch("mnist")), key=lambda f: len(f[1]))
    (test, test_digits), (pixels, labels) = ((x.toarray() / 255, y) for x, y in files)
    for number, shift in enumerate(shifts):
        _write_vectors(np.roll(pixels.reshape(-1, 28, 28), shift, (1, 2)).reshape(-1, 784), labels, folder, number)

    def predict(model: Any) -> Any:
        first, second = np.split(model.weights.toArray(), [785 * 128])
        hidden, output = first.reshape(785, 128), second.reshape(129, 10)
        return (1 / (1 + np.exp(-test @ hidden[:-1] - hidden[-1])) @ output[:-1] + output[-1]).argmax(1)

    return Problem(
        "classification.MultilayerPerceptronClassifier",
        {"layers": [784, 128, 10]},
        "error",
        lambda predicted: float(np.mean(predicted != test_digits)),
        predict,
        {
            "pytorch": lambda: baselines.pytorch(*_read_vectors(folder, "values"), test, seed),
            "sklearn": lambda: baselines.network(*_read_vectors(folder, "values"), test, seed),
        },
    )


def digits(folder: Path, seed: int) -> Problem:
    """MNIST with a 784-128-10 network."""
    return _digits(folder, seed, [(0, 0)])


def many_digits(folder: Path, seed: int) -> Problem:
    """Ten copies, shifted by up to two pixels.  Held-out rows have copies in training, so set the param epochs."""
    return _digits(folder, seed, [(down, right) for down in (-1, 0, 1) for right in (-1, 0, 1)] + [(0, 2)])


def _correlated(random: Any) -> Any:
    x = random.normal(size=(CLAIMS + 100_000, 100))
    x[:, 1:] += 0.7 * x[:, :1]
    return x


def claims(folder: Path, seed: int) -> Problem:
    """A million Poisson counts with 100 correlated features."""
    random, rows = np.random.default_rng(seed), CLAIMS
    x = _correlated(random)
    y = random.poisson(np.exp(x @ random.normal(0, 0.05, 100) - 1))
    _write_vectors(x[:rows], y[:rows], folder)
    counts, test = y[rows:], x[rows:].copy()
    return Problem(
        "regression.GeneralizedLinearRegression",
        {"family": "poisson"},
        "deviance",
        lambda scores: 2 * float(np.mean(counts * (np.log(np.maximum(counts, 1)) - scores - 1) + np.exp(scores))),
        lambda model: test @ model.coefficients.toArray() + model.intercept,
        {"glum": lambda: baselines.poisson(*_read_vectors(folder, "values"), test)},
    )


def amounts(folder: Path, seed: int) -> Problem:
    """Linear regression on the same features."""
    random = np.random.default_rng(seed)
    x = _correlated(random)
    y = x @ random.normal(0, 0.05, 100) + random.normal(size=len(x))
    _write_vectors(x[:CLAIMS], y[:CLAIMS], folder)
    test = x[CLAIMS:].copy()
    return Problem(
        "regression.LinearRegression",
        {},
        "RMSE",
        lambda scores: baselines.rmse(scores, y[CLAIMS:]),
        lambda model: test @ model.coefficients.toArray() + model.intercept,
    )


def wide(folder: Path, seed: int, num_files: int = 20) -> Problem:
    """2 million hashed clicks with 2^20 features, for logistic regression."""
    parts = workloads.clicks(num_files + 1, seed)
    test, labels = next(parts)
    for number, (x, y) in enumerate(parts):
        workloads.write(x, y, folder / f"{number}.parquet")

    def library() -> baselines.Scorer:
        weights, intercept = baselines.snap_ml(folder)
        return lambda: test @ weights + intercept

    return Problem(
        "classification.LogisticRegression",
        {"regParam": workloads.LAMBDA, "standardization": False},
        "log loss",
        lambda scores: baselines.log_loss(scores, labels),
        lambda model: test @ model.coefficients.toArray() + model.intercept,
        {"snapml": library},
    )


def large(folder: Path, seed: int) -> Problem:
    """Twice as many rows."""
    return wide(folder, seed, 40)


_CLICKS = pairs, many_pairs, rare_pairs, many_rare_pairs
_RATINGS = ratings, plays, plays_128, many_ratings, many_plays, movielens
_PROBLEMS = *_CLICKS, *_RATINGS, text, digits, many_digits, claims, amounts, wide, large
ALL = {make.__name__.replace("_", "-"): make for make in _PROBLEMS}
