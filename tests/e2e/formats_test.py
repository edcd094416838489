"""docs/use/formats.md on real nodes: the cluster's schema registry, and one outside that stops answering."""
import contextlib
import http.server
import json
import struct
import threading
import urllib.error
import urllib.parse
import urllib.request

from confluent_kafka import Producer
from harness import Cluster, free_base, get, main, wait_for
from load import create_topic
from sql_steps import expect_rows, job, select, submit, table, weir


def avro_schema(*names):
    return json.dumps({"type": "record", "name": "r", "fields": [{"name": name, "type": "int", "default": 0} for name in names]})


def prefix(schema_id):
    return struct.pack(">bi", 0, schema_id)


def avro(schema_id, *small_numbers):
    return prefix(schema_id) + bytes(2 * n for n in small_numbers)


def produce(cluster, topic, values, partitions=1):
    producer = Producer({"bootstrap.servers": cluster.bootstrap})
    for i, value in enumerate(values):
        producer.produce(topic, value, partition=i % partitions)
    assert producer.flush(60) == 0


def register(cluster, subject, schema, kind="AVRO"):
    def post():
        body = json.dumps({"schema": schema, "schemaType": kind}).encode()
        request = urllib.request.Request(f"{cluster.http(1)}/subjects/{subject}/versions", body, {"Content-Type": "application/json"})
        with contextlib.suppress(OSError):
            return json.load(urllib.request.urlopen(request, timeout=30))["id"]
    return wait_for("the id of a schema", 60, post)


def query(cluster, sql):
    try:
        return json.loads(get(cluster, 1, "/v1/query?" + urllib.parse.urlencode({"sql": sql})))["rows"]
    except urllib.error.HTTPError as e:
        return e.read().decode()


def own_registry_test():
    with Cluster(3) as cluster:
        for topic in "numbers", "documents", "undeclared":
            create_topic(cluster, topic, 3)
        first = register(cluster, "numbers-value", avro_schema("n"))
        assert query(cluster, "DESCRIBE numbers")[0] == {"column": "n", "type": "INT"}
        produce(cluster, "numbers", [avro(first, n) for n in range(6)], 3)
        numbers = table("numbers", "n INT, m INT", "avro-confluent")
        submit(cluster, "copy", numbers + table("a", "n INT, m INT", "avro-confluent", {"topic": "avros", "key.format": "avro-confluent", "key.fields": "n"}) +
               table("p", "n INT, m INT", "protobuf", {"topic": "protos"}) +
               "EXECUTE STATEMENT SET BEGIN INSERT INTO a SELECT * FROM numbers; INSERT INTO p SELECT * FROM numbers; END")
        second = register(cluster, "numbers-value", avro_schema("m", "n"))
        produce(cluster, "numbers", [avro(second, 1, n) for n in range(6, 9)], 3)
        rows = [{"n": n, "m": 1 if n >= 6 else None} for n in range(9)]
        expect_rows(cluster, "copy", "SELECT key_n AS n, m FROM avros", rows)
        expect_rows(cluster, "copy", "SELECT n, m FROM protos", rows)
        produce(cluster, "undeclared", [avro(first, 1), avro(second, 3, 2)])
        assert query(cluster, "SELECT COUNT(m) AS defaulted, SUM(m) AS m FROM undeclared") == [{"defaulted": 2, "m": 3}]

        document = register(cluster, "documents-value", '{"type":"object","properties":{"a b":{"type":"number"}}}', "JSON")
        produce(cluster, "documents", [prefix(document) + b'{"a b":1.5}'])
        assert query(cluster, "SELECT `a b` FROM documents") == [{"a b": 1.5}]

        weir(cluster, "sql", "--detach", "--name", "misfit", "-e",
             numbers + table("avros", "n STRING", "avro-confluent") + "INSERT INTO avros SELECT 'x' FROM numbers")
        wait_for("node 1 to know the job", 60, lambda: "misfit" in get(cluster, 1, "/v1/jobs"))
        assert "`avros-value` refuses" in wait_for("a refusal", 60, lambda: job(cluster, "misfit").get("error"))
        produce(cluster, "numbers", [avro(999, 1)])
        assert "no schema 999" in wait_for("a failure", 60, lambda: job(cluster, "copy").get("error"))


class OutsideRegistry(http.server.BaseHTTPRequestHandler):
    """Has the same schema under each id up to `answers`, and is unavailable for others."""
    answers = 1

    def do_GET(self):
        ready = int(self.path.split("/")[-1]) <= self.answers and self.headers["Authorization"] == "Bearer hush"
        self.send_response(200 if ready else 503)
        self.end_headers()
        self.wfile.write(json.dumps({"schema": avro_schema("n")} if ready else {}).encode())

    def log_message(self, *_):
        pass


def outage_test():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", free_base()), OutsideRegistry)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    numbers = table("numbers", "n INT", "avro-confluent", {"avro-confluent.url": f"http://127.0.0.1:{server.server_port}",
                                                           "avro-confluent.bearer-auth.token": "hush", "errors.deadletterqueue.topic.name": "bad"})
    with Cluster(1) as cluster:
        create_topic(cluster, "numbers", 1)
        produce(cluster, "numbers", [avro(1, 1)])
        names = "patient", "halted", "ended"
        for name in names:
            submit(cluster, name, numbers + table(name, "n INT", "json") + f"INSERT INTO {name} SELECT n FROM numbers")
            expect_rows(cluster, name, f"SELECT n FROM {name}", [{"n": 1}])
        produce(cluster, "numbers", [avro(1, 2), avro(2, 3), avro(1, 4)])
        wait_for("the waits", 60, lambda: all("schema 2" in (job(cluster, name).get("waiting_for") or "") for name in names))
        assert "schema 2 from the schema registry" in query(cluster, numbers + "SELECT n FROM numbers")
        weir(cluster, "job", "drop", "ended", "--yes")
        weir(cluster, "job", "pause", "halted")
        wait_for("the diagnosis", 60, lambda: "waiting for schema 2" in weir(cluster, "health", check=False).stdout, 0.3)
        assert "hush" not in json.dumps(job(cluster, "patient")) + cluster.log_of(1)
        OutsideRegistry.answers = 2
        weir(cluster, "job", "resume", "halted")
        for name in names[:2]:
            expect_rows(cluster, name, f"SELECT n FROM {name}", [{"n": n} for n in range(1, 5)])
        assert select(cluster, "SELECT * FROM bad") == []


if __name__ == "__main__":
    main([own_registry_test, outage_test])
