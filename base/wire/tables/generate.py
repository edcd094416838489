"""generate.py FOLDER: writes the C++ for the tables of messages below FOLDER/base/wire.

Each header gets its structs, and each level of optimization gets one source with their layouts (base/wire/layout.h).
A file whose content stays the same is not touched, so that it is not compiled again.
"""
import sys
from collections.abc import Iterator
from pathlib import Path

from message_tables import LEVELS, NO_VERSION, NUMBERS, Alias, Constant, Field, Header, Message, Struct, TableError, read_tables

CXX_TYPES = {"bool": "bool", "int8": "int8_t", "int16": "int16_t", "uint16": "uint16_t", "int32": "int32_t", "int64": "int64_t", "float64": "double",
             "uuid": "weir::Uuid", "string": "std::string", "bytes": "std::vector<uint8_t>", "records": "weir::BufferChain"}
ROLES = ("topic", "topic_id", "group", "message", "error", "nested_errors")  # in the order of Layout::Role


def cxx_file(origin: str, head: list[str], includes: list[str], body: list[str]) -> str:
    lines = [f"// Generated from base/wire/tables/{origin}. Change the table, which also has the comments.", *head]
    lines += [f'#include "{path}"' for path in includes]
    return "\n".join([*lines, "", "namespace weir::wire {", "", *body, "", "}  // namespace weir::wire", ""])


def member_declaration(f: Field) -> str:
    cxx_type = CXX_TYPES.get(f.type, f.type)
    if f.is_array:
        cxx_type = f"std::vector<{cxx_type}>"
    if f.is_optional:
        return f"std::optional<{cxx_type}> {f.member}{'{std::in_place}' if f.default else ''};"
    if f.default or (f.type in NUMBERS and not f.is_array):
        return f"{cxx_type} {f.member} = {f.default or ('false' if f.type == 'bool' else '0')};"
    return f"{cxx_type} {f.member};"


def message_constants(message: Message) -> list[str]:
    flexible_since = "kNoVersion" if message.flexible_since == NO_VERSION else message.flexible_since
    values = {"kApiKey": message.key, "kMinVersion": message.versions[0], "kMaxVersion": message.versions[1], "kFlexibleSince": flexible_since}
    return [f"static constexpr int16_t {name} = {value};" for name, value in values.items() if value is not None]


def struct_definition(struct: Struct) -> list[str]:
    body = ["static const Layout kLayout;", *(message_constants(struct.message) if struct.message else [])]
    for row in struct.rows:
        if isinstance(row, Struct):
            body += struct_definition(row)
        elif isinstance(row, Alias):
            body.append(f"using {row.name} = {row.target};")
        elif isinstance(row, Constant):
            body.append(f"static constexpr {CXX_TYPES[row.type]} {row.name} = {row.value};")
        else:
            body.append(member_declaration(row))
    # A template is compiled only where it is used. A defaulted operator would be checked in each unit that includes the header.
    comparison = " && ".join(f"this->{f.member} == other.{f.member}" for f in struct.fields()) or "true"
    body += [f"template <class Same = {struct.name}>",
             f"bool operator==([[maybe_unused]] const std::type_identity_t<Same>& other) const {{ return {comparison}; }}"]
    return [f"struct {struct.name} {{", *("  " + line for line in body), "};"]


def hot_decoders(header: Header) -> list[str]:
    """The messages of a HOT header are built and destroyed by optimized code, whatever the level of their user."""
    return [f"template Result<{s.name}> decode_from<{s.name}>(Reader, int16_t, size_t);" for s in header.structs if s.message and header.level == "HOT"]


def header_file(header: Header) -> str:
    used = {row.struct.header for s in header.all_structs() for row in s.rows if isinstance(row, Field | Alias) and row.struct} - {header}
    includes = ["base/util/buffer.h", "base/util/uuid.h", "base/wire/field.h", *sorted(f"base/wire/{other.path}" for other in used)]
    body = [line for struct in header.structs for line in struct_definition(struct)]
    if decoders := hot_decoders(header):
        includes.append("base/wire/codec.h")
        body += [f"extern {decoder}" for decoder in decoders]
    head = ["#pragma once", *(f"#include <{name}>" for name in ("cstdint", "optional", "string", "type_traits", "vector"))]
    return cxx_file(header.table, head, includes, body)


