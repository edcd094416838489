"""Metrics on their way to the topics: those of the nodes, and those that programs send or offer. Prometheus itself is among them.

  metrics_test.py [-k own|records|hostile|collected|prometheus]
"""
import http.server
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

import snappy
from confluent_kafka import Consumer

from harness import ROOT, Cluster, free_base, main, memory_mib, say, wait_for

sys.path.append(os.path.join(ROOT, "tests/promql"))
from compare_test import varint, write_request  # noqa: E402

SETTINGS = {"weir.metrics.interval.ms": "1000"}


class Records:
    """The records of a topic, as they arrive: {(name, labels): (value, timestamp)}."""

    def __init__(self, cluster, topic):
        self.consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "reader-" + topic, "auto.offset.reset": "earliest",
                                  "topic.metadata.refresh.interval.ms": 500, "allow.auto.create.topics": False})
        self.consumer.subscribe([topic])
        self.newest = {}

    def find(self, name, **labels):
        """The newest record of each series with this name and these labels."""
        for message in self.consumer.consume(1000, 0.2):
            if not message.error():
                record = json.loads(message.value())
                self.newest[record["name"], json.dumps(record.get("labels", {}), sort_keys=True)] = record
        return [r for (n, _), r in self.newest.items() if n == name and labels.items() <= r.get("labels", {}).items()]


def post(cluster, path, body, content_type="application/json", **headers):
    request = urllib.request.Request(cluster.http(1) + path, body, {"Content-Type": content_type, **headers})
    try:
        with urllib.request.urlopen(request, timeout=20) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def get(cluster, path, node=1):
    with urllib.request.urlopen(cluster.http(node) + path, timeout=60) as reply:
        return reply.read()


def own():
    """Every node writes its metrics, with its id, and promtool finds no fault with them."""
    with Cluster(3, settings=SETTINGS) as cluster:
        records = Records(cluster, "__weir_metrics")
        wait_for("the metrics of all nodes", 30, lambda: len(records.find("weir_build_info")) == 3)
        assert sorted(r["labels"]["node"] for r in records.find("weir_build_info")) == ["1", "2", "3"]
        first = records.find("process_cpu_seconds_total", node="2")[0]["timestamp"]
        wait_for("later ones", 30, lambda: records.find("process_cpu_seconds_total", node="2")[0]["timestamp"] > first)
        wait_for("the controller among them", 30, lambda: sum(r["value"] for r in records.find("weir_controller_active")) == 1)
        records.consumer.close()
        for node in 1, 2, 3:
            checked = subprocess.run(["promtool", "check", "metrics"], input=get(cluster, "/metrics", node), capture_output=True, timeout=60)
            assert checked.returncode == 0, checked


def records():
    """What a script posts is in the topic when it gets its answer."""
    with Cluster(1, settings=SETTINGS) as cluster:
        body = b'{"name":"queue_length","labels":{"queue":"mail"},"value":7}\n{"service":"api","metric":"latency_ms","value":12.5}'
        assert post(cluster, "/v1/metrics", body) == (200, '{"samples":2}\n')
        found = Records(cluster, "metrics")
        wait_for("the records", 20, lambda: found.find("queue_length", queue="mail") and found.find("latency_ms", service="api"))
        status, why = post(cluster, "/v1/metrics", b'{"name":"a"}')
        assert status == 400 and "value" in why, (status, why)
        status, why = post(cluster, "/api/v1/write", os.urandom(1000), "application/x-protobuf")
        assert status == 400, (status, why)
        found.consumer.close()


