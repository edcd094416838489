"""A compacted topic under load while its leader is killed: each node's log shrinks to little more than the last record of each key, and
a consumer from the beginning sees exactly those. A tombstone stays while a replica is away.

    compaction_test.py"""
import re
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

from harness import WEIR, Cluster, get, main, run, say, segment_bytes, wait_for
from load import create_topic, full_isr, partitions_of

TOPIC, KEYS, UPDATES, DELETED = "keys", 10_000, 1_000_000, 500
SEGMENT = 1 << 20


def size_on(cluster, node):
    return segment_bytes(f"{cluster.dir}/data-{node}/{TOPIC}-0")


def metric(cluster, name):
    """Its sum over all labels on node 1."""
    return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", get(cluster, 1, "/metrics"), re.M)))


def write(cluster, updates, deleted):
    failed = []
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5,
                         "queue.buffering.max.messages": 50_000})
    for n in updates:
        key = n * 7919 % KEYS  # every key comes up, in no order
        value = None if key in deleted else f"{n} ".encode() * 12
        while True:
            try:
                producer.produce(TOPIC, value, str(key), on_delivery=lambda e, m: failed.append(e) if e else None)
                break
            except BufferError:
                producer.poll(0.1)
        producer.poll(0)
    assert producer.flush(60) == 0 and not failed, failed[:3]


def read_all(cluster):
    """{key: last value} of a consumer that begins at offset 0, and how many records it saw."""
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "all", "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(TOPIC, 0, OFFSET_BEGINNING)])
    last, seen, offset = {}, 0, -1
    while True:
        message = consumer.poll(30)
        assert message is not None, "the consumer is stuck"
        if message.error():
            assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
            break
        assert message.offset() > offset, f"{message.offset()} after {offset}"
        offset, seen = message.offset(), seen + 1
        last[int(message.key())] = message.value()
    consumer.close()
    return last, seen


def compaction_test():
    """Updates of 10,000 keys, the leader killed in the middle of them."""
    with Cluster(3) as cluster:
        create_topic(cluster, TOPIC, 1, cleanup_policy="compact", segment_bytes=SEGMENT, max_compaction_lag_ms=3000, min_cleanable_dirty_ratio=0.1)
        deleted = set(range(DELETED))
        write(cluster, range(UPDATES // 2), set())
        leader = partitions_of(cluster, TOPIC)[0]["leader"]
        cluster.kill(leader)
        write(cluster, range(UPDATES // 2, UPDATES), deleted)
        cluster.start(leader)
        full_isr(cluster, TOPIC, 1)
        # An upper bound: 20 bytes a record are more than its key and header take. Waiting for anything larger could end before the last
        # pass, with half a segment of updates left.
        live = sum(len(f"{UPDATES - KEYS + i} ".encode() * 12) + 20 for i in range(KEYS))
        before = time.monotonic()
        wait_for("compact logs on all nodes", 60, lambda: all(size_on(cluster, n) <= live for n in (1, 2, 3)), 0.2)
        say(f"{live >> 10} KiB of last records are {[size_on(cluster, n) >> 10 for n in (1, 2, 3)]} KiB on the nodes, "
            f"{time.monotonic() - before:.1f} s after the last write")
        wait_for("the progress in the metrics", 20, lambda: metric(cluster, "weir_replica_compacted_offset") >= UPDATES - KEYS)
        assert metric(cluster, "weir_compaction_read_bytes_total") > metric(cluster, "weir_compaction_freed_bytes_total") > live
        assert metric(cluster, "weir_compaction_passes_total") > 0 == metric(cluster, "weir_compaction_failures_total")
        last, seen = read_all(cluster)
        assert seen < 1.5 * KEYS, f"{seen} records are left of {UPDATES}"
        assert len(last) == KEYS, f"{len(last)} keys"
        for n in range(UPDATES - KEYS, UPDATES):
            key = n * 7919 % KEYS
            assert last[key] == (None if key in deleted else f"{n} ".encode() * 12), (key, last[key])


def away_test():
    """A replica is down for longer than delete.retention.ms while a key is deleted. It returns and leads."""
    with Cluster(3) as cluster:
        create_topic(cluster, TOPIC, 1, cleanup_policy="compact", segment_ms=300, delete_retention_ms=0, min_cleanable_dirty_ratio=0)
        write(cluster, [0], set())
        away = partitions_of(cluster, TOPIC)[0]["leader"]
        cluster.kill(away)
        write(cluster, [0], {0})
        leader = partitions_of(cluster, TOPIC)[0]["leader"]

        def stirred(done):
            write(cluster, [1], set())
            return done()

        wait_for("several passes", 60, lambda: stirred(lambda: cluster.log_of(leader).count(f"{TOPIC}-0: compacted up to") >= 3), 0.3)
        assert read_all(cluster)[0][0] is None, "the tombstone stays"
        cluster.start(away)
        full_isr(cluster, TOPIC, 1)
        wait_for("the tombstone to go", 60, lambda: stirred(lambda: 0 not in read_all(cluster)[0]), 0.3)
        run([WEIR, "elect", TOPIC, "--dir", cluster.dir])
        wait_for("the first leader", 20, lambda: partitions_of(cluster, TOPIC)[0]["leader"] == away)
        assert read_all(cluster)[0].get(0) is None, "the deleted key is back"
        wait_for("the tombstone to go there, too", 60, lambda: stirred(lambda: 0 not in read_all(cluster)[0]), 0.3)


if __name__ == "__main__":
    main([compaction_test, away_test])
