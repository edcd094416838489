"""Runs the clients of bench/load in the background. Both systems get the same ones."""
import contextlib
import functools
import json
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from typing import NamedTuple

import clusters
import harness
from load_client import LOAD
from meter import Span
from nodes import Nodes
from plan import Run
from topics import Topic


class Totals(NamedTuple):
    errors: int
    bytes_of_each: list[int]


@contextlib.contextmanager
def librdkafka(nodes: Nodes, mode: str, topic: Topic, span: Span, *options: object, tls: bool = False) -> Iterator[Callable[[], Run]]:
    """Starts bench_load. Yields a function that waits for its figures."""
    brokers = ["--brokers", nodes.addresses("SSL"), "--ca", nodes.authority.pem] if tls and nodes.authority else ["--brokers", nodes.bootstrap]
    words = [LOAD, mode, *brokers, "--topic", topic.name, "--from-ns", int(span.start * 1e9), "--seconds", span.seconds, *options]
    command = [str(word) for word in words]
    with tempfile.TemporaryFile("w+") as log, subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, text=True) as process:
        def figures() -> Run:
            # The exit code is also 1 if records have failed, which is a result.
            if not (output := process.communicate(timeout=span.seconds + 120)[0]):
                log.seek(0)
                raise RuntimeError(f"{' '.join(command)}: exit code {process.returncode}\n{log.read()[-2000:]}")
            return dict(json.loads(output))

        try:
            yield figures
        finally:
            process.kill()


@functools.cache
def compiled_producers() -> tempfile.TemporaryDirectory[str]:
    """Starting from the source would add a second to each run. The folder is removed when this program ends."""
    folder = tempfile.TemporaryDirectory(prefix="weir-producers-")
    harness.run(["javac", "-proc:none", "-cp", f"{harness.CACHE}/kafka-jars/*", "-d", folder.name, clusters.ROOT / "bench/load/Producers.java"])
    return folder


@contextlib.contextmanager
def java_producers(nodes: Nodes, topic: Topic, count: int) -> Iterator[Callable[[], Totals]]:
    """Begins at the first acknowledgement. Yields a function that returns the totals so far."""
    heap = f"-Xmx{256 + 48 * count}m"  # Each producer buffers 32 MiB.
    command = nodes.java([heap, "-XX:+UseSerialGC", "-Dweir.log.level=error"], "Producers", nodes.bootstrap, topic.name, str(count))
    command[command.index("-cp") + 1] += f":{compiled_producers().name}"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        def totals() -> Totals:
            assert process.stdin and process.stdout
            print(file=process.stdin, flush=True)
            if not (line := process.stdout.readline()):
                raise RuntimeError(f"the producers have ended with exit code {process.wait()}")
            _, errors, *bytes_of_each = map(int, line.split())
            return Totals(errors, bytes_of_each)

        harness.wait_for("the first acknowledgement", 120, lambda: any(totals().bytes_of_each))
        yield totals
