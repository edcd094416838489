"""Checks that docs/reference/own-topics.md matches base/cluster/own_topics.def. With --write, regenerates the page."""
import re
import sys

from generated import check_or_write
from markdown import ROOT

READERS = {"cluster": "ClusterAction", "secret": "ClusterAction; not over HTTP", "auditors": "Describe on `weir:audit`"}
ROW = re.compile(r'OWN_TOPIC\(\w+, "(\w+)", (\w+), (\w+), "(.*)", "(.*)"\)')
HEAD = """# Weir's own topics

<!-- Generated from base/cluster/own_topics.def by `python3 tests/docs/own_topics_page.py --write`. -->

[Operations](../operate/operations.md#weirs-own-topics) says how these topics are created and protected.

| topic | holds | retention | reading [also needs](../operate/acls.md) |
|---|---|---|---|
"""


def topic_row(line: str) -> str:
    row = ROW.fullmatch(line)
    if not row:
        sys.exit(f"own_topics.def has a row that {__file__} cannot read: {line}")
    name, kind, readers, pairs, holds = row.groups()
    settings = dict(pair.split("=") for pair in pairs.split())
    kept = "compacted"
    if kind == "log":
        kept = f"{int(settings['retention.ms']) // 86_400_000} d or {int(settings['retention.bytes']) >> 20} MiB"
    return f"| `{name}` | {holds} | {kept} | {READERS[readers]} |\n"


def page() -> str:
    lines = (ROOT / "base/cluster/own_topics.def").read_text(encoding="utf-8").splitlines()
    return HEAD + "".join(topic_row(line) for line in lines if line and not line.startswith(("//", "#")))


if __name__ == "__main__":
    sys.exit(check_or_write(ROOT / "docs/reference/own-topics.md", page()))
