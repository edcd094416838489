"""A node as a service: what it tells a socket that stands in for systemd's, and who can read its secrets."""
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "e2e"))
from harness import WEIR, Cluster, free_base, run  # noqa: E402

TOKEN = "8fJ2kQ0zLr7vXw3mTn5b"
AS_FIRST_PROCESS = ["unshare", "--pid", "--mount-proc", "--kill-child"]


class Node:
    def __init__(self, test, port, *settings, launcher=()):
        self.dir = Path(test.enterContext(tempfile.TemporaryDirectory(prefix="weir-service-")))
        self.socket = test.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.socket.bind(str(self.dir / "notify"))
        self.socket.settimeout(60)
        self.seen = {}
        self.scrapes, self.log, file = (self.dir / name for name in ("prometheus.yml", "log", "server.properties"))
        self.scrapes.write_text("scrape_configs: []\n")
        lines = ["node.id=1", f"log.dirs={self.dir}/data", f"listeners=PLAINTEXT://127.0.0.1:{port}",
                 "weir.http.listeners=", f"weir.scrape.config.file={self.scrapes}", *settings]
        file.write_text("\n".join({line.split("=")[0]: line for line in lines}.values()))
        with self.log.open("w") as log:
            self.process = subprocess.Popen([*launcher, WEIR, "server", file, "--auto-format", "-t", "4L6g3nShT-eMCtK--X86sw"], stdout=log,
                                            stderr=log, env=os.environ | {"NOTIFY_SOCKET": str(self.dir / "notify")})
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    def until(self, text):
        """The fields of the next message that contains the text."""
        while True:
            message = self.socket.recv(4096).decode()
            fields = dict(line.split("=", 1) for line in message.splitlines())
            self.seen |= fields
            if text in message:
                return fields

    def reload(self):
        return run([WEIR, "--sighup-and-wait", self.process.pid], check=False).returncode


