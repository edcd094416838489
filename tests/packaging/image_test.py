"""The image in podman: what it writes and where, and the cluster of compose.yaml with a killed node."""
import json
import os
import shlex
import threading
import unittest
from pathlib import Path

import podman
import yaml
from confluent_kafka import Producer
from podman import ROOT, WEIR, run, wait_for

DATA, SINKS = "/var/lib/kafka/data", "/var/lib/kafka/sinks"
READ_ONLY = ("--read-only", "--read-only-tmpfs=false")
JOB = """SET 'execution.checkpointing.interval' = '1 s';
CREATE TABLE words (word STRING) WITH ('connector' = 'kafka', 'topic' = 'words', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
CREATE TABLE {name} (word STRING) WITH ('connector' = 'filesystem', 'path' = '{path}', 'format' = 'json'{more});
INSERT INTO {name} SELECT word FROM words"""
# The image has no curl.
PUSH = r"""exec 3<>/dev/tcp/$0/8080
printf 'POST /v1/metrics HTTP/1.1\r\nHost: %s:8080\r\nConnection: close\r\nContent-Type: application/json\r\n' $0 >&3
printf 'Content-Length: %s\r\n\r\n%s' ${#1} "$1" >&3
cat <&3"""


def weir(*arguments, port=9092, **options):
    return run([WEIR, *arguments, "-b", f"127.0.0.1:{port}"], **options).stdout


def status_of_push(port, *headers):
    return run(["curl", "-s", "-o/dev/null", "-w%{http_code}", "--json", '{"name":"host","value":1}',
                *(f"-H{header}" for header in headers), f"127.0.0.1:{port}/v1/metrics"]).stdout


class Case(unittest.TestCase):
    def tearDown(self):
        for name in engine("ps", "--all", "--format={{.Names}}").split():
            print(engine("logs", "--tail=40", name))  # shown if the test has failed
        engine("rm", "--all", "--force", "--time=0")
        engine("volume", "prune", "--force")


class OneNode(Case):
    def start(self, *options, **variables):
        engine.start("node", variables, "-p127.0.0.1:9092:9092", "-p127.0.0.1:8080:8080", *options)
        engine.wait_ready("node")

    def folder(self, name):
        (path := engine.folder / name).mkdir()
        os.chown(path, 1000, 1000)
        return path

    def produce(self, word):
        weir("produce", "words", input=json.dumps({"word": word}))

    def submit(self, name, path, more=""):
        weir("sql", "-e", JOB.format(name=name, path=path, more=more))

    def wait_for_word(self, word, path):
        wait_for(f"{word} in {path}", 90, lambda: word in engine("exec", "node", "sh", "-c", f"cat {path}", check=False), every=0.5)

    def test_files_of_jobs_outlive_a_read_only_container_of_any_user(self):
        options = (f"-vdata:{DATA}", "--user=54321:0", *READ_ONLY)
        self.start(*options)
        self.produce("first")
        self.submit("single", SINKS)
        self.submit("parts", f"file://{SINKS}/parts", ", 'sink.rolling-policy.file-size' = '1 b'")
        self.wait_for_word("first", f"{SINKS}/parts/part-*")
        for path in (DATA, f"{DATA}/words-0", f"{SINKS}/../words-0"):
            self.assertRaisesRegex(RuntimeError, "weir.sinks.dirs", self.submit, "refused", path)
        engine("stop", "--time=60", "node")
        self.assertEqual(engine.inspect("node", ".State.ExitCode"), "0")
        self.assertIn("first", engine.once("grep", "-r", "first", f"{SINKS}/parts", options=options))

        self.start(*options)
        self.produce("second")
        for word in ("first", "second"):
            self.wait_for_word(word, f"{SINKS}/single*")
            self.wait_for_word(word, f"{SINKS}/parts/part-*")

    def test_changes_nothing_outside_its_volume(self):
        data, settings = self.folder("data"), self.folder("settings")
        (data / "lost+found").mkdir(mode=0o700)
        (settings / "server.properties").write_text(
            "\ufeffbroker.id = 5\r\nlisteners=PLAINTEXT://:9092\r\nadvertised.listeners=PLAINTEXT://127.0.0.1:9092")
        self.start(f"-v{data}:{DATA}", f"-v{settings}:/mnt/shared/config:ro")
        self.assertIn("node.id=5", (data / "meta.properties").read_text())
        self.produce("first")
        self.submit("single", SINKS)
        self.wait_for_word("first", f"{DATA}/sinks/single*")
        self.assertEqual(status_of_push(8080), "403")  # the image trusts no network by default
        self.assertEqual(set(engine("diff", "node").split()) - {"C", "/etc"}, set())  # podman adds /etc/mtab

    def test_a_mount_for_sinks_gets_the_files_in_either_order_of_mounting(self):
        volume = f"-vdata:{DATA}"
        self.start(volume)
        engine("exec", "node", "sh", "-c", f"echo earlier >{SINKS}/kept")
        self.produce("first")
        for name, target in {"usual": SINKS, "early": "/mnt/sinks", "late": f"{DATA}/sinks"}.items():
            folder = self.folder(name)
            self.start(volume, f"-v{folder}:{target}", *READ_ONLY)
            self.assertNotIn("warning:", engine("logs", "node"))
            self.submit(name, SINKS)
            self.wait_for_word("first", f"{SINKS}/{name}*")
            self.assertTrue(list(folder.glob(f"{name}*")))
            self.start(volume)
            self.wait_for_word("earlier", f"{SINKS}/kept")

    def test_a_mount_below_sinks_gets_its_files_and_a_warning_about_the_rest(self):
        for name, data, warning in (("named", "data", "lost with the container"), ("bound", self.folder("empty"), "jobs cannot write")):
            folder = self.folder(name)
            self.start(f"-v{data}:{DATA}", f"-v{folder}:{SINKS}/out")
            self.assertIn(warning, engine("logs", "node"))
            self.produce("first")
            self.submit(name, f"{SINKS}/out")
            self.wait_for_word("first", f"{SINKS}/out/{name}*")
            self.assertTrue(list(folder.glob(f"{name}*")))

    def test_objects_only_if_a_mount_misses_the_records(self):
        mine = self.folder("mine")
        for option in (f"-v{mine}:/var/lib/kafka", "-vnamed:/bitnami/kafka"):
            self.assertIn("or remove the mount", engine.once(options=[option, "--user=1000:0"], check=False), option)
        self.assertIn("or remove the mount", engine.once(options=[f"-vdata:{DATA}", "--env=KAFKA_LOG_DIRS=/tmp/logs"], check=False))
        for options in ("-vother:/data", f"--tmpfs={DATA}"):
            self.start(options, "--user=1000:0")  # a tmpfs belongs to root
            self.assertIn("records will be lost", engine("logs", "node"), options)
        for options in ((), (f"-v{self.folder('out')}:{SINKS}",), (f"-v{self.folder('kept')}:{DATA}", "-vother:/backups")):
            self.start(*options)
            self.assertNotRegex(engine("logs", "node"), "lost with this container|will be lost")

    def test_a_folder_of_root_is_refused_with_the_remedy(self):
        (path := engine.folder / "of-root").mkdir()
        self.assertRegex(engine.once(options=[f"-v{path}:{DATA}"], check=False), "user weir .* belongs to user root .*chown -R 1000")

    def test_the_log_may_be_elsewhere(self):
        logs = self.folder("logs")
        self.start(f"-v{logs}:/logs", *READ_ONLY, KAFKA_LOG_DIRS="/logs")
        self.produce("first")
        self.submit("single", SINKS)
        self.wait_for_word("first", f"{DATA}/sinks/single*")
        self.assertTrue((logs / "meta.properties").exists())


