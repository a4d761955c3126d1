"""Times Word2Vec beside MLlib and gensim, each in a new process, from a text file to the vectors."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from statistics import mean

import jobs
import numpy as np
import on_hosts
import pyspark
import report
import solvers
import word_data
import word_script


def _parse(arguments: list[str]) -> argparse.Namespace:
    epilog = "\n".join(f"{name}: {corpus.__doc__}" for name, corpus in word_data.CORPORA.items())
    parser = argparse.ArgumentParser(
        "benchmark-scale words", description=__doc__, epilog=epilog, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("corpus", choices=word_data.CORPORA)
    parser.add_argument(
        "solvers", nargs="+", help="mllib, gensim or a mode, with params as in sync:maxIter=3,numReplicas=4"
    )
    parser.add_argument("--seeds", type=int, nargs="+", default=[1], help="one round of all solvers for each")
    parser.add_argument("--fits", type=int, default=1, help="in each JVM; the last one is timed")
    parser.add_argument("--copies", type=int, default=1, help="repeats the sentences, and multiplies minCount")
    parser.add_argument("--heap", default="4g", help="of the driver")
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--hosts", type=int, help="replaces the master by test hosts with one core and 1 Gbit/s each")
    return parser.parse_args(arguments)


@contextlib.contextmanager
def _launcher(options: argparse.Namespace, jar: Path) -> Iterator[list[str]]:
    """Yields the command that runs a PySpark script."""
    if options.hosts is None:
        os.environ.setdefault("SPARK_LOCAL_IP", "127.0.0.1")
        os.environ["PYSPARK_SUBMIT_ARGS"] = f"--master {options.master} --driver-memory {options.heap} pyspark-shell"
        yield [sys.executable]
        return
    with on_hosts.load().Cluster(pyspark.__path__[0], 1e9, None, options.hosts, 1, worker_memory="4g") as cluster:
        on_hosts.pin(cluster)
        memory = ["--driver-memory", options.heap, "--executor-memory", "3g"]
        yield [*cluster.submit(options.hosts), *memory, "--jars", str(jar), "--conf", "spark.triptych.linkGbps=1"]


def _run(
    launcher: list[str], solver: str, folder: Path, seed: int, score: word_data.Score, options: argparse.Namespace
) -> dict[str, float]:
    from gensim.models import KeyedVectors

    name, _, settings = solver.partition(":")
    params = {"seed": seed, "minCount": 5 * options.copies}
    params |= {key: json.loads(value) for key, value in (each.split("=") for each in settings.split(",") if each)}
    done = subprocess.run(
        [*launcher, word_script.__file__, name, str(folder), str(options.fits), json.dumps(params)],
        env={**os.environ, "PYTHONPATH": str(folder)},
        capture_output=True,
        text=True,
        check=False,
        timeout=solvers.TIMEOUT_SECONDS,
    )
    if done.returncode != 0:
        raise SystemExit(f"{done.stdout}{done.stderr}\n{solver} failed with status {done.returncode}")
    facts: dict[str, float] = json.loads([line for line in done.stdout.splitlines() if line.startswith("{")][-1])
    saved = np.load(folder / "vectors.npz")
    vectors = KeyedVectors(saved["vectors"].shape[1])
    vectors.add_vectors(saved["words"].tolist(), saved["vectors"])
    return facts | score(vectors)


def main(arguments: list[str], jar: Path) -> int:
    options = _parse(arguments)
    runs: jobs.Rounds = {solver: [] for solver in options.solvers}
    with tempfile.TemporaryDirectory() as name, _launcher(options, jar) as launcher:
        folder = Path(name)
        jobs.copy_package(jar, folder)
        for seed in options.seeds:
            sentences, score = word_data.CORPORA[options.corpus](seed)
            (folder / "corpus.txt").write_text("".join(" ".join(words) + "\n" for words in sentences) * options.copies)
            for solver, results in runs.items():
                results.append(_run(launcher, solver, folder, seed, score, options))
                print(solver, f"seed {seed}:", json.dumps(results[-1]), flush=True)
    columns = list(dict.fromkeys(key for results in runs.values() for key in results[0]))
    rows = [
        [solver, *(f"{mean(run[key] for run in results):.3g}" if key in results[0] else "" for key in columns)]
        for solver, results in runs.items()
    ]
    print("\n" + report.table(["Means", *columns], rows))
    return 0
