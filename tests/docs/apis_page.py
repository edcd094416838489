"""Checks that docs/reference/apis.md matches base/wire/apis.def. With --write, regenerates the page."""
import re
import sys

from generated import check_or_write
from markdown import ROOT

ROW = re.compile(r"API\((?P<key>\d+), (?P<name>\w+), \w+, (?P<min>\d+), (?P<max>\d+), \w+, (?P<flags>[\w |]+)\)(?: +//.*)?")
HEAD = """# Kafka's APIs

<!-- Generated from base/wire/apis.def by `python3 tests/docs/apis_page.py --write`. -->

A broker advertises these APIs and versions. [compatibility.md](compatibility.md#protocol-versions) says which ones are missing.

| key | API | versions |
|---|---|---|
"""


def api_row(line: str) -> str:
    """Empty for an API that brokers do not advertise."""
    row = ROW.fullmatch(line)
    if not row:
        sys.exit(f"apis.def has a row that {__file__} cannot read: {line}")
    if "kOnBroker" not in row["flags"] or "kHidden" in row["flags"]:
        return ""
    versions = row["min"] if row["min"] == row["max"] else f"{row['min']}–{row['max']}"
    return f"| {row['key']} | {row['name']} | {versions} |\n"


def page() -> str:
    lines = (ROOT / "base/wire/apis.def").read_text(encoding="utf-8").splitlines()
    return HEAD + "".join(api_row(line) for line in lines if line and not line.startswith(("//", "#")))


if __name__ == "__main__":
    sys.exit(check_or_write(ROOT / "docs/reference/apis.md", page()))
