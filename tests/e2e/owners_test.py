#!/usr/bin/env python3
"""docs/operate/owners.md on a real node: a user who may do everything but touch two topics gets nothing out of them."""
import base64
import http.server
import json
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import websocket
from harness import WEIR, main, run, wait_for
from secured import SecuredCluster, password_of

MARKER = "M4RKER"
# Errors give positions, so the forbidden and the missing topic have names of one length.
SECRET, OUTPUT, ABSENT = "vault", "vault-counts", "ghost"
OWN_RESOURCES = ("jobs", "rules", "receivers", "drills", "panels", "audit", "files", "secrets", "network")


def table(topic):
    return ("CREATE TABLE i (ts BIGINT, k STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) "
            f"WITH ('connector'='kafka','topic'='{topic}','format'='json');")


def counting(source, sink):
    return (f"{table(source)} CREATE TABLE counts (e TIMESTAMP(3), k STRING, n BIGINT) WITH ('connector'='kafka','topic'='{sink}','format'='json');"
            "INSERT INTO counts SELECT window_end, k, COUNT(*) FROM TABLE(TUMBLE(TABLE i, DESCRIPTOR(et), INTERVAL '1' SECOND)) "
            "GROUP BY window_start, window_end, k;")


def rules(*entries):
    return f"groups: [{{name: g, interval: 1s, rules: [{', '.join(entries)}]}}]"


class User:
    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name
        self.login = "Basic " + base64.b64encode(f"{name}:{password_of(name)}".encode()).decode()

    def call(self, method, path, body=None):
        """The status and the body, as one text."""
        kind = "application/yaml" if isinstance(body, str) else "application/json"
        data = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
        request = urllib.request.Request(self.cluster.http(1) + path, data, {"Authorization": self.login, "Content-Type": kind}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60, context=self.cluster.tls()) as reply:
                return f"{reply.status} {reply.read().decode()}"
        except urllib.error.HTTPError as refusal:
            return f"{refusal.code} {refusal.read().decode()}"

    def get(self, path, **query):
        return self.call("GET", f"{path}?{urllib.parse.urlencode(query)}" if query else path)

    def weir(self, *words, **options):
        done = run([WEIR, *words, "-b", self.cluster.bootstrap, "--command-config", self.cluster.command_config(self.name, "PLAIN")], check=False, **options)
        return f"{done.returncode} {done.stdout}"

    def live(self):
        """The first message of each channel."""
        socket = websocket.create_connection(self.cluster.http(1).replace("http", "ws", 1) + "/v1/live", timeout=60,
                                             header={"Authorization": self.login}, sslopt={"ca_certs": self.cluster.ca.pem})
        channels = [("series", {"range_ms": 600_000}), ("series", {"job": "count", "range_ms": 600_000}),
                    *((name, {}) for name in ("cluster", "health", "replication", "topics", "groups", "jobs"))]
        for number, (channel, params) in enumerate(channels):
            socket.send(json.dumps({"op": "sub", "id": number, "channel": channel, "params": params}))
        messages = {}
        while not all(number in messages for number in range(len(channels))):
            message = socket.recv()
            messages.setdefault(json.loads(message).get("id"), message)
        socket.close()
        return "\n".join(messages.values())


def plant(admin):
    """Puts the marker into records, events, results, printed rows, an error, a savepoint, series and alerts."""
    now = int(time.time() * 1000)
    assert admin.weir("topic", "create", SECRET, "-p", 1).startswith("0")
    records = "".join(json.dumps({"ts": ts, "k": MARKER}) + "\n" for ts in (now - 2000, now))
    assert admin.weir("produce", SECRET, input=records).startswith("0")
    assert admin.call("POST", f"/v1/events/{SECRET}/1", {"events": [{"type": "t", "data": {"ts": now, "k": MARKER}}]}).startswith("201")
    sink = table(SECRET) + "CREATE TABLE o ({}) WITH ('connector'='print'); INSERT INTO o SELECT {} FROM i;"
    for name, sql in (("count", counting(SECRET, OUTPUT)), ("print", sink.format("k STRING", "k")), ("fail", sink.format("k INT", "CAST(k AS INT)"))):
        assert admin.call("POST", "/v1/jobs", {"name": name, "sql": sql})[:3] in ("201", "202", "422")
    assert admin.call("POST", "/v1/jobs/count/savepoints/saved").startswith("201")
    assert admin.call("POST", "/v1/alerts/rules?file=admin", rules(
        "{alert: Seen, expr: counts_n, annotations: {summary: '{{ $labels.k }}'}}", "{record: copied, expr: counts_n}",
        "{alert: Sized, expr: 'weir_partition_high_watermark > 0'}")).startswith("200")
    return now


