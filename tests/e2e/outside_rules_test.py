"""Jobs follow the rules of the systems that they write to: values arrive unchanged, errors that pass are waited out, and those that last end the job.

  outside_rules_test.py [-k postgres|redis|prometheus|influx|replies|refusals|tls]
"""
import http.server
import json
import os
import ssl
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from confluent_kafka import Producer
from harness import WEIR, Cluster, main, run, wait_for
from jobs_test import produce, read_all
from load import create_topic
from outside_systems import Postgres, Prometheus, Redis

SECRETS = tempfile.TemporaryDirectory()
os.environ["WEIR_SECRETS_DIR"] = SECRETS.name
Path(SECRETS.name, "word").write_text("s3cret\n")


class Job:
    """Passes the rows of a topic on to the table `t`. With `released`, it is stored as release 0.1.1 stores jobs."""

    def __init__(self, cluster, name, columns, options, rows, key="", before="", released=False, query="SELECT * FROM s"):
        self.cluster, self.name = cluster, name
        create_topic(cluster, name, 1, 1)
        self.put(*rows)
        script = (f"{before} CREATE TABLE s ({columns}) WITH ('connector' = 'kafka', 'topic' = '{name}', 'format' = 'json');"
                  f"CREATE TABLE t ({columns}{key and f', PRIMARY KEY ({key}) NOT ENFORCED'}) WITH ("
                  + ", ".join(f"'{k}' = '{v}'" for k, v in options.items()) + f"); INSERT INTO t {query};")
        if released:
            producer = Producer({"bootstrap.servers": cluster.bootstrap})
            producer.produce("__weir_jobs", key=f"job/{name}", value=json.dumps({"id": "A" * 21 + "Q", "name": name, "sql": script, "created_ms": 1}))
            assert producer.flush(30) == 0
        else:
            done = run([WEIR, "sql", "-b", cluster.bootstrap, "--name", name, "-e", script], check=False)
            assert done.returncode == 0 or f"job {name} " in done.stdout, done.stdout

    def put(self, *rows):
        produce(self.cluster, self.name, [[json.dumps(row) for row in rows]])

    def status(self):
        return json.loads(run([WEIR, "job", "show", self.name, "--json", "-b", self.cluster.bootstrap]).stdout)["status"] or {}

    def resume(self):
        run([WEIR, "job", "resume", self.name, "-b", self.cluster.bootstrap])

    def says(self, field, text):
        return wait_for(f"{field} of {self.name} to have `{text}`", 60, lambda: text in (self.status().get(field) or ""), 0.3)


