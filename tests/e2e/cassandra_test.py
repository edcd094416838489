"""Jobs that write to a real Cassandra 5: all types, errors, TLS and logins, and a model's table after kills of either side.

  cassandra_test.py [-k secured|killed]
"""
import datetime
import json
import os
import random
import signal
import tempfile
import threading
import time
from decimal import Decimal
from uuid import UUID

from cassandra.util import Date, Time
from confluent_kafka import Producer
from harness import Cluster, get, main, say, wait_for
from jobs_test import host_of, produce, read_all
from load import create_topic
from real_cassandra import Cassandra
from secured import Authority
from sql_steps import job, submit, table, weir

ID = "e7a1c2d0-5b3f-11ee-8c99-0242ac120002"
# Weir's type, Cassandra's, a value in JSON, and what the driver reads if that differs
TYPES = [
    ("BOOLEAN", "boolean", True), ("TINYINT", "tinyint", -128), ("SMALLINT", "smallint", 32767), ("BIGINT", "int", -2**31), ("BIGINT", "bigint", -2**63),
    ("FLOAT", "float", 1.5), ("DOUBLE", "double", 5e-324), ("DOUBLE", "decimal", 0.1, Decimal("0.1")), ("DECIMAL(38, 0)", "varint", 10**38 - 1),
    ("DECIMAL(20, 4)", "decimal", "-12.5", Decimal("-12.5")), ("STRING", "text", "it's \0 ä😀"), ("STRING", "ascii", ""), ("BYTES", "blob", "AP8=", b"\0\xff"),
    ("STRING", "uuid", ID, UUID(ID)), ("STRING", "timeuuid", ID, UUID(ID)), ("STRING", "inet", "2001:db8::1"),
    ("DATE", "date", "1969-12-31", Date(-1)), ("TIME(3)", "time", "23:59:59.123", Time("23:59:59.123")),
    ("TIMESTAMP(3)", "timestamp", "2024-07-01 12:00:00.5", datetime.datetime.fromisoformat("2024-07-01 10:00:00.500")),
    ("TIMESTAMP_LTZ(6)", "timestamp", "1960-01-01 00:00:00Z", datetime.datetime.fromisoformat("1960-01-01")),
    ("TIMESTAMP(9)", "text", "2024-07-01 12:00:00.123456789"),
    ("ARRAY<STRING>", "list<text>", ["b", "\"\n", "b"]), ("ARRAY<INT>", "set<int>", [3, -1, 3], {-1, 3}),
    ("MAP<STRING, ARRAY<DOUBLE>>", "map<text, frozen<list<double>>>", {"z": [0.5], "a": []}), ("MULTISET<STRING>", "map<int, bigint>", {"7": 2}, {7: 2}),
    ("ROW<Zip INT, city STRING>", "place", {"Zip": 1, "city": "Ulm"}, ("Ulm", 1)), ("ARRAY<ROW<zip INT>>", "list<frozen<place>>", [{"zip": 2}], [(None, 2)]),
    ("ROW<a INT, b ARRAY<DATE>>", "tuple<int, list<date>>", {"b": ["1970-01-02"]}, (None, [Date(1)])),
]
BOUNDED = {"scan.bounded.mode": "latest-offset"}


def sink(name, columns, options):
    options = {"connector": "cassandra", "keyspace": "shop", "table-name": name, **options}
    return f"CREATE TABLE {name} ({columns}) WITH (" + ", ".join(f"'{key}' = '{value}'" for key, value in options.items() if value) + ");\n"


def outcome(cluster, name, script):
    """Why the job fails; nothing if it finishes."""
    weir(cluster, "sql", "--detach", "--name", name, "-e", script)
    wait_for(f"job {name}", 60, lambda: f'"{name}"' in get(cluster, 1, "/v1/jobs"))
    wait_for(f"the end of {name}", 90, lambda: job(cluster, name)["state"] in ("finished", "failed"), 0.2)
    return job(cluster, name).get("error") or ""


