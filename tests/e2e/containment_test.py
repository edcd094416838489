"""A service's fault costs at most one restart of one node. Faults are injected into `weir-lab` under an acks=all load.

  containment_test.py [-k jobs|alerts|requests|series|long_step|safe_mode]
"""
import http.client
import http.server
import itertools
import json
import os
import subprocess
import tempfile
import threading
import urllib.error
import urllib.parse
import urllib.request
from contextlib import contextmanager
from pathlib import Path

import harness
from confluent_kafka import Producer
from harness import Cluster, get, gone, main, port_open, run, say, wait_for

harness.WEIR = LAB = str(Path(harness.WEIR).with_name("weir-lab"))
# What the reason says, and whether a node has to exit.
FAULTS = {"throw": ("an injected fault", False), "alloc": ("out of memory", False),
          "segv": ("crashed", True), "loop": ("weir.service.step.max.ms", True)}
PATIENCE = 240  # services have a low priority, so on a busy machine a loop needs long for its second of CPU time
NUMBERS = itertools.count()


class Outside(http.server.BaseHTTPRequestHandler):
    """The system outside the cluster: a page with metrics, and the receiver of rows and notifications."""
    posts = []

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "7")
        self.end_headers()
        self.wfile.write(b"page 1\n")

    def do_POST(self):
        self.posts.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.do_GET()

    def log_message(self, *_):
        pass


SERVER = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Outside)
URL = f"http://127.0.0.1:{SERVER.server_port}/"


def weir(cluster, *args, check=True):
    return run([LAB, *args, "-b", cluster.bootstrap], check=check).stdout


def ended(cluster):
    return [node for node, pid in cluster.known.items() if gone(pid)]


def call(cluster, path, body=None):
    """The status and body of one request to a running node; status 0 if there is no response."""
    node = min(set(cluster.known) - set(ended(cluster)), default=1)
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(cluster.http(node) + path, data, {"Content-Type": "application/json"}), timeout=60) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except (OSError, http.client.HTTPException):
        return 0, ""


def succeed(cluster, path, body=None):
    """The body of the first response that is no error. Nodes refuse requests for a moment after a restart."""
    def attempt():
        code, text = call(cluster, path, body)
        return code // 100 == 2 and [text]

    return wait_for(path, 60, attempt, 0.2)[0]


def job(cluster, name):
    """Its status. Other nodes learn of the first one a moment after its host."""
    def statuses():
        return [shown["status"] for shown in json.loads(succeed(cluster, f"/v1/job-details?job={name}"))["jobs"] if shown["status"]]

    return wait_for(f"a status of {name}", 60, statuses, 0.1)[0]


def copy_of(topic, options=None):
    options = options or f"'connector' = 'kafka', 'topic' = '{topic}-copy', 'format' = 'json'"
    return (f"CREATE TABLE a (n BIGINT) WITH ('connector' = 'kafka', 'topic' = '{topic}', 'format' = 'json');"
            f"CREATE TABLE b (n BIGINT) WITH ({options}); INSERT INTO b SELECT n FROM a;")


class Job:
    """A kind of fault scope. It has a `name`; provoke() makes it work and returns what its user is told; recover() shows that it
    works again. If it `repeats`, a crash has to be recorded so that no other node tries it."""
    repeats, suffix, sink = True, "", None

    def __init__(self, cluster, producer):
        self.cluster, self.producer = cluster, producer

        def leader(topic):
            return json.loads(weir(cluster, "topic", "describe", topic, "--json"))[0]["partitions"][0]["leader"]

        for number in NUMBERS:
            self.job = f"victim-{number:03}"
            weir(cluster, "topic", "create", self.job, "-p", 1, "-r", 3)
            weir(cluster, "sql", "--name", self.job, "-e", copy_of(self.job, self.sink))
            if leader(self.job) not in (job(cluster, self.job)["node"], -1):
                break
            weir(cluster, "job", "drop", self.job, "--yes")
        self.name = f"job {self.job}{self.suffix}"
        self.sent = 0

    def feed(self, records=1, width=0):
        for _ in range(records):
            self.producer.produce(self.job, '{"n":1}' + " " * width)
        self.sent += records

    def provoke(self):
        if not (error := job(self.cluster, self.job).get("error")):
            self.feed()
        return error or ""

    def recover(self):
        assert job(self.cluster, self.job)["state"] == "failed"
        assert "is running" in weir(self.cluster, "job", "resume", self.job)
        wait_for("its rows", 60, lambda: job(self.cluster, self.job)["rows_in"] == self.sent, 0.2)
        weir(self.cluster, "job", "drop", self.job, "--yes")


