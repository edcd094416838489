"""Measures one run of a SQL script on Weir or on Apache Flink; `bench/compare/flink --help` explains how."""
import argparse
import contextlib
import statistics
import time
from pathlib import Path
from typing import Any, NamedTuple

import clusters
import harness
from flink_job import FlinkJob

CPU, RATE, MEMORY = "CPU s per million records", "million records/s", "peak MiB"
Figures = dict[str, float]


class Progress(NamedTuple):
    millions: float
    cpu: float
    time: float

    def cpu_since(self, before: "Progress") -> float:
        return (self.cpu - before.cpu) / (self.millions - before.millions)


def weir(cluster: Any, *words: object) -> None:
    harness.run([harness.WEIR, *words, "-b", cluster.bootstrap], timeout=1800)


def loopback_bytes() -> int:
    return int(Path("/sys/class/net/lo/statistics/rx_bytes").read_text())


def run_weir(cluster: Any, script: str, records: int) -> Figures:
    pids, millions = clusters.pids(cluster), records / 1e6
    for pid in pids:
        harness.reset_peak_memory(pid)
    before, network, began = {pid: harness.cpu_seconds(pid) for pid in pids}, loopback_bytes(), time.monotonic()
    weir(cluster, "sql", "-e", script, "--name", "measured")
    cpu = [(harness.cpu_seconds(pid) - before[pid]) / millions for pid in pids]
    figures = {CPU: sum(cpu), RATE: millions / (time.monotonic() - began), MEMORY: clusters.memory_mib(cluster, peak=True)}
    if cluster.n > 1:
        figures |= {"CPU of the busiest node": max(cpu), "network bytes per record": (loopback_bytes() - network) / records}
    weir(cluster, "job", "drop", "measured", "--yes")
    return figures


def run_flink(script: str, directory: str, args: argparse.Namespace) -> Figures:
    with contextlib.closing(FlinkJob(script, directory)) as job:
        def after(seconds: float, share: float) -> Progress:
            """Waits for that long, or until that share of the records is read."""
            end = time.monotonic() + seconds
            while (records := job.records()) < share * args.records and time.monotonic() < end:
                time.sleep(0.1)
            return Progress(records / 1e6, job.cpu_seconds(), time.monotonic())

        harness.wait_for("Flink's first record", 300, job.records, 0.2)
        first, middle, last = after(args.warm, 0.5), after(args.seconds / 2, 0.74), after(args.seconds / 2, 0.98)
        if not first.millions < middle.millions < last.millions:
            raise RuntimeError("Flink has stalled or run out of records: raise --records")
        return {CPU: last.cpu_since(first), RATE: (last.millions - first.millions) / (last.time - first.time), MEMORY: harness.memory_mib(job.pid, "VmHWM"),
                "second half": last.cpu_since(middle) / middle.cpu_since(first), "million records of warm-up": first.millions}


def show(runs: dict[tuple[str, str], list[Figures]]) -> None:
    names = list(dict.fromkeys(name for rows in runs.values() for name in rows[0]))
    print(f"\n| query | medians of | {' | '.join(names)} |\n" + "|---" * (2 + len(names)) + "|")
    for (query, peer), rows in runs.items():
        cells = (f"{statistics.median(row[name] for row in rows):.4g}" if name in rows[0] else "" for name in names)
        print(f"| {query} | {peer} | {' | '.join(cells)} |")
