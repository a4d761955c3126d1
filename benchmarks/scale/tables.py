"""Runs the measurements behind docs/internals/benchmarks.md."""

from __future__ import annotations

import argparse
import shlex
import subprocess
from pathlib import Path

import solvers

MODES = "sync async gossip"
HOSTS = "benchmark-scale hosts"
PINNED = f"{HOSTS} --hosts 2 --slots 1 --pin"
# The commands of each section with times, which the page takes from one run.
TIMED = {
    "slow-fits": [
        *(
            f"{PINNED} {problem} async --seeds 7 --runs 3 --param numReplicas=null,2{slow}"
            for problem in ("pairs", "digits", "ratings")
            for slow in ("", " --slow-host 5 --slow-first", " --slow-host 5")
        ),
        *(
            f"{PINNED} {problem} sync async --seeds 7 --runs 2 --param numReplicas=2 --slow-host 5 --slow-first"
            for problem in ("many-pairs", "many-digits --param maxIter=3")
        ),
    ],
    "native": [
        "benchmark-scale held-out all --seeds 31 --runs 3 --memory",
        f"benchmark-scale held-out many-pairs native {MODES} scan --seeds 31 --runs 2 --memory",
        f"benchmark-scale held-out plays-128 implicit {MODES} --seeds 31",
    ],
    "jobs": ["benchmark-scale jobs flights glosses movies fashion --seeds 61"],
    "words": [f"benchmark-scale words dictionary {MODES} mllib gensim:maxIter=3 --seeds 81"],
    "two-hosts": [
        f"{HOSTS} {problem} {MODES} --hosts {hosts} --slots 1 --pin --param maxIter=3 --seeds 70 --runs 2"
        for problem in ("many-pairs", "many-digits")
        for hosts in (1, 2)
    ],
    "incremental": [f"benchmark-scale incremental {MODES} warm-start vw --seed 2"],
}
# Of these, the page reports only what does not depend on the machine's speed. Together they take hours.
SECTIONS = TIMED | {
    "many-words": [
        "benchmark-scale words dictionary sync:epochs=1.5,numReplicas=16 --master local[16] --heap 16g --seeds 71",
        "benchmark-scale words dictionary sync --copies 10 --heap 1g --seeds 61",
        "benchmark-scale words dictionary async --copies 10 --heap 2g --seeds 61",
        "benchmark-scale words dictionary gossip --copies 10 --heap 2500m --seeds 61",
        f"benchmark-scale words movies gensim {MODES} --seeds 61 62 63",
    ],
    "other": [
        f"benchmark-scale held-out movielens biases {MODES} --seeds 31 32 33",
        f"benchmark-scale held-out text {MODES} --seeds 31 32 33 --param validationFraction=0.1",
    ],
    "hosts": [
        *(f"{HOSTS} {problem} {MODES} mllib --seeds 41" for problem in ("ratings", "digits")),
        f"{HOSTS} pairs {MODES} --seeds 41",
        *(f"{HOSTS} {problem} sync mllib --seeds 41" for problem in ("amounts", "claims")),
    ],
    "many-users": [
        f"{HOSTS} {problem} sync mllib --slots 2 --driver-memory 640m --seeds 51"
        for problem in ("many-plays", "many-ratings --param maxIter=3")
    ],
    "advice": [f"{HOSTS} ratings --slots 2 --seeds 41 --compare 7m"],
    "modes": ["benchmark-advice modes"],
    "simulation": ["benchmark-advice scaling", "benchmark-advice simulation"],
    "slow-host": ["benchmark-advice stragglers"],
    "parallelism": ["benchmark-advice parallelism"],
    "large": [f"benchmark-scale held-out large {MODES} --heap 1g"],
    "refit": ["benchmark-scale incremental refit --seed 2"],
    "id-days": ["benchmark-scale id-days learner refit vw --rows 1e5"],
    "id-logs": ["benchmark-scale id-logs movies flights coupons"],
    "estimators": ["benchmark Estimators 1 phishing mushrooms a9a"],
    "logs": ["benchmark-advice logs --logs lastfm.csv steam.csv movielens.csv"],
    "top-lists": ["benchmark-advice top-lists"],
    "stability": [f"benchmark-advice stability --slots {slots}" for slots in (2, 10)],
    "traffic": ["benchmark TrafficComparison"],
}


def _run(command: str, home: Path, output: Path) -> bool:
    """Appends what the command prints to the file."""
    program, *rest = shlex.split(command)
    with output.open("a") as file:
        print(f"\n## bin/{command}", file=file, flush=True)
        try:
            subprocess.run([home / "bin" / program, *rest], check=True, stdout=file, timeout=solvers.TIMEOUT_SECONDS)
        except subprocess.SubprocessError as failure:
            print(f"Failed: {failure}", file=file)
            return False
    return True


def main(arguments: list[str], home: Path) -> int:
    """Goes on after a failed command, such as one that needs root, and then returns 1."""
    parser = argparse.ArgumentParser("benchmark-scale tables", description=__doc__)
    parser.add_argument("sections", nargs="*", help=f"{', '.join(SECTIONS)}; by default {', '.join(TIMED)}")
    sections = parser.parse_args(arguments).sections or list(TIMED)
    for unknown in set(sections) - set(SECTIONS):
        parser.error(f"expected sections among {', '.join(SECTIONS)}, got {unknown}")
    folder, status = home / "target" / "scale" / "tables", 0
    folder.mkdir(parents=True, exist_ok=True)
    for section in sections:
        output = folder / f"{section}.md"
        output.write_text(f"# {section}\n")
        print(f"Writing {output}", flush=True)
        for command in SECTIONS[section]:
            status |= not _run(command, home, output)
        print(output.read_text(), flush=True)
    return status
