"""A table on Kafka Streams, whose internal topics rely on compaction and on deleted records: it counts right, and after its state on disk is lost,
it goes on from the compacted topic.

    streams_test.py"""
import collections
import glob
import os
import shutil

from confluent_kafka import Producer

from clients_test import java
from harness import HERE, Cluster, main, run, say
from load import create_topic

TOPIC, APPLICATION, VALUES, RECORDS = "words", "counts", 2_000, 60_000


def write(cluster, first):
    """RECORDS records, numbered from `first` on. Returns how often each value is among all up to the last."""
    failed = []
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5})
    for n in range(first, first + RECORDS):
        producer.produce(TOPIC, word(n), on_delivery=lambda e, m: failed.append(e) if e else None)
        producer.poll(0)
    assert producer.flush(60) == 0 and not failed, failed[:3]
    return collections.Counter(word(n) for n in range(first + RECORDS))


def word(n):
    return f"w{n * n % VALUES}"


def count(cluster, state, total):
    out = run(java(f"{HERE}/java/Counts.java", cluster.bootstrap, TOPIC, APPLICATION, state, total), timeout=150).stdout
    return {key: int(n) for key, n in (line.split() for line in out.splitlines() if line.startswith("w"))}


def streams_test():
    with Cluster(3) as cluster:
        create_topic(cluster, TOPIC, 4)
        state = os.path.join(cluster.dir, "streams")
        expected = write(cluster, 0)
        assert count(cluster, state, RECORDS) == expected
        shutil.rmtree(state)
        expected = write(cluster, RECORDS)
        assert count(cluster, state, 2 * RECORDS) == expected, "the table did not go on where its topic ended"


if __name__ == "__main__":
    main([streams_test])
