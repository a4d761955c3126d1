"""Measures the resources that a JVM holds, and decides whether they grow."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path

# By how much a resource's floor may rise. Spark's thread and connection pools fill gradually.
ALLOWANCES = {"heap MB": 3.0, "threads": 4, "descriptors": 4, "disk MB": 0.5, "files": 4}


@dataclass(frozen=True)
class Jvm:
    name: str
    pid: int
    folders: list[Path]

    def jcmd(self, command: str) -> str:
        return subprocess.check_output(["jcmd", str(self.pid), command], text=True, timeout=120)

    def measure(self, excluded: Collection[Path], details: Path) -> dict[str, float]:
        """Collects garbage and returns the usage. Writes the threads, files and objects behind it to ``details``."""
        histogram = self.jcmd("GC.class_histogram")
        threads: Counter[str] = Counter()
        for task in Path(f"/proc/{self.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                threads[re.sub(r"\d+", "N", (task / "comm").read_text().strip())] += 1
        descriptors: Counter[str] = Counter()
        for descriptor in Path(f"/proc/{self.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                descriptors[re.sub(r"\[\d+]", "", os.readlink(descriptor))] += 1
        sizes: dict[Path, int] = {}
        for folder in self.folders:
            for parent, _, names in os.walk(folder):
                for file in (Path(parent, name) for name in names):
                    if not any(other in file.parents for other in excluded):
                        with contextlib.suppress(FileNotFoundError):
                            sizes[file] = file.stat().st_size
        lines = [f"{amount} {name}" for part in (threads, descriptors, sizes) for name, amount in sorted(part.items())]
        details.write_text("\n".join([*lines, histogram]), encoding="utf-8")
        return {
            "heap MB": int(histogram.split()[-1]) / 1e6,
            "threads": sum(threads.values()),
            "descriptors": sum(descriptors.values()),
            "disk MB": sum(sizes.values()) / 1e6,
            "files": len(sizes),
        }


def executors_of(driver: int) -> list[Jvm]:
    """Returns the executors of a local-cluster, which are child processes of its driver."""
    executors = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if f"\nPPid:\t{driver}\n" not in (process / "status").read_text():
                continue
            words = (process / "cmdline").read_text().split("\0")
            if "--executor-id" in words:
                name = words[words.index("--executor-id") + 1]
                prefix = "SPARK_EXECUTOR_DIRS="
                variable = next(v for v in (process / "environ").read_text().split("\0") if v.startswith(prefix))
                folders = [Path(folder) for folder in variable[len(prefix) :].split(":")]
                executors.append(Jvm(f"executor {name}", int(process.name), folders))
    return sorted(executors, key=lambda jvm: jvm.name)


def floors(series: Sequence[float]) -> tuple[float, float]:
    """Returns the minima of the first and the last third. A leak raises the minimum; idle pool threads do not."""
    third = len(series) // 3
    return min(series[:third]), min(series[-third:])