def hostile():
    """A huge label, a clock far ahead, a decompression bomb and a million series are refused, and other metrics go on."""
    def write(body):
        return post(cluster, "/api/v1/write", body, "application/x-protobuf", **{"Content-Encoding": "snappy"})

    def values(query):
        return [float(r["value"][1]) for r in json.loads(get(cluster, f"/api/v1/query?query={query}"))["data"]["result"]]

    with Cluster(1, settings=SETTINGS) as cluster:
        now = int(time.time() * 1000)
        for what, body in (("a label of 10 MB", snappy.compress(write_request([({"__name__": "huge", "a": "x" * 10**7}, [(now, 1)])]))),
                           ("a claim of 4 GiB", varint(2**32 - 1) + b"\0x"), ("80 MB of zeros", snappy.compress(bytes(80 * 10**6)))):
            status, why = write(body)
            assert status in (400, 413) and why, (what, status, why)
        write(snappy.compress(write_request([({"__name__": "ahead"}, [(now + 86_400_000, 1)])])))
        series = write_request([({"__name__": "flood", "user": "#######"}, [(now, 1)])])
        for first in range(0, 10**6, 10_000):
            status, why = write(snappy.compress(b"".join(series.replace(b"#######", b"%07d" % i) for i in range(first, first + 10_000))))
            assert status // 100 == 2, (status, why)
        assert post(cluster, "/v1/metrics", b'{"name":"modest","value":7}')[0] == 200
        wait_for("another metric", 120, lambda: values("modest") == [7], 0.5)

        def refused(outcome):
            lines = get(cluster, "/metrics").decode().splitlines()
            return sum(float(line.split()[-1]) for line in lines if f'outcome="{outcome}"' in line)
        wait_for("the count of what was left out", 120, lambda: refused("too_many") >= 900_000, 0.5)
        assert values("count(flood)")[0] + refused("too_many") == 10**6
        assert values("huge") == values("count_over_time(ahead[2d]%20offset%20-2d)") == []
        peak = memory_mib(cluster.pids()[1], "VmHWM")
        say(f"at most {peak:.0f} MiB")
        assert peak < 600, peak


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'# TYPE mails_total counter\nmails_total{to="ann"} 3\n')

    def log_message(self, *args):
        pass


def collected():
    """One of the nodes scrapes a target, and each takes StatsD packets."""
    pages = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page)
    threading.Thread(target=pages.serve_forever, daemon=True).start()
    port = free_base(1)
    settings = {"weir.scrape.targets": f"mail=http://127.0.0.1:{pages.server_port}", "weir.scrape.interval.ms": "500",
                "weir.statsd.listener": f"127.0.0.1:{port}"}
    with Cluster(1, settings=settings) as cluster:
        found = Records(cluster, "metrics")
        wait_for("the target's metrics", 20, lambda: found.find("mails_total", to="ann", job="mail", instance=f"127.0.0.1:{pages.server_port}"))
        assert found.find("up", job="mail")[0]["value"] == 1
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
            for _ in range(10):
                udp.sendto(b"web.hits:1|c|#code:200\nweb.time:12|ms", ("127.0.0.1", port))
        wait_for("the packets", 20, lambda: [r["value"] for r in found.find("web_hits", code="200", node="1")] == [10])
        assert found.find("web_time", quantile="0.95")[0]["value"] == 12
        found.consumer.close()
    pages.shutdown()


def prometheus():
    """A Prometheus scrapes the node and sends everything on by remote write."""
    with Cluster(1, settings=SETTINGS) as cluster, tempfile.TemporaryDirectory() as folder:
        port = free_base(1)
        with open(f"{folder}/prometheus.yml", "w") as f:
            json.dump({"global": {"scrape_interval": "1s"},
                       "scrape_configs": [{"job_name": "weir", "static_configs": [{"targets": [cluster.http(1)[7:]]}]}],
                       "remote_write": [{"url": cluster.http(1) + "/api/v1/write", "queue_config": {"batch_send_deadline": "200ms"}}]}, f)
        with open(f"{folder}/log", "w") as log:
            process = subprocess.Popen(["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data",
                                        f"--web.listen-address=127.0.0.1:{port}"], stdout=log, stderr=log)
        try:
            found = Records(cluster, "metrics")
            up = wait_for("Prometheus' samples", 60, lambda: found.find("up", job="weir"))
            assert up[0]["value"] == 1, up
            wait_for("the node's own metrics by way of Prometheus", 30, lambda: found.find("weir_build_info", job="weir"))
            found.consumer.close()
        finally:
            process.terminate()
            process.wait(30)
        with open(f"{folder}/log") as log:
            complaints = [line for line in log if "remote" in line and ("level=error" in line or "level=warn" in line)]
        assert not complaints, complaints[:5]


if __name__ == "__main__":
    main([own, records, hostile, collected, prometheus])
