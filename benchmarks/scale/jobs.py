"""Times whole PySpark jobs on real data, each in a new JVM, from its start to the test metric."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

import job_data
import job_scripts
import pandas as pd
import report
import solvers

SOLVERS = ["mllib", "sync", "async", "gossip"]

# By solver, the results of the rounds.
Rounds = dict[str, list[dict[str, float]]]


def copy_package(jar: Path, folder: Path) -> None:
    """Copies the Python package as pip would install it, with the jar inside."""
    shutil.copytree(jar.parents[2] / "python" / "triptych", folder / "triptych")
    shutil.copy(jar, folder / "triptych")


def _write_data(job: str, folder: Path, seed: int, copies: int) -> int:
    """Holds out a fifth of the rows, and returns the number of training rows."""
    table = getattr(job_data, job)().sample(frac=1, random_state=seed)
    num_test = len(table) // 5
    table[:num_test].to_csv(folder / "test.csv", index=False)
    pd.concat([table[num_test:]] * copies).to_csv(folder / "training.csv", index=False)
    return copies * (len(table) - num_test)


def _run(job: str, solver: str, folder: Path, seed: int, master: str, environment: dict[str, str]) -> dict[str, float]:
    command = [sys.executable, job_scripts.__file__, job, solver, str(folder), str(seed), master]
    done = subprocess.run(
        command, env=environment, capture_output=True, text=True, check=False, timeout=solvers.TIMEOUT_SECONDS
    )
    if done.returncode != 0:
        raise SystemExit(f"{done.stderr}\n{job} failed with {solver}, status {done.returncode}")
    result: dict[str, float] = json.loads(done.stdout.splitlines()[-1])
    return result


def _cells(rounds: Rounds, solver: str) -> str:
    """Returns the median seconds, the median of the rounds' ratios to MLlib, and the median metric."""
    seconds = [run["seconds"] for run in rounds[solver]]
    ratios = [own / peer["seconds"] for own, peer in zip(seconds, rounds.get("mllib", []))]
    ratio = f" ({median(ratios):.2f})" if ratios and solver != "mllib" else ""
    return f"{median(seconds):.0f}{ratio}; {median(run['metric'] for run in rounds[solver]):.4f}"


def main(arguments: list[str], jar: Path) -> int:
    epilog = "\n".join(f"{name}: {job.__doc__}" for name, job in job_scripts.JOBS.items())
    parser = argparse.ArgumentParser(
        "benchmark-scale jobs", description=__doc__, epilog=epilog, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("jobs", nargs="+", choices=job_scripts.JOBS, metavar="JOB")
    parser.add_argument("--solvers", nargs="+", choices=SOLVERS, default=SOLVERS)
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="one round of all solvers for each")
    parser.add_argument("--copies", type=int, default=1, help="repeats the training rows")
    parser.add_argument("--master", default="local[2]")
    options = parser.parse_args(arguments)
    rows = []
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        copy_package(jar, folder)
        environment = {"SPARK_LOCAL_IP": "127.0.0.1", **os.environ, "PYTHONPATH": name}
        for job in options.jobs:
            rounds: Rounds = {solver: [] for solver in options.solvers}
            for seed in options.seeds:
                num_rows = _write_data(job, folder, seed, options.copies)
                for solver, runs in rounds.items():
                    runs.append(_run(job, solver, folder, seed, options.master, environment))
                    print(job, solver, f"seed {seed}:", json.dumps(runs[-1]), flush=True)
            setup = median(run["setup_seconds"] for runs in rounds.values() for run in runs)
            rows.append([job, f"{num_rows:,}", f"{setup:.0f}", *(_cells(rounds, solver) for solver in rounds)])
    print("\n" + report.table(["Seconds (ratio); metric", "Rows", "Start and schema", *options.solvers], rows))
    return 0
