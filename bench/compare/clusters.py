"""Clusters of Weir and of Apache Kafka for the benchmarks, and what their nodes use.

    with clusters.start("kafka", 3, {"num.partitions": 6}) as cluster:
        before = clusters.cpu_seconds(cluster)
        ...

A cluster is a `Cluster` of tests/e2e/harness.py. Importing this module makes the modules of that folder importable."""
import argparse
import contextlib
import os
import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/e2e"))
import harness

# The flags of Kafka's own start script.
KAFKA_JVM = ["-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
             "-XX:MaxInlineLevel=15"]
WARM_UP_GAIN = 1.05  # A round of a warm-up that is better than all before it by less brings nothing.


def some_of(*known: str) -> Callable[[str], list[str]]:
    """The type of an option that takes a list of these names, separated by commas."""
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(known):
            raise argparse.ArgumentTypeError("choose from " + ",".join(known))
        return list(dict.fromkeys(text.split(",")))
    return parse


def install(peer: str) -> None:
    """Fetches the jars of "kafka" or "flink" and a JDK, unless they are there."""
    subprocess.run([ROOT / "tools/setup", f"--{peer}"], stdout=sys.stderr, check=True)


def start(peer: str, nodes: int, settings: Mapping[str, object] | None = None, heap: str = "1g", kind: Any = harness.Cluster) -> Any:
    """A context manager for a cluster of "weir" or "kafka". Kafka is several times slower at first: warm it up with the load that you measure."""
    if peer == "kafka":
        install(peer)
    cluster = kind(nodes, settings=settings, peer=peer)
    cluster.kafka.jvm_flags = [f"-Xms{heap}", f"-Xmx{heap}", *KAFKA_JVM]
    return cluster


def pids(cluster: Any) -> list[int]:
    """The nodes that are running."""
    return [pid for pid in cluster.known.values() if not harness.gone(pid)]


def cpu_seconds(cluster: Any) -> float:
    """The CPU time of all running nodes since their start."""
    return float(sum(map(harness.cpu_seconds, pids(cluster))))


def compiler_seconds(pid: int) -> float:
    """The CPU time of a JVM's JIT compiler, whose work a process that runs for hours has behind it."""
    seconds = 0.0
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if "CompilerThre" in (thread / "comm").read_text():
                seconds += harness.cpu_seconds(thread.relative_to("/proc"))
    return seconds


def memory_mib(cluster: Any, peak: bool = False) -> float:
    """The resident memory of all running nodes."""
    return float(sum(harness.memory_mib(pid, "VmHWM" if peak else "VmRSS") for pid in pids(cluster)))


def machine_cpu_seconds() -> float:
    """The CPU time of the whole machine, which shows whether other work disturbed a run."""
    user, nice, system, _, _, *interrupts_and_steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + sum(interrupts_and_steal)) / os.sysconf("SC_CLK_TCK")
