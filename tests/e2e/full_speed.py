"""Producers without a throttle on three nodes, while a job reads their topic and the dashboard is open.

bench/compare/full_speed and full_speed_test.py share it. As a program, it is one librdkafka producer."""
import json
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

import harness
import websocket
import wire
from confluent_kafka import Producer
from kafka_nodes import QUICK_JVM
from load import create_topic

TOPIC = "flood"
REPORT_MS = 20  # A producer prints a line at an acknowledgement, unless it has printed one within this time.
FRANZ_GO = os.path.join(harness.CACHE, "go-bin", "franz-flood")
PROGRESS = re.compile(r"(\d+) records sent")
JOB = f"""
CREATE TABLE flood (v BYTES, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', WATERMARK FOR ts AS ts - INTERVAL '1' MINUTE) WITH (
  'connector' = 'kafka', 'topic' = '{TOPIC}', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset', 'scan.watermark.idle-timeout' = '1 s');
CREATE TABLE counts (window_end TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'counts', 'format' = 'json');
INSERT INTO counts SELECT window_end, COUNT(v) FROM TABLE(TUMBLE(TABLE flood, DESCRIPTOR(ts), INTERVAL '1' SECOND)) GROUP BY window_start, window_end;
"""


@dataclass(frozen=True)
class Shape:
    record_bytes: int
    properties: Mapping[str, Mapping[str, int]]  # by client; all others have their defaults


SHAPES = {
    "default": Shape(1000, {"java": {}, "franz-go": {}, "librdkafka": {}}),
    "1mb-batches": Shape(10_000, {"java": {"batch.size": 1_000_000, "linger.ms": 100, "buffer.memory": 128 << 20}, "franz-go": {},
                                  "librdkafka": {"batch.size": 1_000_000, "linger.ms": 100, "queue.buffering.max.kbytes": 128 << 10}}),
    "1mb-records": Shape(1_000_000, {"java": {"max.request.size": 20 << 20, "buffer.memory": 128 << 20}, "franz-go": {"batch-bytes": 1 << 20},
                                     "librdkafka": {"message.max.bytes": 20 << 20, "queue.buffering.max.kbytes": 128 << 10}}),
}


def build_franz_go() -> None:
    module = os.path.join(os.path.dirname(os.path.abspath(__file__)), "go")
    subprocess.run(["go", "build", "-buildvcs=false", "-o", FRANZ_GO, "./franz-flood"], cwd=module, check=True,
                   env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/local/go/bin"})


class Sender:
    """The process of one producer, and the times of its acknowledgements."""

    def __init__(self, cluster: Any, client: str, shape: str, records: int) -> None:
        command = [sys.executable, __file__, cluster.bootstrap, shape, records]
        properties = [f"{key}={value}" for key, value in SHAPES[shape].properties[client].items()]
        if client == "franz-go":
            command = [FRANZ_GO, "-bootstrap", cluster.bootstrap, "-topic", TOPIC, "-records", records, "-record-bytes", SHAPES[shape].record_bytes,
                       "-report-every", f"{REPORT_MS}ms", *(f"-{flag}" for flag in properties)]
        elif client == "java":
            command = cluster.kafka.java(QUICK_JVM, "org.apache.kafka.tools.ProducerPerformance", "--bootstrap-server", cluster.bootstrap,
                                         "--topic", TOPIC, "--throughput", -1, "--num-records", records, "--record-size", SHAPES[shape].record_bytes,
                                         "--reporting-interval", REPORT_MS, *(["--command-property", *properties] if properties else []))
        self.records, self.acknowledged = records, 0
        self.times: list[float] = []
        self.complaints: list[str] = []
        self.process = subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self) -> None:
        for line in self.process.stdout or ():
            if progress := PROGRESS.match(line):
                self.times.append(time.monotonic())
                is_total = "99th" in line or "in all" in line
                self.acknowledged = int(progress[1]) + (0 if is_total else self.acknowledged)
            elif len(self.complaints) < 5:
                self.complaints.append(line.rstrip())

    def end(self) -> None:
        if self.process.poll() is None:
            self.times.append(time.monotonic())  # its last pause has lasted until now
            self.process.kill()
        self.process.wait()
        self.reader.join()


