#!/usr/bin/python3
"""The tables of README.md and bench/README.md are those of bench/headline.json, which has every fixed case and is of this minor release."""
import json
import re
import statistics
import sys
from typing import Any

from generated import check_or_write
from markdown import ROOT

sys.path.insert(0, str(ROOT / "bench/compare"))
from headline_cases import PAIRS, PARTS, RESULT, Figure

BEGIN, END = "<!-- generated from bench/headline.json -->\n", "<!-- end of the generated part -->\n"
Result = dict[str, Any]


def fault_of(result: Result, release: str) -> str | None:
    if result["version"].split(".")[:2] != release.split(".")[:2]:
        return f"is of release {result['version']}, and this is {release}"
    for part in PARTS:
        stored = result["parts"].get(part.title, {})
        if stored.get("command") != part.command:
            return f"lacks a run of `{part.command}`"
        for name in (f"{case.name}: {figure.key}" for case in part.cases for figure in case.figures):
            if [len(runs) for runs in stored["runs"].get(name, [])] != [PAIRS, PAIRS]:
                return f"lacks {PAIRS} pairs of {name} ({part.title})"
    return None


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 30 else f"{value:.1f}" if value >= 2 else f"{value:.2f}"


def cells(figure: Figure, runs: list[list[float]], with_range: bool) -> str:
    """Weir's and the peer's. Weir's median is bold if it is the worse one."""
    weir, peer = map(statistics.median, runs)
    is_behind = number(weir) != number(peer) and (weir < peer) == figure.more_is_better
    medians = [f"**{number(weir)}**" if is_behind else number(weir), number(peer)]
    ranges = [f" ({number(min(values))}–{number(max(values))})" if with_range else "" for values in runs]
    return " | ".join(median + lowest_highest for median, lowest_highest in zip(medians, ranges, strict=True))


def peer_of(stored: Result) -> str:
    return str(stored["peer"]) + ("" if stored["warm"] else ", not fully warm")


def origin(result: Result) -> str:
    return f"Weir {result['version']}, measured on {result['date']} on {result['hardware']}.\n"


def short_table(result: Result) -> str:
    text = origin(result) + "\n| case | unit | Weir | peer |\n|---|---|---|---|\n"
    for part in PARTS:
        stored = result["parts"][part.title]
        text += f"| *{part.title}* | | | *{peer_of(stored)}* |\n"
        for case in part.cases:
            figure = case.figures[0]
            text += f"| {case.title} | {figure.unit} | {cells(figure, stored['runs'][f'{case.name}: {figure.key}'], False)} |\n"
    return text


def full_tables(result: Result) -> str:
    text = origin(result)
    for part in PARTS:
        stored = result["parts"][part.title]
        text += f"\n### {part.title}\n\n    bench/compare/{part.command} --pairs {PAIRS}\n\n| case | unit | Weir | {peer_of(stored)} |\n|---|---|---|---|\n"
        for case in part.cases:
            for figure in case.figures:
                title = case.title if figure == case.figures[0] else ""
                text += f"| {title} | {figure.unit} | {cells(figure, stored['runs'][f'{case.name}: {figure.key}'], True)} |\n"
    return text


def update(name: str, tables: str) -> int:
    page = ROOT / name
    before, rest = page.read_text(encoding="utf-8").split(BEGIN)
    return check_or_write(page, before + BEGIN + tables + "\n" + END + rest.split(END)[1])


def main() -> int:
    result = json.loads(RESULT.read_text(encoding="utf-8"))
    release = re.findall(r"project\(weir VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"))[0]
    if fault := fault_of(result, release):
        print(f"bench/headline.json {fault}; on an idle machine, run: sudo bench/compare/headline")
        return 1
    return max(update("README.md", short_table(result)), update("bench/README.md", full_tables(result)))


if __name__ == "__main__":
    sys.exit(main())
