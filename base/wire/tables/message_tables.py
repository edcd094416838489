"""Reads the tables of messages in this folder. README.md describes their rows."""
from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

FOLDER = Path(__file__).resolve().parent
NO_VERSION = 32767
LEVELS = ("HOT", "WARM", "COLD")
NUMBERS = ("bool", "int8", "int16", "uint16", "int32", "int64", "float64")
PRIMITIVES = (*NUMBERS, "uuid", "string", "bytes", "records")

Versions = tuple[int, int]  # the first and the last one
ALL: Versions = (0, NO_VERSION)
NONE: Versions = (NO_VERSION, NO_VERSION)


class TableError(Exception):
    """A mistake in a table. The text begins with its file and line."""


@dataclass
class Field:
    place: str
    member: str
    name: str  # as Kafka spells it
    type: str  # without the marks of an array and of an optional
    is_array: bool
    is_optional: bool
    versions: Versions
    nullable: Versions
    tag: int | None
    default: str | None
    after: str | None
    struct: Struct | None = None  # what `type` refers to, unless it is a primitive


@dataclass
class Alias:
    place: str
    name: str
    target: str
    struct: Struct | None = None


@dataclass
class Constant:
    name: str
    type: str
    value: str


@dataclass
class Message:
    """What a message has beyond the fields of a struct."""
    versions: Versions
    flexible_since: int = NO_VERSION
    key: int | None = None
    is_of_api: bool = False


@dataclass(eq=False)
class Struct:
    name: str
    header: Header
    outer: Struct | None = None
    message: Message | None = None
    rows: list[Struct | Field | Alias | Constant] = field(default_factory=list)

    def path(self) -> str:
        return f"{self.outer.path()}::{self.name}" if self.outer else self.name

    def with_nested(self) -> Iterator[Struct]:
        for row in self.rows:
            if isinstance(row, Struct):
                yield from row.with_nested()
        yield self

    def fields(self) -> list[Field]:
        return [row for row in self.rows if isinstance(row, Field)]

    def untagged(self) -> list[Field]:
        """The untagged fields that some version has, in wire order."""
        ordered: list[Field] = []
        for f in self.fields():
            if f.tag is None and f.versions != NONE:
                position = [earlier.member for earlier in ordered].index(f.after) + 1 if f.after else len(ordered)
                ordered.insert(position, f)
        return ordered

    def tagged(self) -> list[Field]:
        return sorted((f for f in self.fields() if f.tag is not None), key=lambda f: f.tag or 0)


@dataclass(eq=False)
class Header:
    path: str  # below base/wire
    level: str
    table: str
    structs: list[Struct] = field(default_factory=list)

    def all_structs(self) -> list[Struct]:
        return [nested for struct in self.structs for nested in struct.with_nested()]


def read_apis() -> dict[str, Message]:
    """What apis.def says about the request and the response of each API."""
    rows = re.findall(r"^API\((\d+), (\w+), \w+, (\d+), (\d+), (\w+),", (FOLDER.parent / "apis.def").read_text("utf-8"), re.M)
    return {name + side: Message((int(first), int(last)), int(flexible) if flexible.isdigit() else NO_VERSION, int(key), is_of_api=True)
            for key, name, first, last, flexible in rows for side in ("Request", "Response")}


def parse_versions(text: str) -> Versions:
    if text == "none":
        return NONE
    found = re.fullmatch(r"(\d+)(?:(\+)|-(\d+))?", text)
    if not found or int(found[3] or NO_VERSION) < int(found[1]):
        raise ValueError(f"`{text}` is not a range of versions: write 3, 3-7, 3+ or none")
    return int(found[1]), NO_VERSION if found[2] else int(found[3] or found[1])


def parse_options(words: list[str], known: tuple[str, ...]) -> tuple[Versions | None, dict[str, str]]:
    """Reads the end of a row: the versions, if there are any, and then options."""
    versions = None
    if words and "=" not in words[0]:
        versions = parse_versions(words.pop(0))
    options: dict[str, str] = {}
    for word in words:
        key, _, value = word.partition("=")
        if key not in known or key in options or not value:
            raise ValueError(f"unexpected `{word}`: this row takes each of {', '.join(k + '=' for k in known)} at most once")
        options[key] = value
    return versions, options


def parse_message(name: str, words: list[str], apis: dict[str, Message]) -> Message:
    versions, options = parse_options(words, ("flexible", "key"))
    if api := apis.get(name):
        if options:
            raise ValueError("the key and the first flexible version of an API belong in apis.def")
        return Message(versions or api.versions, api.flexible_since, api.key, is_of_api=True)
    if not versions or versions[1] == NO_VERSION:
        raise ValueError(f"{name} needs a row in apis.def, or versions such as 0-2")
    return Message(versions, int(options.get("flexible", NO_VERSION)), int(options["key"]) if "key" in options else None)