class Scan(Job):
    """The leader of the job's input decodes its records, if there are many."""
    suffix = " (scan)"

    def feed(self):
        super().feed(1000, 100)


class Sink(Job):
    suffix, sink = " (sink)", f"'connector' = 'http', 'url' = '{URL}'"


class Rule:
    repeats, name = True, "rule Victim"

    def __init__(self, cluster, _):
        self.cluster = cluster
        self.recover()

    def provoke(self):
        return call(self.cluster, "/api/v1/rules")[1]

    def recover(self):
        mark = f"round-{next(NUMBERS)}"
        rules = [{"alert": "Victim", "expr": "vector(1)", "labels": {"mark": mark}}]
        succeed(self.cluster, "/v1/alerts/rules?file=victim", {"groups": [{"name": "g", "rules": rules}]})
        wait_for("its alert", 60, lambda: mark in call(self.cluster, "/api/v1/alerts")[1], 0.2)


class Receiver:
    repeats, name = True, "receiver victim"

    def __init__(self, cluster, _):
        self.cluster = cluster
        self.recover()

    def fire(self, send=call):
        mark = f"page-{next(NUMBERS)}-"
        send(self.cluster, "/api/v2/alerts", [{"labels": {"alertname": mark, "to": "victim"}}])
        return mark

    def provoke(self):
        self.fire()
        return call(self.cluster, "/v1/alerts")[1]

    def recover(self):
        route = {"receiver": "none", "group_by": ["..."], "group_wait": "0s", "routes": [{"receiver": "victim", "matchers": ["to=victim"]}]}
        receivers = [{"name": "none"}, {"name": "victim", "webhook_configs": [{"url": URL}]}]
        marks = []

        def notified():
            # A notification that was under way may still fail after the configuration was applied.
            if not marks or "is off until" in call(self.cluster, "/v1/alerts")[1]:
                succeed(self.cluster, "/v1/alerts/rules?file=notifications", {"route": route, "receivers": receivers})
                marks.append(self.fire(succeed))
            return any(marks[-1] in post for post in Outside.posts)

        wait_for("its notification", PATIENCE, notified, 0.1)


class Target:
    repeats, name = True, "target " + URL

    def __init__(self, cluster, _):
        self.cluster = cluster
        self.recover()

    def provoke(self):
        return call(self.cluster, "/api/v1/targets")[1]

    def recover(self):
        succeed(self.cluster, "/v1/targets/resume", {})
        wait_for("its scrape", 60, lambda: '"health":"up"' in self.provoke(), 0.2)


class Request:
    """Nothing but its sender would repeat it."""
    repeats, body = False, None

    def __init__(self, cluster, _):
        self.cluster = cluster
        self.recover()

    def provoke(self):
        return call(self.cluster, self.path, self.body)[1]

    def recover(self):
        succeed(self.cluster, self.path, self.body)


class Select(Request):
    name, path = "query", "/v1/query?sql=" + urllib.parse.quote("SELECT 1 AS one")


class Promql(Request):
    name, path = "query", "/api/v1/query?query=up"


class Push(Request):
    name, path, body = "metrics push", "/v1/metrics", {"name": "pushed", "value": 1}


class Events(Request):
    name, path, body = "events", "/v1/events/entities/one", {"events": [{"type": "added", "data": 1}]}


@contextmanager
def load(producer, acknowledged):
    stop = threading.Event()

    def send():
        for n in itertools.count():
            if stop.wait(0.02):
                break
            producer.produce("load", json.dumps({"n": n}), on_delivery=lambda error, _, n=n: acknowledged.append(error or n))
            producer.poll(0)

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    assert producer.flush(60) == 0


