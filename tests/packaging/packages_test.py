"""Packages the build that WEIR_BIN belongs to, and uses each package as its users would.

As root, the test runs in a network namespace of its own, so that the image can use its real ports. Without root, the
cases that need a chroot are skipped."""
import http.server
import json
import os
import queue
import re
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "e2e"))
from harness import ROOT, WEIR, free_base, run, wait_for  # noqa: E402

RUNNING = "Transitioning from RECOVERY to RUNNING"
# What org.testcontainers.kafka.KafkaContainer sets and runs.
TESTCONTAINERS = {
    "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
    "KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_NODE_ID": "1",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
    "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1",
    "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
    "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": "9223372036854775807",
    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
}
STARTER = "/tmp/testcontainers_start.sh"
WAIT_FOR_STARTER = ["sh", "-c", f"while [ ! -f {STARTER} ]; do sleep 0.1; done; {STARTER}"]
C_LIBRARY = re.compile(r"/(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|nss_\w+)\.so\.\d+)$")
needs_root = unittest.skipUnless(os.geteuid() == 0, "a chroot needs root")
folder = tempfile.TemporaryDirectory(prefix="weir-packages-")
TEMPORARY = Path(folder.name)


def setUpModule():
    unittest.addModuleCleanup(folder.cleanup)
    print(run([f"{ROOT}/tools/package", Path(WEIR).parent, TEMPORARY / "out"], timeout=600).stdout, flush=True)


def package(pattern):
    [found] = (TEMPORARY / "out").glob(pattern)
    return found


def produce(broker, text):
    run(["kcat", "-P", "-b", broker, "-t", "orders"], input=text)


def consume(broker):
    command = ["kcat", "-q", "-e", "-b", broker, "-X", "auto.offset.reset=earliest", "-G", os.urandom(4).hex(), "orders"]
    return run(command).stdout


class Process:
    """A command in the background, which ends with the test, together with all that it has started."""

    def __init__(self, test, command, **options):
        with tempfile.NamedTemporaryFile(dir=TEMPORARY, delete=False) as log:
            self.log = Path(log.name)
            self.child = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True, **options)
        test.addCleanup(self.kill)

    def kill(self):
        if self.child.poll() is None:
            os.killpg(self.child.pid, 9)
            self.child.wait()

    def wait_for_line(self, text):
        wait_for(text, 60, lambda: text in self.log.read_text() or self.child.poll() is not None)
        assert text in self.log.read_text(), self.log.read_text()
        return self

    def stop(self):
        self.child.terminate()
        assert self.child.wait(60) == 0, self.log.read_text()