def views(user, now):
    """By path: what may show the marker or the topic without being asked for either."""
    out = {path: user.get(path) for path in (
        "/v1/cluster", "/v1/topics", "/v1/partitions", "/v1/groups", "/v1/health", "/v1/history", "/v1/dashboard", "/v1/series", "/metrics", "/v1/jobs",
        "/v1/jobs/fail", "/v1/job-details?scripts=true", f"/v1/jobs/count/results?from_ms={now - 60_000}&to_ms={now}",
        f"/v1/jobs/count/window?start_ms={now // 1000 * 1000 - 2000}&end_ms={now // 1000 * 1000 - 1000}", "/v1/query/tables", "/v1/alerts",
        "/v1/alerts/latest", "/v1/alerts/rules", "/api/v1/rules", "/api/v1/alerts", "/api/v2/alerts", "/api/v2/alerts/groups",
        "/api/v1/label/k/values", "/api/v1/label/topic/values")}
    out["series"] = user.get("/api/v1/query", query='{__name__=~".+"}')
    for topic in ("counts", "metrics", "alerts", "__weir_metrics", "__weir_jobs", "__weir_alerts", "__weir_history"):
        out[topic] = user.get("/v1/query", sql=f"SELECT * FROM `{topic}`")
    out["live"] = user.live()
    return out


def attempts(user, topic):
    """The replies to all that names a topic, with that name replaced."""
    query = table(topic) + "SELECT * FROM i"
    replies = [user.get(path.format(topic)) for path in (
        "/v1/topics/{}", "/v1/topics/{}/records", "/v1/topics/{}/usage", "/v1/sql/topics/{}", "/v1/events/{}/1", "/v1/events/{}/1/snapshot")]
    for sql in (f"SELECT * FROM {topic}", f"SHOW CREATE TABLE {topic}", query):
        replies += [user.get("/v1/query", sql=sql), user.call("POST", "/v1/panels", {"query": sql, "language": "sql"})]
        replies += [user.call("POST", f"/v1/sql/{route}", {"sql": sql}) for route in ("tables", "explain")]
    replies += [user.call("POST", "/v1/jobs", {"sql": counting(topic, "loot")}), user.call("POST", "/v1/jobs", {"sql": counting("metrics", topic)}),
                user.call("POST", f"/v1/events/{topic}/1", {"events": [{"type": "t", "data": 1}]}),
                user.weir("sql", "-e", f"SELECT * FROM {topic}"), user.weir("sql", "-e", query), user.weir("sql", "-e", counting(topic, "loot")),
                user.weir("consume", topic, "-e")]
    return [reply.replace(topic, "TOPIC") for reply in replies]


class BrokenRegistry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps({"error_code": 50001, "message": MARKER}).encode()
        self.send_response(500)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def check_that_a_wait_hides_its_error(cluster, admin, eve):
    """Eve may describe the input of a job that waits for a schema registry, but not read it."""
    assert admin.weir("topic", "create", "avro", "-p", 1).startswith("0")
    assert admin.weir("produce", "avro", input="\0\0\0\0\1\2\n").startswith("0")
    cluster.allow("eve", "topic", "avro", "read", deny=True)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), BrokenRegistry) as registry:
        threading.Thread(target=registry.serve_forever, daemon=True).start()
        sql = ("CREATE TABLE a (n INT) WITH ('connector'='kafka','topic'='avro','format'='avro-confluent',"
               f"'avro-confluent.url'='http://127.0.0.1:{registry.server_port}');"
               "CREATE TABLE b (n INT) WITH ('connector'='blackhole'); INSERT INTO b SELECT n FROM a;")
        assert admin.call("POST", "/v1/jobs", {"name": "waits", "sql": sql}).startswith("20")
        wait_for("the wait", 60, lambda: MARKER in admin.get("/v1/jobs/waits") and "job_waiting" in eve.get("/v1/health"), 0.5)
        wait_for("its series", 60, lambda: "the schema registry" in eve.get("/api/v1/query", query="weir_job_waiting"), 0.5)
        seen = views(eve, int(time.time() * 1000)) | {words: eve.weir(*words.split()) for words in ("job ls", "job show waits", "health")}
        for path, text in seen.items():
            assert MARKER not in text, f"{path}: {text[:4000]}"
        for path in ("/v1/jobs", "/v1/job-details?scripts=true", "/v1/health", "/metrics", "live", "job ls"):
            assert "the schema registry" in seen[path], f"{path}: {seen[path][:4000]}"
        for text in (admin.get("/metrics"), admin.get("/api/v1/label/waiting_for/values")):
            assert MARKER not in text, text
        registry.shutdown()