def inject(cluster, fault, scope, acknowledged):
    said, exits = FAULTS[fault]
    file, pids = Path(os.environ["WEIR_FAULTS"]), dict(cluster.known)
    logged = {node: len(cluster.log_of(node)) for node in pids}

    def others_continue():
        sent = len(acknowledged) + 5
        wait_for("the load and the other job", 60, lambda: (job(cluster, "other").get("rows_in") or 0) > sent, 0.2)

    def in_sync():
        succeed(cluster, "/readyz")  # before that, a node shows what it knew when it ended
        return all(len(p["isr"]) == len(p["replicas"]) for p in json.loads(succeed(cluster, "/v1/partitions"))["partitions"])

    def is_reported():
        wait_for(f"the failure of {scope.name}", PATIENCE, lambda: said in scope.provoke(), 0.3)

    file.write_text(f"{fault} {scope.name}\n")
    if scope.repeats or not exits:
        is_reported()
    else:
        scope.provoke()
    if exits:
        [node] = wait_for("a node to exit", PATIENCE, lambda: ended(cluster))
        assert any(scope.name in line and said in line for line in cluster.log_of(node)[logged[node]:].splitlines())
        weir(cluster, "topic", "create", f"quorum-{next(NUMBERS)}", "-p", 1, "-r", 2)
        others_continue()
        cluster.start(node)  # while the fault is still there
        wait_for("all replicas", 90, in_sync, 0.2)
        if scope.repeats:
            is_reported()
    others_continue()
    assert not ended(cluster)
    assert sum(pids[node] != pid for node, pid in cluster.known.items()) == exits
    file.write_text("")
    scope.recover()


def survive(*kinds):
    """The culprit is named, no acknowledged record is lost, the quorum holds, the other job continues, and the node starts again."""
    acknowledged = []
    settings = {"weir.service.step.max.ms": 1000, "weir.scrape.targets": "page=" + URL, "weir.scrape.interval.ms": 1000,
                "auto.leader.rebalance.enable": "false"}  # a loop that moves before it is noticed ends a second node
    with tempfile.TemporaryDirectory() as home:
        os.environ["WEIR_FAULTS"] = f"{home}/faults"
        with Cluster(3, settings=settings) as cluster:
            for topic in ("load", "entities"):
                weir(cluster, "topic", "create", topic, "-p", 3, "-r", 3)
            weir(cluster, "sql", "--name", "other", "-e", copy_of("load"))
            producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 0, "reconnect.backoff.max.ms": 300})
            with load(producer, acknowledged):
                for kind, fault in itertools.product(kinds, FAULTS):
                    say(kind.__name__, fault)
                    inject(cluster, fault, kind(cluster, producer), acknowledged)

            def numbers(topic):
                return sorted(json.loads(line)["n"] for line in weir(cluster, "consume", topic, "-e").splitlines())

            assert numbers("load") == sorted(acknowledged)
            wait_for("each row once", 60, lambda: numbers("load-copy") == sorted(acknowledged), 0.5)


def jobs():
    """A job, its scan on another node, and its sink."""
    survive(Job, Scan, Sink)


def alerts():
    """A rule, a receiver and a scrape target."""
    survive(Rule, Receiver, Target)


def requests():
    """Queries, metrics that are pushed, and events."""
    survive(Select, Promql, Push, Events)


def series():
    """Every node reads a batch of metrics. If it crashes them all, they exit one at a time, and skip it afterwards."""
    with tempfile.TemporaryDirectory() as home:
        os.environ["WEIR_FAULTS"] = f"{home}/faults"
        Path(home, "faults").write_text("segv metrics at offset 0 of metrics-0\n")
        with Cluster(3) as cluster:
            def produce(value):
                run([LAB, "produce", "metrics", "-b", cluster.bootstrap], input=json.dumps({"name": "kept", "value": value}))

            weir(cluster, "topic", "create", "metrics", "-p", 1, "-r", 3)
            produce(1)
            for turn in (1, 2, 3):
                assert wait_for("a node to exit", PATIENCE, lambda: ended(cluster)) == [turn]
                assert "metrics at offset 0 of metrics-0 has failed" in cluster.log_of(turn)
                if turn == 1:
                    wait_for("node 2 to say that it is unfit", 60, lambda: "crashed" in call(cluster, "/-/ready")[1], 0.2)
                    wait_for("the others to wait", 60, lambda: all("enough replicas" in cluster.log_of(node) for node in (2, 3)))
                produce(2)
                assert ended(cluster) == [turn]
                cluster.start(turn)
            wait_for("the later samples", 60, lambda: '"2"' in call(cluster, "/api/v1/query?query=kept")[1], 0.2)
            assert not ended(cluster)


