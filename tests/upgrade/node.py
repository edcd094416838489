"""Nodes of any release on given data directories, and what their clients can see of them."""

import json
import signal
import subprocess
import sys
import time
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
from harness import free_base

PATIENCE_SECONDS = 60
CENTURY_MINUTES = 100 * 365 * 24 * 60
# Nothing may expire, however old a fixture becomes.
SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "log.retention.ms": -1,
    "offsets.retention.minutes": CENTURY_MINUTES,
    "offsets.topic.num.partitions": 1,
    "num.partitions": 2,
    "weir.journal.bytes": 8 << 20,
}
LATER_SETTINGS = {  # that release 0.1.0 does not know
    "transaction.state.log.num.partitions": 1,
    "weir.series.retention.ms": CENTURY_MINUTES * 60_000,
}


def eventually(look: Callable[[], object], wanted: object) -> object:
    """What `look` returns: as soon as that is `wanted`, or when patience has run out."""
    end = time.monotonic() + PATIENCE_SECONDS
    while (seen := look()) != wanted and time.monotonic() < end:
        time.sleep(0.1)
    return seen


def has_command(binary: Path, name: str) -> bool:
    return name in subprocess.run([binary, "--help"], capture_output=True, text=True, check=True).stdout.split()


def is_first_release(binary: Path) -> bool:
    return not has_command(binary, "alert")


