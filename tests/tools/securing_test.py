#!/usr/bin/env python3
"""Secures three running nodes with the settings and commands that docs/operate/security.md prints, under a producer, a consumer and a job."""
import json
import os
import re
import shlex
import subprocess
import sys
import textwrap
import threading
import time

from confluent_kafka import Consumer, Producer

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e"))
from harness import ROOT, WEIR, Cluster, main, port_open, run, say, wait_for  # noqa: E402
from secured import Authority  # noqa: E402

PORTS = {"9092": 0, "9094": 3, "9095": 6, "9093": 10, "9096": 13, "8081": 20}
JOB = """CREATE TABLE orders (n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
CREATE TABLE copies (n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'copies', 'format' = 'json');
INSERT INTO copies SELECT n FROM orders;"""


def blocks(heading, language):
    with open(f"{ROOT}/docs/operate/security.md") as page:
        section = page.read().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?)^ *```", section, re.S | re.M)]


def on_loopback(text, cluster, node=1):
    """The page's text for node 1 on host1, turned into that for `node` on this machine."""
    def address(match):
        return f"127.0.0.1:{cluster.base + PORTS[match[2]] + (int(match[1]) if match[1] else node) - 1}"
    text = re.sub(r"://(host1|127\.0\.0\.1):", "://:", text).replace("/etc/weir", cluster.dir)
    return re.sub(rf"(?:host(\d))?:({'|'.join(PORTS)})\b", address, text)


class Load:
    """Writes numbers and reads them in a group, until it is closed."""

    def __init__(self, settings, first):
        self.acknowledged, self.read, self.failures, self.times = set(), set(), [], []
        self.writing = self.reading = True
        self.writer = threading.Thread(target=self.write, args=(settings, first), daemon=True)
        self.reader = threading.Thread(target=self.consume, args=(settings,), daemon=True)
        self.writer.start()
        self.reader.start()

    def write(self, settings, n):
        def delivered(error, message):
            if error:
                self.failures.append(error)
            else:
                self.acknowledged.add(json.loads(message.value())["n"])
                self.times.append(time.monotonic())
        producer = Producer({**settings, "enable.idempotence": True, "message.timeout.ms": 60_000, "log_level": 2})
        while self.writing:
            producer.produce("orders", json.dumps({"n": n}), partition=n % 3, on_delivery=delivered)
            producer.poll(0)
            time.sleep(0.02)
            n += 1
        producer.flush()

    def consume(self, settings):
        consumer = Consumer({**settings, "group.id": "billing", "auto.offset.reset": "earliest", "heartbeat.interval.ms": 500, "log_level": 2})
        consumer.subscribe(["orders"])
        while self.reading:
            message = consumer.poll(0.1)
            if message is not None and not message.error():
                self.read.add(json.loads(message.value())["n"])
        consumer.close()

    def await_progress(self):
        """Until a later record of every partition has been acknowledged and read."""
        since = max(self.acknowledged.copy(), default=-1)
        wait_for("records of every partition", 90, lambda: self.failures or len({n % 3 for n in self.acknowledged.copy() & self.read.copy() if n > since}) == 3)
        assert not self.failures, self.failures

    def stop_writing(self):
        self.writing = False
        self.writer.join()

    def close(self):
        self.stop_writing()
        self.reading = False
        self.reader.join()


def test_a_running_cluster_is_secured_node_by_node():
    opening, moving, closing = blocks("A running cluster", "properties")
    with Cluster(3, settings={"offsets.topic.num.partitions": 3}) as cluster:
        ca = Authority(cluster.dir)
        ca.issue("node", subject="/CN=weir-node")
        plain, admin = ["-b", cluster.bootstrap], ["--command-config", f"{cluster.dir}/admin.properties"]

        def roll(settings, load, way):
            for node in (1, 2, 3):
                with open(f"{cluster.dir}/node-{node}.properties", "a") as file:
                    file.write(on_loopback(settings, cluster, node))
                run([WEIR, "cluster", "stop", node, "--dir", cluster.dir])
                cluster.remember()
                run([WEIR, "cluster", "start", node, "--dir", cluster.dir])
                cluster.remember()
                run([WEIR, "health", "--wait", "90s", *way])
                load.await_progress()

        run([WEIR, "topic", "create", "orders", "copies", "-p", 3, *plain])
        run([WEIR, "sql", "--name", "copy", "-e", JOB, *plain])
        loads = [Load({"bootstrap.servers": cluster.bootstrap}, 0)]
        try:
            loads[0].await_progress()
            roll(opening, loads[0], plain)
            for command in on_loopback(blocks("A running cluster", "sh")[0], cluster).splitlines():
                run([WEIR, *shlex.split(command)[1:]], input="PASSWORD\n")
            with open(admin[1], "w") as file:
                file.write(on_loopback(blocks("Commands", "properties")[0], cluster))
            roll(moving, loads[0], plain)
            loads.append(Load({"bootstrap.servers": on_loopback("host1:9094,host2:9094,host3:9094", cluster), "security.protocol": "SASL_SSL",
                               "ssl.ca.location": ca.pem, "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "shop", "sasl.password": "PASSWORD"}, 3_000_000))
            loads[0].close()
            loads[1].await_progress()
            roll(closing, loads[1], admin)
            loads[1].stop_writing()
            acknowledged = loads[0].acknowledged | loads[1].acknowledged
            wait_for("the group has read every record", 60, lambda: acknowledged <= loads[0].read | loads[1].read.copy())
        finally:
            for load in loads:
                load.close()

        def numbers_in(topic):
            return sorted(json.loads(line)["n"] for line in subprocess.check_output([WEIR, "consume", topic, "-e", *admin], timeout=60).splitlines())
        assert not loads[0].failures + loads[1].failures
        assert numbers_in("orders") == sorted(acknowledged)
        wait_for("the job has copied each record once", 60, lambda: numbers_in("copies") == sorted(acknowledged), every=0.5)
        assert not any(port_open(cluster.base + first + i) for first in (PORTS["9092"], PORTS["9093"]) for i in range(3))
        assert "denied to" not in "".join(map(cluster.log_of, (1, 2, 3)))
        times = sorted(loads[0].times + loads[1].times)
        say(f"{len(acknowledged)} records; the longest time without an acknowledgement was {max(b - a for a, b in zip(times, times[1:], strict=False)):.2f} s")

        # The steps end at the settings of a new cluster.
        with open(f"{cluster.dir}/node-1.properties") as file:
            reached = dict(line.split("=", 1) for line in file.read().splitlines())
        wanted = dict(line.split("=", 1) for line in on_loopback(blocks("A new cluster", "properties")[0], cluster).splitlines())
        assert {key for key in wanted if reached.get(key) != wanted[key]} == {"log.dirs", "listener.security.protocol.map"}


if __name__ == "__main__":
    main([test_a_running_cluster_is_secured_node_by_node])
