"""Checks that the shards of an asynchronous run applied every acknowledged push exactly once.

A lost task takes its own count with it, so the counts come from the executors' logs, where WorkerTask traces the
step at which each attempt starts and every acknowledgment. A worker has one push in flight. When an attempt is lost,
that push may or may not have been applied, and the start of the next attempt tells which.
"""

from __future__ import annotations

import re
from dataclasses import dataclass


class PushError(Exception):
    """The workers' and the shards' counts disagree."""


@dataclass(frozen=True)
class Pushes:
    acknowledged: int
    unacknowledged: int  # Applied, but the attempt was lost before the acknowledgment arrived.


def audit(log: str, updates_by_shard: list[int]) -> Pushes:
    starts: dict[int, dict[int, int]] = {}
    for worker, attempt, step in re.findall(r"worker (\d+), attempt (\d+): starting at step (\d+)", log):
        starts.setdefault(int(worker), {})[int(attempt)] = int(step)
    steps: dict[tuple[int, int], list[int]] = {}
    for worker, attempt, step in re.findall(r"worker (\d+), attempt (\d+): push (\d+) acknowledged", log):
        steps.setdefault((int(worker), int(attempt)), []).append(int(step))
    acknowledged = unacknowledged = in_doubt = 0
    for worker, attempts in starts.items():
        end = 0
        for index, (attempt, start) in enumerate(sorted(attempts.items())):
            if not end <= start <= end + min(index, 1):
                raise PushError(f"worker {worker} had {end} pushes acknowledged, but continued at step {start}")
            pushed = steps.get((worker, attempt), [])
            if pushed != list(range(start, start + len(pushed))):
                raise PushError(f"attempt {attempt} of worker {worker} skipped or repeated a push")
            unacknowledged += start - end
            acknowledged += len(pushed)
            end = start + len(pushed)
        # Without a later attempt, nothing tells what became of a lost attempt's last push.
        in_doubt += f"worker {worker}, attempt {max(attempts)}: finished" not in log
    known = acknowledged + unacknowledged
    for shard, updates in enumerate(updates_by_shard):
        if not known <= updates <= known + in_doubt:
            raise PushError(f"shard {shard} applied {updates} pushes, but the workers account for {known}")
    return Pushes(acknowledged, max(updates_by_shard) - acknowledged)
