"""Checks that the table of Weir's own topics in docs/operations.md matches base/util/own_topics.def."""
import re
import sys

from markdown import ROOT

READERS = {"cluster": "ClusterAction", "secret": "ClusterAction; not over HTTP", "auditors": "Describe on `weir:audit`"}


def rows() -> list[str]:
    table = (ROOT / "base/util/own_topics.def").read_text(encoding="utf-8")
    found = []
    for name, kind, readers, pairs, holds in re.findall(r'^OWN_TOPIC\(\w+, "(\w+)", (\w+), (\w+), "(.*)", "(.*)"\)$', table, re.MULTILINE):
        settings = dict(pair.split("=") for pair in pairs.split())
        kept = "compacted"
        if kind == "log":
            kept = f"{int(settings['retention.ms']) // 86_400_000} d or {int(settings['retention.bytes']) >> 20} MiB"
        found.append(f"| `{name}` | {holds} | {kept} | {READERS[readers]} |")
    return found


if __name__ == "__main__":
    page = (ROOT / "docs/operations.md").read_text(encoding="utf-8").splitlines()
    if not rows() or [line for line in page if line.startswith("| `__weir_")] != rows():
        sys.exit("\n".join(["docs/operations.md needs these rows:", *rows()]))
