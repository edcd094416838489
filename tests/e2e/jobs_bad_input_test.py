"""What goes wrong around a job on a real node: functions that hang or crash, a record of 100 MiB, topics that are deleted, records of another shape,
a full disk, scripts with errors. Each job gets past it or fails with a reason, and another job on the same node goes on meanwhile.

    jobs_bad_input_test.py [-k hang|crash|large|output|source|schema|disk|script]"""
import contextlib
import json
import os
import threading
import time

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from disk import disk_or_skip
from harness import ROOT, WEIR, Cluster, main, run, wait_for
from load import create_topic

SETTINGS = {"weir.functions.dir": os.path.join(ROOT, "tests/processor/functions/modules")}
TABLES = ("CREATE TABLE i (v STRING{}) WITH ('connector' = 'kafka', 'topic' = '{}', 'format' = 'json');"
          "CREATE TABLE o (v STRING) WITH ('connector' = 'kafka', 'topic' = 'out-{}', 'format' = 'json');")


class Node:
    """A node with a job that passes on the records of topic `beat`, of which there is one every 50 ms. It must do so during the whole test."""

    def __init__(self, **settings):
        self.cluster = Cluster(1, settings={**SETTINGS, **settings})
        self.over = threading.Event()
        self.beats = 0

    def __enter__(self):
        self.cluster.__enter__()
        self.producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "linger.ms": 0, "message.max.bytes": 300 << 20, "compression.type": "zstd"})
        self.admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        self.make_topic("beat")
        self.start("beat", "beat", "SELECT v FROM i")

        def beat():
            while not self.over.wait(0.05):
                self.put("beat", {"v": "x"}, flush=False)
                self.beats += 1
        self.thread = threading.Thread(target=beat)
        self.thread.start()
        return self

    def __exit__(self, kind, *how):
        try:
            if kind is None:
                self.expect_other_job()
        finally:
            self.over.set()
            self.thread.join()
            self.cluster.__exit__(kind, *how)

    def make_topic(self, name): create_topic(self.cluster, name, 1, rf=1, min_insync_replicas=1)
    def delete_topic(self, name): self.admin.delete_topics([name])[name].result(20)

    def put(self, topic, record, flush=True):
        self.producer.produce(topic, json.dumps(record).encode())
        self.producer.poll(0)
        assert not flush or self.producer.flush(60) == 0

    def start(self, name, source, query, columns="", before=""):
        """Runs a job from topic `source` to topic `out-NAME`."""
        return run([WEIR, "sql", "--bootstrap", self.cluster.bootstrap, "--name", name, "-e",
                    before + TABLES.format(columns, source, name) + f"INSERT INTO o {query};"], check=False)

    def command(self, *words, check=True): return run([WEIR, "job", *words, "--bootstrap", self.cluster.bootstrap], check=check).stdout

    def job(self, name):
        """Its status; None if there is no such job."""
        jobs = json.loads(self.command("ls", "--json"))
        jobs = jobs["jobs"] if isinstance(jobs, dict) else jobs
        return next(({"outputs": [{"acknowledged": 0}], **(j["status"] or {}), "state": j["state"]} for j in jobs if j["name"] == name), None)

    def rows(self, name): return self.job(name)["outputs"][0]["acknowledged"]

    def reaches(self, name, what, condition, seconds=20):
        try:
            wait_for(f"job {name}: {what}", seconds, lambda: condition(self.job(name)), every=0.2)
        except TimeoutError:
            print(self.command("show", name, check=False))
            raise
        return self.job(name)

    def becomes(self, name, state, seconds=20): return self.reaches(name, state, lambda job: job and job["state"] == state, seconds)
    def writes(self, name, rows, seconds=20): self.reaches(name, f"{rows} rows", lambda job: job["outputs"][0]["acknowledged"] >= rows, seconds)

    def expect_other_job(self):
        self.writes("beat", self.beats)

    def read(self, topic):
        """The values of `v` in the topic."""
        consumer = Consumer({"bootstrap.servers": self.cluster.bootstrap, "group.id": "read"})
        tp = TopicPartition(topic, 0, 0)
        consumer.assign([tp])
        _, end = consumer.get_watermark_offsets(tp, 10)
        rows = []
        while len(rows) < end:
            rows += [json.loads(m.value())["v"] for m in consumer.consume(1000, 1.0)]
        consumer.close()
        return rows


def hang():
    """A job whose function hangs can be paused and dropped at once."""
    with Node() as node:
        node.make_topic("in")
        node.start("hanging", "in", "SELECT f(v) FROM i", before="CREATE FUNCTION f AS 'faulty.hang' LANGUAGE PYTHON;")
        node.becomes("hanging", "running")
        node.put("in", {"v": "x"})
        time.sleep(0.5)
        node.expect_other_job()
        assert node.job("hanging")["state"] == "running", "the function has 10 s"
        node.command("pause", "hanging")
        node.command("resume", "hanging")
        time.sleep(0.5)
        node.command("drop", "hanging", "--yes")
        node.reaches("hanging", "dropped", lambda job: job is None)


