"""/healthz and systemd's watchdog tell a stuck event loop from a node that was only paused."""
import os
import signal
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from service_test import Node

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "e2e"))
from harness import free_base, wait_for
from stopped_thread import stopped_thread


def status_of(node, path):
    try:
        with urllib.request.urlopen(f"http://{node.http}{path}", timeout=60) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


class Liveness(unittest.TestCase):
    def start(self):
        port = free_base()
        http = f"127.0.0.1:{port + 1}"
        node = Node(self, port, f"weir.http.listeners={http}", "num.network.threads=1", launcher=["env", "WATCHDOG_USEC=15000000"])
        node.http = http
        node.until("READY=1")
        node.until("WATCHDOG=1")
        return node

    def test_only_a_stuck_loop_fails(self):
        paused, stuck_loop, stuck_network = self.start(), self.start(), self.start()
        [network] = (task for task in Path(f"/proc/{stuck_network.process.pid}/task").iterdir() if (task / "comm").read_text() == "weir-network\n")
        os.kill(paused.process.pid, signal.SIGSTOP)
        with stopped_thread(stuck_loop.process.pid), stopped_thread(int(network.name)):
            for node in stuck_loop, stuck_network:
                wait_for("a failing /healthz", 120, lambda node=node: status_of(node, "/healthz") == 503, every=0.5)
                self.assertEqual([status_of(node, path) for path in ("/readyz", "/readyz?rolling")], [503, 503])
                node.until("STATUS=Stuck")
            os.kill(paused.process.pid, signal.SIGCONT)
            for _ in range(3):
                self.assertEqual(status_of(paused, "/healthz"), 200)
                paused.until("WATCHDOG=1")
            self.assertNotIn("stuck", paused.log.read_text())
            stuck_loop.socket.setblocking(False)
            self.assertRaises(BlockingIOError, stuck_loop.until, "WATCHDOG=1")
            stuck_loop.socket.settimeout(60)
        for node in stuck_loop, stuck_network:
            node.until("STATUS=Serving")
            node.until("WATCHDOG=1")
            self.assertEqual(status_of(node, "/healthz"), 200)


if __name__ == "__main__":
    unittest.main(verbosity=2)
