"""Reads a result, as bench/headline.json holds it, for the tables and the picture."""
import math
from collections.abc import Iterator
from typing import Any

from cases import CASES, FLINK, KAFKA, PAIRS, SECONDS, SYNCING_KAFKA, WEIR, Case, Figure
from verdicts import Comparison, Values, compare

Result = dict[str, Any]
NAMES = {WEIR: "Weir", KAFKA: "Kafka", SYNCING_KAFKA: "Kafka that syncs", FLINK: "Flink"}
NOT_KEEPING_UP = "does not keep up"


def values(result: Result, case: Case, system: str, key: str) -> Values:
    return [run[key] for run in result["cases"][case.name].get(system, []) if key in run]


def comparison(result: Result, case: Case, figure: Figure, peer: str) -> Comparison:
    return compare(values(result, case, WEIR, figure.key), values(result, case, peer, figure.key), figure.more_is_better)


def contests(case: Case) -> Iterator[tuple[Figure, str]]:
    """The figures and peers by which the case is judged."""
    yield from ((case.figures[0], peer) for peer in case.peers)
    yield from ((figure, case.peers[0]) for figure in case.figures[1:])


def fault_of(result: Result) -> str | None:
    """Says why the result is not that of a whole campaign."""
    if result.get("seconds", 0) < SECONDS:
        return f"lacks runs of {SECONDS} seconds"
    for case in CASES.values():
        keys = [*(figure.key for figure in case.figures + case.details), "errors", "cpu_idle"]
        if case.name not in result["cases"]:
            return f"lacks the case {case.name}"
        if any(len(values(result, case, system, key)) != PAIRS for system in case.systems for key in keys):
            return f"lacks {PAIRS} pairs of the case {case.name}"
    return None


def peers(result: Result) -> str:
    return " and ".join(f"{NAMES[peer]} {result['peers'][peer]}" for peer in (KAFKA, FLINK) if peer in result["peers"])


def number(value: float) -> str:
    if math.isinf(value):
        return NOT_KEEPING_UP
    if value >= 30:
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 2 else f"{value:.2f}"
