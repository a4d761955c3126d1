"""Summarizes the JUnit reports that .ci/run has collected in a folder, with one subfolder per step.

Writes tests.txt, which is the same in every passing run of a commit, and the time of each class to times.txt.
Exits with status 1 if a test has failed, or if a step lacks one of its tests in required-tests.txt.
"""

from __future__ import annotations

import hashlib
import sys
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

REQUIRED = Path(__file__).with_name("required-tests.txt")
MAX_TRACE_LINES = 150


class Result(NamedTuple):
    step: str
    suite: str
    name: str
    outcome: str
    seconds: float
    trace: str


def read(folder: Path) -> list[Result]:
    results = []
    for report in folder.glob("*/**/TEST-*.xml"):
        step = report.relative_to(folder).parts[0]
        for case in ElementTree.parse(report).iter("testcase"):
            failures = [*case.iter("failure"), *case.iter("error")]
            outcome = "failed" if failures else "passed" if case.find("skipped") is None else "skipped"
            trace = "\n".join(failure.text or "" for failure in failures)
            seconds = float(case.get("time", "0"))
            results.append(Result(step, case.get("classname", ""), case.get("name", ""), outcome, seconds, trace))
    return sorted(results)


def missing(results: list[Result], steps: set[str]) -> list[str]:
    """Returns the requirements of these steps that too few tests have met."""
    problems = []
    for line in REQUIRED.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            step, minimum, pattern = line.split()
            passed = sum(
                (each.step, each.outcome) == (step, "passed") and fnmatchcase(f"{each.suite}#{each.name}", pattern)
                for each in results
            )
            if step in steps and passed < int(minimum):
                problems.append(f"{step}: {pattern}: expected at least {minimum} passed tests, got {passed}")
    return problems


def main(folder: Path) -> int:
    results = read(folder)
    listing = "".join(f"{each.step} {each.suite}#{each.name} {each.outcome}\n" for each in results)
    (folder / "tests.txt").write_text(listing, encoding="utf-8")
    milliseconds: Counter[str] = Counter()
    for each in results:
        milliseconds[f"{each.step} {each.suite}"] += round(1000 * each.seconds)
    times = [f"{time / 1000:7.1f} s  {name}\n" for name, time in milliseconds.most_common()]
    (folder / "times.txt").write_text("".join(times), encoding="utf-8")
    print("ci: the slowest classes:\n", *times[:10], sep="", end="")

    # Maven prints only the message of a failure, and the reports are lost with the CI machine.
    for each in results:
        if each.outcome == "failed":
            print(f"ci: {each.step}: {each.suite}#{each.name}", *each.trace.splitlines()[:MAX_TRACE_LINES], sep="\n")
    log = (folder / "steps.txt").read_text(encoding="utf-8").splitlines()
    problems = missing(results, {line.split(": ")[1] for line in log if ": passed" in line})
    for problem in problems:
        print(f"ci: {problem}; restore them, or update {REQUIRED.name}")
    counts = Counter(each.outcome for each in results)
    checksum = hashlib.sha256(listing.encode()).hexdigest()[:12]
    print(f"ci: {counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped; list {checksum}")
    return 1 if problems or counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
