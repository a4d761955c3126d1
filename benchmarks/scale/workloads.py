"""A generated click log, and Parquet files of MLlib vectors."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
import scipy.sparse as sp
from pyspark.ml.linalg import VectorUDT
from pyspark.sql.types import StructType

LAMBDA = 1e-5
ROWS_PER_FILE = 100_000
Part = tuple[Any, Any]  # A feature matrix, dense or CSR, and labels 0 and 1.


def clicks(num_files: int, seed: int = 7, drift: float = 0, period: int = 1) -> Iterator[Part]:
    """13 log-counts and 26 Zipf-distributed categories, hashed into 2^20 features.

    After every period of files, the share `drift` of each categorical weight's variance is drawn anew.
    """
    random, rows, width = np.random.default_rng(seed), ROWS_PER_FILE, 1 << 20
    weights, buckets, offset = random.normal(0, 0.3, width), (width - 13) // 26, None
    for number in range(num_files):
        if drift and number % period == 0:
            weights[13:] = np.sqrt(1 - drift) * weights[13:] + np.sqrt(drift) * random.normal(0, 0.3, width - 13)
        ranks = (np.geomspace(4, 1e7, 26) ** random.random((rows, 26))).astype(np.int64)
        hashed = 13 + np.arange(26) * buckets + ranks * 2654435761 % buckets
        indices = np.hstack([np.tile(np.arange(13), (rows, 1)), hashed])
        values = np.hstack([np.log1p(random.geometric(0.2, (rows, 13))), np.ones((rows, 26))])
        x = sp.csr_matrix((values.ravel(), indices.ravel(), 39 * np.arange(rows + 1)), (rows, width))
        scores = x @ weights
        offset = scores.mean() + 1.5 if offset is None else offset
        yield x, random.random(rows) < 1 / (1 + np.exp(offset - scores))


def write(x: Any, y: Any, file: Path) -> None:
    rows, width = x.shape
    if sp.issparse(x):
        fields = [np.zeros(rows, np.int8), np.full(rows, width, np.int32)]
        fields += [pa.ListArray.from_arrays(x.indptr, each) for each in (x.indices.astype(np.int32), x.data)]
    else:
        fields = [np.ones(rows, np.int8), pa.nulls(rows, pa.int32()), pa.nulls(rows, pa.list_(pa.int32()))]
        fields.append(pa.ListArray.from_arrays(width * np.arange(rows + 1), x.ravel()))
    vectors = pa.StructArray.from_arrays(fields, ["type", "size", "indices", "values"])
    schema = StructType().add("label", "double").add("features", VectorUDT()).json()
    table = pa.table({"label": y.astype(float), "features": vectors})
    pq.write_table(table.replace_schema_metadata({"org.apache.spark.sql.parquet.row.metadata": schema}), file)


def read(folder: Path) -> Iterator[Part]:
    for file in sorted(folder.glob("*.parquet")):
        table = pq.read_table(file)
        vectors = table["features"].combine_chunks()
        values, indices = vectors.field("values").values.to_numpy(), vectors.field("indices")
        if indices.null_count:
            x = values.reshape(len(table), -1)
        else:
            shape = (len(table), vectors.field("size")[0].as_py())
            x = sp.csr_matrix((values, indices.values.to_numpy(), indices.offsets.to_numpy()), shape)
        yield x, table["label"].to_numpy()
