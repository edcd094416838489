"""A real Flink cluster with its SQL Gateway, in one JVM. Needs `tools/setup --all`."""
import contextlib
import json
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

from harness import CACHE, HERE, free_base, port_open, run, wait_for


@contextlib.contextmanager
def real_flink(directory: str, slots: int = 16) -> Iterator[tuple[str, str]]:
    """Yields the URLs of the gateway and of the JobManager."""
    jars, port = f"{CACHE}/flink-avro-jars/*", free_base(2)
    run(["javac", "-proc:none", "-cp", jars, "-d", directory, f"{HERE}/flink/Gateway.java"])
    command = ["java", "-Xmx2g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={directory}", "-cp", f"{jars}:{directory}",
               "Gateway", str(port), str(port + 1), str(slots)]
    with open(f"{directory}/flink.log", "w") as log, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log) as process:
        try:
            wait_for("Flink's gateway", 300, lambda: port_open(port) or process.poll() is not None)
            assert process.poll() is None, "Flink did not start"
            yield f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"
        finally:
            process.kill()


def call(url: str, body: object = None) -> Any:
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as reply:
            return json.load(reply)
    except urllib.error.HTTPError as error:
        raise AssertionError([line for text in json.load(error)["errors"] for line in text.split("\n") if not line.startswith("\t")]) from None


def execute(session: str, statement: str) -> Any:
    result = f"{session}/operations/{call(session + '/statements', {'statement': statement})['operationHandle']}/result/0"
    return wait_for(statement, 300, lambda: call(result).get("results"))["data"][0]["fields"][0]


def open_session(gateway: str) -> str:
    return f"{gateway}/v1/sessions/{call(gateway + '/v1/sessions', {})['sessionHandle']}"
