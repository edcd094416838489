"""A service's fault costs at most one restart of one node. Faults are injected into `weir-lab` under an acks=all load.

  containment_test.py [-k faults|safe_mode]
"""
import itertools
import json
import os
import subprocess
import tempfile
import threading
import urllib.error
import urllib.parse
from contextlib import contextmanager
from pathlib import Path

import harness
from confluent_kafka import Producer
from harness import Cluster, get, gone, main, port_open, run, say, wait_for

harness.WEIR = LAB = str(Path(harness.WEIR).with_name("weir-lab"))
# What the reason says, and whether a node has to exit.
FAULTS = {"throw": ("an injected fault", False), "alloc": ("out of memory", False),
          "segv": ("crashed the node", True), "loop": ("weir.service.step.max.ms", True)}
NUMBERS = itertools.count()


def weir(cluster, *args, check=True):
    return run([LAB, *args, "-b", cluster.bootstrap], check=check).stdout


def copy_of(topic):
    return (f"CREATE TABLE a (n BIGINT) WITH ('connector' = 'kafka', 'topic' = '{topic}', 'format' = 'json');"
            f"CREATE TABLE b WITH ('topic' = '{topic}-copy') LIKE a; INSERT INTO b SELECT n FROM a;")


def status(cluster, job):
    return json.loads(weir(cluster, "job", "show", job, "--json"))["status"] or {}


def partitions(cluster, topic):
    return json.loads(weir(cluster, "topic", "describe", topic, "--json"))[0]["partitions"]


def select(cluster):
    """The response to a query on node 1, also if it is an error."""
    try:
        return get(cluster, 1, "/v1/query?sql=" + urllib.parse.quote("SELECT 1 AS one"))
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.read().decode()}"


class Job:
    """A kind of subject has its `name`, is made to work by reason(), and works again after recover()."""
    suffix = ""

    def __init__(self, cluster):
        self.cluster = cluster
        host = partitions(cluster, "__weir_jobs")[0]["leader"]
        for number in NUMBERS:
            self.job = f"victim-{number:03}"
            weir(cluster, "topic", "create", self.job, "-p", 1, "-r", 3)
            if partitions(cluster, self.job)[0]["leader"] not in (host, -1):
                break
        weir(cluster, "sql", "--name", self.job, "-e", copy_of(self.job))
        self.name = f"job {self.job}{self.suffix}"

    def reason(self):
        return status(self.cluster, self.job).get("error")

    def recover(self):
        assert status(self.cluster, self.job)["state"] == "failed"
        assert "is running" in weir(self.cluster, "job", "resume", self.job)
        weir(self.cluster, "job", "drop", self.job, "--yes")


class Scan(Job):
    """The leader of the job's input decodes its records, if there are many."""
    suffix = " (scan)"

    def reason(self):
        if reason := super().reason():
            return reason
        run([LAB, "produce", self.job, "-b", self.cluster.bootstrap], input='{"n":1000000000000000000}\n' * 4000, check=False)
        return None


class Query:
    name = "query"

    def __init__(self, cluster):
        self.cluster = cluster

    def reason(self):
        return select(self.cluster)

    def recover(self):
        assert '"one":1' in select(self.cluster)


SUBJECTS = [Job, Scan, Query]


@contextmanager
def load(cluster, acknowledged):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 0,
                         "reconnect.backoff.max.ms": 300})
    stop = threading.Event()

    def send():
        for n in itertools.count():
            if stop.wait(0.02):
                break
            producer.produce("load", json.dumps({"n": n}), on_delivery=lambda error, _, n=n: error or acknowledged.append(n))
            producer.poll(0)

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    assert producer.flush(60) == 0


def inject(cluster, file, fault, subject, acknowledged):
    said, exits = FAULTS[fault]
    pids = dict(cluster.known)

    def ended():
        return [node for node, pid in cluster.known.items() if gone(pid)]

    def others_continue():
        sent = len(acknowledged) + 5
        wait_for("the load and the other job", 60, lambda: (status(cluster, "other").get("rows_in") or 0) > sent, 0.5)

    file.write_text(f"{fault} {subject.name}\n")
    reason = wait_for(f"the failure of {subject.name}", 60, subject.reason, 0.5)
    assert said in reason, reason
    if exits:
        [node] = wait_for("a node to exit", 30, ended)
        assert f"{subject.name} has failed" in cluster.log_of(node)
        others_continue()
        run([LAB, "topic", "create", f"quorum-{next(NUMBERS)}", "-p", 1, "-r", 2, "-b", cluster.bootstrap])
        cluster.start(node)  # while the fault is still there
        wait_for("all replicas", 90, lambda: all(len(p["isr"]) == 3 for t in ("load", "__weir_jobs") for p in partitions(cluster, t)), 0.5)
    others_continue()
    assert not ended()
    assert sum(pids[node] != pid for node, pid in cluster.known.items()) == exits
    file.write_text("")
    subject.recover()


def faults():
    """The culprit is named, no acknowledged record is lost, the quorum holds and the other job continues."""
    acknowledged = []
    with tempfile.TemporaryDirectory() as home:
        file = Path(home, "faults")
        os.environ["WEIR_FAULTS"] = str(file)
        with Cluster(3, settings={"weir.service.step.max.ms": 4000}) as cluster:
            weir(cluster, "topic", "create", "load", "-p", 3, "-r", 3)
            weir(cluster, "sql", "--name", "other", "-e", copy_of("load"))
            with load(cluster, acknowledged):
                for kind, fault in itertools.product(SUBJECTS, FAULTS):
                    say(kind.__name__, fault)
                    inject(cluster, file, fault, kind(cluster), acknowledged)

            def numbers(topic):
                return sorted(json.loads(line)["n"] for line in weir(cluster, "consume", topic, "-e").splitlines())

            assert numbers("load") == sorted(acknowledged)
            wait_for("each row once", 60, lambda: numbers("load-copy") == sorted(acknowledged), 0.5)


def safe_mode():
    """Jobs are listed as stopped, can be paused and dropped, and continue after a normal start."""
    with Cluster(1) as cluster:
        weir(cluster, "topic", "create", "in")
        for job in ("dropped", "kept", "paused"):
            weir(cluster, "sql", "--name", job, "-e", copy_of("in"))
        cluster.kill(1)
        with subprocess.Popen([LAB, "server", f"{cluster.dir}/node-1.properties", "--safe-mode"], stdout=subprocess.DEVNULL) as node:
            try:
                wait_for("the node", 60, lambda: port_open(cluster.port(1)))
                assert weir(cluster, "job", "ls").count("stopped by safe mode") == 3
                assert [(job["state"], job["plan"]) for job in json.loads(get(cluster, 1, "/v1/jobs"))["jobs"]] == [("stopped", [])] * 3
                assert 'weir_job_waiting{job="kept",waiting_for="node 1 to leave safe mode"} 1' in get(cluster, 1, "/metrics")
                assert "is paused" in weir(cluster, "job", "pause", "paused")
                weir(cluster, "job", "drop", "dropped", "--yes")
                assert "safe mode" in weir(cluster, "sql", "--detach", "-e", copy_of("in"), check=False)
                assert "safe mode" in weir(cluster, "job", "resume", "paused", check=False)
                assert select(cluster).startswith("503")
            finally:
                node.terminate()
        cluster.start(1)
        wait_for("the job", 60, lambda: status(cluster, "kept")["state"] == "running", 0.2)
        assert {job["name"]: job["state"] for job in json.loads(weir(cluster, "job", "ls", "--json"))} == {"kept": "running", "paused": "paused"}


if __name__ == "__main__":
    main([faults, safe_mode])
