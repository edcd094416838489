"""Checks that docs/reference/settings-reference.md matches base/config/keys.def. With --write, regenerates the page."""
import re
import sys
from dataclasses import dataclass

from generated import check_or_write
from markdown import ROOT

PAGE = ROOT / "docs/reference/settings-reference.md"
ROW = re.compile(
    r'(?P<kind>[A-Z_]+)\((?P<name>\w+), (?P<type>\w+), "(?P<default>[^"]*)", '
    r'(?:(?P<mode>\w+), |"(?P<synonym>[^"]*)", )?(?P<check>\w+)\((?P<arguments>.*?)\), "(?P<doc>.*)"\)'
)
HEAD = """# All settings

<!-- Generated from base/config/keys.def by `python3 tests/docs/settings_page.py --write`. -->

[settings.md](../operate/settings.md) explains the settings that need more than a sentence. Lists are separated by commas.
"""
NODES = """Set these in the node's properties file, or with `--set KEY=VALUE`. A setting marked *live* can also be changed in a running cluster;
the others need a restart."""


@dataclass
class Key:
    kind: str
    name: str
    values: str
    default: str
    live: bool
    doc: str


def values_of(type_name: str, check: str, arguments: str) -> str:
    options = ", ".join(f"`{option}`" for option in "".join(arguments.split('"')[1:2]).split(","))
    plain = {"Bool": "`true`, `false`", "Int": "integer", "Long": "integer", "Double": "number", "String": "text",
             "List": "list", "Password": "secret"}[type_name]
    texts = {"any": plain, "at_least": f"{plain} ≥ {arguments}", "between": f"{plain}, {arguments.replace(', ', ' to ')}",
             "one_of": options, "only": options, "all_of": f"list of {options}", "without_effect": plain}
    if check not in texts:
        sys.exit(f"keys.def uses the check {check}(): describe it in values_of() of {__file__}")
    return texts[check]


def key_of(line: str) -> Key:
    row = ROW.fullmatch(line)
    if not row:
        sys.exit(f"keys.def has a row that {__file__} cannot read: {line}")
    default = f"`{row['default']}`" if row["default"] else ""
    if row["synonym"]:
        default = f"the node's `{row['synonym']}` ({default})"
    doc = re.sub(r"([|*<_])", r"\\\1", row["doc"].replace('\\"', '"'))
    return Key(row["kind"], row["name"].replace("_", "."), values_of(row["type"], row["check"], row["arguments"]), default,
               row["mode"] not in (None, "read_only"), doc)


def section(title: str, introduction: str, keys: list[Key]) -> str:
    rows = "".join(f"| `{key.name}`{' (*live*)' if key.live else ''} | {key.values} | {key.default} | {key.doc} |\n"
                   for key in sorted(keys, key=lambda key: key.name))
    return f"\n## {title}\n\n{introduction}\n\n| setting | values | default | meaning |\n|---|---|---|---|\n{rows}"


def page() -> str:
    kinds: dict[str, list[Key]] = {"BROKER": [], "TOPIC": [], "GROUP": [], "CLIENT_METRICS": []}
    for line in (ROOT / "base/config/keys.def").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith(("//", "#")):
            key = key_of(line)
            kinds[key.kind].append(key)
    own = [key for key in kinds["BROKER"] if key.name.startswith("weir.")]
    return (HEAD
            + section("Nodes: Weir's own settings", NODES, own)
            + section("Nodes: Kafka's settings", "These are set in the same way. Some defaults differ from Kafka's.",
                      [key for key in kinds["BROKER"] if key not in own])
            + section("Topics", "Set these with `weir topic create -c KEY=VALUE` or `weir topic alter`.", kinds["TOPIC"])
            + section("Groups", "Set these with `kafka-configs --entity-type groups`.", kinds["GROUP"])
            + section("Client metrics", "Set these with `kafka-configs --entity-type client-metrics`.", kinds["CLIENT_METRICS"]))


if __name__ == "__main__":
    sys.exit(check_or_write(PAGE, page()))