def check_types(cluster, db, options):
    db.ask("CREATE TYPE shop.place (city text, zip int)")
    db.ask('CREATE TABLE shop."Kinds" ("Id" text PRIMARY KEY, v vector<float, 2>, ' + ", ".join(f"c{i} {t[1]}" for i, t in enumerate(TYPES)) + ")")
    db.ask('GRANT MODIFY ON shop."Kinds" TO weir')
    full = {"id": "full", "v": [1, 0.5], **{f"C{i}": t[2] for i, t in enumerate(TYPES)}}
    refused = [{"id": ""}, {"id": None}, {"id": "x" * 70_000}, {"id": "range", "C3": 2**31}]
    create_topic(cluster, "source", 1)
    produce(cluster, "source", [[json.dumps(row) for row in (full, full, {**full, "id": "nulls"}, *refused, {"id": "nulls"})]])
    columns = "id STRING, v ARRAY<FLOAT>, " + ", ".join(f"C{i} {t[0]}" for i, t in enumerate(TYPES))
    error = outcome(cluster, "types", "SET 'table.local-time-zone' = 'Europe/Berlin';" + table("source", columns, "json", BOUNDED) +
                    sink("Kinds", columns, {**options, "errors.deadletterqueue.topic.name": "dead"}) + "INSERT INTO Kinds SELECT * FROM source")
    assert not error, error
    rows = sorted(db.ask('SELECT "Id", toJson(v), ' + ", ".join(f"c{i}" for i in range(len(TYPES))) + ' FROM shop."Kinds"'))
    assert rows == [("full", "[1.0, 0.5]", *(t[-1] for t in TYPES)), ("nulls", "null", *[None] * len(TYPES))], rows
    assert [json.loads(row)["id"] for row in read_all(cluster, "dead")] == [row["id"] for row in refused]


def check_errors(cluster, db, options):
    for name, kind in (("hits", "counter"), ("days", "date"), ("other", "int")):
        db.ask(f"CREATE TABLE shop.{name} (id text PRIMARY KEY, c3 {kind})")
    cases = [("check 'username'", {"password": "wrong"}), ("requires a login", {"username": "", "password": ""}), ("'ca-file'", {"ca-file": ""}),
             ("'server-name'", {"server-name": "other"}), ("'cert-file'", {"cert-file": "", "key-file": ""}), ("does not exist", {"keyspace": "none"}),
             ("has counters", {"table-name": "hits"}), ("is INT in the script and date", {"table-name": "days"}), ("MODIFY", {"table-name": "other"}),
             ("the row is", {"ca-file": "", "insecure-skip-verify": "true"})]
    for number, (words, changes) in enumerate(cases):
        error = outcome(cluster, f"bad{number}", sink("Kinds", "id STRING, c3 INT", {**options, **changes}) + "INSERT INTO Kinds VALUES ('', 1)")
        say(error)
        assert words in error, words
    script = sink("Kinds", "id STRING, c18 TIMESTAMP", options) + "INSERT INTO Kinds SELECT 'a', "
    fine = "TIMESTAMP '2024-07-01 12:00:00.123456'"
    assert "CAST(… AS TIMESTAMP(3))" in outcome(cluster, "fine", script + fine)
    assert not outcome(cluster, "cut", script + f"CAST({fine} AS TIMESTAMP(3))")


def secured():
    """Types, refused rows and errors, over TLS and as a user who may only write one table."""
    with tempfile.TemporaryDirectory() as secrets:
        os.environ["WEIR_SECRETS_DIR"] = secrets
        authority = Authority(secrets)
        authority.issue("weir")
        with Cassandra(authority) as db, Cluster(1) as cluster:
            db.ask("CREATE ROLE weir WITH LOGIN = true AND PASSWORD = 's3cret'")
            options = {"hosts": db.address, "username": "weir", "password": "s3cret", "ca-file": "ca.pem", "cert-file": "weir.crt", "key-file": "weir.key"}
            check_types(cluster, db, options)
            check_errors(cluster, db, options)
            assert "weir_outputs" in weir(cluster, "job", "show", "types").stdout
            wait_for("the diagnosis", 60, lambda: "weir_outputs" in weir(cluster, "health", "--json", check=False).stdout, 0.5)
            assert "s3cret" not in cluster.log_of(1)
        del os.environ["WEIR_SECRETS_DIR"]


