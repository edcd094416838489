"""Checks that docs/reference/problems.md matches kinds.def, effects.def and causes.def in broker/diagnosis. With --write, regenerates the page."""
import re
import sys

from generated import check_or_write
from markdown import ROOT

FOLDER = ROOT / "broker/diagnosis"
KIND = re.compile(r"^(?P<comment>(?://.*\n)*)(?P<macro>[A-Z]+)\((?P<name>\w+), (?P<severity>\w+), (?P<effect>\w+),", re.MULTILINE)
HEAD = """# All kinds of problems

<!-- Generated from broker/diagnosis/health/kinds.def by `python3 tests/docs/problems_page.py --write`. -->

[health.md](../monitor/health.md) explains how to read, mute and acknowledge problems.
[troubleshooting.md](../operate/troubleshooting.md) starts from symptoms.
The tables give each kind's usual severity. A *note* is a problem with the severity `info`.
A *loss* stays until it is [acknowledged](../monitor/health.md#losses).

## Kinds

The kinds are grouped by what users notice, worst first.
"""
EFFECT = """
### {}

| kind | severity | when it is raised | next step |
|---|---|---|---|
"""
CAUSES = """
## Why connections are refused

These are the errors of the request `Connect` in `weir client ls` and `weir_request_errors_total`. Probes and healthy clients also cause those with the
severity `info`.

| error | severity if it lasts | next step |
|---|---|---|
"""


def kind_row(kind: re.Match[str], effects: dict[str, str]) -> str:
    comment = " ".join(line.removeprefix("//").strip() for line in kind["comment"].splitlines())
    texts = re.search(r"When: (.+\.) Next: (.+\.)$", comment)
    if not texts:
        sys.exit(f"kinds.def: the row {kind['name']} needs two comments above it, each of whole sentences: `// When: …` and `// Next: …`")
    if kind["effect"] not in effects:
        sys.exit(f"kinds.def: the row {kind['name']} names the effect {kind['effect']}, which effects.def lacks")
    severity = kind["severity"] + (", a loss" if kind["macro"] == "LOSS" else "")
    return f"| `{kind['name']}` | {severity} | {texts[1]} | {texts[2]} |\n"


def page() -> str:
    kinds, effects, causes = ((FOLDER / name).read_text(encoding="utf-8") for name in ("health/kinds.def", "health/effects.def", "refusals/causes.def"))
    effect_texts = dict(re.findall(r'^EFFECT\((\w+), "(.*)"\)$', effects, re.MULTILINE))
    kind_rows = sorted((kind_row(kind, effect_texts), kind["effect"]) for kind in KIND.finditer(kinds))
    cause_rows = sorted(f"| `{name.upper()}` | {severity} | {remedy} |\n"
                        for name, severity, remedy in re.findall(r'^CAUSE\((\w+), (\w+), "(.*)"\)$', causes, re.MULTILINE))
    for table, count in ((kinds, len(kind_rows)), (causes, len(cause_rows))):
        if count != len(re.findall(r"^[A-Z]+\(", table, re.MULTILINE)):
            sys.exit(f"kinds.def or causes.def has a row that {__file__} cannot read")
    tables = {text: "".join(row for row, effect in kind_rows if effect == name) for name, text in effect_texts.items()}
    sections = "".join(EFFECT.format(text.removesuffix(".")) + table for text, table in tables.items() if table)
    return HEAD + sections + CAUSES + "".join(cause_rows)


if __name__ == "__main__":
    sys.exit(check_or_write(ROOT / "docs/reference/problems.md", page()))
