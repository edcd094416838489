"""Encodes and decodes any Kafka message as a dict, from the tables in base/wire/tables."""
import functools
import os
import struct
import sys

from harness import HERE
from wire import R, W

sys.path.append(os.path.join(HERE, "../../base/wire/tables"))
from message_tables import NONE, read_tables  # noqa: E402

NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "int64": "q", "float64": "d"}
NO_ID = bytes(16)
LATEST_UNSTABLE = {"InitProducerIdRequest"}
LIMITS = {"INT32_MIN": -2**31, "INT32_MAX": 2**31 - 1, "INT64_MAX": 2**63 - 1}
FIRST_OWN_TAG = 10_000  # Kafka does not know the fields from this tag on.


def covers(versions, version):
    if versions in ("-", "none"):
        return False
    low, _, high = versions.replace("+", "-32767").partition("-")
    return int(low) <= version <= int(high or low)


def span(versions):
    return "-" if versions == NONE else f"{versions[0]}-{versions[1]}"


def fields_of(table):
    return [{"name": f.name, "type": "[]" * f.is_array + ("struct" if f.struct else f.type), "versions": span(f.versions),
             "nullableVersions": span(f.nullable), "taggedVersions": span(NONE if f.tag is None else f.versions), "tag": f.tag,
             "default": "null" if f.is_optional and not f.default else LIMITS.get(f.default, f.default or ""),
             "fields": fields_of(f.struct) if f.struct else []}
            for f in table.untagged() + table.tagged() if (f.tag or 0) < FIRST_OWN_TAG]


@functools.cache
def all_schemas():
    """In the shape of Kafka's JSON files, by the name of each message."""
    return {s.name: {"name": s.name, "validVersions": span(s.message.versions), "flexibleVersions": f"{s.message.flexible_since}+", "fields": fields_of(s),
                     "apiKey": s.message.key, "latestVersionUnstable": s.name in LATEST_UNSTABLE}
            for header in read_tables() for s in header.structs if s.message}


def schema(name):
    return all_schemas()[name]


class Codec:
    """One version of one message, such as FetchRequest. Fields that a dict leaves out get their defaults."""

    def __init__(self, name, version):
        self.schema, self.version = schema(name), version
        self.flexible = covers(self.schema["flexibleVersions"], version)

    def encode(self, message):
        return self.write_struct(W(self.flexible), self.schema["fields"], message).done()

    def decode(self, reader):
        message = self.read_struct(reader, self.schema["fields"])
        assert reader.left() == 0, f"{reader.left()} bytes after a {self.schema['name']}"
        return message

    def split(self, fields):
        """The plain fields of this version, and the tagged ones by tag."""
        present = [f for f in fields if covers(f["versions"], self.version)]
        tagged = {int(f["tag"]): f for f in present if covers(f.get("taggedVersions"), self.version)}
        return [f for f in present if f not in tagged.values()], tagged

    def default(self, field):
        kind, text = field["type"], str(field.get("default", ""))
        if text == "null" and kind != "records" and covers(field.get("nullableVersions"), self.version):
            return None
        if kind in NUMBERS:
            return text.lower() == "true" if kind == "bool" else int(text or "0", 0)
        if kind.startswith("[]"):
            return []
        if kind in (empty := {"string": "", "uuid": NO_ID, "bytes": b"", "records": b""}):
            return empty[kind]
        return {f["name"]: self.default(f) for f in self.split(field["fields"])[0]}

    def write_struct(self, w, fields, value):
        unknown = set(value) - {f["name"] for f in fields}
        assert not unknown, f"{self.schema['name']} has no fields {unknown}"
        for field in self.split(fields)[0]:
            self.write(w, field, field["type"], value.get(field["name"], self.default(field)))
        return w.tags()

    def write(self, w, field, kind, value):
        if kind.startswith("[]"):
            w.array(value, lambda item: self.write(w, field, kind[2:], item))
        elif kind in NUMBERS:
            w.raw(struct.pack(">" + NUMBERS[kind], value))
        elif kind in (writers := {"string": w.str, "uuid": w.uuid, "bytes": w.bytes, "records": w.bytes}):
            writers[kind](value)
        else:
            if kind == field["type"] and covers(field.get("nullableVersions"), self.version):
                w.i8(-1 if value is None else 1)
            if value is not None:
                self.write_struct(w, field["fields"], value)

    def read_struct(self, r, fields):
        plain, tagged = self.split(fields)
        value = {f["name"]: self.read(r, f, f["type"]) for f in plain}
        sent = r.tags()
        for tag, f in tagged.items():
            value[f["name"]] = self.read(R(sent[tag], True), f, f["type"]) if tag in sent else self.default(f)
        return value

    def read(self, r, field, kind):
        if kind.startswith("[]"):
            return r.array(lambda: self.read(r, field, kind[2:]))
        if kind in NUMBERS:
            layout = struct.Struct(">" + NUMBERS[kind])
            return layout.unpack(r.raw(layout.size))[0]
        if kind in (readers := {"string": r.str, "uuid": r.uuid, "bytes": r.bytes, "records": r.bytes}):
            return readers[kind]()
        if kind == field["type"] and covers(field.get("nullableVersions"), self.version) and r.i8() < 0:
            return None
        return self.read_struct(r, field["fields"])
