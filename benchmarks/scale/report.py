"""Formats the results of the held-out benchmark as Markdown tables."""

from __future__ import annotations

from statistics import median
from typing import NamedTuple

SECONDS, METRIC, MEGABYTES = range(3)
SCAN = "scan"  # Spark reads the rows and drops them.


class Result(NamedTuple):
    """By solver and round: seconds, test metric and MB sent. Only a single first round counts toward the medians."""

    problem: str
    metric_name: str
    rounds: dict[str, list[tuple[float, float, float]]]
    peak_megabytes: dict[str, float]

    def warm(self, solver: str | None, column: int) -> list[float]:
        fits = self.rounds.get(solver or "", [])
        return [fit[column] for fit in fits[1:] or fits]

    def cell(self, solver: str | None, column: int, digits: int) -> str:
        values = self.warm(solver, column)
        return f"{median(values):.{digits}f}" if values else ""

    def seconds(self, solver: str, peer: str | None) -> str:
        """Adds the median of the rounds' ratios."""
        ratios = [own / other for own, other in zip(self.warm(solver, SECONDS), self.warm(peer, SECONDS))]
        return self.cell(solver, SECONDS, 2) + (f" ({median(ratios):.2f})" if ratios else "")


def table(header: list[str], rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(cells)} |" for cells in [header, ["---"] * len(header), *rows])


def markdown(results: list[Result], modes: list[str]) -> str:
    times, metrics, traffic, peaks = [], [], [], []
    for result in results:
        peer = next((solver for solver in result.rounds if solver not in [*modes, SCAN]), None)
        first = next((f"{fits[0][SECONDS]:.0f}" for solver, fits in result.rounds.items() if solver in modes), "")
        own = [result.seconds(mode, peer) for mode in modes]
        scan = result.cell(SCAN, SECONDS, 2)
        times.append([result.problem, peer or "", result.cell(peer, SECONDS, 2), *own, scan, first])
        metrics.append([result.problem, result.metric_name, *(result.cell(each, METRIC, 4) for each in [peer, *modes])])
        if any(any(result.warm(solver, MEGABYTES)) for solver in result.rounds):
            traffic.append([result.problem, *(result.cell(each, MEGABYTES, 0) for each in [peer, *modes])])
        if result.peak_megabytes:
            cells = {solver: f"{peak:.0f}" for solver, peak in result.peak_megabytes.items()}
            peaks.append([result.problem, *(cells.get(each or "", "") for each in [peer, *modes])])
    tables = [
        table(["Seconds (ratio)", "Peer", "Its time", *modes, "Scan", "First fit"], times),
        *([table(["Peak MB", "Peer", *modes], peaks)] if peaks else []),
        table(["Test quality", "Metric", "Peer", *modes], metrics),
        *([table(["MB sent", "Peer", *modes], traffic)] if traffic else []),
    ]
    return "\n" + "\n\n".join(tables)
