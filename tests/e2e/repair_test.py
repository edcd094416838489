"""Each node in turn gets a flipped bit in a sealed segment, loses an index and loses the directory of a partition, while a producer writes
and a consumer reads everything again and again, checking each CRC. The damage is found and repaired, and nothing is lost.

    repair_test.py"""
import glob
import os
import shutil
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

from damaged_node_test import SCRUB, content, flip_bit, repairs
from harness import Cluster, main, say, wait_for
from load import Load, create_topic, full_isr, partitions_of

TOPIC, PARTITIONS = "repaired", 3


class Rereader(threading.Thread):
    """Reads the topic from its beginning until it is stopped. Each partition must count up from 0."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "broker.address.family": "v4", "group.id": "reread", "log_level": 2,
                                  "check.crcs": True, "enable.partition.eof": True, "enable.auto.commit": False})
        self.stop_asked, self.rounds, self.wrong = threading.Event(), 0, []

    def run(self):
        while not self.stop_asked.wait(0.2):
            self.consumer.assign([TopicPartition(TOPIC, p, OFFSET_BEGINNING) for p in range(PARTITIONS)])
            unfinished = set(range(PARTITIONS))
            while unfinished and not self.stop_asked.is_set():
                for m in self.consumer.consume(5000, 0.2):
                    if not m.error():
                        if m.value() != b"%d:%d" % (m.partition(), m.offset()):
                            self.wrong.append((m.partition(), m.offset(), m.value()))
                    elif m.error().code() == KafkaError._PARTITION_EOF:
                        unfinished.discard(m.partition())
                    elif m.error().code() == KafkaError._BAD_MSG:  # the client's own check of the CRC
                        self.wrong.append(m.error())
            self.rounds += not unfinished
        self.consumer.close()


def directory(cluster, node, partition): return f"{cluster.dir}/data-{node}/{TOPIC}-{partition}"


def sealed_segment(cluster, node, partition):
    """The oldest one whose index has been written."""
    def find():
        indexes = sorted(glob.glob(directory(cluster, node, partition) + "/*.index"))[:-2]
        return next((index.replace(".index", ".log") for index in indexes if os.path.getsize(index) > 0), None)
    return wait_for("a sealed segment", 30, find)


def batches_on(cluster, node, partition):
    """The bytes of all segments, which replicas roll at different offsets."""
    return b"".join(map(content, sorted(glob.glob(directory(cluster, node, partition) + "/*.log"))))


def lose_index(cluster, node, partition):
    index = sealed_segment(cluster, node, partition).replace(".log", ".index")
    was = content(index)
    os.unlink(index)
    wait_for("the index again", 30, lambda: os.path.exists(index) and content(index) == was)


def rot(cluster, node, partition):
    before = repairs(cluster, node, f"{TOPIC}-{partition}")
    flip_bit(sealed_segment(cluster, node, partition), 70)  # in the first record
    wait_for("the repair", 30, lambda: repairs(cluster, node, f"{TOPIC}-{partition}") > before)


def lose_directory(cluster, node, partition):
    copying = f"{TOPIC}-{partition}: the local log was damaged; copying"
    before = cluster.log_of(node).count(copying)
    shutil.move(directory(cluster, node, partition), f"{cluster.dir}/lost-{node}")
    wait_for("the copy", 30, lambda: cluster.log_of(node).count(copying) > before)
    wait_for("the node in the ISR", 30, lambda: node in partitions_of(cluster, TOPIC, [node])[partition]["isr"])


def test_damage_on_each_node_in_turn():
    with Cluster(3, settings=SCRUB) as cluster:
        create_topic(cluster, TOPIC, PARTITIONS, segment_ms=1000)
        reader = Rereader(cluster)
        with Load(cluster, TOPIC, PARTITIONS, rate=900) as load:
            reader.start()
            for node in (1, 2, 3):
                # The readers of a leader come across the damage, too; that of a follower is left to the scrubber.
                rows = partitions_of(cluster, TOPIC)
                partition = next((p for p, row in rows.items() if row["leader"] == node), 0)
                for damage in (lose_index, rot, lose_directory):
                    began = time.monotonic()
                    damage(cluster, node, partition)
                    load.next_ack(time.monotonic(), range(PARTITIONS), 30)
                    full_isr(cluster, TOPIC, PARTITIONS)
                    say(f"node {node}, {damage.__name__.replace('_', ' ')}: repaired after {time.monotonic() - began:.1f} s")
            load.finish()
        reader.stop_asked.set()
        reader.join(30)
        assert reader.rounds > 0 and not reader.wrong, (reader.rounds, reader.wrong[:3])
        load.verify()
        for partition in range(PARTITIONS):
            def same():
                first, second, third = (batches_on(cluster, node, partition) for node in (1, 2, 3))
                return first and first == second == third
            wait_for(f"equal files of partition {partition}", 30, same, 0.5)


if __name__ == "__main__":
    main([test_damage_on_each_node_in_turn])
