"""Every way in draws on weir.memory.bytes: the node stays within it, small requests advance, and a refusal names a remedy."""
import concurrent.futures
import contextlib
import gzip
import http.client
import http.server
import json
import socket
import threading
import time

import wire
from harness import WEIR, Cluster, free_base, get, main, memory_mib, run, say, wait_for

FIGURE_MIB = 256
PROTOBUF, JSON = "application/x-protobuf", "application/json"
MESSAGE_TOO_LARGE = 10


@contextlib.contextmanager
def small_node(**more):
    """A node with the topic `web`, whose peak is checked at the end."""
    with Cluster(1, settings={"weir.memory.bytes": FIGURE_MIB << 20, **more}) as cluster:
        run([WEIR, "topic", "create", "web", "-b", cluster.bootstrap])
        yield cluster
        peak = memory_mib(cluster.known[1], "VmHWM")
        say(f"the node reached {peak:.0f} of {FIGURE_MIB} MiB")
        assert peak <= FIGURE_MIB


def post(cluster, path, body, kind, encoding="identity"):
    """The status and the body. A refusal that may pass says when to try again, and protobuf gets protobuf."""
    with contextlib.closing(http.client.HTTPConnection(cluster.http(1).removeprefix("http://"), timeout=120)) as connection:
        connection.request("POST", path, body, {"Content-Type": kind, "Content-Encoding": encoding})
        reply = connection.getresponse()
        assert reply.status not in (429, 503) or reply.getheader("Retry-After")
        assert kind != PROTOBUF or reply.getheader("Content-Type") == PROTOBUF
        return reply.status, reply.read()


def delivered(*request):
    """Like a shipper, it sends the request again after a refusal that may pass."""
    def attempt():
        reply = post(*request)
        return reply[0] not in (429, 503) and reply
    return wait_for("room for a request", 120, attempt, 0.2)


def at_once(count, send):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(lambda _: send(), range(count)))


def field(number, data):
    return bytes([number << 3 | 2]) + wire.uvarint(len(data)) + data


def logs(*texts):
    return field(1, field(2, b"".join(field(2, field(5, field(1, text))) for text in texts)))


def samples(count):
    return "".join(f'{{"name":"m","labels":{{"i":"{n % 100}"}},"value":1}}\n' for n in range(count)).encode()


def shippers():
    """Many requests within all limits are all written."""
    with small_node() as cluster:
        lines = gzip.compress(b"".join(b"%080d\n" % n for n in range(100_000)), 1)
        replies = at_once(16, lambda: delivered(cluster, "/v1/topics/web/records", lines, "text/plain", "gzip"))
        assert set(replies) == {(200, b'{"written":100000}\n')}, replies
        large = logs(*[b"x" * 100_000] * 200)
        assert set(at_once(16, lambda: delivered(cluster, "/v1/logs", large, PROTOBUF))) == {(200, b"")}


def bombs():
    """What is small on the wire and large in memory costs only itself."""
    with small_node() as cluster:
        status, said = post(cluster, "/v1/logs", gzip.compress(logs(b"first", bytes(30_000_000), b"last"), 1), PROTOBUF, "gzip")
        assert status == 200 and b"1 of 3 log records were refused" in said, said
        zeros = gzip.compress(bytes(200 << 20), 1)
        for path, kind in ("/v1/logs", PROTOBUF), ("/v1/metrics", JSON), ("/v1/topics/web/records", "text/plain"):
            for status, said in at_once(4, lambda path=path, kind=kind: delivered(cluster, path, zeros, kind, "gzip")):
                assert status == 413 and b"send less at a time" in said and b"max.message.bytes" not in said, said
        status, said = delivered(cluster, "/v1/metrics", gzip.compress(samples(500_000), 1), JSON, "gzip")
        assert status == 413 and b"weir.memory.bytes" in said, said
        assert delivered(cluster, "/v1/metrics", samples(50_000), JSON)[0] == 200
        with wire.Conn(cluster.address(1)) as kafka:
            assert wire.produce(kafka, "web", 0, wire.batch([b""], codec=1, payload=zeros))[0] == MESSAGE_TOO_LARGE
        clients = [WEIR, "client", "ls", "--json", "-b", cluster.bootstrap]
        wait_for("the diagnosis", 60, lambda: "weir.memory.bytes" in run(clients).stdout, 0.3)


