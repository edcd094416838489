"""Splits a Markdown page into prose and code blocks."""
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


@dataclass
class Block:
    line: int  # Its first line has this number, counted from 1.
    language: str  # empty for an indented block
    marker: str  # the HTML comment before it
    lines: list[str]


def split(text: str) -> Iterator[Block | tuple[int, str]]:
    """Yields each code block, and each line of prose with its number."""
    lines, at, marker = text.splitlines(), 0, ""
    while at < len(lines):
        line = lines[at]
        if fence := re.fullmatch(r"( *)```+(\w*)", line):
            body = list(takewhile(lambda x: not x.lstrip().startswith("```"), lines[at + 1:]))
            yield Block(at + 2, fence[2], marker, [x.removeprefix(fence[1]) for x in body])
            at, marker = at + len(body) + 2, ""
        elif line.startswith("    ") and line.strip() and (at == 0 or marker or not lines[at - 1].strip()):
            body = list(takewhile(lambda x: x.startswith("    ") or not x.strip(), lines[at:]))
            yield Block(at + 1, "", marker, [x[4:] for x in body])
            at, marker = at + len(body), ""
        else:
            if line.strip():
                comment = re.fullmatch(r"<!-- (.*) -->", line.strip())
                marker = comment[1] if comment else ""
            at += 1
            yield at, line


def blocks(page: Path) -> list[Block]:
    return [part for part in split(page.read_text(encoding="utf-8")) if isinstance(part, Block)]


def prose(page: Path) -> list[tuple[int, str]]:
    return [part for part in split(page.read_text(encoding="utf-8")) if not isinstance(part, Block)]
