"""Kafka Connect with its internal topics on Weir, and MirrorMaker 2 between Weir and Apache Kafka.

    connect_test.py [-k connect|mirror]"""
import contextlib
import json
import os
import subprocess
import urllib.request

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient

from clients_test import java
from harness import CACHE, NODES, Cluster, free_base, main, say, wait_for
from load import committed_reader, create_topic
from real_kafka import RealKafka

STRINGS = "org.apache.kafka.connect.storage.StringConverter"
STORES = "config", "offset", "status"
WORKER = {"plugin.discovery": "service_load", "offset.storage.partitions": 1, "status.storage.partitions": 1,
          "offset.flush.interval.ms": 200, "scheduled.rebalance.max.delay.ms": 0}


@contextlib.contextmanager
def worker(directory, main_class, settings, *arguments):
    """A JVM that is killed with SIGKILL at the end."""
    properties = os.path.join(directory, "worker.properties")
    with open(properties, "w") as f:
        f.writelines(f"{key}={value}\n" for key, value in settings.items())
    with open(os.path.join(directory, "worker.log"), "a") as log:
        process = subprocess.Popen(java("org.apache.kafka.connect." + main_class, properties, *arguments, jars=f"{CACHE}/connect-jars"), stdout=log, stderr=log)
    try:
        yield
    finally:
        process.kill()
        process.wait()


class Reader:
    """The committed values of a topic's first partition."""

    def __init__(self, bootstrap, topic):
        self.topic, self.values = topic, []
        admin = AdminClient({"bootstrap.servers": bootstrap})
        wait_for(f"topic {topic}", 120, lambda: topic in admin.list_topics(timeout=30).topics)
        self.consumer = committed_reader(bootstrap, [topic], 1)

    def expect(self, values):
        def read():
            self.values += [m.value().decode() for m in self.consumer.consume(10_000, 0.1) if not m.error()]
            assert self.values == values[:len(self.values)], f"{self.topic} has a record twice, or lacks one"
            return len(self.values) == len(values)
        wait_for(f"{len(values)} records in {self.topic}", 120, read, 0)


def put_connector(port, name, config):
    def put():
        request = urllib.request.Request(f"http://127.0.0.1:{port}/connectors/{name}/config", json.dumps(config).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        with contextlib.suppress(OSError):  # the worker is starting or rebalancing
            return urllib.request.urlopen(request, timeout=60).read()
    wait_for(f"connector {name}", 120, put, 0.3)


def connect_test():
    """A file goes through an exactly-once source and a sink, while a node and then the worker are killed."""
    with Cluster(NODES or 3, settings={"group.initial.rebalance.delay.ms": 0}) as cluster:
        create_topic(cluster, "lines", 1)
        source, sink, port, lines = os.path.join(cluster.dir, "in.txt"), os.path.join(cluster.dir, "out.txt"), free_base(), []
        settings = {**WORKER, "bootstrap.servers": cluster.bootstrap, "group.id": "connect", "listeners": f"http://127.0.0.1:{port}",
                    "key.converter": STRINGS, "value.converter": STRINGS, "exactly.once.source.support": "enabled",
                    "session.timeout.ms": 6000, "heartbeat.interval.ms": 500, "consumer.isolation.level": "read_committed",
                    "consumer.group.instance.id": "sink", **{f"{kind}.storage.topic": "connect-" + kind for kind in STORES},
                    **{f"{kind}.storage.replication.factor": cluster.n for kind in STORES}}

        def write():
            more = [f"line {n}" for n in range(len(lines), len(lines) + 5000)]
            with open(source, "a") as f:
                f.write("\n".join(more) + "\n")
            lines.extend(more)

        def sunk():
            with open(sink) as f:
                return set(f.read().splitlines()) >= set(lines)

        reader = Reader(cluster.bootstrap, "lines")
        write()
        with worker(cluster.dir, "cli.ConnectDistributed", settings):
            # Commits go by time. With one right after another, a starved Java producer may send EndTxn before the transaction's
            # first batch, which is a fatal INVALID_TXN_STATE on Kafka, too.
            put_connector(port, "source", {"connector.class": "FileStreamSource", "file": source, "topic": "lines", "batch.size": 100,
                                           "exactly.once.support": "required", "transaction.boundary": "interval"})
            put_connector(port, "sink", {"connector.class": "FileStreamSink", "file": sink, "topics": "lines"})
            reader.expect(lines)
            write()
            cluster.lose_one()
            reader.expect(lines)
            write()
        write()
        with worker(cluster.dir, "cli.ConnectDistributed", settings):
            reader.expect(lines)
            wait_for("the sink's file", 120, lambda: os.path.exists(sink) and sunk(), 0.2)
        say(f"{len(lines)} lines, each in the topic once")


def mirror_maker_test():
    """Each side's topic appears on the other, with its records in order."""
    settings = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1}
    with Cluster(NODES or 1, settings=settings) as weir, RealKafka(settings) as kafka:
        sides, values = {"weir": weir, "kafka": kafka}, [str(n) for n in range(10_000)]
        for name, side in sides.items():
            producer = Producer({"bootstrap.servers": side.bootstrap, "enable.idempotence": True})
            for value in values:
                producer.produce("from-" + name, value, partition=0)
            assert producer.flush(60) == 0
        internal = ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "offset.storage.", "status.storage.", "config.storage.")
        mirror = {**WORKER, "clusters": "weir,kafka", "weir->kafka.enabled": "true", "kafka->weir.enabled": "true", "topics": "from-.*",
                  **{f"{name}.bootstrap.servers": side.bootstrap for name, side in sides.items()},
                  **{prefix + "replication.factor": 1 for prefix in internal}}
        with worker(weir.dir, "mirror.MirrorMaker", mirror):
            Reader(kafka.bootstrap, "weir.from-weir").expect(values)
            Reader(weir.bootstrap, "kafka.from-kafka").expect(values)


if __name__ == "__main__":
    main([connect_test, mirror_maker_test])