def slow_senders():
    """Connections that never finish their large bodies keep neither a shipper nor the dashboard out."""
    with small_node() as cluster, contextlib.ExitStack() as sockets:
        head = b"POST /v1/topics/web/records HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: text/plain\r\nContent-Length: 4000000\r\n\r\n"
        host, port = cluster.http(1).removeprefix("http://").split(":")
        unsent = {sockets.enter_context(socket.create_connection((host, int(port)))): memoryview(head + b"x" * 3_999_999) for _ in range(100)}
        for _ in range(50):
            for sender, rest in unsent.items():
                with contextlib.suppress(BlockingIOError, ConnectionError):
                    unsent[sender] = rest[sender.send(rest, socket.MSG_DONTWAIT):]
            time.sleep(0.01)
        assert "web" in get(cluster, 1, "/v1/topics")
        assert post(cluster, "/v1/topics/web/records", b"line\n" * 50_000, "text/plain") == (200, b'{"written":50000}\n')


def scrapes_and_statsd():
    """A page that does not fit fails alone, and StatsD's series stop growing."""
    class Pages(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            with contextlib.suppress(ConnectionError):
                self.wfile.write(b"small 1\n" if self.path == "/small" else large)

        def log_message(self, *args):
            pass

    large = b"".join(b'm{i="%d"} 1\n' % n for n in range(900_000))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages) as pages, socket.socket(type=socket.SOCK_DGRAM) as udp:
        threading.Thread(target=pages.serve_forever, daemon=True).start()
        targets = ",".join(f"{name}=http://127.0.0.1:{pages.server_port}/{name}" for name in ("small", "a", "b", "c"))
        statsd = ("127.0.0.1", free_base(1))
        settings = {"weir.scrape.targets": targets, "weir.scrape.interval.ms": 3000, "weir.statsd.listener": f"127.0.0.1:{statsd[1]}"}
        with small_node(**settings) as cluster:
            def only_the_small_page_is_up():
                errors = {t["labels"]["job"]: t["health"] == "up" or t["lastError"]
                          for t in json.loads(get(cluster, 1, "/api/v1/targets"))["data"]["activeTargets"]}
                return errors.pop("small") is True and all("weir.memory.bytes" in str(error) for error in errors.values())
            wait_for("the scrapes", 60, only_the_small_page_is_up, 0.3)
            for n in range(0, 20_000, 10):
                udp.sendto(b"\n".join(b"t%d:1|ms|#l:%s" % (n + i, b"x" * 3900) for i in range(10)), statsd)
                time.sleep(0.0005)
            wait_for("a flush", 60, lambda: "found no room" in cluster.log_of(1), 0.3)
        pages.shutdown()


def room_for_the_largest():
    """With more memory, OTLP takes the 64 MiB that its specification recommends in gzip, and half of that as they are."""
    with Cluster(1, settings={"weir.memory.bytes": 1 << 30}) as cluster:
        assert delivered(cluster, "/v1/logs", logs(*[b"x" * 100_000] * 330), PROTOBUF) == (200, b"")
        largest = logs(*[b"x" * 100_000] * 670)
        assert post(cluster, "/v1/logs", largest, PROTOBUF)[0] == 413
        assert delivered(cluster, "/v1/logs", gzip.compress(largest), PROTOBUF, "gzip") == (200, b"")
        batch = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "x" * 100_000}}] * 670}]}]}
        assert delivered(cluster, "/v1/logs", gzip.compress(json.dumps(batch).encode()), JSON, "gzip") == (200, b"{}\n")


if __name__ == "__main__":
    main([shippers, bombs, slow_senders, scrapes_and_statsd, room_for_the_largest])
