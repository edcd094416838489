"""Metrics on their way to the topics: those of the nodes, and those that programs send or offer. Prometheus itself is among them.

  metrics_test.py [-k own|records|hostile|collected|prometheus|scraping|several_nodes|reloading|slow_names]
"""
import contextlib
import gzip
import http.server
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

import snappy
from confluent_kafka import Consumer

from harness import ROOT, WEIR, Cluster, free_base, main, memory_mib, run, say, wait_for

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


def post(cluster, path, body, content_type="application/json", node=1, **headers):
    request = urllib.request.Request(cluster.http(node) + path, body, {"Content-Type": content_type, **headers})
    try:
        with urllib.request.urlopen(request, timeout=20) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def get(cluster, path, node=1):
    with urllib.request.urlopen(cluster.http(node) + path, timeout=60) as reply:
        return reply.read()


def otlp_delta(time_ns):
    metric = {"name": "jobs", "sum": {"aggregationTemporality": 1, "isMonotonic": True, "dataPoints": [{"asInt": "5", "timeUnixNano": str(time_ns)}]}}
    return json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}).encode()


def own():
    """Every node writes its metrics, with its id, and promtool finds no fault with them. They end with their node."""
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
        cluster.kill(3)
        wait_for("the end of its series", 60,
                 lambda: {s["metric"]["node"] for s in ask(cluster.http(1), "query", query="weir_build_info")["result"]} == {"1", "2"}, 0.3)


def records():
    """What a script posts is in the topic when it gets its answer, which tells of samples that become one."""
    with Cluster(1, settings=SETTINGS) as cluster:
        body = b'{"name":"queue_length","labels":{"queue":"mail"},"value":7}\n{"service":"api","metric":"latency_ms","value":12.5}'
        assert post(cluster, "/v1/metrics", body) == (200, '{"samples":2}\n')
        found = Records(cluster, "metrics")
        wait_for("the records", 20, lambda: found.find("queue_length", queue="mail") and found.find("latency_ms", service="api"))
        status, why = post(cluster, "/v1/metrics", b'{"name":"a"}')
        assert status == 400 and "value" in why, (status, why)
        status, why = post(cluster, "/api/v1/write", os.urandom(1000), "application/x-protobuf")
        assert status == 400, (status, why)

        status, why = post(cluster, "/v1/metrics", b'{"name":"heat","core":0,"value":95}{"name":"heat","core":1,"value":40}')
        assert status == 400 and "not a label" in why, (status, why)
        assert 'the field "core" of the metric "heat"' in cluster.log_of(1)
        wait_for("the diagnosis", 30, lambda: b"samples_replaced" in get(cluster, "/v1/health"))
        second = int(time.time()) * 10**9
        replies = [post(cluster, "/v1/metrics", otlp_delta(second + nanos)) for nanos in (100, 100, 700)]
        assert [status for status, _ in replies] == [200, 200, 400] and "one millisecond" in replies[2][1], replies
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
            assert status == 204 or (status == 400 and "no room" in why), (status, why)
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
        wait_for("its `up`", 20, lambda: [r["value"] for r in found.find("up", job="mail")] == [1])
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


