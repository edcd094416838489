"""Flink copies a steady input with its KafkaSource and its exactly-once KafkaSink, while its job fails once and, on three nodes, a node is killed.
A read_committed consumer must see each value exactly once."""
import os
import subprocess

from confluent_kafka import Producer

from harness import CACHE, HERE, Cluster, main, run, say, wait_for
from load import committed_reader, create_topic

INPUT, OUTPUT, PARTITIONS = "values", "copies", 3
BACKLOG_MAX = 5000  # records; without a limit, a slow machine would fall further behind with every step


class Copies:
    """Feeds the input of the Flink process and checks its output."""

    def __init__(self, cluster, flink):
        self.flink, self.written, self.missing = flink, 0, set()
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
        self.consumer = committed_reader(cluster.bootstrap, [OUTPUT], PARTITIONS)

    def write(self, value=None):
        value = value or str(self.written)
        self.producer.produce(INPUT, value, partition=self.written % PARTITIONS)
        self.producer.poll(0)
        self.written += 1
        self.missing.add(value)
        return value

    def read(self):
        assert self.flink.poll() is None, f"Flink ended with exit {self.flink.returncode}"
        for message in self.consumer.consume(10_000, 0.02):
            if not message.error():
                assert message.value().decode() in self.missing, f"{message.value()} was copied twice"
                self.missing.remove(message.value().decode())

    def advance(self, value=None):
        """Keeps writing until the next value has been copied."""
        awaited = self.write(value)

        def step():
            for _ in range(min(10, BACKLOG_MAX - len(self.missing))):
                self.write()
            self.read()
            return awaited not in self.missing
        wait_for(f"the copy of {awaited}", 120, step, 0)

    def drain(self):
        """Twice, so that a second copy of the last values would have come, too."""
        for _ in range(2):
            for _ in range(PARTITIONS):
                self.write()
            wait_for("the last copies", 120, lambda: self.read() or not self.missing, 0)


def copy_on(nodes):
    with Cluster(nodes) as cluster:
        for topic in INPUT, OUTPUT:
            create_topic(cluster, topic, PARTITIONS)
        jars, classes, log_path = f"{CACHE}/flink-jars/*", os.path.join(cluster.dir, "classes"), os.path.join(cluster.dir, "flink.log")
        run(["javac", "-proc:none", "-J-XX:TieredStopAtLevel=1", "-cp", jars, "-d", classes, f"{HERE}/flink/Copy.java"])
        with open(log_path, "w") as log:
            flink = subprocess.Popen(["java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={cluster.dir}",
                                      "-cp", f"{jars}:{classes}", "Copy", cluster.bootstrap, INPUT, OUTPUT], stdout=log, stderr=log)
        try:
            copies = Copies(cluster, flink)
            copies.advance()
            copies.advance()
            copies.advance("fail")
            assert "failing on purpose" in cluster.tail(log_path, 10**6)
            if nodes > 1:
                cluster.kill(2)
            copies.advance()
            copies.drain()
            say(f"{copies.written} values, each copied once")
        finally:
            flink.kill()
            flink.wait()


def one_node_test():
    copy_on(1)


def three_nodes_test():
    copy_on(3)


if __name__ == "__main__":
    main([one_node_test, three_nodes_test])