class Service:
    """An HTTP server. answer(path, body) gives (status, headers, body); `requests` has (time, path, headers, body)."""

    def __init__(self, answer=lambda *_: (204, {}, ""), tls=None):
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"])).decode(errors="replace")
                requests.append((time.monotonic(), self.path, self.headers, body))
                status, headers, text = answer(self.path, body)
                self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
                self.send_response(status)
                for name, value in {"Content-Length": len(text), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        # The job may hang up. After a failed handshake, an immediate close would reset the connection before the job has read the alert.
        self.server.handle_error = lambda *_: time.sleep(3)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def at(self, prefix):
        return [r for r in self.requests if r[1].startswith(prefix)]


def arrives(what, found, expected):
    try:
        wait_for(what, 60, lambda: found() == expected, 0.2)
    except Exception as e:
        raise AssertionError(f"{what}: {found()} instead of {expected}") from e


def postgres():
    """Bytes, letters, instants and names; a lock; logins and databases that are refused."""
    with Cluster(1) as cluster, Postgres() as server:
        def options(table, url=server.url):
            return {"connector": "jdbc", "url": url, "table-name": table, "username": "weir"}

        server.execute("CREATE SCHEMA shop")
        server.execute("CREATE TABLE shop.Things (userId bigint PRIMARY KEY, b bytea, bs bytea[], at timestamptz, d numeric, f float8, z real)")
        row = {"userId": 2**53 + 1, "b": "AAEC/w==", "bs": ["/w==", None], "at": "2023-11-15 06:13:20.000001", "d": 100, "f": "-Infinity", "z": -0.0}
        job = Job(cluster, "values", "userId BIGINT, b BYTES, bs ARRAY<BYTES>, `at` TIMESTAMP(6), d DECIMAL(10, 2), f DOUBLE, z FLOAT",
                  options("Things", server.url + "?currentSchema=shop&reWriteBatchedInserts=true"), [row], key="userId",
                  before="SET 'table.local-time-zone' = 'Asia/Shanghai';")
        arrives("the values", lambda: server.ask("SELECT userid, b, bs, extract(epoch FROM at)::text AS at, d::text, f, z::text FROM shop.things"),
                [{"userid": 2**53 + 1, "b": "\\x000102ff", "bs": ["\\xff", None], "at": "1700000000.000001", "d": "100.00", "f": "-Infinity", "z": "-0"}])

        psql = ["psql", "-h", "127.0.0.1", "-p", str(server.port), "-U", "weir", "-AtXq", "-d"]
        with subprocess.Popen([*psql, "postgres"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as locker:
            print("BEGIN; LOCK shop.things; SELECT 1;", file=locker.stdin, flush=True)
            locker.stdout.readline()
            job.put({"userId": 2})
            job.says("waiting_for", "holds a lock")
        arrives("the row behind the lock", lambda: len(server.ask("SELECT 1 FROM shop.things")), 2)

        server.execute("CREATE DATABASE old ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
        run([*psql, "old", "-c", "CREATE TABLE t (v text)"])
        job = Job(cluster, "letters", "v STRING", options("t", server.url.removesuffix("postgres") + "old"), [{"v": "Müller"}, {"v": "米"}])
        job.says("error", 'the row is {"v":"米"}')
        assert run([*psql, "old", "-c", "SELECT length(v) FROM t"]).stdout.split() == ["6"]

        server.execute("CREATE TABLE keyed (k bytea PRIMARY KEY, v bytea); INSERT INTO keyed VALUES ('/w==', '')")
        Job(cluster, "released", "k BYTES, v BYTES", options("keyed"), [{"k": "/w==", "v": "/w=="}], key="k", released=True)
        arrives("the row that a release wrote, replaced", lambda: server.ask("SELECT v FROM keyed"), [{"v": "\\xff"}])

        # The key is not that of the query, so the job keeps the rows, as JSON.
        server.execute("CREATE TABLE merged (n bigint PRIMARY KEY, b bytea)")
        job = Job(cluster, "merged", "n BIGINT, b BYTES", options("merged"), [{"b": "/w=="}], key="n", query="SELECT COUNT(*), b FROM s GROUP BY b")
        arrives("the kept row", lambda: server.ask("SELECT * FROM merged"), [{"n": 1, "b": "\\xff"}])
        job.put({"b": "/w=="})
        arrives("the row in its place", lambda: server.ask("SELECT * FROM merged"), [{"n": 2, "b": "\\xff"}])

        server.execute("CREATE TABLE strict (v int NOT NULL, tenant int NOT NULL)")
        job = Job(cluster, "strict", "v INT", options("strict") | {"errors.tolerance": "all"}, [{}, {"v": 1}])
        job.says("error", "whatever the rows are")
        server.execute("ALTER TABLE strict ALTER tenant SET DEFAULT 7")
        job.resume()
        arrives("the row that was not at fault", lambda: server.ask("SELECT v FROM strict"), [{"v": 1}])

        server.execute("CREATE USER guest PASSWORD 'other'")
        rules = Path(server.data, "pg_hba.conf")
        rules.write_text("host all guest 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
        server.execute("SELECT pg_reload_conf()")
        for name, given, error in (("password", {"username": "guest", "password-file": "word"}, "password authentication failed"),
                                   ("database", {"url": server.url + "x"}, 'database "postgresx" does not exist'),
                                   ("option", {"url": server.url + "?colour=red"}, "cannot write to table `t`: PostgreSQL: 'url' does not have the form"),
                                   ("tls", {"url": server.url + "?sslmode=require"}, "does not support SSL")):
            Job(cluster, name, "v INT", options("t") | given, []).says("error", error)


def redis():
    """Different rows have different keys; bytes and decimals are themselves; a released job keeps its forms."""
    with Cluster(1) as cluster, Redis() as server:
        columns, rows = "a STRING, b STRING, d DECIMAL(9, 2), raw BYTES", [{"a": "x:y", "b": "z", "d": 100, "raw": "aGk="}, {"a": "x", "b": "y:z", "d": 0}]
        job = Job(cluster, "keys", columns, {"connector": "redis", "url": server.url, "key": "new"}, rows, key="a, b")
        arrives("the first key", lambda: server.ask("HGETALL", "new:x\\:y:z"), {"a": "x:y", "b": "z", "d": "100", "raw": "hi"})
        arrives("the second key", lambda: server.ask("HGETALL", "new:x:y:z"), {"a": "x", "b": "y:z", "d": "0"})
        Job(cluster, "released", columns, {"connector": "redis", "url": server.url, "key": "old"}, rows[:1], key="a, b", released=True)
        arrives("the released form", lambda: server.ask("HGETALL", "old:x:y:z"), {"a": "x:y", "b": "z", "d": "1E+2", "raw": "aGk="})

        Job(cluster, "capped", "v INT", {"connector": "redis", "url": server.url, "command": "XADD", "max-length": 2}, [{"v": v} for v in range(5)])
        arrives("the last entries", lambda: [fields for _, fields in server.ask("XRANGE", "t", "-", "+")], [["v", "3"], ["v", "4"]])

        server.ask("CLIENT", "KILL", "TYPE", "normal")
        job.put(*({"a": str(i), "b": "", "raw": "eHh4" * 20000} for i in range(10)))
        arrives("the rows after Redis hung up", lambda: len(server.ask("KEYS", "new:*")), 12)


def prometheus():
    """Samples that come again after a crash, samples that are too late, equal times, and values that are not finite."""
    with Cluster(1) as cluster, Prometheus(late_samples=False) as server:
        options = {"connector": "prometheus", "url": server.url + "/api/v1/write"}
        began = int(time.time() - 60) * 1000

        def count(name):
            return sum(server.ask(f"count_over_time({name}[10m])", time.time() + 5).values())

        job = Job(cluster, "again", "ts BIGINT, v DOUBLE", options | {"time": "ts", "errors.deadletterqueue.topic.name": "late"},
                  [{"ts": began + i, "v": v} for i, v in ((1, "NaN"), (0, 1), (2, "Infinity"))], before="SET 'execution.checkpointing.interval' = '10 min';")
        arrives("the first samples", lambda: count("t_v"), 3)
        assert list(server.ask("t_v", began / 1000 + 1).values()) == [float("inf")]
        cluster.kill(1)
        cluster.start(1)
        job.put({"ts": began + 10, "v": 1})
        arrives("the sample after the crash", lambda: count("t_v"), 4)
        refused = [{"ts": began + 5, "v": 2.0}, {"ts": began + 20, "v": 4.0}]
        job.put(refused[0], {"ts": began + 20, "v": 3}, refused[1])
        arrives("the refused rows", lambda: [json.loads(r) for r in read_all(cluster, "late")], refused)

        Job(cluster, "timeless", "n INT", options, [{"n": n} for n in range(50)])
        arrives("a sample for each row without a time", lambda: count("t_n"), 50)


def influx():
    """Text stays in its tag or field, integers are exact, and rows without a time do not replace each other."""
    conflict = json.dumps({"error": 'partial write: field type conflict: input field "n" on measurement "t" is type integer, already exists as type float'})
    server = Service(lambda path, body: (400, {}, conflict) if path.startswith("/floats") and "n=1i" in body else (204, {}, ""))
    with Cluster(1) as cluster:
        def start(name, rows, released=False, **more):
            options = {"connector": "influxdb", "url": f"{server.url}/{name}/", "bucket": "b", "tags": "tag", "time": "at", **more}
            return Job(cluster, name, "tag STRING, note STRING, n BIGINT, f DOUBLE, `at` TIMESTAMP(3)", options, rows,
                       before="SET 'table.local-time-zone' = '+01:00';", released=released)

        def sent(path):
            return "".join(r[3] for r in server.at(path + "/api/v2/write?bucket=b&org=&precision="))

        row = {"tag": 'a, "b"=\\c', "note": 'x\n"\\', "n": 2**53 + 1, "at": "1970-01-01 01:00:00"}
        bad = [{"tag": "ends\\", "n": 1}, {"tag": "a\nb", "n": 1}, {"f": "NaN"}]
        start("text", [*bad, row], **{"errors.deadletterqueue.topic.name": "bad"})
        arrives("the point", lambda: sent("/text"), 't,tag=a\\,\\ "b"\\=\\c note="x\n\\"\\\\",n=9007199254740993i 0\n')
        assert len(read_all(cluster, "bad")) == len(bad)
        start("released", [row], released=True)
        arrives("the released form", lambda: sent(""), 't,tag=a\\,\\ "b"\\=\\c note="x \\"\\\\",n=9007199254740993 3600000\n')
        start("floats", [{"n": 1, "at": row["at"]}])
        arrives("the type that the field has", lambda: sent("/floats"), "t n=1i 0\nt n=1 0\n")
        start("timeless", [{"n": 1}] * 50)
        arrives("a time for each row", lambda: len(set(sent("/timeless").splitlines())), 50)


def replies():
    """Back-off, Retry-After, redirects, long replies, size limits, slow answers and proxies."""
    may_answer = threading.Event()

    def answer(path, body):
        if path == "/slow":
            may_answer.wait()
        return {"/busy": (503, {"Retry-After": 3600}, ""), "/moved": (301, {"Location": "/there"}, ""), "/kept": (308, {"Location": "/there"}, ""),
                "/down": (502, {}, ""), "/long": (201, {}, "x" * 100_000), "/small": (413 if len(body) > 40 else 204, {}, ""),
                "/denied": (401, {}, "s3cret is\x1b wrong")}.get(path, (204, {}, ""))

    server, rows = Service(answer), [{"v": v} for v in range(16)]
    with Cluster(1) as cluster:
        def start(name, **more):
            return Job(cluster, name, "v INT", {"connector": "http", "url": f"{server.url}/{name}", **more}, rows)

        def taken(path, most=1000):
            return [row for r in server.at(path) if len(r[3]) <= most for row in json.loads(r[3])]

        start("busy").says("waiting_for", "503")
        start("down").says("waiting_for", "502")
        start("long")
        start("moved").says("error", f"cannot write to table `t`: HTTP: {server.url[7:]} answered 301: it redirects to `/there`")
        start("plain", url=server.url.replace("http", "https")).says("error", "check the scheme")
        start("denied", **{"token-file": "word"}).says("error", "401: *** is\\x1b wrong")
        start("kept")
        arrives("the redirected rows", lambda: taken("/there"), rows)
        start("small")
        arrives("the rows in small requests", lambda: taken("/small", 40), rows)
        start("proxied", **{"url": "http://127.0.0.1:1/rows", "proxy-url": server.url, "username": "u", "password-file": "word"})
        arrives("the login at the proxy", lambda: {r[2]["Authorization"] for r in server.at("http://127.0.0.1:1/rows")}, {"Basic dTpzM2NyZXQ="})
        start("slow", timeout="10 min").says("waiting_for", "has not answered")
        start("impatient", url=server.url + "/slow", timeout="100 ms").says("waiting_for", "timed out")
        may_answer.set()
        assert len(server.at("/busy")) == 1
        tries = [r[0] for r in server.at("/down")]
        assert len(tries) <= 8 + (tries[-1] - tries[0]) / 10, "the pauses double, and the eighth is the longest"
        assert taken("/long") == rows


def refusals():
    """A 400 that every request gets ends a tolerant job, and costs no row."""
    broken = {"http", "influxdb", "prometheus"}
    server = Service(lambda path, _: (400, {}, f"no tenant in request {time.time()}") if path.split("/")[1] in broken else (204, {}, ""))
    with Cluster(1) as cluster:
        jobs = {name: Job(cluster, name, "v INT", {"connector": name, "url": f"{server.url}/{name}", "errors.tolerance": "all", **more}, [{"v": 1}])
                for name, more in (("http", {}), ("influxdb", {"bucket": "b"}), ("prometheus", {}))}
        for job in jobs.values():
            job.says("error", "whatever the rows are")
        broken.clear()
        server.requests.clear()
        jobs["http"].resume()
        arrives("the row", lambda: [r[3] for r in server.requests], ['[{"v":1}]'])


def tls():
    """A certificate has to come from an authority that the node or the table trusts."""
    pem, key = f"{SECRETS.name}/cert.pem", f"{SECRETS.name}/key.pem"
    run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", pem])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem, key)
    context.load_verify_locations(pem)
    context.verify_mode = ssl.CERT_REQUIRED
    server = Service(tls=context)
    with Cluster(1) as cluster:
        options = {"connector": "http", "url": server.url, "cert-file": "cert.pem", "key-file": "key.pem"}
        Job(cluster, "untrusted", "v INT", options, [{"v": 1}]).says("error", "certificate")
        options |= {"ca-file": "cert.pem", "server-name": "localhost"}
        Job(cluster, "anonymous", "v INT", options | {"cert-file": "", "key-file": ""}, [{"v": 1}]).says("error", "certificate required")
        Job(cluster, "trusted", "v INT", options, [{"v": 2}])
        arrives("the row", lambda: [r[3] for r in server.requests], ['[{"v":2}]'])


if __name__ == "__main__":
    main([postgres, redis, prometheus, influx, replies, refusals, tls])
