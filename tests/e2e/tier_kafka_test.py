"""ListOffsets of a tiered topic in Weir and in Apache Kafka, whose plugin comes from the fixtures of its tests. Kafka's tools on such a topic."""
import json
import os
import pathlib
import tempfile
import time

import load
import wire
from clients_test import TOOLS, java
from confluent_kafka import Producer
from disk import skip
from harness import CACHE, Cluster, main, run, say, wait_for
from real_kafka import RealKafka
from sql_steps import weir
from tiers import EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING, LATEST, LATEST_TIERED, MAX_TIMESTAMP, PROMPT, TIERED, objects_in, offset_of

PLUGINS = f"{CACHE}/kafka-tier-jars"
RECORDS, BEGAN_MS = 2000, int(time.time() - 3600) * 1000
SETTINGS = {"remote.storage.enable": "true", "local.retention.bytes": "3000000", "segment.bytes": "1048576"}
KINDS = {"latest": LATEST, "earliest": EARLIEST, "newest": MAX_TIMESTAMP, "local": EARLIEST_LOCAL, "tiered": LATEST_TIERED, "pending": EARLIEST_PENDING,
         "before all": 1, "record 5": BEGAN_MS + 5, "record 700": BEGAN_MS + 700, "last record": BEGAN_MS + RECORDS - 1, "after all": BEGAN_MS + RECORDS}


def kafka_with_tiers(folder):
    return RealKafka({"remote.log.storage.system.enable": "true", "rsm.config.dir": folder,
                      "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
                      "remote.log.metadata.manager.listener.name": "PLAINTEXT", "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
                      "rlmm.config.remote.log.metadata.topic.min.isr": 1, "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
                      "remote.log.manager.task.interval.ms": 500, "log.initial.task.delay.ms": 0, **PROMPT}, PLUGINS)


def answers(connection, topic):
    """{kind: (error, timestamp, offset)}"""
    return {kind: wire.list_offsets(connection, topic, 0, timestamp, version=11) for kind, timestamp in KINDS.items()}


def relations(connection):
    """The two systems cut their objects differently, so the offsets that depend on that are replaced by their order.
    Kafka may name a deleted record as the newest or the last tiered one, where Weir gives -1."""
    def without_errors():
        rows = answers(connection, "t")
        return not any(error for error, _, _ in rows.values()) and rows

    found = wait_for("answers", 120, without_errors, 0.5)
    say({kind: row[2] for kind, row in found.items()})
    earliest, local, tiered, pending = (found[kind][2] for kind in ("earliest", "local", "tiered", "pending"))
    exact = {kind: row for kind, row in found.items() if kind not in ("local", "tiered", "pending")}
    if exact["newest"][2] < earliest:
        exact["newest"] = None
    return exact | {"local is above the start": local > earliest, "no record is tiered": tiered < earliest, "nothing is pending": pending == -1,
                    "pending follows": pending == max(tiered + 1, earliest), "no gap": local <= pending}


def history(address):
    """{stage: answers}"""
    producer = Producer({"bootstrap.servers": address, "batch.size": 200_000})

    def write(numbers):
        for number in numbers:
            producer.produce("t", os.urandom(10_000), timestamp=BEGAN_MS + number)
        assert producer.flush(120) == 0

    def is_settled():
        before = answers(connection, "t")
        time.sleep(2)
        return before["local"][2] > 1000 and before == answers(connection, "t")

    with wire.Conn(address, timeout=60) as connection:
        assert wire.create_topic(connection, "plain") == wire.create_topic(connection, "t", configs=SETTINGS) == 0
        stages = {"not tiered": answers(connection, "plain"), "empty": relations(connection)}
        write(range(10))
        wait_for("a tier", 60, lambda: answers(connection, "t")["pending"][2] == 0)
        stages["before any upload"] = relations(connection)
        write(range(10, RECORDS))
        wait_for("uploads", 180, is_settled)
        stages["after uploads"] = relations(connection)
        for stage, start in ("deleted within the tier", 333), ("deleted beyond the tier", RECORDS):
            assert wire.delete_records(connection, "t", 0, start) == 0
            stages[stage] = relations(connection)
        stages["refusals"] = {"compacted": wire.create_topic(connection, "c", configs=SETTINGS | {"cleanup.policy": "compact"})}
    return stages


def same_offsets_as_kafka():
    with tempfile.TemporaryDirectory() as home:
        with kafka_with_tiers(f"{home}/kafka") as kafka:
            theirs = history(kafka.bootstrap)
        with Cluster(1, settings={"weir.remote.storage": f"{home}/weir", **PROMPT}) as cluster:
            ours = history(cluster.bootstrap)
    differences = [(stage, kind, ours[stage][kind], answer) for stage, row in theirs.items() for kind, answer in row.items() if ours[stage][kind] != answer]
    assert not differences, f"stage, kind, Weir, Kafka: {differences}"


def kafkas_tools():
    with tempfile.TemporaryDirectory() as home, Cluster(1, settings={"weir.remote.storage": f"{home}/store", **PROMPT}) as cluster:
        def tool(name, *arguments, **options):
            return run(java(TOOLS + name, "--bootstrap-server", cluster.bootstrap, *arguments), **options).stdout

        def alter(settings, **options):
            return tool("ConfigCommand", "--alter", "--topic", "t", "--add-config", settings, **options)

        load.create_topic(cluster, "t", 1)
        weir(cluster, "bench", "produce", "-t", "t", "-n", RECORDS, "-s", 10_000, "--batch", 20)
        alter(",".join(f"{key.replace('_', '.')}={value}" for key, value in TIERED.items()))
        weir(cluster, "bench", "produce", "-t", "t", "-n", 300, "-s", 10_000, "--batch", 20)
        wait_for("the tier", 90, lambda: offset_of(cluster, "t", EARLIEST_LOCAL) >= RECORDS / 2)
        alter("remote.log.copy.disable=true")
        weir(cluster, "produce", "t", input="pending\n")
        assert "remote.log.copy.disable=true" in tool("ConfigCommand", "--describe", "--topic", "t")
        for name, kind in ("earliest-local", EARLIEST_LOCAL), ("latest-tiered", LATEST_TIERED), ("earliest-pending-upload", EARLIEST_PENDING):
            printed = tool("GetOffsetShell", "--topic", "t", "--time", name)
            assert printed.split() == [f"t:0:{offset_of(cluster, 't', kind)}"], (name, printed)

        plan = pathlib.Path(home, "plan.json")
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "offset": 333}]}))
        assert "low_watermark: 333" in tool("DeleteRecordsCommand", "--offset-json-file", plan)
        assert load.read_all(cluster, "t", 1)[0][0][0] == 333

        assert "remote.log.delete.on.disable=true" in alter("remote.storage.enable=false", check=False)
        alter("remote.storage.enable=false,remote.log.delete.on.disable=true")
        wait_for("an empty store", 90, lambda: not objects_in(f"{home}/store"))
        assert offset_of(cluster, "t", EARLIEST) == offset_of(cluster, "t", EARLIEST_LOCAL) >= RECORDS / 2


if __name__ == "__main__":
    if not os.path.isdir(PLUGINS):
        skip("run tools/setup --all")
    main([same_offsets_as_kafka, kafkas_tools])
