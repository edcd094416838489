"""Logs over HTTP: lines on the route for records, and OpenTelemetry's SDK for Python on /v1/logs.

  log_routes_test.py [-k lines|sdk]
"""
import gzip
import json
import os
import urllib.error
import urllib.request

from harness import CACHE, WEIR, Cluster, main, run, wait_for

SDK_PYTHON = f"{CACHE}/venv-opentelemetry/bin/python"  # tools/setup --interop makes it
PROGRAM = """
import logging
from opentelemetry.exporter.otlp.proto.http.log_exporter import OTLPLogExporter
from opentelemetry.instrumentation.logging.handler import LoggingHandler
from opentelemetry.sdk.logs import LoggerProvider
from opentelemetry.sdk.logs.export import BatchLogRecordProcessor
from opentelemetry.sdk.trace import TracerProvider

provider = LoggerProvider()
provider.add_log_record_processor(BatchLogRecordProcessor(OTLPLogExporter(timeout=60)))
log = logging.getLogger("cart")
log.setLevel(logging.INFO)
log.addHandler(LoggingHandler(logger_provider=provider))
with TracerProvider().get_tracer("cart").start_as_current_span("pay") as span:
    for n in range(25):
        log.log(logging.ERROR if n % 5 == 0 else logging.INFO, "order %d für Zoë", n, extra={"duration_ms": n + 0.5})
    print(format(span.get_span_context().trace_id, "032x"))
provider.force_flush(60_000)
provider.shutdown()
"""


def weir(cluster, *words):
    return run([WEIR, *words, "-b", cluster.bootstrap]).stdout


def post(cluster, path, body, kind, **headers):
    request = urllib.request.Request(cluster.http(1) + path, body, {"Content-Type": kind, **headers})
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def values(cluster, topic):
    return [json.loads(line)["value"] for line in weir(cluster, "consume", topic, "-e", "--json").splitlines()]


def lines():
    """Lines arrive in order, a list of records means what it did, and what is refused costs only itself and is counted."""
    with Cluster(1) as cluster:
        path = "/v1/topics/app/records"
        assert post(cluster, path, b"a\n", "text/plain")[0] == 404
        weir(cluster, "topic", "create", "app", "-p", 3)
        many = [f'{{"n":{n},"text":"{"x" * 100}"}}' for n in range(6000)]
        assert post(cluster, path, "\ufefffirst\r\n\r\n\tsecond".encode(), "text/plain; charset=utf-8") == (200, '{"written":2}\n')
        zipped = gzip.compress("\n".join(many).encode())
        assert post(cluster, path, zipped, "application/x-ndjson", **{"Content-Encoding": "gzip"}) == (200, '{"written":6000}\n')
        assert post(cluster, path, b'{"a":1}\n', "application/jsonl") == (200, '{"written":1}\n')
        for status, body, kind, headers in ((413, b"\n" + b"x" * 1_000_001, "text/plain", {}),
                                            (400, zipped, "text/plain", {}),
                                            (415, b"a", "text/plain", {"Content-Encoding": "br"}),
                                            (415, b"a", "application/x-www-form-urlencoded", {}),
                                            (403, b"a", "text/plain", {"Origin": "http://other.example"}),
                                            (403, b"a", "text/plain", {"User-Agent": "Mozilla/5.0"})):
            reply = post(cluster, path, body, kind, **headers)
            assert reply[0] == status, (status, headers, reply)
        assert values(cluster, "app") == ["first", "\tsecond", *many, '{"a":1}']
        wait_for("the refusal", 60, lambda: "line 2: it has more than" in weir(cluster, "client", "ls", "--json"), 0.3)
        for kind in "application/json", "application/jsonl":
            assert "offset" in post(cluster, path, b'{"records":[{"value":"listed"}]}', kind)[1]

        weir(cluster, "topic", "create", "small", "--config", "max.message.bytes=1000")
        status, text = post(cluster, "/v1/topics/small/records", b"a\n" + b"x" * 2000 + b"\nb\n", "text/plain")
        assert status == 200 and text.startswith('{"written":2,"refused":1,"reason":"line 2: ') and "max.message.bytes" in text, text
        status, text = post(cluster, "/v1/topics/small/records?value_format=int", b"1\nx\n" + b"2" * 1_000_001 + b"\n3", "text/plain")
        assert status == 200 and text.startswith('{"written":2,"refused":2,"reason":"line 2: '), text
        wait_for("their count", 60, lambda: "A line sent over HTTP" in run([WEIR, "health", "--json", "-b", cluster.bootstrap], check=False).stdout, 0.5)
        listed = json.dumps({"records": [{"value": "x" * size, "partition": 0} for size in (1, 2000, 1)]}).encode()
        status, text = post(cluster, "/v1/topics/small/records", listed, "application/json")
        assert status == 413 and [place is None for place in json.loads(text)["records"]] == [False, True, False], text
        weir(cluster, "topic", "alter", "small", "--config", "max.message.bytes=3000")
        wait_for("the remedy", 60, lambda: post(cluster, "/v1/topics/small/records", b"x" * 2000, "text/plain")[0] == 200, 0.3)
        batch = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "x" * size}} for size in (1, 4000)]}]}]}
        status, text = post(cluster, "/v1/topics/small/logs", json.dumps(batch).encode(), "application/json")
        assert status == 200 and json.loads(text)["partialSuccess"]["rejectedLogRecords"] == "1", text
        wait_for("the diagnosis", 60, lambda: "logs_refused" in run([WEIR, "health", "--json", "-b", cluster.bootstrap], check=False).stdout, 0.5)


def sdk():
    """A batch of the SDK gives a record for each log record, and `weir monitor add` understands them."""
    def emit(**settings):
        variables = {f"OTEL_{name}": value for name, value in settings.items()}
        return run([SDK_PYTHON, "-c", PROGRAM], env={**os.environ, **variables, "no_proxy": "127.0.0.1"}).stdout.strip()

    with Cluster(1) as cluster:
        trace = emit(SERVICE_NAME="shop", EXPORTER_OTLP_ENDPOINT=cluster.http(1))
        records = [json.loads(value) for value in values(cluster, "logs")]
        assert [r["message"] for r in records] == [f"order {n} für Zoë" for n in range(25)], records
        wanted = {"level": "error", "service": "shop", "scope": "cart", "trace_id": trace, "duration_ms": 0.5, "telemetry.sdk.language": "python"}
        assert wanted.items() <= records[0].items(), records[0]

        emit(SERVICE_NAME="till", EXPORTER_OTLP_ENDPOINT=cluster.http(1), EXPORTER_OTLP_COMPRESSION="gzip")
        status, text = post(cluster, "/v1/monitors/draft", b'{"topic":"logs"}', "application/json")
        assert status == 200, text
        suggested = json.loads(text)["suggested"]
        assert (suggested["by"][0], suggested["value"]) == ("service", "duration_ms") and "LOWER(level)" in suggested["error"], suggested
        script = weir(cluster, "monitor", "add", "logs", "--by", "service", "--error", "level = 'error'", "--dry-run")
        assert "`time`" in script, script

        weir(cluster, "topic", "create", "own")
        emit(EXPORTER_OTLP_LOGS_ENDPOINT=cluster.http(1) + "/v1/topics/own/logs")
        assert len(values(cluster, "own")) == 25 and len(values(cluster, "logs")) == 50


if __name__ == "__main__":
    main([lines, sdk])