def no_path_leads_to_a_forbidden_topic():
    with SecuredCluster(1, {"weir.metrics.interval.ms": 1000}, users=("eve",)) as cluster:
        admin, eve = User(cluster, "admin"), User(cluster, "eve")
        for resource in ("topic", "group", "transactional-id"):
            cluster.allow("eve", resource, "*", "all")
        cluster.allow("eve", "cluster", "kafka-cluster", "describe", "describe-configs", "create")
        for name in OWN_RESOURCES:
            cluster.allow("eve", "cluster", f"weir:{name}", "all")
        for prefix in (SECRET, ABSENT):
            cluster.allow("eve", "topic", prefix, "all", prefixed=True, deny=True)
        now = plant(admin)

        assert eve.call("POST", "/v1/metrics", {"name": "own", "value": 1}).startswith("20")
        assert eve.call("POST", "/v1/alerts/rules?file=eve", rules("{alert: Own, expr: own}", "{alert: Any, expr: '{k=~\".+\"}'}")).startswith("200")
        routes = "route: {receiver: r, group_wait: 1s, group_interval: 1s}\nreceivers: [{name: r, topic_configs: [{topic: alerts}]}]"
        assert eve.call("POST", "/v1/alerts/rules?file=notifications", routes).startswith("200")
        wait_for("the alerts", 60, lambda: all(word in admin.get("/api/v1/query", query="ALERTS") for word in (MARKER, SECRET)), 0.5)
        wait_for("a notification", 60, lambda: "Own" in eve.get("/v1/query", sql="SELECT * FROM alerts"), 0.5)

        # The paths do lead to the marker.
        shown = views(admin, now)
        for path, text in shown.items():
            if any(part in path for part in ("/v1/job", "/v1/alerts/latest", "/api/v1/alerts", "/api/v2/", "label/k", "series", "counts", "live", "health")):
                assert MARKER in text, f"{path}: {text[:2000]}"

        seen = views(eve, now)
        seen |= {words: eve.weir(*words.split()) for words in ("job ls", "job show fail", "job export count", "job savepoints", "alert ls", "health")}
        seen["tables"] = eve.weir("sql", "-e", "SHOW TABLES")
        seen["savepoint"] = eve.call("POST", "/v1/jobs", {"sql": "SET 'execution.savepoint.path' = 'saved';" + counting("metrics", "loot")})
        seen["test"] = eve.call("POST", "/v1/alerts/test/60", rules("{alert: T, expr: counts_n}"))
        for path, text in seen.items():
            assert MARKER not in text and SECRET not in text, f"{path}: {text[:4000]}"
        assert "Own" in seen["alert ls"] and "metrics" in seen["tables"] and seen["job ls"].startswith("0"), seen

        for forbidden, missing in zip(attempts(eve, SECRET), attempts(eve, ABSENT), strict=True):
            assert forbidden == missing and MARKER not in forbidden, (forbidden, missing)
        check_that_a_wait_hides_its_error(cluster, admin, eve)


def a_job_follows_the_rights_of_its_owner():
    with SecuredCluster(1) as cluster:
        admin, alice = User(cluster, "admin"), User(cluster, "alice")
        assert admin.weir("topic", "create", "in").startswith("0")
        cluster.allow("alice", "cluster", "weir:jobs", "alter")
        cluster.allow("alice", "topic", "in", "read")
        assert "User:alice lacks Write on Topic out" in alice.weir("sql", "-e", counting("in", "out"))
        cluster.allow("alice", "topic", "out", "write", "create")
        assert alice.weir("sql", "-e", counting("in", "out")).startswith("0")
        assert "User:alice" in alice.weir("job", "show", "counts")
        tables = ("CREATE TABLE i (k STRING, pt AS PROCTIME()) WITH ('connector'='kafka','topic'='in','format'='json');"
                  f"CREATE TABLE d (k STRING) WITH ('connector'='jdbc','url'='jdbc:mysql://{cluster.address(1)}/d','table-name'='d');"
                  f"CREATE TABLE r (k STRING) WITH ('connector'='kafka','topic'='in','format'='avro-confluent','avro-confluent.url'='{cluster.http(1)}');"
                  "CREATE TABLE o (k STRING) WITH ('connector'='blackhole');")
        for select in ("SELECT d.k FROM i JOIN d FOR SYSTEM_TIME AS OF i.pt ON i.k = d.k", "SELECT k FROM r"):
            assert "weir:network" in alice.weir("sql", "-e", f"{tables} INSERT INTO o {select}")
            assert "weir:network" in alice.get("/v1/query?sql=" + urllib.parse.quote(tables + select))
        assert alice.call("POST", "/v1/metrics", {"name": "own", "value": 1}).startswith("403")
        assert admin.call("POST", "/v1/panels", {"query": "up"}).startswith("200")
        assert alice.get("/v1/panels").strip() == '200 {"panels":[]}'
        for option in ("password", "properties.sasl.jaas.config", "properties.ssl.keystore.key"):
            assert "all who see the wall" in admin.weir("panel", "add", f"CREATE TABLE t (a INT) WITH ('{option}' = 'x'); SELECT a FROM t")

        cluster.allow("alice", "topic", "in", "read", deny=True)
        reason = "its owner User:alice to be granted Read on Topic in"
        wait_for("the diagnosis", 30, lambda: reason in admin.get("/v1/health"), 0.5)
        listed = alice.weir("job", "ls")
        assert "stopped by an ACL" in listed and reason in listed, listed


if __name__ == "__main__":
    main([no_path_leads_to_a_forbidden_topic, a_job_follows_the_rights_of_its_owner])