class Service(unittest.TestCase):
    def test_starts_reloads_and_stops(self):
        node = Node(self, free_base(), f"weir.http.token={TOKEN}")
        node.until("EXTEND_TIMEOUT_USEC=")
        self.assertEqual(node.until("READY=1")["STATUS"], "Serving")
        log = node.log.read_text()
        self.assertIn('"event":"ready"', log)
        self.assertIn(f"chmod o= {node.dir}/server.properties", log)
        self.assertNotIn(TOKEN, log)
        self.assertEqual((node.dir / "data").stat().st_mode & 0o077, 0)

        before = time.monotonic_ns() // 1000
        node.process.send_signal(signal.SIGHUP)
        self.assertTrue(before <= int(node.until("RELOADING=1")["MONOTONIC_USEC"]) <= time.monotonic_ns() // 1000)
        node.until("READY=1")
        node.scrapes.write_text("scrape_configs: [\n")
        self.assertEqual(node.reload(), 1)
        self.assertRegex(node.until("READY=1")["STATUS"], "the last reload failed: .*prometheus.yml")
        node.scrapes.write_text("scrape_configs: []\n")
        self.assertEqual(node.reload(), 0)
        self.assertEqual(node.until("READY=1")["STATUS"], "Serving")

        node.process.terminate()
        node.until("STOPPING=1")
        self.assertEqual(node.process.wait(60), 0)

    def test_a_failed_start_names_its_cause(self):
        port = free_base()
        self.enterContext(socket.create_server(("127.0.0.1", port + 1)))
        taken = f"127.0.0.1:{port + 1}"
        for setting, cause in (("num.partitions=many", "num.partitions"), (f"listeners=PLAINTEXT://{taken}", taken),
                               (f"weir.http.listeners={taken}", taken)):
            node = Node(self, port, setting)
            self.assertIn(cause, node.until("STATUS=Failed")["STATUS"])
            self.assertEqual(node.process.wait(60), 1)
            self.assertNotIn("READY", node.seen)

    def test_nodes_start_one_after_another(self):
        base = free_base()
        voters = "controller.quorum.voters=" + ",".join(f"{i}@127.0.0.1:{base + i}" for i in (1, 2, 3))
        first = Node(self, base + 1, voters)
        self.assertIn("Not serving yet: waiting for a majority", first.until("READY=1")["STATUS"])
        self.assertEqual(first.reload(), 1)
        for i in 2, 3:
            Node(self, base + i, voters, f"node.id={i}").until("READY=1")
        first.until("STATUS=Serving")

    @unittest.skipIf(run([*AS_FIRST_PROCESS, "true"], check=False).returncode, "a PID namespace needs root")
    def test_signals_reach_the_first_process_of_a_container(self):
        def send(launcher, number):
            os.kill(int(run(["pgrep", "--parent", launcher.pid]).stdout), number)

        node = Node(self, free_base(), launcher=AS_FIRST_PROCESS)
        for before, number in ("READY=1", signal.SIGHUP), ("RELOADING=1", signal.SIGTERM):
            node.until(before)
            send(node.process, number)
        self.assertEqual(node.process.wait(60), 0)

        for number in signal.SIGINT, signal.SIGTERM:
            silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
            silent.settimeout(60)
            command = subprocess.Popen([*AS_FIRST_PROCESS, WEIR, "topic", "list", "-b", f"127.0.0.1:{silent.getsockname()[1]}"])
            self.addCleanup(command.kill)
            self.enterContext(silent.accept()[0])
            send(command, number)
            self.assertEqual(command.wait(60), 128 + number)

    @unittest.skipIf(run([*AS_FIRST_PROCESS, "true"], check=False).returncode, "other users and mounts need root")
    def test_a_refused_log_directory_names_the_user_the_owner_and_the_remedy(self):
        top = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-service-")))
        top.chmod(0o755)
        data, file = top / "data", top / "server.properties"
        file.write_text(f"node.id=1\nlog.dirs={data}\nlisteners=PLAINTEXT://127.0.0.1:{free_base()}\nweir.http.listeners=\n")
        server, formatting = ["server", file, "--auto-format"], ["format", "-c", file, "-t", "4L6g3nShT-eMCtK--X86sw"]

        def refusal(*arguments, before=":"):
            with open(WEIR, "rb") as program:  # the other user may not be able to reach the build directory
                done = run(["unshare", "--mount", "sh", "-c", f'{before}; exec "$@"', "sh", "setpriv", "--reuid=54321", "--regid=54321",
                            "--clear-groups", "/proc/self/fd/0", *arguments], stdin=program, check=False)
            self.assertEqual(done.returncode, 1, done.stdout)
            self.assertIn(f"user 54321 cannot use the log directory {data}", done.stdout)
            return done.stdout

        for command in server, formatting:
            self.assertIn(f"{top} belongs to user root (0); run `install -d -m 700 -o 54321 {data}`", refusal(*command))
        self.assertRegex(run([WEIR, *formatting]).stdout, f"belong to root.*chown -R .* {data}")
        self.assertIn(f"{data} belongs to user root (0); run `chown -R 54321 {data}`", refusal(*server))
        shutil.chown(data, 54321)
        shutil.chown(data / "meta.properties", 54321)
        read_only = f"mount --bind -o ro {data} {data}; export NOTIFY_SOCKET={top}/notify"
        self.assertIn(f"ReadWritePaths={data}", refusal(*server, before=read_only))
        data.chmod(0o500)
        self.assertIn(f"the mode of {data} forbids it; run `chmod", refusal(*server))
        data.chmod(0o700)
        as_root = run([WEIR, *server, "--set", "node.id=2"], check=False)  # the wrong id ends the node at once
        self.assertIn(f"runs as root, but {data} belongs to user 54321", as_root.stdout)
        (data / ".lock").touch()
        shutil.chown(data / ".lock", 54322)
        self.assertRegex(refusal(*server, "--container"), ".lock belongs to user 54322; .* run the container as user 54322")

    def test_a_local_cluster_keeps_its_token_private(self):
        with Cluster(1, settings={"weir.http.token": TOKEN}) as cluster:
            self.assertEqual(Path(cluster.dir, "node-1.properties").stat().st_mode & 0o077, 0)
            self.assertNotIn("chmod", cluster.log_of(1))


if __name__ == "__main__":
    os.umask(0o022)
    unittest.main(verbosity=2)