class Flood:
    """Several producers that share `megabytes`. The times begin with a producer's first acknowledgement, so its start does not count."""

    def __init__(self, cluster: Any, client: str, shape: str, producers: int, megabytes: int) -> None:
        self.record_bytes = SHAPES[shape].record_bytes
        each = max(1, megabytes * 1_000_000 // self.record_bytes // producers)
        self.records = each * producers
        self.senders = [Sender(cluster, client, shape, each) for _ in range(producers)]

    def __enter__(self) -> "Flood":
        return self

    def __exit__(self, *_: object) -> None:
        for sender in self.senders:
            sender.end()
            for line in sender.complaints if sender.acknowledged < sender.records else ():
                harness.say(line)

    def wait(self, seconds: float, share: float = 2) -> None:
        """Returns when all producers have ended, that share of the records is acknowledged, or the time is over."""
        deadline = time.monotonic() + seconds
        while any(s.process.poll() is None for s in self.senders) and self.acknowledged() < share * self.records and time.monotonic() < deadline:
            time.sleep(0.02)

    def acknowledged(self) -> int:
        return sum(sender.acknowledged for sender in self.senders)

    def errors(self) -> int:
        """The records that failed, or were not acknowledged in time."""
        return self.records - self.acknowledged()

    def megabytes_a_second(self) -> float:
        times = [t for sender in self.senders for t in sender.times]
        return self.acknowledged() * self.record_bytes / 1e6 / (max(times) - min(times)) if len(times) > 1 else 0

    def longest_pause(self) -> float:
        """The most seconds between two acknowledgements of one producer. It may be up to REPORT_MS too long."""
        return max((later - earlier for sender in self.senders for earlier, later in pairwise(sender.times)), default=0)


def weir(cluster: Any, *arguments: object) -> str:
    return str(harness.run([harness.WEIR, *arguments, "-b", cluster.bootstrap]).stdout)


def view(live: Any, stop: threading.Event) -> None:
    for number, channel in enumerate(("cluster", "health", "jobs", "topics", "replication")):
        live.send(json.dumps({"op": "sub", "id": number, "channel": channel}))
    while not stop.is_set():
        message = json.loads(live.recv())
        if message["op"] == "error":
            raise RuntimeError(f"the dashboard got {message}")


@contextmanager
def watched_cluster(partitions: int, settings: Mapping[str, object] | None = None, **topic_config: object) -> Iterator[Any]:
    """Three nodes with the topic, its job, and a viewer of node 1's page Replication. It raises an error if the viewer has had one."""
    with ExitStack() as stack:
        cluster = stack.enter_context(harness.Cluster(3, settings=settings, peer="weir"))
        create_topic(cluster, TOPIC, partitions, **topic_config)
        weir(cluster, "sql", "--name", "count", "-e", JOB)
        live = websocket.create_connection(cluster.http(1).replace("http", "ws") + "/v1/live", timeout=60, skip_utf8_validation=True)
        stack.callback(live.close)
        stop = threading.Event()
        viewer = stack.enter_context(ThreadPoolExecutor(1)).submit(view, live, stop)
        stack.callback(stop.set)
        yield cluster
    viewer.result()


def records_read(cluster: Any) -> int:
    """How far the job has come."""
    status = json.loads(weir(cluster, "job", "show", "count", "--json"))["status"] or {}
    return sum(at["position"] or 0 for at in status.get("inputs", ()))


def isr_shrinks(cluster: Any) -> list[dict[str, Any]]:
    """The lines of the history. Each has the `node` that left, the `topics`, and the `count` of partitions."""
    return [event for event in json.loads(weir(cluster, "history", "--json", "-n", 10_000))["events"] if event["kind"] == "isr_shrink"]


def all_in_sync(cluster: Any) -> bool:
    """Internal topics count, too."""
    with wire.Conn(cluster.address(1)) as c:
        return all(len(p["isr"]) == len(p["replicas"]) for topic in wire.metadata(c, None)["topics"].values() for p in topic["partitions"].values())


def produce(bootstrap: str, shape: str, records: int) -> None:
    """Prints its progress as kafka-producer-perf-test does."""
    acknowledged, reported, reported_at = 0, 0, 0.0

    def delivered(error: object, _: object) -> None:
        nonlocal acknowledged, reported, reported_at
        if error:
            print(error, flush=True)
            return
        acknowledged += 1
        if (now := time.monotonic()) - reported_at >= REPORT_MS / 1000:
            print(acknowledged - reported, "records sent", flush=True)
            reported, reported_at = acknowledged, now

    # Log lines about broken connections would crowd the failed records out of the complaints.
    producer = Producer({"bootstrap.servers": bootstrap, "on_delivery": delivered, "log_level": 2, **SHAPES[shape].properties["librdkafka"]})
    producer.list_topics(TOPIC, timeout=30)
    value, queued = b"x" * SHAPES[shape].record_bytes, 0
    while queued < records:
        try:
            producer.produce(TOPIC, value)
            queued += 1
            producer.poll(0)
        except BufferError:
            producer.poll(0.1)
    producer.flush()
    print(acknowledged, "records sent in all", flush=True)


if __name__ == "__main__":
    produce(sys.argv[1], sys.argv[2], int(sys.argv[3]))
