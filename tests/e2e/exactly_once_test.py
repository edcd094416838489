"""Kafka Streams with exactly_once_v2 counts a steady input in windows while each node in turn gets kill -9, so that every coordinator and
every leader moves. Then Streams itself is killed, and has to restore its windows from their topic. A read_committed consumer must see the
counts of each word in each window as 1, 2, 3, … to the end.

    exactly_once_test.py [classic|streams]      the group protocol; `streams` is KIP-1071"""
import collections
import os
import shutil
import subprocess
import sys
import time

from confluent_kafka import Producer

from clients_test import java
from harness import HERE, NODES, Cluster, main, say, wait_for
from load import committed_reader, create_topic, full_isr

INPUT, OUTPUT, PARTITIONS, WORDS = "words", "counts", 3, 50
WINDOWS = 4  # all of them grow to the end, so that each has to be restored
BACKLOG_MAX = 1000  # records; without a limit, a slow machine would fall further behind with every step
SETTINGS = {"group.initial.rebalance.delay.ms": 0, "group.streams.initial.rebalance.delay.ms": 0,
            "group.streams.session.timeout.ms": 6000, "group.streams.min.session.timeout.ms": 6000,
            "group.streams.heartbeat.interval.ms": 1000, "group.streams.min.heartbeat.interval.ms": 1000}


class Pipeline:
    """Runs the Streams process, feeds its input and checks its output."""

    def __init__(self, cluster):
        self.cluster, self.written, self.counted = cluster, collections.Counter(), collections.Counter()
        self.windows = [(int(time.time()) - w) * 1000 for w in range(WINDOWS)]
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
        self.consumer = committed_reader(cluster.bootstrap, [OUTPUT], PARTITIONS)

    def start_streams(self):
        """Without any state on disk."""
        state = os.path.join(self.cluster.dir, "streams")
        shutil.rmtree(state, ignore_errors=True)
        command = java(f"{HERE}/java/RunningCounts.java", self.cluster.bootstrap, INPUT, OUTPUT, state, (sys.argv[1:] or ["classic"])[0])
        with open(os.path.join(self.cluster.dir, "streams.log"), "a") as log:
            self.streams = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)

    def kill_streams(self):
        self.streams.kill()
        self.streams.wait()

    def write(self):
        for n in range(WORDS):
            word, start = f"w{n // WINDOWS}", self.windows[n % WINDOWS]
            self.producer.produce(INPUT, word, partition=n % PARTITIONS, timestamp=start + n)
            self.written[f"{word}@{start}"] += 1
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
            if self.written.total() - self.counted.total() < BACKLOG_MAX:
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
    with Cluster(NODES or 3, settings=SETTINGS) as cluster:
        for topic in INPUT, OUTPUT:
            create_topic(cluster, topic, PARTITIONS)
        pipeline = Pipeline(cluster)
        pipeline.start_streams()
        try:
            for node in range(1, cluster.n + 1):
                pipeline.advance()
                cluster.kill(node)
                if cluster.n > 1:
                    pipeline.advance()
                    say(f"without node {node}: {pipeline.counted.total()} records counted")
                cluster.start(node)
                wait_in_sync(cluster)
            pipeline.advance()
            pipeline.kill_streams()
            pipeline.start_streams()
            pipeline.advance()
            pipeline.drain()
            pipeline.streams.stdin.close()
            assert pipeline.streams.wait(90) == 0
            say(f"{pipeline.counted.total()} records, each counted once")
        finally:
            pipeline.kill_streams()


if __name__ == "__main__":
    main([exactly_once_test])
