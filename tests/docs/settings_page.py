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
KAFKA = """These are set in the same way. Some defaults differ from Kafka's. A setting that only provides a default or a bound for [topics](#topics) or
[groups](#groups) is listed there."""


@dataclass
class Key:
    kind: str
    name: str
    values: str
    default: str
    synonym: str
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
    doc = re.sub(r"([|*<_])", r"\\\1", row["doc"].replace('\\"', '"'))
    return Key(row["kind"], row["name"].replace("_", "."), values_of(row["type"], row["check"], row["arguments"]), default,
               row["synonym"] or "", row["mode"] not in (None, "read_only"), doc)


def only_gives_default(node_key: Key, key: Key) -> bool:
    """Whether the row of a topic's or group's setting says all that the row of the node's setting would."""
    same_meaning = node_key.doc in (key.doc, f"Default of {key.name} for {key.kind.lower()}s.")
    return key.synonym == node_key.name and same_meaning and (key.values, key.default) == (node_key.values, node_key.default)


def bounds_of(key: Key, node_keys: list[Key]) -> dict[str, Key]:
    """The node's settings that only bound a group's setting, by the words that introduce them."""
    meanings = {f"Smallest {key.name} that can be set for a group.": "at least",
                f"Largest {key.name} that can be set for a group.": "at most"}
    return {words: node_key for meaning, words in meanings.items() for node_key in node_keys
            if node_key.doc == meaning and node_key.values == key.values}


def with_default(node_key: Key, default: str) -> str:
    return f"`{node_key.name}` ({default}{', *live*' if node_key.live else ''})"


def row_of(key: Key, node_keys: list[Key]) -> str:
    bounds = [f"{words} {with_default(bound, bound.default)}" for words, bound in bounds_of(key, node_keys).items()]
    values = ", ".join([key.values, *bounds])
    default = key.default
    if key.synonym:
        default = "the node's " + with_default(next(k for k in node_keys if k.name == key.synonym), default)
    return f"| `{key.name}`{' (*live*)' if key.live else ''} | {values} | {default} | {key.doc} |\n"


def section(title: str, introduction: str, keys: list[Key], node_keys: list[Key]) -> str:
    rows = "".join(row_of(key, node_keys) for key in sorted(keys, key=lambda key: key.name))
    return f"\n## {title}\n\n{introduction}\n\n| setting | values | default | meaning |\n|---|---|---|---|\n{rows}"


def page() -> str:
    kinds: dict[str, list[Key]] = {"BROKER": [], "TOPIC": [], "GROUP": [], "CLIENT_METRICS": []}
    for line in (ROOT / "base/config/keys.def").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith(("//", "#")):
            key = key_of(line)
            kinds[key.kind].append(key)
    node_keys = kinds["BROKER"]
    own = [key for key in node_keys if key.name.startswith("weir.")]
    elsewhere = [key for key in node_keys if any(only_gives_default(key, other) for other in kinds["TOPIC"] + kinds["GROUP"])]
    elsewhere += [bound for key in kinds["GROUP"] for bound in bounds_of(key, node_keys).values()]
    kafka = [key for key in node_keys if key not in own + elsewhere]
    sections = [("Nodes: Weir's own settings", NODES, own),
                ("Nodes: Kafka's settings", KAFKA, kafka),
                ("Topics", "Set these with `weir topic create -c KEY=VALUE` or `weir topic alter`.", kinds["TOPIC"]),
                ("Groups", "Set these with `kafka-configs --entity-type groups`. Their bounds are settings of the node.", kinds["GROUP"]),
                ("Client metrics", "Set these with `kafka-configs --entity-type client-metrics`.", kinds["CLIENT_METRICS"])]
    return HEAD + "".join(section(title, introduction, keys, node_keys) for title, introduction, keys in sections)


if __name__ == "__main__":
    sys.exit(check_or_write(PAGE, page()))