class Orders:
    """Produces orders for as long as it is entered. Each key is busy only for a moment, so later rows do not repair a wrong one."""

    def __init__(self, cluster):
        self.keys, self.random = [], random.Random(54)
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "socket.timeout.ms": 3000,
                                  "topic.metadata.refresh.interval.ms": 1000, "log_level": 0})

    def __enter__(self):
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.send)
        self.thread.start()

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()

    def send(self):
        while not self.stop.wait(0.05):
            first = len(self.keys)
            self.keys += [first // 10 + self.random.randrange(50) for _ in range(50)]
            for i in range(first, len(self.keys)):
                self.producer.produce("orders", json.dumps({"id": i, "k": self.keys[i]}))
            self.producer.flush(120)

    def differences(self, db):
        """The rows that only the model has, or only Cassandra."""
        ids = {}
        for i, key in enumerate(self.keys):
            ids.setdefault(key, []).append(i)
        totals = {(key % 7, key, len(of_key), sum(of_key)) for key, of_key in ids.items() if len(of_key) % 3}
        copies = [(i, *ks) for i, ks in db.ask("SELECT id, ks FROM shop.copies")]  # a list shows a write that counted twice
        return (totals | set(enumerate(self.keys))) ^ {*db.ask("SELECT p, k, n, total FROM shop.totals"), *copies}


def killed():
    """Upserts and deletions while nodes of Weir and Cassandra are killed or frozen."""
    with Cassandra() as db, Cluster(3) as cluster:
        db.ask("CREATE TABLE shop.totals (p int, k int, n bigint, total bigint, PRIMARY KEY (p, k))")
        db.ask("CREATE TABLE shop.copies (id bigint PRIMARY KEY, k int, ks list<int>)")
        create_topic(cluster, "orders", 1)
        options = {"hosts": f"127.0.0.1:{db.port + 2},{db.address}"}  # the first one is down
        submit(cluster, "sums", "SET 'execution.checkpointing.interval' = '200 ms';" + table("orders", "id BIGINT, k INT", "json") +
               sink("totals", "p INT, k INT, n BIGINT, total BIGINT, PRIMARY KEY (k, p) NOT ENFORCED", options) +
               sink("copies", "id BIGINT, k INT, ks ARRAY<INT>", options) + """
BEGIN STATEMENT SET;
INSERT INTO totals SELECT k % 7, k, COUNT(*), SUM(id) FROM orders GROUP BY k % 7, k HAVING COUNT(*) % 3 <> 0;
INSERT INTO copies SELECT id, k, ARRAY[k] FROM orders;
END;""")
        orders = Orders(cluster)

        def host():
            return wait_for("a host", 60, lambda: host_of(cluster))

        def progress():
            last = len(orders.keys) + 500
            wait_for("new rows", 120, lambda: db.ask(f"SELECT k FROM shop.copies WHERE id = {last}"))

        def check(after):
            try:
                wait_for(f"the model's tables after {after}", 90, lambda: not orders.differences(db), 1)
            finally:
                say(f"after {after}: {len(orders.keys)} orders; wrong rows: {sorted(orders.differences(db))[:10]}")

        with orders:
            for _ in range(3):
                victim = host()
                progress()
                cluster.kill(victim)
                cluster.start(victim)
            db.ask("ALTER TABLE shop.totals ADD note text")  # Cassandra forgets the prepared statements
            progress()
        check("kills of Weir")

        with orders:
            victim = host()
            progress()
            db.process.send_signal(signal.SIGSTOP)
            time.sleep(1)  # rows pile up on the host
            cluster.pause(victim)
            db.process.send_signal(signal.SIGCONT)
            progress()
            cluster.resume(victim)
            progress()
        check("a frozen host")

        for with_host in (False, True):
            with orders:
                victim = host()
                progress()
                db.kill()
            wait_for("the reason", 60, lambda: db.address in weir(cluster, "job", "show", "sums").stdout, 0.5)
            if with_host:
                cluster.kill(victim)
                cluster.start(victim)
            db.start()
            check("a kill of both" if with_host else "a kill of Cassandra")

        assert db.ask("SELECT epoch FROM shop.weir_outputs")
        weir(cluster, "job", "drop", "sums", "--yes")
        db.ask("UPDATE shop.copies SET k = -1 WHERE id = 0")
        assert db.ask("SELECT k FROM shop.copies WHERE id = 0") == [(-1,)]


if __name__ == "__main__":
    main([secured, killed])
