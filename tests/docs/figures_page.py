#!/usr/bin/python3
"""The picture and the tables of README.md and bench/README.md are those of bench/headline.json, a whole campaign of this minor release."""
import json
import re
import sys

from generated import check_or_write
from markdown import ROOT

sys.path.insert(0, str(ROOT / "bench/headline"))
import picture
import tables
from results import Result, fault_of

BEGIN, END = "<!-- generated from bench/headline.json -->\n", "<!-- end of the generated part -->\n"


def other_release(result: Result) -> str | None:
    release = re.findall(r"project\(weir VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8"))[0]
    if result["version"].split(".")[:2] != release.split(".")[:2]:
        return f"is of release {result['version']}, and this is {release}"
    return None


def update(name: str, generated: str) -> int:
    page = ROOT / name
    before, rest = page.read_text(encoding="utf-8").split(BEGIN)
    return check_or_write(page, before + BEGIN + generated + "\n" + END + rest.split(END)[1])


def main() -> int:
    result = json.loads((ROOT / "bench/headline.json").read_text(encoding="utf-8"))
    if fault := other_release(result) or fault_of(result):
        print(f"bench/headline.json {fault}; on an idle machine, run: sudo bench/headline/run")
        return 1
    return max(update("README.md", tables.short(result)), update("bench/README.md", tables.full(result)),
               check_or_write(ROOT / "docs/headline.svg", picture.draw(result)))


if __name__ == "__main__":
    sys.exit(main())