def parse_field(place: str, member: str, type_text: str, words: list[str], struct: Struct) -> Field:
    versions, options = parse_options(words, ("tag", "nullable", "default", "name", "after"))
    is_optional = type_text.endswith("?")
    tag = int(options["tag"]) if "tag" in options else None
    if "nullable" in options and not is_optional:
        raise ValueError(f"a field that may be null needs the type `{type_text}?`")
    if is_optional and options.get("default", "empty") != "empty":
        raise ValueError("an optional field is null by default, or has default=empty")
    if tag is not None and tag in (f.tag for f in struct.fields()):
        raise ValueError(f"another field of {struct.name} has tag {tag}")
    if "after" in options and options["after"] not in (f.member for f in struct.untagged()):
        raise ValueError("after= must name an untagged field above this one")
    return Field(place, member, name=options.get("name") or "".join(word.capitalize() for word in member.split("_")),
                 type=type_text.removeprefix("[]").removesuffix("?"), is_array=type_text.startswith("[]"), is_optional=is_optional,
                 versions=versions or ALL, nullable=parse_versions(options.get("nullable", "0+")) if is_optional else NONE,
                 tag=tag, default=options.get("default"), after=options.get("after"))


def parse_member(place: str, words: list[str], struct: Struct) -> Struct | Field | Alias | Constant:
    match words:
        case ["struct", name]:
            return Struct(name, struct.header, outer=struct)
        case ["using", name, target]:
            return Alias(place, name, target)
        case ["const", name, number_type, value] if number_type in NUMBERS:
            return Constant(name, number_type, value)
        case [member, type_text, *rest] if member not in ("struct", "using", "const"):
            return parse_field(place, member, type_text, rest, struct)
    raise ValueError("expected `MEMBER TYPE …`, `struct NAME`, `using NAME STRUCT` or `const NAME TYPE VALUE`")


def read_table(table: Path, apis: dict[str, Message]) -> list[Header]:
    headers: list[Header] = []
    enclosing: list[Struct] = []  # one for each level of indentation
    for number, line in enumerate(table.read_text("utf-8").splitlines(), 1):
        place = f"{table}:{number}"
        words = line.partition("#")[0].split()
        depth, odd = divmod(len(line) - len(line.lstrip(" ")), 2)
        if not words:
            continue
        try:
            if odd or depth > len(enclosing):
                raise ValueError("indent a row by two spaces more than its struct")
            del enclosing[depth:]
            match words:
                case _ if enclosing:
                    row = parse_member(place, words, enclosing[-1])
                    enclosing[-1].rows.append(row)
                    if isinstance(row, Struct):
                        enclosing.append(row)
                case ["header", path, level] if level in LEVELS:
                    headers.append(Header(path, level, table.name))
                case ["message", name, *rest] if headers:
                    enclosing.append(Struct(name, headers[-1], message=parse_message(name, rest, apis)))
                    headers[-1].structs.append(enclosing[0])
                case ["struct", name] if headers:
                    enclosing.append(Struct(name, headers[-1]))
                    headers[-1].structs.append(enclosing[0])
                case _:
                    raise ValueError("expected `header PATH HOT|WARM|COLD`, and below it `message NAME` or `struct NAME`")
        except ValueError as error:
            raise TableError(f"{place}: {error}") from None
    return headers


def find_struct(place: str, name: str, scope: Struct | None, outermost: dict[str, Struct]) -> Struct:
    """Looks the name up as C++ does, from the innermost struct outwards."""
    while scope:
        for row in scope.rows:
            if isinstance(row, Struct) and row.name == name:
                return row
            if isinstance(row, Alias) and row.name == name:
                return find_struct(row.place, row.target, None, outermost)
        scope = scope.outer
    if name not in outermost:
        raise TableError(f"{place}: `{name}` is neither a struct nor one of {', '.join(PRIMITIVES)}")
    return outermost[name]


def read_tables(folder: Path = FOLDER) -> list[Header]:
    apis = read_apis()
    headers = [header for table in sorted(folder.glob("*.txt")) for header in read_table(table, apis)]
    outermost = {struct.name: struct for header in headers for struct in header.structs}
    for header in headers:
        if any(other is not header and other.path == header.path for other in headers):
            raise TableError(f"{folder / header.table}: the header {header.path} is declared twice")
        for struct in header.all_structs():
            for row in struct.rows:
                if isinstance(row, Alias):
                    row.struct = find_struct(row.place, row.target, None, outermost)
                elif isinstance(row, Field) and row.type not in PRIMITIVES:
                    row.struct = find_struct(row.place, row.type, struct, outermost)
    return headers
