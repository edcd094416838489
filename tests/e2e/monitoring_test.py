"""The figures of `weir monitor init` over known requests: each counted once, percentiles and rates that are right, history that outlives the node.

  monitoring_test.py [-k once|percentiles|throughput|past_alerts|wrong_clocks|trends|limits|alerts|history]
"""
import collections
import json
import math
import os
import random
import time
import urllib.error
import urllib.parse
import urllib.request

from confluent_kafka import Producer

from harness import ROOT, WEIR, Cluster, main, run, wait_for

MINUTES = 5
SERVICES = {"api": 40, "batch": 4000}  # median response times, ms


def requests():
    """[(service, milliseconds after the first minute, response time, status)], from a fixed seed."""
    rng = random.Random(7)
    out = []
    for minute in range(MINUTES):
        for service, median in SERVICES.items():
            for _ in range(rng.randrange(100, 300)):
                out.append((service, minute * 60_000 + rng.randrange(60_000), round(median * math.exp(rng.gauss(0, 0.7)), 3), 500 if rng.random() < 0.1 else 200))
    return out


def quantile(values, q):
    """Interpolated between neighbours, as Flink and NumPy have it."""
    values = sorted(values)
    at = q * (len(values) - 1)
    low = math.floor(at)
    return values[low] + (values[min(low + 1, len(values) - 1)] - values[low]) * (at - low)


class Monitored:
    """A node with the ready job and its results for requests(): half of them were there before the job."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.start = (int(time.time()) // 60 - MINUTES - 3) * 60_000
        self.requests = requests()
        half = len(self.requests) // 2
        run([WEIR, "topic", "create", "metrics", "-p", 3, "-b", cluster.bootstrap])
        self.send(self.requests[:half])
        self.init()
        self.send(self.requests[half:])
        # The next minutes, whose records close the windows.
        self.send([("none", (MINUTES + 5) * 60_000 + 10_000, 1, 200)] * 30)
        self.end = self.start / 1000 + MINUTES * 60
        for table in ("metrics_1m", "metrics_5m"):  # and not those of earlier minutes
            wait_for(f"the last rows of {table}", 60, lambda: len(self.values(f"last_over_time({table}_error_rate[1s])")) == len(SERVICES))  # noqa: B023

    def init(self):
        return run([WEIR, "monitor", "init", "--to", self.cluster.dir + "/monitoring", "-b", self.cluster.bootstrap]).stdout

    def send(self, some):
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "linger.ms": 20})
        for i, (service, at, value, status) in enumerate(some):
            record = {"service": service, "metric": "call", "value": value, "timestamp": (self.start + at) / 1000, "status": status}
            producer.produce("metrics", json.dumps(record), partition=i % 3)
        assert producer.flush(30) == 0

    def get(self, path, **parameters):
        with urllib.request.urlopen(f"{self.cluster.http(1)}{path}?{urllib.parse.urlencode(parameters)}", timeout=10) as reply:
            return json.loads(reply.read())

    def values(self, query, at=None):
        """{service: value} at the end of the last minute, or of another one."""
        result = self.get("/v1/query", query=query, time=at or self.end)["result"]
        return {s["metric"]["service"]: float(s["value"][1]) for s in result if s["metric"].get("service") in SERVICES}


def once():
    """Each request counts once, whether it was there before the job or came later."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        for service in SERVICES:
            mine = [r for r in m.requests if r[0] == service]
            total = m.values(f"sum by (service) (sum_over_time(metrics_1m_request_count[{MINUTES}m]))")[service]
            assert total == len(mine) == m.values("metrics_5m_request_count")[service], (service, total, len(mine))
            errors = sum(r[3] == 500 for r in mine)
            assert m.values("metrics_5m_error_count")[service] == errors
            assert m.values("metrics_5m_success_count")[service] == len(mine) - errors
            assert abs(m.values("metrics_5m_error_rate")[service] - errors / len(mine)) < 1e-12
        assert "runs already" in m.init()


