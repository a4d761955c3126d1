"""Incremental training from daily batches or a stream."""

from __future__ import annotations

import os
from typing import Any

from pyspark.ml.wrapper import JavaParams
from pyspark.sql import DataFrame

from triptych._cancellation import cancellable
from triptych._classic import classic_session


def _classic_session() -> Any:
    return classic_session("incremental training", "fit on all rows, or run the learner with spark-submit")


class IncrementalLearner:
    """Keeps a model current in a folder that outlives the process. Get one from an estimator's ``incremental``."""

    def __init__(self, java_learner: Any) -> None:
        self._java = java_learner

    @classmethod
    def load(cls, folder: str | os.PathLike[str]) -> IncrementalLearner:
        """Returns the learner in a folder, with the params of its latest batch."""
        return cls(_classic_session()._jvm.dev.triptych.ml.IncrementalLearner.load(os.fspath(folder)))

    def setHalfLife(self, batches: float) -> IncrementalLearner:
        """Lets the weight of earlier rows halve with every so many batches; infinity keeps it."""
        self._java.setHalfLife(float(batches))
        return self

    def setKeptRows(self, rows: int) -> IncrementalLearner:
        """Limits the sample of earlier rows in the folder, 10,000 by default. With 0, the next batch deletes it."""
        if not hasattr(rows, "__index__"):
            raise TypeError(f"keptRows: expected a whole number, got {rows!r}")
        self._java.setKeptRows(rows.__index__())
        return self

    def setExpireAfter(self, batches: int) -> IncrementalLearner:
        """Lets a learner on IDs drop those that so many batches in a row have lacked; 0 keeps them."""
        if not hasattr(batches, "__index__"):
            raise TypeError(f"expireAfter: expected a whole number, got {batches!r}")
        self._java.setExpireAfter(batches.__index__())
        return self

    def update(self, batch: DataFrame, batch_id: int) -> None:
        """Scores a batch, learns from it and saves the result, unless it is empty or its ID has been learned.

        Pass this method to ``foreachBatch``. If it raises an error, it is safe to send the batch again.
        """
        if not isinstance(batch, DataFrame):
            raise TypeError(f"batch: expected a Spark DataFrame, got {type(batch).__name__}; see spark.createDataFrame")
        if not hasattr(batch_id, "__index__"):
            raise TypeError(f"batch_id: expected a whole number such as 20261228, got {batch_id!r}")
        with cancellable():
            self._java.update(batch._jdf, batch_id.__index__())

    def rollback(self, batch_id: int) -> None:
        """Returns to the state after a batch, so that the later IDs can be sent again. It undoes at least seven."""
        if not hasattr(batch_id, "__index__"):
            raise TypeError(f"batch_id: expected a whole number such as 20261228, got {batch_id!r}")
        self._java.rollback(batch_id.__index__())

    def model(self) -> Any:
        """Returns the latest complete model in the folder, of the class that ``fit`` returns."""
        return JavaParams._from_java(self._java.model())

    def history(self) -> DataFrame:
        """Returns batchId, rows, newFeatures, loss (before the batch was learned) and seconds of the latest batches."""
        return DataFrame(self._java.history(), _classic_session())

    def explain(self) -> str:
        """Returns the plan that the latest batch followed."""
        return str(self._java.explain())


class Incremental(JavaParams):
    """An estimator that can learn from one batch after another."""

    def incremental(
        self,
        folder: str | os.PathLike[str],
        halfLife: float | None = None,
        keptRows: int | None = None,
        expireAfter: int | None = None,
    ) -> IncrementalLearner:
        """Returns a learner with the current params, which continues the model in the folder if there is one."""
        _classic_session()
        learner = IncrementalLearner(self._to_java().incremental(os.fspath(folder)))
        if keptRows is not None:
            learner.setKeptRows(keptRows)
        if expireAfter is not None:
            learner.setExpireAfter(expireAfter)
        return learner if halfLife is None else learner.setHalfLife(halfLife)
