"""Kafka Streams with exactly_once_v2 counts a steady input while each node in turn gets kill -9, so that every
coordinator and every leader moves. A read_committed consumer must see each word's counts as 1, 2, 3, … to the end.

    exactly_once_test.py [classic|streams]      the group protocol; `streams` is KIP-1071"""
import collections
import os
import subprocess
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from clients_test import java
from harness import HERE, Cluster, main, say, wait_for
from load import create_topic, full_isr

INPUT, OUTPUT, PARTITIONS, WORDS = "words", "counts", 3, 50


class Pipeline:
    """Feeds the input of the Streams process and checks its output."""

    def __init__(self, cluster, streams):
        self.streams, self.written, self.counted = streams, collections.Counter(), collections.Counter()
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
        self.consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "check",
                                  "isolation.level": "read_committed", "enable.auto.commit": False})
        self.consumer.assign([TopicPartition(OUTPUT, p, OFFSET_BEGINNING) for p in range(PARTITIONS)])

    def write(self):
        for n in range(WORDS):
            self.producer.produce(INPUT, f"w{n}", partition=n % PARTITIONS)
            self.written[f"w{n}"] += 1
        self.producer.poll(0)

    def read(self):
        assert self.streams.poll() is None, f"Streams ended with exit {self.streams.returncode}"
        for message in self.consumer.consume(10_000, 0.02):
            if message.error():
                say("consumer:", message.error())
                continue
            word, count = message.key().decode(), int(message.value())
            assert count == self.counted[word] + 1, f"{word}: {count} follows {self.counted[word]}"
            self.counted[word] = count

    def advance(self):
        """Keeps writing until a record of each word that was written after this call has been counted."""
        before = dict(self.written)

        def step():
            self.write()
            self.read()
            return all(self.counted[word] > before.get(word, 0) for word in self.written)
        wait_for("new counts", 120, step, 0)

    def drain(self):
        assert self.producer.flush(60) == 0
        wait_for("the last counts", 120, lambda: self.read() or self.counted == self.written, 0)


def wait_in_sync(cluster):
    """Waits for every topic that the application uses, so that the next kill leaves two replicas of each in sync."""
    for topic in Producer({"bootstrap.servers": cluster.bootstrap}).list_topics(timeout=60).topics.values():
        full_isr(cluster, topic.topic, len(topic.partitions))


def exactly_once_test():
    with Cluster(3, settings={"group.initial.rebalance.delay.ms": 0}) as cluster:
        for topic in INPUT, OUTPUT:
            create_topic(cluster, topic, PARTITIONS)
        state = os.path.join(cluster.dir, "streams")
        command = java(f"{HERE}/java/RunningCounts.java", cluster.bootstrap, INPUT, OUTPUT, state, (sys.argv[1:] or ["classic"])[0])
        with open(os.path.join(cluster.dir, "streams.log"), "w") as log:
            streams = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        try:
            pipeline = Pipeline(cluster, streams)
            for node in 1, 2, 3:
                pipeline.advance()
                cluster.kill(node)
                pipeline.advance()
                say(f"without node {node}: {pipeline.counted.total()} records counted")
                cluster.start(node)
                wait_in_sync(cluster)
            pipeline.drain()
            streams.stdin.close()
            assert streams.wait(90) == 0
            say(f"{pipeline.counted.total()} records, each counted once")
        finally:
            streams.kill()
            streams.wait()


if __name__ == "__main__":
    main([exactly_once_test])
