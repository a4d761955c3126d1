"""Measures the peak memory of a fit in this process or in its local Spark. Needs Linux."""

from __future__ import annotations

import ctypes
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any

import pyarrow as pa

SAMPLE_SECONDS = 0.4


def _status(field: str) -> float:
    return int(re.findall(rf"{field}:\s*(\d+) kB", Path("/proc/self/status").read_text())[0]) * 1024 / 1e6


def of_process(fit: Callable[[], object]) -> float:
    """Returns the MB by which the resident set grows."""
    pa.default_memory_pool().release_unused()
    ctypes.CDLL(None).malloc_trim(0)
    Path("/proc/self/clear_refs").write_text("5")  # Resets the peak.
    before = _status("VmRSS")
    fit()
    return _status("VmHWM") - before


def of_heap(spark: Any, fit: Callable[[], object]) -> float:
    """Returns the MB by which the live heap grows. Each sample collects all garbage, which slows the fit."""
    runtime = spark._jvm.Runtime.getRuntime()
    heap = spark._jvm.java.lang.management.ManagementFactory.getMemoryPoolMXBeans()

    def live() -> float:
        runtime.gc()
        usages = [pool.getCollectionUsage() for pool in heap]
        return float(sum(usage.getUsed() for usage in usages if usage is not None)) / 1e6

    peak = before = live()
    with ThreadPoolExecutor(1) as thread:
        running = thread.submit(fit)
        while wait([running], SAMPLE_SECONDS).not_done:
            peak = max(peak, live())
        running.result()
    return peak - before
