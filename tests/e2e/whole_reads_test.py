#!/usr/bin/python3
"""A reader gets all committed records, or an error: an entity's history, a SELECT beyond its sample, a search by key, and a restore.

    whole_reads_test.py [-k entity|select|key|restore]"""
import json
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewPartitions
from harness import WEIR, Cluster, main, run, wait_for


def weir(*words, **options):
    return run([WEIR, *words, "-b", cluster.bootstrap], **options)


def http(path, body=None, node=2):
    request = urllib.request.Request(cluster.http(node) + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.status, json.load(reply)
    except urllib.error.HTTPError as refused:
        return refused.code, json.load(refused)


def open_account(topic, key):
    return http(f"/v1/events/{topic}/{key}", {"expected_version": -1, "events": [{"type": "Opened", "data": {}}]})[0]


def test_an_entity_keeps_its_events():
    weir("topic", "create", "accounts", "-p", 3)
    assert open_account("accounts", "a") == 201
    for change in (("truncate", "accounts"), ("add-partitions", "accounts", "--to", 12), ("alter", "accounts", "-c", "retention.ms=1h")):
        refused = weir("topic", *change, "--yes", check=False)
        assert refused.returncode != 0 and "weir.entities=partial" in refused.stdout, refused.stdout
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    assert "holds entities" in str(admin.create_partitions([NewPartitions("accounts", 12)])["accounts"].exception(60))
    assert open_account("accounts", "a") == 409

    weir("topic", "alter", "accounts", "-c", "weir.entities=partial")
    weir("topic", "truncate", "accounts", "--yes")
    assert http("/v1/events/accounts/a") == (200, {"version": -1, "events": [], "more": False})


def test_an_entity_goes_back_with_its_topic():
    """A snapshot of events that are gone must not stand in for those that the topic has now."""
    def append(*numbers):
        return http("/v1/events/again/a", {"events": [{"type": "Added", "data": n} for n in numbers]})[1]["version"]

    def take_snapshot(version):
        assert http("/v1/events/again/a/snapshot", {"version": version, "data": "state"})[0] == 201
        assert state() == ("state", [])

    def state():
        status, body = http("/v1/events/again/a/snapshot")
        assert status == 200, body
        return body["snapshot"] and body["snapshot"]["data"], [event["data"] for event in body["events"]]

    def delete():
        weir("topic", "delete", "again", "--yes")
        wait_for("the deletion on that node", 30, lambda: http("/v1/events/again/a")[0] == 404)

    weir("topic", "create", "again", "-p", 2)
    append(1, 2)
    with tempfile.TemporaryDirectory() as target:
        weir("backup", "create", target)
        take_snapshot(append(3, 4))
        delete()
        weir("restore", target, "--topics", "again")
    wait_for("the end of the restore on that node", 30, lambda: http("/v1/events/again/a")[0] == 200)
    assert state() == (None, [1, 2])
    append(5)
    assert state() == (None, [1, 2, 5])

    take_snapshot(append(6))
    delete()
    weir("topic", "create", "again", "-p", 2)
    append(*range(7))
    assert state() == (None, list(range(7)))


def test_an_entity_notices_the_events_of_another_partitioner():
    weir("topic", "create", "mixed", "-p", 6)
    statuses = {}
    for partitioner in ("murmur2_random", "consistent_random"):
        keys = [f"{partitioner}-{n}" for n in range(12)]
        producer = Producer({"bootstrap.servers": cluster.bootstrap, "partitioner": partitioner})
        for key in keys:
            assert open_account("mixed", key) == 201
            producer.produce("mixed", "{}", key, timestamp=int(time.time() * 1000) + 2)
        assert producer.flush(60) == 0
        replies = [http(f"/v1/events/mixed/{key}") for key in keys]
        assert all(len(body["events"]) == 2 if status == 200 else "murmur2_random" in body["error"]["message"] for status, body in replies), replies
        statuses[partitioner] = {status for status, _ in replies}
    assert statuses["murmur2_random"] == {200} and 410 in statuses["consistent_random"], statuses

    weir("topic", "create", "mended", "-p", 6)
    weir("produce", "mended", "--json", "--repartition", input=weir("consume", "mixed", "-e", "--json", "--order", "oldest").stdout)
    for key in keys:
        assert [event["type"] for event in http(f"/v1/events/mended/{key}")[1]["events"]] == ["Opened", None]


def fill(topic, middle, count=700, first=()):
    """The sample has the beginning and the end of a topic."""
    weir("topic", "create", topic, "-p", 1)
    whole = ['{"amount":20}'] * count
    weir("produce", topic, input="\n".join([*first, *whole, *middle, *whole]) + "\n")


def test_a_select_widens_its_columns():
    for topic, first in (("clean", ()), ("dirty", ('{"amount":"-"}', "a line of text"))):
        fill(topic, ['{"amount":"n/a"}', *['{"amount":20}'] * 600, *['{"amount":19.5}'] * 100], first=first)
        sql = f"SELECT COUNT(*) AS n, SUM(amount) AS total FROM {topic}"
        expected = {"n": 2101 + len(first) // 2, "total": 41950}
        printed = weir("sql", "--json", "-e", sql).stdout.splitlines()
        assert [json.loads(line) for line in printed if line.startswith("{")] == [expected], printed
        assert http("/v1/query?" + urllib.parse.urlencode({"sql": sql}))[1]["rows"] == [expected]
        assert weir("sql", "--json", "-e", f"SELECT amount FROM {topic} WHERE amount < 20").stdout.count('{"amount":19.5}') == 100


def test_a_select_that_has_printed_rows_fails():
    fill("long", ['{"amount":19.5}'], count=100_000)
    failed = weir("sql", "--json", "-e", "SELECT *, REPEAT('x', 100) AS more FROM long", check=False)
    assert failed.returncode != 0 and "long/0/100000 does not fit" in failed.stdout[-1000:], failed.stdout[-1000:]
    declared = weir("sql", "-e", "SHOW CREATE TABLE long").stdout.replace("`amount` BIGINT", "`amount` DOUBLE")
    declared = declared.replace("'connector'", "'scan.bounded.mode' = 'latest-offset', 'connector'")
    assert '{"amount":19.5}' in weir("sql", "--json", "-e", declared + "SELECT amount FROM long WHERE amount < 20").stdout


def test_a_search_by_key_reads_the_partitions_of_before_a_change():
    weir("topic", "create", "grown", "-p", 1)
    keys = [f"key-{n}" for n in range(5)]
    weir("produce", "grown", "-k", ":", input="".join(f"{key}:before\n" for key in keys))
    weir("topic", "add-partitions", "grown", "--to", 24, "--yes")
    weir("produce", "grown", "-k", ":", input="".join(f"{key}:after\n" for key in keys))
    for key in keys:
        assert weir("consume", "grown", "-e", "--key", key).stdout.split() == ["before", "after"]


def test_a_restore_takes_no_backup_of_another_cluster_by_chance():
    with tempfile.TemporaryDirectory() as target, Cluster(1) as other:
        def there(*words, **options):
            return run([WEIR, *words, "-b", other.bootstrap], **options)

        def restore(*words):
            return weir("restore", target, "--topics", "shared", "--rename", "shared=back", *words, check=False)

        for command, record in ((weir, "ours"), (there, "theirs")):
            command("produce", "shared", input=record + "\n")
            command("backup", "create", target)
        assert "several clusters" not in restore("--dry-run").stdout, "the second cluster may have replaced the first"
        for command in (weir, weir, there):
            command("backup", "create", target)
        assert "several clusters use this target: backup 5 " in restore().stdout
        assert restore("--backup", 4).returncode == 0
        assert weir("consume", "back", "-e").stdout.split() == ["ours"]


if __name__ == "__main__":
    with Cluster(3) as cluster:
        main([test_an_entity_keeps_its_events, test_an_entity_goes_back_with_its_topic,
              test_an_entity_notices_the_events_of_another_partitioner, test_a_select_widens_its_columns,
              test_a_select_that_has_printed_rows_fails, test_a_search_by_key_reads_the_partitions_of_before_a_change,
              test_a_restore_takes_no_backup_of_another_cluster_by_chance])
