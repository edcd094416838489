"""Sends one ready-made compressed batch again and again, so that the client costs little and the broker's work per byte shows."""
import functools
import gzip
import json
import random
import struct
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import wire
import zstandard

CONNECTIONS, RECORDS, BATCH_HEADER = 4, 4000, 61
CODECS: dict[str, tuple[int, Callable[[bytes], bytes]]] = {"gzip": (1, gzip.compress), "zstd": (4, zstandard.compress)}


@functools.cache
def log_lines(codec: str) -> tuple[bytes, int]:
    """A batch of access log lines, and their size before compression."""
    draw = random.Random(1)
    lines = [json.dumps({"time": 1_800_000_000_000 + i, "host": f"web-{draw.randrange(40)}", "url": f"/shop/article/{draw.randrange(10**6)}",
                         "code": draw.choice((200, 200, 404)), "took": draw.randrange(900),
                         "browser": "Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/130.0.0.0 Safari"}).encode() for i in range(RECORDS)]
    number, compress = CODECS[codec]
    return wire.batch(lines, codec=number, payload=compress(wire.batch(lines, crc=0)[BATCH_HEADER:])), sum(map(len, lines))


def repeat(address: str, topic: str, partition: int, batch: bytes, until: float, pause: float) -> list[float]:
    """Returns how long each acknowledgement took."""
    waits = []
    with wire.Conn(address) as connection:
        request = connection.frame(wire.PRODUCE, 8, wire.produce_body(topic, partition, batch), 1)
        error_at = 4 + 2 + len(topic) + 4 + 4  # after the topic and the partition
        while (began := time.monotonic()) < until:
            connection.s.sendall(request)
            (error,) = struct.unpack_from(">h", connection.recv()[1], error_at)
            if error:
                raise RuntimeError(f"{topic}-{partition}: error {error}")
            waits.append(time.monotonic() - began)
            if pause:
                time.sleep(pause)
    return waits


def flood(address: str, topic: str, codec: str, seconds: float) -> dict[str, Any]:
    """The topic has a partition for each connection, and one for a producer that sends a small record every 5 ms."""
    batch, plain = log_lines(codec)
    until, cpu = time.monotonic() + seconds, time.process_time()
    with ThreadPoolExecutor(CONNECTIONS) as threads:
        floods = [threads.submit(repeat, address, topic, partition, batch, until, 0) for partition in range(CONNECTIONS)]
        small = sorted(repeat(address, topic, CONNECTIONS, wire.batch([b"x" * 100]), until, 0.005))
        sent = sum(len(f.result()) for f in floods)
    return {"records": sent * RECORDS, "bytes": sent * plain, "mb_s": sent * plain / seconds / 1e6,
            "client_cpu_s": time.process_time() - cpu, "small_p99_ms": small[len(small) * 99 // 100] * 1e3}
