"""Keeps a Recorder's facts in a compressed file. Each line has a response's API and label, the versions that agree, and their fields; `xzless` shows them."""
import ast
import collections
import lzma


def save(facts, path):
    responses, versions = collections.defaultdict(dict), collections.defaultdict(list)
    for (api, label, version, field), value in facts.items():
        responses[api, label, version][field] = value
    for (api, label, version), fields in responses.items():
        versions[api, label, repr(fields)].append(version)
    with lzma.open(path, "wt") as file:
        file.writelines(f"{api!r}, {label!r}, {alike}, {fields}\n" for (api, label, fields), alike in versions.items())


def load(path):
    with lzma.open(path, "rt") as file:
        return {(api, label, version, field): value for api, label, versions, fields in map(ast.literal_eval, file)
                for version in versions for field, value in fields.items()}
