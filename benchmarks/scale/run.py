"""Fits one logistic regression with several solvers, each in a fresh process, and prints the medians."""

from __future__ import annotations

import argparse
import subprocess
import sys
from itertools import islice
from pathlib import Path
from statistics import median

import held_out
import incremental
import on_hosts
import solvers
import workloads

HOME = Path(__file__).resolve().parents[2]
JAR = HOME / "compare" / "target" / "triptych.jar"
WORK = HOME / "target" / "scale"
MODES = ["sync", "async", "gossip"]
SOLVERS = [*MODES, *(f"train-{mode}" for mode in MODES), "mllib", "snapml", "vw", "straggler", "bandwidth"]
CLUSTER = "local-cluster[2,1,4096]"


def suite(real_data: str) -> list[list[str]]:
    """The arguments behind the tables of docs/benchmarks.md."""
    runs = []
    for data in ("clicks:2e6", "dense:1e6", real_data):
        runs.append([data, "snapml", *MODES, "vw", "mllib", "--fits=4"])
        runs.append([data, *MODES, "mllib", "--fits=4", f"--master={CLUSTER}"])
        runs.append([data, "straggler", "bandwidth"])
    return runs


def parse(arguments: list[str]) -> argparse.Namespace:
    epilog = (
        "benchmark-scale all LIBSVM_FILE runs every comparison on wide, dense and that real data;"
        " benchmark-scale held-out --help lists the problems of the other models;"
        " benchmark-scale incremental replays drifting days;"
        " benchmark-scale hosts fits those problems on test hosts, and counts the bytes;"
        " benchmark-scale slow-host fits them on four test hosts, of which one is five times slower."
    )
    parser = argparse.ArgumentParser("benchmark-scale", description=__doc__, epilog=epilog)
    parser.add_argument("data", help="clicks:ROWS, dense:ROWS or a LIBSVM file with two classes")
    parser.add_argument("solvers", nargs="+", help=f"{', '.join(SOLVERS)}; NAME@JAR runs another build")
    parser.add_argument("--master", default="local[2]")
    parser.add_argument("--heap", default="4g", help="of the driver and of each executor")
    parser.add_argument("--fits", type=int, default=1, help="with more than one, the first is a warm-up")
    parser.add_argument("--max-iter", type=int, default=100)
    parser.add_argument("--epochs", type=float, help="of async and gossip")
    parser.add_argument("--partitions", type=int, help="repartition an estimator's input")
    parser.add_argument("--conf", action="append", default=[], metavar="KEY=VALUE")
    parser.add_argument("--memory", action="store_true", help="sample an estimator's heap and cache")
    parser.add_argument("--only", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if not options.data.startswith(("clicks:", "dense:")) and not Path(options.data).is_file():
        parser.error(f"expected clicks:ROWS, dense:ROWS or a LIBSVM file, got {options.data}")
    for solver in options.solvers:
        if solver.partition("@")[0] not in SOLVERS:
            parser.error(f"expected one of {', '.join(SOLVERS)}, got {solver}")
    return options


def measure(solver: str, folder: Path, options: argparse.Namespace) -> str:
    name, _, jar = solver.partition("@")
    jar = jar or str(JAR)
    if name == "snapml":
        fits = solvers.snap_ml(folder, options)
    elif name == "vw":
        fits = solvers.vowpal_wabbit(folder)
    elif name == "straggler":
        fits = solvers.straggler(jar, folder, options)
    elif name == "bandwidth":
        fits = solvers.memory_bandwidth()
    elif name.startswith("train-"):
        fits = solvers.command(name.removeprefix("train-"), jar, folder, options)
    else:
        fits = solvers.estimator(name, jar, folder, options)
    # MLlib takes minutes on large data, where a warm-up makes no difference.
    results = [next(fits)]
    if options.fits > 1 and results[0].get("seconds", 0) < 100:
        results = list(islice(fits, options.fits - 1))
    medians = {key: median(each[key] for each in results if key in each) for key in results[0]}
    return ", ".join(f"{key} {value:.{7 if key == 'objective' else 3}f}" for key, value in medians.items())


def main(arguments: list[str]) -> int:
    if arguments[:1] == ["held-out"]:
        return held_out.main(arguments[1:], JAR)
    if arguments[:1] == ["incremental"]:
        return incremental.main(arguments[1:], JAR, WORK / "data")
    if arguments[:1] == ["slow-host"]:
        return on_hosts.with_slow_host(arguments[1:], JAR)
    if arguments[:1] == ["hosts"]:
        return on_hosts.main(arguments[1:], JAR)
    if len(arguments) == 2 and arguments[0] == "all":
        runs = suite(arguments[1])
        parse(runs[-1])  # Rejects a missing file before the long runs.
        return max(main(each) for each in runs)
    options = parse(arguments)
    folder = workloads.prepare(options.data, WORK / "data")
    if options.only:
        print(f"{options.only}: {measure(options.only, folder, options)}")
        return 0
    print(f"# {folder.name}, {options.master}, {options.heap}", flush=True)
    status = 0
    for solver in options.solvers:
        log = WORK / f"{solver.partition('@')[0]}.log"
        with log.open("w") as errors:
            child = [sys.executable, __file__, *arguments, "--only", solver]
            if subprocess.run(child, check=False, stderr=errors, timeout=solvers.TIMEOUT_SECONDS).returncode != 0:
                print(f"{solver}: failed; see {log}", flush=True)
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
