"""Measures the same windowed job in Weir and in Flink. One node of Weir holds the topics for both."""
import contextlib
import ctypes
import ctypes.util
import itertools
import time
from collections.abc import Iterator, Sequence

import clusters
import harness
import memory_groups
import nodes
import sql_inputs
import sql_queries
import sql_runs
import topics
import wire
from cases import NODE_BYTES, WEIR, Case
from flink_job import FlinkJob
from meter import CORES, IdleShare
from nodes import Nodes
from plan import Measured, Plan, Run
from topics import Topic

QUERY = "m-tumble"
INPUT = Topic(sql_queries.input_of(QUERY), sql_inputs.PARTITIONS)
PERIODS = 110  # Flink must not reach the end of the input in its warm-up and one run.
FLINK_WARM_SECONDS = 20
FLINK_HEAP = "1280m"  # The rest of its JVM takes about 400 MiB.
BATCH_RECORDS = 2000
CRC_AT, CHECKED_FROM = 17, 21  # These are positions in a record batch.


def input_batches(partition: int, periods: int) -> Iterator[bytes]:
    """Yields the records of sql_inputs.requests. Patching the times in ready-made batches is many times faster than a producer."""
    crc32_iscsi = ctypes.CDLL(ctypes.util.find_library("isal")).crc32_iscsi
    lines = next(sql_inputs.requests(partition, 1)).encode().splitlines()
    first_period = [wire.batch(lines[at:at + BATCH_RECORDS], crc=0) for at in range(0, len(lines), BATCH_RECORDS)]
    for period, batch in itertools.product(range(periods), first_period):
        checked = batch[CHECKED_FROM:].replace(b'"ts":%d' % sql_inputs.FIRST_PERIOD, b'"ts":%d' % (sql_inputs.FIRST_PERIOD + period))
        crc = ~crc32_iscsi(checked, len(checked), -1) & 0xFFFFFFFF
        yield batch[:CRC_AT] + crc.to_bytes(4) + checked


def run_weir(node: Nodes, script: str, records: int, seconds: float) -> Run:
    """Runs whole jobs, each with its start, until the time is over."""
    idle = IdleShare()
    jobs = [sql_runs.run_weir(node, script, records)]
    while idle.read()["seconds"] < seconds:
        jobs.append(sql_runs.run_weir(node, script, records))
    run = idle.read()
    return {"cpu_us_per_record": sum(job[sql_runs.CPU] for job in jobs) / len(jobs),
            "million_records_s": len(jobs) * records / run["seconds"] / 1e6,
            "resident_mib": max(job[sql_runs.MEMORY] for job in jobs), **run}


def run_flink(node: Nodes, script: str, records: int, plan: Plan) -> Run:
    with (memory_groups.limited_to(NODE_BYTES) as group,
          contextlib.closing(FlinkJob(script, str(node.folder), heap=FLINK_HEAP, launcher=group.launcher())) as job):
        harness.wait_for("Flink's first record", 300, job.records, 0.2)
        time.sleep(FLINK_WARM_SECONDS * plan.warm)
        idle = IdleShare()
        records_before = job.records()
        cpu_before = job.cpu_seconds()
        compiler_before = clusters.compiler_seconds(job.pid)
        time.sleep(plan.seconds)
        records_after = job.records()
        if not records_before < records_after < records:
            raise RuntimeError(f"Flink has stalled, or has read all {records:,} records: raise PERIODS in {__file__}")
        millions = (records_after - records_before) / 1e6
        run = idle.read()
        return {"cpu_us_per_record": (job.cpu_seconds() - cpu_before) / millions,
                "million_records_s": millions / run["seconds"],
                "cpu_compiler": (clusters.compiler_seconds(job.pid) - compiler_before) / run["seconds"] / CORES,
                "resident_mib": harness.memory_mib(job.pid, "VmHWM"), **run}


def measure(cases: Sequence[Case], plan: Plan) -> Measured:
    periods = round(PERIODS * plan.data)
    records = periods * sql_inputs.PERIOD_RECORDS
    with nodes.stopped(WEIR, 1) as node:
        def run(system: str, pair: int) -> Run:
            output = Topic(f"{system}-{pair}", 1)
            topics.create(node, output)
            script = sql_queries.script(QUERY, node.bootstrap, output.name, workers=1, bounded=system == WEIR)
            figures = run_weir(node, script, records, plan.seconds) if system == WEIR else run_flink(node, script, records, plan)
            if topics.offset(node, output, 0, topics.LATEST) <= 0:
                raise RuntimeError(f"{system} has written no row")
            return figures | {"errors": 0}  # Any error ends the job, and with it the campaign.

        node.format()
        node.start()
        topics.create(node, INPUT)
        topics.append(node, INPUT, lambda partition: input_batches(partition, periods))
        harness.say(f"the input has {records:,} records")
        for case in cases:
            yield case, plan.alternate(case, run)
