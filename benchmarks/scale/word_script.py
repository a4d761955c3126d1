"""A script from a text file to word vectors. Takes SOLVER FOLDER FITS PARAMS, and prints JSON."""

from __future__ import annotations

import importlib
import json
import sys
import time
from typing import Any

import numpy as np

Vectors = dict[str, Any]


def _gensim(corpus: str, params: dict[str, Any]) -> tuple[Vectors, dict[str, float]]:
    from gensim.models import Word2Vec

    start = time.monotonic()
    vectors = Word2Vec(corpus_file=corpus, sg=1, workers=2, seed=params["seed"], epochs=params.get("maxIter", 5)).wv
    return dict(zip(vectors.index_to_key, vectors.vectors)), {"fit seconds": time.monotonic() - start}


def _spark(solver: str, corpus: str, num_fits: int, params: dict[str, Any]) -> tuple[Vectors, dict[str, float]]:
    from pyspark.sql import SparkSession

    builder = SparkSession.builder.config("spark.ui.enabled", "false").config("spark.ui.showConsoleProgress", "false")
    package = importlib.import_module("pyspark" if solver == "mllib" else "triptych")
    spark = builder.getOrCreate() if solver == "mllib" else package.session(builder)
    sentences = spark.read.text(corpus).selectExpr("split(value, ' ') AS words")
    mode = {} if solver == "mllib" else {"mode": solver}
    estimator = importlib.import_module(f"{package.__name__}.ml.feature").Word2Vec(inputCol="words", **mode, **params)
    for _ in range(num_fits):
        start = time.monotonic()
        model = estimator.fit(sentences)
        facts = {"fit seconds": time.monotonic() - start}
    if solver != "mllib":
        trace = spark._jvm.dev.triptych.ml.RunSummary.of(model._java_obj).run().trace()
        facts |= {"epochs": trace[len(trace) - 1].epochs(), "MB": trace[len(trace) - 1].bytes() / 1e6}
    return {word: vector.toArray() for word, vector in model.getVectors().collect()}, facts


def main(solver: str, folder: str, num_fits: str, params: str) -> None:
    start, corpus, given = time.monotonic(), f"{folder}/corpus.txt", json.loads(params)
    vectors, facts = _gensim(corpus, given) if solver == "gensim" else _spark(solver, corpus, int(num_fits), given)
    print(json.dumps({"seconds": time.monotonic() - start} | facts))
    np.savez(f"{folder}/vectors.npz", words=list(vectors), vectors=np.array(list(vectors.values()), np.float32))


if __name__ == "__main__":
    main(*sys.argv[1:])