def percentiles():
    """A percentile of five minutes in three partitions is that of all their values, at most 1.1 % off."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        for minute in range(MINUTES):
            for service in SERVICES:
                exact = quantile([v for s, at, v, _ in m.requests if s == service and at // 60_000 == minute], 0.95)
                got = m.values("metrics_1m_p95_response_time", m.start / 1000 + (minute + 1) * 60)[service]
                assert abs(got / exact - 1) < 0.011, (service, minute, got, exact)
        for service in SERVICES:
            exact = quantile([v for s, _, v, _ in m.requests if s == service], 0.95)
            assert abs(m.values("metrics_5m_p95_response_time")[service] / exact - 1) < 0.011


def throughput():
    """The throughput of a window is its count divided by its own length."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        for table, seconds in (("metrics_1m", 60), ("metrics_5m", 300)):
            counts = m.values(f"{table}_request_count")
            for service, got in m.values(f"{table}_throughput").items():
                assert abs(got - counts[service] / seconds) < 1e-9, (table, service, got)


def past_alerts():
    """Rules on the results of a job can be tested before they are in force, on a node and from the command line."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        rules = "groups: [{name: g, interval: 10s, rules: [{alert: Used, expr: 'metrics_1m_request_count{service=~\"%s\"} > 0'}]}]" % "|".join(SERVICES)
        with open(os.path.join(cluster.dir, "past.yml"), "w") as f:
            f.write(rules)
        listed = run([WEIR, "alert", "test", f.name, "--over", "1h", "-b", cluster.bootstrap]).stdout
        send = urllib.request.Request(cluster.http(1) + "/v1/alerts/test/3600", rules.encode(), {"Content-Type": "application/yaml"})
        with urllib.request.urlopen(send, timeout=30) as reply:
            found = json.loads(reply.read())["alerts"]
        assert {a["labels"]["service"] for a in found} == set(SERVICES), (m.start, found)
        assert listed.startswith(f"{len(found)} alerts within") and listed.count("Used") == len(found), (listed, found)
        with open(f.name, "w") as wrong:
            wrong.write(rules.replace("metrics_1m_request_count", "request_count"))
        listed = run([WEIR, "alert", "test", f.name, "--over", "1h", "-b", cluster.bootstrap]).stdout
        assert "`Used` cannot fire: there is no metric `request_count`; did you mean `metrics_1m_request_count` or" in listed, listed


def wrong_clocks():
    """In the example's script, a request from the future or without a time costs no other request."""
    with Cluster(1) as cluster:
        run([WEIR, "topic", "create", "requests", "-p", 1, "-b", cluster.bootstrap])
        run([WEIR, "sql", "-f", os.path.join(ROOT, "examples/monitoring.sql"), "--var", f"BOOTSTRAP={cluster.bootstrap}", "-b", cluster.bootstrap])
        start = (int(time.time()) // 60 - 1) * 60_000
        producer = Producer({"bootstrap.servers": cluster.bootstrap})
        for second, ts in enumerate([start, start + 86_400_000, start * 1_000_000, None, start + 4000, start + 5000, start + 9000]):
            producer.produce("requests", json.dumps({"ts": ts, "service": "api", "status": 200, "duration_ms": 1}), timestamp=start + second * 1500)
        assert producer.flush(30) == 0

        def counted():
            return sum(json.loads(row)["requests"] for row in run([WEIR, "consume", "service_metrics", "-e", "-b", cluster.bootstrap]).stdout.splitlines())
        wait_for("all but the last request", 30, lambda: counted() == 6, 0.3)


def trends():
    """The dashboard's document has trends from the first window on, at most ten values, and after a restart as well."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        name = "metrics_1m.api.call.request_count"

        def document():
            try:
                got = m.get("/v1/dashboard")
            except urllib.error.URLError:  # the node is starting
                return None
            return got if len(got["trends"].get(name, [])) == MINUTES else None
        before = wait_for("the trends", 20, document)
        assert before["current_metrics"][name] == before["trends"][name][-1]["value"] and before["alerts"] == []
        assert all(1 <= len(values) <= 10 for values in before["trends"].values())
        history = m.get("/v1/query", query="metrics_1m_request_count", start=m.start / 1000, end=m.end, step=60)
        cluster.kill(1)
        cluster.start(1)
        assert wait_for("the trends after a restart", 30, document)["trends"][name] == before["trends"][name]
        wait_for("the history after a restart", 30, lambda: m.get(
            "/v1/query", query="metrics_1m_request_count", start=m.start / 1000, end=m.end, step=60) == history)


def limits():
    """Each service can have a limit of its own: what is slow for one is usual for another."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)
        records = [{"name": "slow_ms", "labels": {"service": s}, "value": v, "timestamp": int(m.end * 1000)} for s, v in (("api", 50), ("batch", 60_000))]
        send = urllib.request.Request(cluster.http(1) + "/v1/metrics", json.dumps(records).encode(), {"Content-Type": "application/json"})
        urllib.request.urlopen(send, timeout=10).close()
        wait_for("the limits", 10, lambda: len(m.values("slow_ms")) == 2)
        assert set(m.values("metrics_5m_p95_response_time > on (service) group_left () slow_ms")) == {"api"}


def alerts():
    """What holds for many evaluations is one alert, and it ends."""
    with Cluster(1) as cluster:
        def post(path, kind, body):
            send = urllib.request.Request(cluster.http(1) + path, body.encode(), {"Content-Type": kind})
            urllib.request.urlopen(send, timeout=10).close()

        def latest(length):
            """The alerts of the dashboard while the queue has this length."""
            post("/v1/metrics", "application/json", json.dumps({"name": "queue_length", "labels": {"queue": "mail"}, "value": length}))
            with urllib.request.urlopen(cluster.http(1) + "/v1/dashboard", timeout=10) as reply:
                return json.loads(reply.read())["alerts"]
        post("/v1/alerts/rules?file=queues", "application/yaml", """
            groups:
            - name: queues
              interval: 1s
              rules:
              - alert: QueueLong
                expr: queue_length > 5
                labels: {severity: critical}
                annotations: {summary: "{{ $labels.queue }} has {{ $value }} entries"}
            """)
        [first] = wait_for("the alert", 30, lambda: latest(9))
        assert (first["metric"], first["severity"], first["message"]) == ("QueueLong", "critical", "mail has 9 entries"), first
        for _ in range(12):  # evaluations come every second
            [again] = latest(10)
            assert again["id"] == first["id"] and again["timestamp"] == first["timestamp"] and not again["resolved"], (first, again)
            time.sleep(0.25)
        [last] = wait_for("its end", 30, lambda: [a for a in latest(1) if a["resolved"]])
        assert last["id"] == first["id"], (first, last)


def history():
    """SQL over HTTP counts what the topics hold. What it cannot do is left to `weir sql`."""
    with Cluster(1) as cluster:
        m = Monitored(cluster)

        def refused(text):
            try:
                m.get("/v1/query", sql=text)
            except urllib.error.HTTPError as e:
                return e.code, json.loads(e.read())["error"]["message"]
            raise AssertionError(f"{text} was not refused")
        counts = m.get("/v1/query", sql="SELECT service, COUNT(*) AS n FROM records WHERE service <> 'none' GROUP BY service")
        assert {row["service"]: row["n"] for row in counts["rows"]} == collections.Counter(r[0] for r in m.requests), counts
        assert counts["records"] == len(m.requests) + 30 and counts["complete"], counts
        assert [c["name"] for c in counts["columns"]] == ["service", "n"]
        windows = m.get("/v1/query", sql="SELECT SUM(request_count) AS n FROM metrics_1m WHERE service <> 'none'")
        assert windows["rows"] == [{"n": len(m.requests)}], windows
        assert len(m.get("/v1/query", sql="SELECT service FROM records LIMIT 7")["rows"]) == 7
        assert m.get("/v1/query", sql="SELECT service FROM records", start=time.time() + 60)["rows"] == []
        code, why = refused("INSERT INTO metrics_1m SELECT * FROM metrics_5m")
        assert code == 422 and "`weir sql`" in why, why
        code, why = refused("SELECT a.service FROM records a JOIN records b ON a.service = b.service")
        assert code == 422 and "`weir sql`" in why, why
        code, why = refused("SELECT servic FROM records")
        assert code == 400 and why.startswith("1:8: ") and "`service`" in why, why


if __name__ == "__main__":
    main([once, percentiles, throughput, past_alerts, wrong_clocks, trends, limits, alerts, history])