class OddPages(http.server.BaseHTTPRequestHandler):
    """Keeps its connections open, and responds in another way at each path."""
    protocol_version = "HTTP/1.1"
    TEXT = (b'# TYPE orders_total counter\norders_total{job="own",exported_job="x",dir="C:\\data"} 5000000\n'
            b'go_threads 7\ntwice 1\ntwice 2\nancient 1 1500000000\nlevel{path="/a/b"} -Inf\n')
    OPEN = b'# TYPE t histogram\nt_bucket{le="+Inf"} 2 # {trace="a"} 0.5\nt_count 2\nt_sum 1.5\n'
    OPEN_TYPE = b"Content-Type: application/openmetrics-text; version=1.0.0\r\n"

    def do_GET(self):
        def whole(body, headers=b"", status=b"200 OK"):
            return b"HTTP/1.1 %s\r\n%sContent-Length: %d\r\n\r\n%s" % (status, headers, len(body), body)
        path = urllib.parse.urlsplit(self.path).path[1:]
        chunks = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (self.TEXT[:50], self.TEXT[50:]))
        chunked = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks
        self.close_connection = path.startswith("cut")
        self.wfile.write({
            "metrics": whole(self.TEXT), "cut": whole(self.TEXT)[:-30], "chunks": chunked + b"0\r\n\r\n", "cut_chunks": chunked,
            "gzip": whole(gzip.compress(self.TEXT), b"Content-Encoding: gzip\r\n"),
            "cut_gzip": b"HTTP/1.0 200 OK\r\nContent-Encoding: gzip\r\n\r\n" + gzip.compress(self.TEXT)[:-12],
            "loop": whole(b"", b"Location: /loop\r\n", b"302 Found"),
            "bomb": whole(gzip.compress(b"a 1\n" * 10000), b"Content-Encoding: gzip\r\n"),
            "moved": whole(b"", b"Location: /metrics\r\n", b"307 Moved"), "hints": b"HTTP/1.1 103 Early Hints\r\n\r\n" + whole(self.TEXT),
            "error": whole(self.TEXT, status=b"500 No"), "html": whole(b"<html>\n"), "empty": whole(b""),
            "open": whole(self.OPEN + b"# EOF\n", self.OPEN_TYPE), "open_without_end": whole(self.OPEN, self.OPEN_TYPE),
            "echo": whole(f'asked{{url="{self.path}",login="{self.headers["Authorization"]}"}} 1\n'.encode()),
        }[path])

    def log_message(self, *args):
        pass


