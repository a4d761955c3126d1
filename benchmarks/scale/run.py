"""Compares Triptych with MLlib and single-machine peers. Each command has its own --help."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

import held_out
import id_days
import id_logs
import incremental
import jobs
import on_hosts
import tables
import words

HOME = Path(__file__).resolve().parents[2]
JAR = HOME / "compare" / "target" / "triptych.jar"
COMMANDS = {
    "tables": "produces the tables of docs/internals/benchmarks.md",
    "jobs": "times whole PySpark jobs on real data, beside MLlib",
    "words": "times Word2Vec, beside MLlib and gensim",
    "held-out": "fits problems without tuning, beside a peer",
    "hosts": "the same on test hosts, whose bytes are counted",
    "incremental": "replays drifting days",
    "id-days": "the same with raw IDs that turn over",
    "id-logs": "fits public logs with ID columns, beside hashed and one-hot models",
}


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser("benchmark-scale", description=__doc__)
    parser.add_argument("command", choices=COMMANDS, help="; ".join(f"{key}: {text}" for key, text in COMMANDS.items()))
    command, rest = parser.parse_args(arguments[:1]).command, arguments[1:]
    if command == "tables":
        return tables.main(rest, HOME)
    if command in ("incremental", "id-days"):
        replay = incremental.main if command == "incremental" else id_days.main
        return replay(rest, JAR, HOME / "target" / "scale" / "data")
    modules = {"jobs": jobs, "words": words, "held-out": held_out, "hosts": on_hosts, "id-logs": id_logs}
    return int(modules[command].main(rest, JAR))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