class Tarball(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        (TEMPORARY / "any place").mkdir()
        run(["tar", "-xf", package("weir-*-linux-*.tar.gz"), "-C", TEMPORARY / "any place"])
        [cls.top] = (TEMPORARY / "any place").iterdir()
        cls.weir = TEMPORARY / "link-to-weir"
        cls.weir.symlink_to(cls.top / "bin/weir")

    def assert_carried(self, libraries):
        self.assertTrue(libraries)
        self.assertEqual([x for x in libraries if not x.startswith(str(self.top)) and not C_LIBRARY.search(x)], [])

    def test_needs_only_the_c_library(self):
        listing = run(["ldd", *self.top.glob("bin/*"), *self.top.glob("lib/weir/*")]).stdout
        self.assertNotIn("not found", listing)
        self.assert_carried(set(re.findall(r"=> (/.+) \(0x", listing)))
        for name in ("libpq.so.5", "libmariadb.so.3", "caching_sha2_password.so"):
            self.assertTrue((self.top / "lib/weir" / name).exists(), name)
        self.assertNotIn(".symtab", run(["readelf", "--sections", self.weir]).stdout)

    def test_has_completion_scripts(self):
        for script in ("bash-completion/completions/weir", "zsh/site-functions/_weir", "fish/vendor_completions.d/weir.fish"):
            self.assertIn("--candidates", (self.top / "share" / script).read_text())

    def test_has_licences(self):
        licences = self.top / "share/doc/weir/licenses"
        for name in ("libboost*-dev", "libcli11-dev", "librocksdb*", "libcurl4*", "libssl3*", "libstdc++6"):
            self.assertTrue(list(licences.glob(f"{name}/copyright")), name)
        if "WEIR_UI:BOOL=ON" in (Path(WEIR).parent / "CMakeCache.txt").read_text():
            self.assertIn("MIT", (licences / "preact/LICENSE").read_text())

    def test_calls_a_webhook_with_its_own_libraries(self):
        bodies = queue.Queue()

        class Receiver(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                bodies.put(self.rfile.read(int(self.headers["Content-Length"])))
                self.send_response(204)
                self.end_headers()

        receiver = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        port = free_base()
        node = Process(self, [self.weir, "server", self.top / "share/weir/server.properties", "--auto-format",
                              "--set", f"log.dirs={TEMPORARY}/data", "--set", f"listeners=PLAINTEXT://127.0.0.1:{port}",
                              "--set", f"weir.http.listeners=127.0.0.1:{port + 1}"]).wait_for_line('"ready"')
        notify = TEMPORARY / "notify.yml"
        notify.write_text("route: {receiver: hook, group_wait: 0s}\nreceivers:\n- name: hook\n  webhook_configs:\n"
                          f"  - url: http://127.0.0.1:{receiver.server_port}/\n")
        run([self.weir, "alert", "apply", notify, "-b", f"127.0.0.1:{port}"])
        run([self.weir, "alert", "raise", "alertname=Packaged", "-b", f"127.0.0.1:{port}"])
        self.assertIn(b"Packaged", bodies.get(timeout=60))
        self.assert_carried(set(re.findall(r" (/.+\.so[.\d]*)$", Path(f"/proc/{node.child.pid}/maps").read_text(), re.M)))
        node.stop()


class DebianPackage(unittest.TestCase):
    def test_lintian_finds_no_error(self):
        print(run(["lintian", "--allow-root", "--fail-on", "error", package("weir_*_*.deb")], timeout=600).stdout)

    def test_depends_on_no_library_of_one_release(self):
        depends = run(["dpkg-deb", "--field", package("*.deb"), "Depends"]).stdout
        names = {item.split()[0].removesuffix("t64") for item in depends.split(",")}
        in_debian_12_and_13 = {
            "adduser", "ca-certificates", "libbz2-1.0", "libc6", "libcjose0", "libcurl4", "libedit2", "libexpat1", "libgcc-s1", "libgflags2.2",
            "libisal2", "liblz4-1", "libmariadb3", "libpq5", "libsnappy1v5", "libssl3", "libstdc++6", "liburing2", "libxxhash0",
            "libzstd1", "tzdata", "zlib1g"}
        self.assertIn("libc6", names)
        self.assertEqual(names - in_debian_12_and_13, set())

    @needs_root
    def test_service_formats_once(self):
        root = unpack_image(self)  # a small system on which the package's programs run
        run(["dpkg-deb", "--extract", package("*.deb"), root])
        (root / "var/lib/weir").mkdir()
        unit = (root / "usr/lib/systemd/system/weir.service").read_text()
        prepare, start = (["chroot", root, *re.search(rf"^{key}=(.*)", unit, re.M)[1].split()]
                          for key in ("ExecStartPre", "ExecStart"))
        settings = root / "etc/weir/server.properties"
        single_node = (root / "usr/share/weir/server.properties").read_text()
        settings.write_text(single_node + "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093\n")
        self.assertIn("set CLUSTER_ID", run(prepare, check=False).stdout)
        settings.write_text(single_node)

        run(prepare)
        node = Process(self, start).wait_for_line('"ready"')
        produce("127.0.0.1:9092", "one\n")
        node.stop()
        (root / "var/lib/weir/data").rename(root / "var/lib/weir/unmounted")
        run(prepare)
        self.assertIn("is not formatted", run(start, check=False).stdout)


def unpack_image(test):
    """Returns the root of a new container. It has no /proc and no /dev."""
    bundle = Path(test.enterContext(tempfile.TemporaryDirectory(dir=TEMPORARY)))
    run(["tar", "-xf", package("weir-*.oci.tar"), "-C", bundle])
    tag = run(["umoci", "list", "--layout", bundle]).stdout.strip()
    run(["umoci", "unpack", "--image", f"{bundle}:{tag}", bundle / "unpacked"])
    return bundle / "unpacked/rootfs"


@needs_root
class Image(unittest.TestCase):
    def start(self, root, variables, command=None):
        """Starts the command as a container engine would, with the image's user and environment."""
        process = json.loads((root.parent / "config.json").read_text())["process"]
        self.assertNotEqual(process["user"]["uid"], 0)
        environment = dict(item.split("=", 1) for item in process["env"]) | variables
        user = "--userspec={uid}:{gid}".format(**process["user"])
        return Process(self, ["/usr/sbin/chroot", user, root, *(command or process["args"])], env=environment)

    def test_starts_as_testcontainers_expects(self):
        root = unpack_image(self)
        (root / "etc/hosts").write_text("127.0.0.1 localhost\n127.0.0.2 0123456789ab\n")
        node = self.start(root, TESTCONTAINERS, WAIT_FOR_STARTER)
        script = root / "tmp/incomplete"
        script.write_text("#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,"
                          "BROKER://0123456789ab:9093\n/etc/kafka/docker/run \n")
        script.chmod(0o777)
        script.rename(f"{root}{STARTER}")
        node.wait_for_line(RUNNING)
        produce("localhost:9092", "one\ntwo\n")
        self.assertEqual(consume("localhost:9092"), "one\ntwo\n")
        self.assertIn(TESTCONTAINERS["CLUSTER_ID"], (root / "var/lib/kafka/data/meta.properties").read_text())

    def test_restarts_on_its_volume(self):
        root = unpack_image(self)
        (root / "var/lib/kafka/data/lost+found").mkdir(mode=0o700)
        foreign = {"KAFKA_HEAP_OPTS": "-Xmx1G", "KAFKA_PORT": "tcp://127.0.0.1:9092"}
        node = self.start(root, foreign).wait_for_line(RUNNING)
        produce("localhost:9092", "kept\n")
        node.stop()

        other = self.start(root, {"CLUSTER_ID": "another-cluster"}).wait_for_line("belongs to cluster")
        self.assertEqual(other.child.wait(60), 1)
        self.assertNotIn(RUNNING, other.log.read_text())

        self.start(root, {"KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://127.0.0.1:29092"}).wait_for_line(RUNNING)
        self.assertEqual(consume("localhost:29092"), "kept\n")

    def test_variables_override_a_mounted_file(self):
        root = unpack_image(self)
        (root / "mnt/shared/config/server.properties").write_text("node.id=5\nlisteners=PLAINTEXT://127.0.0.1:29093")
        self.start(root, {"KAFKA_NODE_ID": "7"}).wait_for_line(RUNNING)
        self.assertIn("broker 7 at 127.0.0.1:29093", run(["kcat", "-L", "-b", "127.0.0.1:29093"]).stdout)

    def test_compose_file_makes_one_cluster(self):
        services = yaml.safe_load(Path(ROOT, "compose.yaml").read_text())["services"]
        addresses = {name: f"127.0.0.{11 + i}" for i, name in enumerate(services)}
        nodes = []
        for name, service in services.items():
            root = unpack_image(self)
            (root / "etc/hosts").write_text("".join(f"{address} {host}\n" for host, address in addresses.items()))
            variables = {key: str(value) for key, value in service["environment"].items()}
            # The nodes share one network here, so each listens on its own address only.
            variables["KAFKA_LISTENERS"] = variables["KAFKA_LISTENERS"].replace("//:", f"//{addresses[name]}:")
            variables["KAFKA_WEIR_HTTP_LISTENERS"] = f"{addresses[name]}:8080"
            nodes.append(self.start(root, variables))
        for node in nodes:
            node.wait_for_line(RUNNING)
        inside = ["chroot", root, "weir"]
        run([*inside, "topic", "create", "orders", "-b", "weir-1:9092"])
        run([*inside, "produce", "orders", "-b", "weir-2:9092"], input="replicated\n")
        listing = run(["kcat", "-L", "-t", "orders", "-b", "127.0.0.13:9094"]).stdout
        self.assertRegex(listing, r"isrs: \d,\d,\d")
        for node_id, service in enumerate(services.values(), 1):
            self.assertIn(f"broker {node_id} at {service['ports'][0].removesuffix(':9094')}", listing)


if __name__ == "__main__":
    if os.geteuid() == 0 and "WEIR_OWN_NETWORK" not in os.environ:
        os.environ["WEIR_OWN_NETWORK"] = "1"
        os.execvp("unshare", ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *sys.orig_argv])
    unittest.main(verbosity=2)