def serve(handler, context=None):
    """Returns the server's address."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    server.socket.listen(64)
    server.handle_error = lambda *_: None  # a client that hangs up
    if context:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"127.0.0.1:{server.server_port}"


def ask(url, path, **parameters):
    with urllib.request.urlopen(f"{url}/api/v1/{path}?{urllib.parse.urlencode(parameters)}", timeout=60) as reply:
        return json.load(reply)["data"]


def scrape_jobs(plain, secure):
    def job(name, address=plain, **fields):
        return {"job_name": name, "static_configs": [{"targets": [address], "labels": {"zone": "a"}}], **fields}
    trust, identity = {"ca_file": "cert.pem", "server_name": "target.test"}, {"cert_file": "cert.pem", "key_file": "key.pem"}
    paths = "metrics cut chunks cut_chunks gzip cut_gzip loop moved hints error html empty open open_without_end".split()
    return [*(job(path, metrics_path="/" + path) for path in paths),
            job("stays", metrics_path="/moved", follow_redirects=False), job("honor", honor_labels=True, static_configs=[{"targets": [plain]}]),
            job("bomb", metrics_path="/bomb", body_size_limit="1KB"), job("labels", label_limit=4),
            job("basic", metrics_path="/echo", params={"m": ["a", "b"]}, basic_auth={"username": "ann", "password_file": "secret"}),
            job("token", metrics_path="/echo", authorization={"credentials_file": "secret"}),
            job("trusted", secure, scheme="https", tls_config={**trust, **identity}), job("anonymous", secure, scheme="https", tls_config=trust),
            job("untrusted", secure, scheme="https", tls_config=identity), job("proxied", secure, metrics_path="/echo", proxy_url="http://" + plain),
            job("relabeled", metric_relabel_configs=[
                {"source_labels": ["__name__"], "regex": "go_.*", "action": "drop"}, {"regex": "exported_.*", "action": "labeldrop"},
                {"source_labels": ["path"], "regex": "/(.)/(?P<last>.)", "target_label": "in_$1", "replacement": "${last}_$1_x"},
                {"source_labels": ["__name__", "zone"], "target_label": "shard", "action": "hashmod", "modulus": 1000}]),
            {"job_name": "files", "metrics_path": "/echo", "file_sd_configs": [{"files": ["*.json"]}], "relabel_configs": [
                {"source_labels": ["__address__"], "regex": "skip.*", "action": "drop"},
                {"regex": "__meta_(team)", "action": "labelmap"}, {"source_labels": ["team"], "target_label": "__param_t", "action": "uppercase"},
                {"source_labels": ["__address__"], "target_label": "instance"}, {"target_label": "__address__", "replacement": plain}]}]


def scraping():
    """With the same prometheus.yml, Weir has the targets and the series that Prometheus has."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=target.test",
                        "-addext", "subjectAltName=DNS:target.test", "-keyout", "key.pem", "-out", "cert.pem"], cwd=folder, capture_output=True, check=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{folder}/cert.pem", f"{folder}/key.pem")
        context.load_verify_locations(f"{folder}/cert.pem")
        context.verify_mode = ssl.CERT_REQUIRED
        jobs = scrape_jobs(serve(OddPages), serve(OddPages, context))
        for name, content in (("prometheus.yml", {"global": {"scrape_interval": "3s"}, "scrape_configs": jobs}), ("secret", 1234),
                              ("targets.json", [{"targets": ["shop", "skipped"], "labels": {"__meta_team": "web"}}])):
            with open(f"{folder}/{name}", "w") as f:
                print(json.dumps(content), file=f)
        peer = f"127.0.0.1:{free_base(1)}"
        process = subprocess.Popen(["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data",
                                    f"--web.listen-address={peer}"], stderr=subprocess.DEVNULL)

        def seen_by(url):
            """Nothing until each target has been scraped twice."""
            try:
                if len(ask(url, "query", query="count_over_time(up[5m]) > 1")["result"]) < len(jobs):
                    return None
            except OSError:
                return None
            targets = ask(url, "targets")
            series = ask(url, "query", query='{job!="",__name__!="scrape_duration_seconds"}')["result"]
            rows = [*([t["labels"], t["scrapeUrl"], t["health"], bool(t["lastError"]), t["scrapeTimeout"]] for t in targets["activeTargets"]),
                    *(t["discoveredLabels"] for t in targets["droppedTargets"]), *([s["metric"], s["value"][1]] for s in series)]
            return {json.dumps(row, sort_keys=True) for row in rows}

        try:
            with Cluster(1, settings={"weir.scrape.config.file": f"{folder}/prometheus.yml"}) as cluster:
                deadline = time.monotonic() + 90
                while True:  # on a busy machine, a single scrape may time out
                    theirs = wait_for("Prometheus' scrapes", 90, lambda: seen_by("http://" + peer), 0.5)
                    ours = wait_for("Weir's scrapes", 90, lambda: seen_by(cluster.http(1)), 0.5)
                    if ours == theirs or time.monotonic() > deadline:
                        break
                    time.sleep(1)
                assert len(theirs) > 5 * len(jobs), theirs
                assert ours == theirs, "\n".join(["only Weir:", *sorted(ours - theirs), "only Prometheus:", *sorted(theirs - ours)])
        finally:
            process.terminate()
            process.wait(30)


def several_nodes():
    """Any node knows the health of a target, refuses what another node's samples rule out, and adds to its deltas, also after a restart."""
    def delta(node, ago):
        reply = post(cluster, "/v1/metrics", otlp_delta((now - ago * 1000) * 10**6), node=node)
        assert reply == (200, '{"samples":1}\n'), reply
        return float(ask(cluster.http(node), "query", query="jobs_total")["result"][0]["value"][1])

    def write(node, seconds_ago):
        body = snappy.compress(write_request([({"__name__": "level"}, [(now - 1000 * s, 1) for s in seconds_ago])]))
        return post(cluster, "/api/v1/write", body, "application/x-protobuf", node, **{"Content-Encoding": "snappy"})[0]

    with Cluster(3, settings={"weir.scrape.targets": f"a=http://{serve(OddPages)}/error", "weir.scrape.interval.ms": "1000"}) as cluster:
        now = int(time.time() * 1000)
        for node in 1, 2, 3:
            wait_for("the target's error", 60, lambda node=node: "500" in ask(cluster.http(node), "targets")["activeTargets"][0]["lastError"])
        assert (write(1, range(40, 0, -1)), write(2, range(80, 40, -1))) == (204, 400)
        wait_for("the samples on node 3", 60, lambda: ask(cluster.http(3), "query", query="count_over_time(level[1h]) == 40")["result"])
        assert write(3, range(40, 0, -1)) == 204
        assert [delta(1, 50), delta(2, 40), delta(3, 40), delta(3, 30)] == [5, 10, 10, 15]
        cluster.kill(2)
        cluster.start(2)
        assert (write(2, range(80, 40, -1)), delta(2, 20)) == (400, 20)


