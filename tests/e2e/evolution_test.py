"""What the registry calls compatible can be read: seeded histories of schemas at every level, judged by the formats' own libraries.

    evolution_test.py [-k avro]     WEIR_SEEDS sets the number of histories for each format

A history offers changed schemas to a subject. For each one that is accepted, values are written and read in all directions that the level promises."""
import collections
import contextlib
import http.client
import json
import os
import pathlib
import sys

from harness import CACHE, Cluster, main, say

sys.path[1:1] = map(str, pathlib.Path(CACHE).glob("venv-kafka-python/lib/*/site-packages"))  # tools/setup makes this environment.
from evolution.avro_history import AvroHistory
from evolution.json_history import JsonHistory
from evolution.protobuf_history import ProtobufHistory

LEVELS = [direction + reach for direction in ("BACKWARD", "FORWARD", "FULL") for reach in ("", "_TRANSITIVE")]
SEEDS = int(os.environ.get("WEIR_SEEDS", "36"))
CHANGES = 8


def call(connection, method, path, body=None):
    connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
    reply = connection.getresponse()
    answer = json.load(reply)
    assert reply.status in (200, 409, 422), answer
    return reply.status, answer


def promised_pairs(level, versions):
    """The readers and writers that the newest version adds."""
    *earlier, newest = versions
    for old in earlier if level.endswith("TRANSITIVE") else earlier[-1:]:
        if not level.startswith("FORWARD"):
            yield newest, old
        if not level.startswith("BACKWARD"):
            yield old, newest


def failures_of(history, level, connection, subject, statuses):
    call(connection, "PUT", f"/config/{subject}", {"compatibility": level})
    versions, ids, latest = [], set(), None
    for _ in range(CHANGES + 1):
        draft = history.successor(latest) if versions else history.first()
        text = history.text(draft)
        status, answer = call(connection, "POST", f"/subjects/{subject}/versions", {"schemaType": history.TYPE, "schema": text})
        if answer.get("id") in ids:
            continue
        statuses[status] += bool(versions)
        if status != 200:
            continue
        ids.add(answer["id"])
        latest = draft
        served = call(connection, "GET", f"/schemas/ids/{answer['id']}?format=serialized")[1]["schema"]
        versions.append((text, history.load(served)))
        for (reader_text, reader), (writer_text, writer) in promised_pairs(level, versions):
            if failure := history.failure(reader, writer):
                yield f"{subject} at {level}: {failure}\nreader {reader_text}\nwriter {writer_text}"


def check(make_history):
    statuses, failures = collections.Counter(), []
    with Cluster(1) as cluster, contextlib.closing(http.client.HTTPConnection(cluster.http(1).removeprefix("http://"), timeout=60)) as connection:
        for seed in range(SEEDS):
            failures += failures_of(make_history(seed), LEVELS[seed % len(LEVELS)], connection, f"seed{seed}", statuses)
    say("statuses of the changes:", dict(statuses))
    assert not failures, f"{len(failures)} readers fail:\n" + "\n".join(sorted(failures, key=len)[:6])
    assert min(statuses[200], statuses[409]) > SEEDS / 2, "the histories lack accepted or refused changes"


def avro():
    check(AvroHistory)


def protobuf():
    check(ProtobufHistory)


def json_schema():
    check(JsonHistory)


if __name__ == "__main__":
    main([avro, protobuf, json_schema])