def role_of(f: Field) -> str | None:
    """What the field says about the outcome of a request (base/wire/response_errors.h)."""
    if f.struct:
        return "nested_errors" if any(role_of(inner) in ("error", "nested_errors") for inner in f.struct.untagged() + f.struct.tagged()) else None
    if f.is_array:
        return None
    match f.type, f.name:
        case "int16", name if name.endswith("ErrorCode"):
            return "error"
        case "string", name if name.endswith("ErrorMessage"):
            return "message"
        case "string", "Name" | "Topic" | "TopicName":  # In Kafka's responses, a plain Name near an error code is always a topic's.
            return "topic"
        case "uuid", "TopicId":
            return "topic_id"
        case "string", "GroupId":
            return "group"
    return None


def layout_definition(struct: Struct, is_optional_somewhere: bool) -> Iterator[str]:
    path = struct.path()
    prefix = "k" + path.replace("::", "_")
    untagged, tagged = struct.untagged(), struct.tagged()
    fields = untagged + tagged
    parts = [f'.name = "{struct.name}"']
    if fields:
        yield f"constexpr Layout::Field {prefix}_fields[] = {{"
        for f in fields:
            facet = ", ".join(map(str, (*f.versions, *f.nullable, -1 if f.tag is None else f.tag)))
            yield f'    {{"{f.name}", &kFieldType<decltype({path}::{f.member})>, offsetof({path}, {f.member}), {{{facet}}}}},'
        yield "};"
        parts += [f".untagged = {{{prefix}_fields, {len(untagged)}}}", f".tagged = {{{prefix}_fields + {len(untagged)}, {len(tagged)}}}"]
    roles = sorted((ROLES.index(role), index) for index, f in enumerate(fields) if (role := role_of(f)))
    if roles:
        entries = ", ".join(f"{{Layout::Role::{ROLES[role]}, {prefix}_fields[{index}]}}" for role, index in roles)
        yield f"constexpr Layout::FieldRole {prefix}_roles[] = {{{entries}}};"
        parts.append(f".roles = {{{prefix}_roles, {len(roles)}}}")
    if tagged or is_optional_somewhere:
        parts.append(f".defaults = &defaults_of<{path}>")
    if all(f.type in (*NUMBERS, "uuid") and not f.is_array for f in fields):
        parts.append(".has_only_numbers = true")
    if struct.message:
        parts += [f".min_version = {path}::kMinVersion", f".max_version = {path}::kMaxVersion", f".flexible_since = {path}::kFlexibleSince"]
    yield f"constinit const Layout {path}::kLayout{{{', '.join(parts)}}};"


def layouts_file(headers: list[Header], level: str) -> str:
    optional = {f.struct for header in headers for s in header.all_structs() for f in s.fields() if f.is_optional and not f.is_array}
    own = [header for header in headers if header.level == level]
    body = ['#pragma GCC diagnostic ignored "-Winvalid-offsetof"  // No struct has a virtual base.']
    for header in own:
        body += [line for struct in header.all_structs() for line in layout_definition(struct, struct in optional)]
        body += hot_decoders(header)
    return cxx_file("*.txt", [], ["base/wire/field_types.h", *(f"base/wire/{header.path}" for header in own)], body)


def all_messages_file(headers: list[Header]) -> str:
    """For tests. The messages of APIs are listed in apis.def, and this macro lists the others."""
    names = sorted(s.name for header in headers for s in header.structs if s.message and not s.message.is_of_api)
    macro = " \\\n  ".join(["#define WEIR_WIRE_DATA_MESSAGES(X)", *(f"X({name})" for name in names)])
    return cxx_file("*.txt", ["#pragma once"], [f"base/wire/{header.path}" for header in headers], [macro])


def write_files(headers: list[Header], folder: Path) -> None:
    files = {folder / header.path: header_file(header) for header in headers}
    files |= {folder / f"layouts_{level.lower()}/layouts.cc": layouts_file(headers, level) for level in LEVELS}
    files[folder / "all_messages.h"] = all_messages_file(headers)
    for path, text in files.items():
        if not path.exists() or path.read_text("utf-8") != text:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, "utf-8")
    for path in folder.rglob("*.h"):
        if path not in files and path.read_text("utf-8").startswith("// Generated from base/wire/tables/"):
            path.unlink()


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        write_files(read_tables(), Path(sys.argv[1]) / "base/wire")
    except TableError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