def reloading():
    """A reload is done when it is answered, and names what it refuses. Signals that do not ask for a stop cause none."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "prometheus.yml")
        file.write_text("scrape_configs: []")
        with Cluster(1, settings={"weir.scrape.config.file": file}) as cluster:
            for number in signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGXFSZ, signal.SIGHUP:
                os.kill(cluster.known[1], number)
            wait_for("the reload", 30, lambda: "reloaded certificates" in cluster.log_of(1))
            file.write_text(json.dumps({"scrape_configs": [{"job_name": "a", "static_configs": [{"targets": [serve(Page)]}]}]}))
            assert post(cluster, "/-/reload", b"") == (200, "")
            file.write_text("scrape_configs: [{job_name: a, colour: red}]")
            status, why = post(cluster, "/-/reload", b"")
            assert status == 500 and "colour" in why, (status, why)
            assert len(ask(cluster.http(1), "targets")["activeTargets"]) == 1


def slow_names():
    """A name whose lookup hangs delays neither the scrapes of other targets nor the connections to other nodes."""
    with tempfile.TemporaryDirectory() as folder:
        library, base = f"{folder}/slow_names.so", free_base(5)
        run(["cc", "-shared", "-fPIC", "-o", library, f"{ROOT}/tests/e2e/slow_names.c"])
        url, nodes = f"http://127.0.0.1:{base + 4}", []

        def scrapes():
            with contextlib.suppress(OSError):
                return ask(url, "query", query="count_over_time(up[5m]) > 2")["result"]
            return []

        try:
            for node in 2, 3:
                file = Path(folder, f"{node}.properties")
                file.write_text(f"""node.id={node}
                    log.dirs={folder}/{node}
                    listeners=PLAINTEXT://127.0.0.1:{base + node - 2},CONTROLLER://127.0.0.1:{base + node}
                    controller.listener.names=CONTROLLER
                    controller.quorum.voters=1@gone.invalid:9093,2@localhost:{base + 2},3@localhost:{base + 3}
                    weir.http.listeners={url[7:] if node == 2 else ""}
                    weir.scrape.targets=gone=http://gone.invalid/metrics,well={url}/healthz
                    weir.scrape.interval.ms=500""")
                run([WEIR, "format", "-c", file, "-t", "c2xvdy1uYW1lcy10ZXN0cw"])
            # The first start needs all voters, so the one that is gone is added afterwards.
            voters = f"controller.quorum.voters=2@localhost:{base + 2},3@localhost:{base + 3}"
            for node in 2, 3:
                nodes.append(subprocess.Popen([WEIR, "server", Path(folder, f"{node}.properties"), "--set", voters,
                                               "--set", "weir.scrape.targets="], stdout=subprocess.PIPE))
            assert all(b'"ready"' in process.stdout.readline() for process in nodes)
            for process in nodes:
                process.kill()
                process.wait()
            for node in 2, 3:
                file = Path(folder, f"{node}.properties")
                nodes.append(subprocess.Popen([WEIR, "server", file], env={**os.environ, "LD_PRELOAD": library}))
            wait_for("scrapes of both targets", 90, lambda: len(scrapes()) == 2, 0.3)
        finally:
            for process in nodes:
                process.kill()
                process.wait()


if __name__ == "__main__":
    main([own, records, hostile, collected, prometheus, scraping, several_nodes, reloading, slow_names])