def crash():
    """A function that crashes ends its job."""
    with Node() as node:
        node.make_topic("in")
        node.start("crashing", "in", "SELECT f(v) FROM i", before="CREATE FUNCTION f AS 'faulty.crash' LANGUAGE PYTHON;")
        node.put("in", {"v": "x"})
        error = node.becomes("crashing", "failed")["error"]
        assert error == "function `faulty.crash` was killed by a signal: Aborted", error


def large():
    """A record of 100 MiB, which compression makes small enough for the topic, is a record like others."""
    with Node() as node:
        node.make_topic("in")
        node.start("large", "in", "SELECT CAST(CHAR_LENGTH(v) AS STRING) FROM i")
        node.put("in", {"v": "x" * (100 << 20)})
        node.put("in", {"v": "small"})
        node.writes("large", 2, 60)
        assert node.read("out-large") == [str(100 << 20), "5"]


def output():
    """An output topic that is deleted is created again, with the rows since the last checkpoint."""
    with Node() as node:
        node.make_topic("in")
        node.start("writer", "in", "SELECT v FROM i")
        node.put("in", {"v": "a"})
        node.writes("writer", 1)
        node.delete_topic("out-writer")
        node.put("in", {"v": "b"})
        node.writes("writer", 2)
        assert node.read("out-writer") in (["a", "b"], ["b"])


def source():
    """A job waits for an input topic that was deleted, and reads the next one of that name."""
    with Node() as node:
        node.make_topic("in")
        node.start("reader", "in", "SELECT v FROM i")
        node.put("in", {"v": "a"})
        node.writes("reader", 1)
        # After a failure, the job could not repeat a row whose record is gone.
        node.command("pause", "reader")
        node.command("resume", "reader")
        node.delete_topic("in")
        node.reaches("reader", "waits for its input", lambda job: job["waiting_for"] == "topic `in`, which does not exist")
        node.make_topic("in")
        node.put("in", {"v": "b"})
        node.writes("reader", 2)
        assert node.read("out-reader") == ["a", "b"]


def schema():
    """Records of another shape fail the job at the first one. A changed script continues there with the old one's savepoint."""
    with Node() as node:
        node.make_topic("in")
        node.start("old", "in", "SELECT CAST(n AS STRING) FROM i", ", n INT")
        node.put("in", {"n": 1})
        node.writes("old", 1)
        node.command("pause", "old")  # takes a checkpoint
        node.command("resume", "old")
        node.put("in", {"n": {"value": 2}})
        error = node.becomes("old", "failed")["error"]
        assert error == 'in/0/1: field `n` is not a valid INT: {"value":2}', error
        node.command("savepoint", "old", "--as", "s")
        node.command("drop", "old", "--yes")
        node.start("new", "in", "SELECT CAST(n.`value` AS STRING) FROM i", ", n ROW<`value` INT>", "SET 'execution.state-recovery.path' = 's';")
        node.reaches("new", "a row", lambda job: job and job["outputs"][0]["acknowledged"] > 0)
        assert node.read("out-new") == ["2"]


def disk():
    """A job waits while the disk is full, and misses nothing."""
    with disk_or_skip(256) as small, Node(**{"log.dirs": os.path.join(small.mount_point, "data"), "weir.journal.bytes": 16 << 20}) as node:
        node.make_topic("in")
        node.start("filling", "in", "SELECT v FROM i")
        filler = os.path.join(small.mount_point, "filler")
        free = os.statvfs(small.mount_point)
        with open(filler, "wb") as f:
            os.posix_fallocate(f.fileno(), 0, free.f_bavail * free.f_frsize - (72 << 20))
        records = [f"{i} {os.urandom(50_000).hex()}" for i in range(200)]
        for record in records:
            node.put("in", {"v": record}, flush=False)
        wait_for("the disk to be full", 30, lambda: any("produces are refused" in open(f, errors="replace").read() for f in node.cluster.log_files()), every=0.2)
        time.sleep(1)
        assert node.job("filling")["state"] == "running"
        os.remove(filler)
        assert node.producer.flush(60) == 0
        node.writes("filling", len(records), 60)
        read = node.read("in")
        assert sorted(read) == sorted(records)  # the producer may change their order when it repeats some
        assert node.read("out-filling") == read


def script():
    """An error in a script has its place, and nothing is started."""
    with Node() as node:
        wrong = node.start("wrong", "beat", "SELECT w FROM i")
        assert wrong.returncode and "unknown column `w`" in wrong.stdout, wrong.stdout
        assert node.job("wrong") is None


main([hang, crash, large, output, source, schema, disk, script])