class Node:
    """The client's side of a running node."""

    def __init__(self, binary: Path, processes: list["subprocess.Popen[bytes]"], kafka_port: int, http_port: int) -> None:
        self.binary = binary
        self.processes = processes
        self.http_port = http_port
        self.address = f"127.0.0.1:{kafka_port}"
        self.client = {"bootstrap.servers": self.address, "log_level": 0}

    def weir(self, *args: str, stdin: str = "") -> str:
        command = [str(self.binary), *args, "-b", self.address]
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"weir {' '.join(args)}: {done.stderr}")
        return done.stdout

    def http(self, path: str, body: bytes | None = None) -> dict[str, Any]:
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.http_port}{path}", body, headers)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as response:
                return dict(json.loads(response.read() or "{}"))
        except OSError as error:
            return {"error": str(error)}

    def produce(self, records: list[list[Any]]) -> None:
        """Takes [topic, partition, key, value]."""
        producer = Producer({**self.client, "enable.idempotence": True, "compression.type": "zstd"})
        errors = []
        for topic, partition, key, value in records:
            producer.produce(topic, value, key, partition, on_delivery=lambda error, _: errors.append(error))
        if producer.flush(PATIENCE_SECONDS) or any(errors):
            raise RuntimeError(f"records were not written: {errors}")

    def transactions(self, topic: str, outcomes: dict[str, bool]) -> None:
        """Writes each value in a transaction of its own, and commits or aborts it."""
        producer = Producer({**self.client, "transactional.id": "writer"})
        producer.init_transactions(PATIENCE_SECONDS)
        for value, commit in outcomes.items():
            producer.begin_transaction()
            producer.produce(topic, value, partition=0)
            producer.flush(PATIENCE_SECONDS)
            (producer.commit_transaction if commit else producer.abort_transaction)(PATIENCE_SECONDS)

    @contextmanager
    def consumer(self, group: str) -> Iterator[Consumer]:
        options = {"group.id": group, "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 5}
        consumer = Consumer({**self.client, **options})
        try:
            yield consumer
        finally:
            consumer.close()

    def records(self, topics: list[str]) -> dict[str, list[list[Any]]]:
        """The committed records by "TOPIC/PARTITION", each as [offset, key, value]."""
        with self.consumer("reader") as consumer:
            known = consumer.list_topics(timeout=PATIENCE_SECONDS).topics
            partitions = [TopicPartition(topic, p, 0) for topic in topics for p in known[topic].partitions]
            found: dict[str, list[list[Any]]] = {f"{p.topic}/{p.partition}": [] for p in partitions}
            unread = set(found)
            consumer.assign(partitions)
            while unread:
                message = consumer.poll(PATIENCE_SECONDS)
                if message is None or (message.error() and message.error().code() != KafkaError._PARTITION_EOF):
                    raise RuntimeError(f"{sorted(unread)} cannot be read: {message and message.error()}")
                name = f"{message.topic()}/{message.partition()}"
                if message.error():
                    unread.discard(name)
                else:
                    key, value = (None if part is None else part.decode() for part in (message.key(), message.value()))
                    found[name].append([message.offset(), key, value])
            return found

    def rows(self, topics: list[str]) -> dict[str, list[str]]:
        """The rows of jobs by partition, sorted. Of rows with a key, only the last one counts."""
        found = {}
        for name, records in self.records(topics).items():
            last = {offset if key is None else key: value for offset, key, value in records}
            found[name] = sorted(json.dumps(json.loads(value)) for value in last.values() if value is not None)
        return found

    def signal_all(self, number: int) -> None:
        for process in self.processes:
            process.send_signal(number)

    def nodes_up(self) -> int:
        return sum(node["alive"] and not node["fenced"] for node in self.http("/v1/cluster").get("nodes", []))

    def level(self) -> int:
        return int(json.loads(self.weir("info", "--json"))["weir_version"])

    def problems(self) -> dict[str, str]:
        """The severity of each kind."""
        return {problem["kind"]: problem["severity"] for problem in self.http("/v1/health").get("problems", [])}

    def jobs(self) -> dict[str, Any]:
        return {job["name"]: job for job in json.loads(self.weir("job", "ls", "--json"))}

    def job_states(self) -> dict[str, str]:
        return {name: job["state"] for name, job in self.jobs().items()}

    def topic_settings(self, topic: str) -> dict[str, str]:
        """Those that were set for the topic."""
        described = json.loads(self.weir("topic", "describe", topic, "--json"))
        return dict(described[0]["configs"])

    def offsets(self, group: str, topic: str) -> list[int]:
        with self.consumer(group) as consumer:
            return [p.offset for p in consumer.committed([TopicPartition(topic, p) for p in (0, 1)], PATIENCE_SECONDS)]

    def rules(self) -> list[list[str]]:
        groups = self.http("/api/v1/rules").get("data", {}).get("groups", [])
        return [[rule["name"], rule["query"]] for group in groups if group["name"] == "kept" for rule in group["rules"]]

    def samples(self, query: str, at_seconds: int) -> object:
        parameters = urllib.parse.urlencode({"query": query, "time": at_seconds})
        return self.http(f"/api/v1/query?{parameters}").get("data", {}).get("result")


@contextmanager
def started(binary: Path, data: Path, settings: dict[str, object]) -> Iterator["subprocess.Popen[bytes]"]:
    """Starts a node on `data`, which is formatted if it is new, and stops it cleanly. An error prints its log."""
    properties, log = data.with_suffix(".properties"), data.with_suffix(".log")
    properties.write_text("".join(f"{key}={value}\n" for key, value in {**settings, "log.dirs": data}.items()))
    command = [str(binary), "server", str(properties), "--auto-format", "--cluster-id", "VXBncmFkZUZpeHR1cmUwMQ"]
    with log.open("ab") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            yield process
            process.send_signal(signal.SIGTERM)
            if process.wait(PATIENCE_SECONDS) != 0:
                raise RuntimeError(f"the node ended with {process.returncode}")
        except BaseException:
            process.kill()
            print(log.read_text(errors="replace")[-4000:])
            raise


@contextmanager
def running(binary: Path, data: Path, level_max: int | None = None, nodes: int = 1) -> Iterator[Node]:
    """Runs a node on `data`, or several on its folders `1`, `2` and so on. Clients begin at the first."""
    base = free_base()
    ports = {node_id: range(base + 3 * (node_id - 1), base + 3 * node_id) for node_id in range(1, nodes + 1)}
    shared = {
        **SETTINGS,
        **({} if is_first_release(binary) else LATER_SETTINGS),
        **({"weir.version.max": level_max} if level_max else {}),
        **({"default.replication.factor": nodes, "min.insync.replicas": 2} if nodes > 1 else {}),
        "controller.quorum.voters": ",".join(f"{node_id}@127.0.0.1:{own[1]}" for node_id, own in ports.items()),
    }
    with ExitStack() as stack:
        processes = []
        for node_id, (kafka, controller, http) in ports.items():
            own = {
                "node.id": node_id,
                "listeners": f"PLAINTEXT://127.0.0.1:{kafka},CONTROLLER://127.0.0.1:{controller}",
                "weir.http.listeners": f"127.0.0.1:{http}",
            }
            processes.append(stack.enter_context(started(binary, data / str(node_id) if nodes > 1 else data, shared | own)))
        node = Node(binary, processes, base, base + 2)
        eventually(lambda: any(p.poll() is not None for p in processes) or node.nodes_up() == nodes, wanted=True)
        yield node