def long_step():
    """A script that doubles its rows thirty times fails, as does a slow pattern that gives none, and the node stays."""
    views = "".join(f"CREATE VIEW v{n + 1} AS SELECT n FROM v{n} UNION ALL SELECT n FROM v{n};" for n in range(30))
    script = copy_of("in").replace("INSERT INTO b SELECT n FROM a", f"CREATE VIEW v0 AS SELECT n FROM a; {views} INSERT INTO b SELECT n FROM v30")
    with Cluster(1, settings={"weir.service.step.max.ms": 1000}) as cluster:
        run([LAB, "produce", "in", "-b", cluster.bootstrap], input='{"n":1}')
        weir(cluster, "sql", "--detach", "--name", "doubles", "-e", script)
        assert "weir.service.step.max.ms" in wait_for("its failure", PATIENCE, lambda: job(cluster, "doubles").get("error"), 0.2)
        run([LAB, "produce", "prices", "-b", cluster.bootstrap], input='{"n":10}\n' * 50_000)
        weir(cluster, "sql", "--detach", "--name", "averages", "-e", """
            CREATE TABLE a (n BIGINT, et AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR et AS et - INTERVAL '1' SECOND) WITH ('connector' = 'kafka',
              'topic' = 'prices', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset');
            CREATE TABLE b (n BIGINT) WITH ('connector' = 'blackhole');
            INSERT INTO b SELECT * FROM a MATCH_RECOGNIZE (ORDER BY et MEASURES B.n AS n PATTERN (A+ B) DEFINE A AS AVG(A.n) < 15)""")
        assert "weir.service.step.max.ms" in wait_for("its failure", PATIENCE, lambda: job(cluster, "averages").get("error"), 0.2)
        weir(cluster, "sql", "--name", "other", "-e", copy_of("in"))
        assert "exits" not in cluster.log_of(1)


def safe_mode():
    """Jobs are listed as stopped, can be paused and dropped, and continue after a normal start."""
    with Cluster(1, settings={"weir.scrape.targets": "page=" + URL, "weir.scrape.interval.ms": 200, "weir.metrics.interval.ms": 200}) as cluster:
        weir(cluster, "topic", "create", "in")
        for name in ("dropped", "kept", "paused"):
            weir(cluster, "sql", "--name", name, "-e", copy_of("in"))
        cluster.kill(1)
        with subprocess.Popen([LAB, "server", f"{cluster.dir}/node-1.properties", "--safe-mode"], stdout=subprocess.DEVNULL) as node:
            try:
                wait_for("the node", 60, lambda: port_open(cluster.port(1)))
                assert weir(cluster, "job", "ls").count("stopped by safe mode") == 3
                assert [(shown["state"], shown["plan"]) for shown in json.loads(get(cluster, 1, "/v1/jobs"))["jobs"]] == [("stopped", [])] * 3
                assert 'weir_job_waiting{job="kept",waiting_for="node 1 to leave safe mode"} 1' in get(cluster, 1, "/metrics")
                assert "is paused" in weir(cluster, "job", "pause", "paused")
                weir(cluster, "job", "drop", "dropped", "--yes")
                assert "safe mode" in weir(cluster, "sql", "--detach", "-e", copy_of("in"), check=False)
                assert "safe mode" in weir(cluster, "job", "resume", "paused", check=False)
                assert "Node 1 is in safe mode" in weir(cluster, "info")
                wait_for("the target to be down", 60, lambda: "is in safe mode" in succeed(cluster, "/api/v1/targets"), 0.2)
                wait_for("the metrics topic", 60, lambda: "weir_safe_mode" in weir(cluster, "consume", "__weir_metrics", "-e", check=False), 0.2)
                wait_for("the node's own metric", 60, lambda: any(
                    (r["name"], r["value"]) == ("weir_safe_mode", 1)
                    for r in map(json.loads, weir(cluster, "consume", "__weir_metrics", "-e").splitlines())), 0.2)
                for kind in (Select, Promql, Push, Events):
                    code, text = call(cluster, kind.path, kind.body)
                    assert code == 503, text
                    assert "safe mode" in text, text
            finally:
                node.terminate()
        cluster.start(1)
        wait_for("the job", 60, lambda: job(cluster, "kept")["state"] == "running", 0.2)
        assert {shown["name"]: shown["state"] for shown in json.loads(weir(cluster, "job", "ls", "--json"))} == {"kept": "running", "paused": "paused"}


if __name__ == "__main__":
    threading.Thread(target=SERVER.serve_forever, daemon=True).start()
    main([jobs, alerts, requests, series, long_step, safe_mode])
