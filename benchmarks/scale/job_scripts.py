"""PySpark scripts from a CSV file to a test metric. Takes JOB SOLVER FOLDER SEED MASTER, and prints JSON."""

from __future__ import annotations

import importlib
import json
import sys
import time
from collections.abc import Callable
from typing import Any

from pyspark.sql import DataFrame, SparkSession


class Library:
    """Either ``pyspark.ml`` or ``triptych.ml``, which is the only difference between the solvers' scripts."""

    def __init__(self, solver: str, seed: int) -> None:
        self.package = "pyspark.ml" if solver == "mllib" else "triptych.ml"
        self.mode = {} if solver == "mllib" else {"mode": solver}
        self.seed = seed

    def __getattr__(self, module: str) -> Any:
        return importlib.import_module(f"{self.package}.{module}")


def flights(ml: Library, training: DataFrame, test: DataFrame) -> float:
    """Three folds and four elastic nets of a pipeline with one-hot features; AUC."""
    names = [name for name in training.columns if name not in ("distance", "label")]
    indices, vectors = [f"{name}_index" for name in names], [f"{name}_vector" for name in names]
    logistic = ml.classification.LogisticRegression(**ml.mode)
    stages = [
        ml.feature.StringIndexer(inputCols=names, outputCols=indices, handleInvalid="keep"),
        ml.feature.OneHotEncoder(inputCols=indices, outputCols=vectors),
        ml.feature.VectorAssembler(inputCols=[*vectors, "distance"], outputCol="features"),
        logistic,
    ]
    grid = ml.tuning.ParamGridBuilder().addGrid(logistic.regParam, [0.01, 0.001])
    grid.addGrid(logistic.elasticNetParam, [0.0, 0.5])
    auc = ml.evaluation.BinaryClassificationEvaluator()
    search = ml.tuning.CrossValidator(
        estimator=ml.pipeline.Pipeline(stages=stages), estimatorParamMaps=grid.build(), evaluator=auc, seed=ml.seed
    )
    return float(auc.evaluate(search.fit(training).transform(test)))


def glosses(ml: Library, training: DataFrame, test: DataFrame) -> float:
    """TF-IDF, softmax regression with 45 classes, and its training summary; accuracy."""
    stages = [
        ml.feature.RegexTokenizer(inputCol="text", outputCol="words", pattern=r"\W+"),
        ml.feature.CountVectorizer(inputCol="words", outputCol="counts", vocabSize=10_000),
        ml.feature.IDF(inputCol="counts", outputCol="features"),
        ml.classification.LogisticRegression(regParam=0.02, **ml.mode),
    ]
    model = ml.pipeline.Pipeline(stages=stages).fit(training)
    print("Training accuracy:", model.stages[-1].summary.accuracy, file=sys.stderr)
    return _accuracy(ml, model.transform(test))


def movies(ml: Library, training: DataFrame, test: DataFrame) -> float:
    """Two folds and four candidates of nonnegative ALS, and ten items for every user; RMSE."""
    als = ml.recommendation.ALS(nonnegative=True, coldStartStrategy="drop", seed=ml.seed, **ml.mode)
    grid = ml.tuning.ParamGridBuilder().addGrid(als.rank, [10, 30]).addGrid(als.regParam, [0.1, 0.2])
    rmse = ml.evaluation.RegressionEvaluator(labelCol="rating")
    search = ml.tuning.CrossValidator(
        estimator=als, estimatorParamMaps=grid.build(), evaluator=rmse, numFolds=2, seed=ml.seed
    )
    model = search.fit(training).bestModel
    model.recommendForAllUsers(10).collect()
    return float(rmse.evaluate(model.transform(test)))


def fashion(ml: Library, training: DataFrame, test: DataFrame) -> float:
    """Scaled pixels and a perceptron with 64 hidden units; accuracy."""
    network = ml.classification.MultilayerPerceptronClassifier(
        layers=[784, 64, 10], maxIter=100, seed=ml.seed, **ml.mode
    )
    stages = [
        ml.feature.VectorAssembler(inputCols=training.columns[:-1], outputCol="pixels"),
        ml.feature.MaxAbsScaler(inputCol="pixels", outputCol="features"),
        network,
    ]
    return _accuracy(ml, ml.pipeline.Pipeline(stages=stages).fit(training).transform(test))


def _accuracy(ml: Library, predictions: DataFrame) -> float:
    return float(ml.evaluation.MulticlassClassificationEvaluator(metricName="accuracy").evaluate(predictions))


JOBS: dict[str, Callable[[Library, DataFrame, DataFrame], float]] = {
    job.__name__: job for job in (flights, glosses, movies, fashion)
}


def main(job: str, solver: str, folder: str, seed: str, master: str) -> None:
    start = time.monotonic()
    builder = SparkSession.builder.master(master).config("spark.driver.memory", "4g")
    builder.config("spark.ui.enabled", "false").config("spark.ui.showConsoleProgress", "false")
    spark = builder.getOrCreate() if solver == "mllib" else importlib.import_module("triptych").session(builder)
    training = spark.read.csv(f"{folder}/training.csv", header=True, inferSchema=True)
    test = spark.read.csv(f"{folder}/test.csv", training.schema, header=True)
    setup_seconds = time.monotonic() - start
    metric = JOBS[job](Library(solver, int(seed)), training, test)
    print(json.dumps({"seconds": time.monotonic() - start, "setup_seconds": setup_seconds, "metric": metric}))
    spark.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