class Load(threading.Thread):
    """Writes numbers from the host."""

    def __init__(self):
        super().__init__(daemon=True)
        self.results, self.ending = [], threading.Event()
        self.start()

    def run(self):
        producer = Producer({"bootstrap.servers": "127.0.0.1:19092", "enable.idempotence": True, "log_level": 0})
        for number in range(90_000):
            if self.ending.wait(0.01):
                break
            producer.produce("load", str(number), partition=number % 3, on_delivery=lambda error, _: self.results.append(error))
            producer.poll(0)
        producer.flush()

    def wait_for_more(self):
        enough = len(self.results) + 100
        wait_for("acknowledgements", 90, lambda: len(self.results) > enough)


class Compose(Case):
    services = yaml.safe_load(Path(ROOT, "compose.yaml").read_text())["services"]

    def start(self, name):
        service = self.services[name]
        engine.start(name, service["environment"], *(f"-p{port}" for port in service["ports"]),
                     *(f"-v{volume}" for volume in service["volumes"]))

    def push(self, name):
        sample = json.dumps({"name": "pushed", "labels": {"to": name}, "value": 7})
        wait_for(f"{name} takes a sample", 90, lambda: '{"samples":1}' in engine.once("bash", "-c", PUSH, name, sample), every=1)

    def wait_in_sync(self):
        def counts():
            [topic] = json.loads(weir("topic", "describe", "load", "--json", port=19092))
            return {len(partition["isr"]) for partition in topic["partitions"]}
        wait_for("three replicas in sync", 120, lambda: counts() == {3}, every=0.5)

    def test_publishes_only_on_loopback(self):
        self.assertEqual({port.split(":")[0] for service in self.services.values() for port in service["ports"]}, {"127.0.0.1"})

    def test_serves_clients_containers_and_a_browser_while_a_node_is_killed(self):
        for name in self.services:
            self.start(name)
        for name in self.services:
            engine.wait_ready(name)
        for name, service in self.services.items():
            engine("exec", name, *service["healthcheck"]["test"][1:])
            self.push(name)
        self.assertEqual(status_of_push(8081), "200")
        self.assertEqual(status_of_push(8081, "Origin: http://other.example"), "403")
        self.assertEqual(status_of_push(8081, "Host: other.example:8081", "Origin: http://other.example:8081"), "403")

        engine.once("weir", "topic", "create", "load", "--partitions=3", "-b", "weir-1:9092")
        weir("produce", "cities", port=19092, input='{"city":"Oslo"}\n{"city":"Lima"}\n')
        load = Load()
        self.addCleanup(load.ending.set)
        load.wait_for_more()
        self.wait_in_sync()
        kill = shlex.join([*engine.command, "kill", "weir-1"])
        run(["node", Path(__file__).with_name("compose_browser.mjs"), kill, f"{ROOT}/web/ui"], timeout=400)
        self.push("weir-2")
        load.wait_for_more()

        self.start("weir-1")  # a new container, with another address
        engine.wait_ready("weir-1")
        self.wait_in_sync()
        load.wait_for_more()
        load.ending.set()
        load.join()
        self.assertEqual([error for error in load.results if error], [])
        numbers = engine.once("weir", "consume", "load", "-e", "-b", "weir-1:9092").split()
        self.assertEqual(sorted(map(int, numbers)), list(range(len(load.results))))


if __name__ == "__main__":
    podman.isolate()
    with podman.Engine() as engine:
        unittest.main(verbosity=2, buffer=True)
