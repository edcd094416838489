"""SeaweedFS behind a proxy that delays and counts its requests. The bytes stay in the kernel, so the proxy needs little CPU time."""
import contextlib
import fcntl
import os
import socket
import threading
import time
from collections.abc import Callable, Iterator

import clusters  # noqa: F401
import harness
from backup_s3_test import seaweed

PIPE_BYTES = 1 << 20


def relay(source: socket.socket, target: socket.socket, before_each: Callable[[], None]) -> None:
    reading, writing = os.pipe()
    fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
    with contextlib.suppress(OSError):
        while left := os.splice(source.fileno(), writing, PIPE_BYTES):
            before_each()
            while left:
                left -= os.splice(reading, target.fileno(), left)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
    os.close(reading)
    os.close(writing)


class DelayedStore:
    def __init__(self, pid: int, port: int, delay_ms: int) -> None:
        self.pid, self.port, self.delay_ms = pid, port, delay_ms
        self.requests = 0

    def cpu_seconds(self) -> float:
        """The time of the server and of this process."""
        return float(harness.cpu_seconds(self.pid)) + time.process_time()

    def accept(self, listener: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(listener.accept()[0],), daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        """A client sends a request only after the last response, so its first bytes after one begin a request."""
        answered = threading.Event()
        answered.set()

        def delay() -> None:
            if answered.is_set():
                answered.clear()
                self.requests += 1
                time.sleep(self.delay_ms / 1000)

        with client, socket.create_connection(("127.0.0.1", self.port)) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=relay, args=(server, client, answered.set), daemon=True)
            responses.start()
            relay(client, server, delay)
            responses.join()


@contextlib.contextmanager
def delayed_store(delay_ms: int) -> Iterator[DelayedStore]:
    """Nodes that start meanwhile find the bucket s3://vault through their environment."""
    with seaweed(volume_mb=4096) as server, socket.create_server(("127.0.0.1", 0)) as listener:
        store = DelayedStore(server.pid, int(os.environ["AWS_ENDPOINT_URL"].rsplit(":", 1)[1]), delay_ms)
        threading.Thread(target=store.accept, args=(listener,), daemon=True).start()
        os.environ["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{listener.getsockname()[1]}"
        yield store
