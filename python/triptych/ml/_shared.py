"""Fits that load their dataset once."""

from __future__ import annotations

import contextlib
import threading
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from pyspark.sql import DataFrame


def close_in_jvm(resource: Any) -> None:
    """Closes a Java object."""
    from py4j.protocol import Py4JNetworkError

    with contextlib.suppress(Py4JNetworkError, ConnectionError):  # The JVM may have ended.
        resource.close()


class SharedFits(Iterator[tuple[int, Any]]):
    """The thread-safe result of ``fitMultiple``. Releases the rows after the last fit, or when it is dropped."""

    def __init__(self, dataset: Any, count: int, fits: Callable[[DataFrame], Iterator[tuple[int, Any]]]) -> None:
        rows = dataset.sparkSession._jvm.dev.triptych.ml.SharedRows.of(dataset._jdf)
        self._release = weakref.finalize(self, close_in_jvm, rows)
        self._fits = fits(DataFrame(rows.dataset(), dataset.sparkSession))
        self._unfinished = count
        self._lock = threading.Lock()

    def __next__(self) -> tuple[int, Any]:
        try:
            fitted = next(self._fits)
        except StopIteration:
            raise
        except BaseException:
            self._release()  # A notebook keeps the traceback, and with it this object.
            raise
        with self._lock:
            self._unfinished -= 1
            if self._unfinished == 0:
                self._release()
        return fitted
