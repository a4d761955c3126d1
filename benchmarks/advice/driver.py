"""A Spark driver that runs Triptych's commands one after the other, so that its JVMs stay warm.

Its argument is a JSON list of steps: a command's arguments, or the folder of a comparison to follow.
"""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path
from statistics import median
from typing import Any

from pyspark.sql import SparkSession

RUNS_PER_TURN = 3
MAX_TURNS = 5
SECONDS_FOR_EXTRA_TURNS = 1.0
MAX_SECONDS_OF_LOSER = 4
CLEAR_RATIO = 2


def execute(spark: Any, arguments: list[str]) -> None:
    array = spark.sparkContext._gateway.new_array(spark._jvm.java.lang.String, len(arguments))
    for index, argument in enumerate(arguments):
        array[index] = argument
    status = spark._jvm.dev.triptych.cli.Triptych.commandLine(array).execute(array)
    if status not in (0, 3):  # 3 is a missed target, which is a result.
        raise RuntimeError(f"status {status}: {shlex.join(arguments)}")


def seconds_to_target(run: dict[str, Any], target: float) -> float:
    for before, after in zip(run["trace"], run["trace"][1:]):
        if after["objective"] <= target:
            share = (before["objective"] - target) / (before["objective"] - after["objective"])
            return float(before["seconds"] + share * (after["seconds"] - before["seconds"]))
    return float("inf")


def train(spark: Any, command: str, target: float, turn: int, out: Path) -> list[float]:
    """Runs a printed command to the level, with seeds that the comparison did not use."""
    seeds = ["--seed", str(100 + RUNS_PER_TURN * turn), "--seeds", str(RUNS_PER_TURN)]
    end = ["--target", repr(target), "--epochs", "200"]
    execute(spark, [*shlex.split(command)[1:], *seeds, *end, "--no-weights", "--out", str(out)])
    file = json.loads((out / "runs.json").read_text())
    return [seconds_to_target(run, target) for run in file["runs"]]


def follow(spark: Any, folder: Path) -> None:
    """Times each mode's train command in turns. The first turn warms up and drops clear losers."""
    file = json.loads((folder / "runs.json").read_text())
    entries = file["verdict"]["contests"][0]["entries"]
    target = file["verdict"]["level"]["objective"]
    best = min(entry.get("seconds", float("inf")) for entry in entries)
    commands = {
        entry["label"]: file["runs"][entry["runs"][0]]["recipe"]["command"]
        for entry in entries
        if entry.get("seconds", float("inf")) <= max(MAX_SECONDS_OF_LOSER, CLEAR_RATIO * best)
    }
    times: dict[str, list[float]] = {}
    for turn in range(MAX_TURNS if best < SECONDS_FOR_EXTRA_TURNS else 2):
        for label in list(commands)[:: -1 if turn % 2 else 1]:
            seconds = train(spark, commands[label], target, turn, folder / "followed" / f"{label}-{turn}")
            times[label] = seconds if turn < 2 else times[label] + seconds
        fastest = min(median(seconds) for seconds in times.values())
        commands = {label: text for label, text in commands.items() if min(times[label]) <= CLEAR_RATIO * fastest}
    (folder / "followed.json").write_text(json.dumps(times))


def main() -> None:
    spark = SparkSession.builder.getOrCreate()
    for step in json.loads(sys.argv[1]):
        if isinstance(step, str):
            follow(spark, Path(step))
        else:
            execute(spark, step)


if __name__ == "__main__":
    main()
