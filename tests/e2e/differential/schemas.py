"""Encodes and decodes any Kafka message as a dict, from the facts of Kafka's schemas in tests/base/wire."""
import functools
import os
import struct

from harness import HERE
from wire import R, W

NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "int64": "q", "float64": "d"}
NO_ID = bytes(16)
LATEST_UNSTABLE = {"InitProducerIdRequest"}


def covers(versions, version):
    if versions in ("-", "none"):
        return False
    low, _, high = versions.replace("+", "-32767").partition("-")
    return int(low) <= version <= int(high or low)


@functools.cache
def all_schemas():
    """In the shape of Kafka's JSON files, by the path of each message and field."""
    found = {}
    with open(os.path.join(HERE, "../base/wire/schema_facts.tsv")) as facts:
        rows = [line.rstrip("\n").split("\t") for line in facts if not line.startswith("#")]
    for message, path, name, kind, versions, nullable, tagged, tag, default in rows:
        if kind == "message":
            found[message] = {"name": message, "validVersions": versions, "flexibleVersions": nullable + "+" * nullable.isdigit(), "fields": [],
                              "apiKey": int(tag) if tag.isdigit() else None, "latestVersionUnstable": message in LATEST_UNSTABLE}
            continue
        parent = f"{message}.{path}".rstrip(".")
        found[f"{parent}.{name}"] = field = {"name": name, "type": kind, "versions": versions, "nullableVersions": nullable, "taggedVersions": tagged,
                                             "tag": tag, "default": default, "fields": []}
        found[parent]["fields"].append(field)
    return found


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
