"""Three nodes with little memory take ten times what their disks hold, while they are killed in turn. The store is SeaweedFS."""
import itertools
import pathlib
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor

import load
from backup_s3_test import WEED, seaweed
from confluent_kafka import KafkaException, Producer
from disk import skip
from harness import get, main, memory_mib, say, wait_for
from sql_steps import job, submit, table
from tiers import EARLIEST, EARLIEST_LOCAL, SMALL_DISK_BYTES, TIERED, offset_of, padding, small_cluster, values_of

PARTITIONS, RECORD_BYTES, KILLS = 2, 20_000, 5
RECORDS = 10 * SMALL_DISK_BYTES // RECORD_BYTES
CLIENT = {"reconnect.backoff.max.ms": 200, "queue.buffering.max.kbytes": 16384, "log_level": 2}


def retried(step):
    while True:
        try:
            return step(60)
        except KafkaException as failure:
            if not failure.args[0].retriable():
                raise


def write_transactions(cluster, stop):
    """Aborts every third transaction, and returns the records of those that were committed."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "billing", **CLIENT})
    retried(producer.init_transactions)
    kept = []
    for number in itertools.count():
        if stop.wait(0.1):
            return kept
        values = [b"%d:%d" % (number, i) + padding(RECORD_BYTES) for i in range(10)]
        producer.begin_transaction()
        try:
            for value in values:
                producer.produce("bills", value)
            producer.flush(120)
            if number % 3 != 1:
                retried(producer.commit_transaction)
                kept.extend(values)
                continue
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
        retried(producer.abort_transaction)


def check_memory(cluster):
    peaks = [round(memory_mib(pid, "VmHWM")) for pid in cluster.known.values()]
    say(f"peak memory in MiB: {peaks}")
    assert max(peaks) <= 256


def await_sync(cluster):
    load.full_isr(cluster, "events", PARTITIONS)
    load.full_isr(cluster, "bills", 1)


def write_under_kills(cluster):
    """Returns the idempotent load, and the committed records of the transactions."""
    stop = threading.Event()
    with ThreadPoolExecutor(1) as pool, load.Load(cluster, "events", PARTITIONS, 1000, lambda: padding(RECORD_BYTES), **CLIENT) as events:
        bills = pool.submit(write_transactions, cluster, stop)
        try:
            for turn in range(1, KILLS + 2):
                wait_for("more records", 180, lambda turn=turn: events.total() >= turn * RECORDS / (KILLS + 1))
                if turn > KILLS:
                    break
                # It does not wait for full ISRs: whenever the store is slower than the load, full disks leave them.
                check_memory(cluster)
                cluster.kill(turn % 3 + 1)
                cluster.start(turn % 3 + 1)
        finally:
            stop.set()
        events.finish()
        return events, bills.result()


def check_job(cluster, events):
    load.create_topic(cluster, "numbers", 1)
    source = table("events", "p INT, n BIGINT, padding STRING", "csv", {"value.csv.field-delimiter": ":", "scan.startup.mode": "earliest-offset"})
    submit(cluster, "all", "SET 'execution.checkpointing.interval' = '1 s';" + source + table("numbers", "p INT, n BIGINT", "csv") +
           "INSERT INTO numbers SELECT p, n FROM events")

    def all_rows():
        assert job(cluster, "all")["state"] != "failed", job(cluster, "all")["error"]
        rows = values_of(cluster, "numbers")[0]
        return len(rows) >= events.total() and rows
    rows = wait_for("the job's rows", 180, all_rows, 2)
    assert sorted(rows) == sorted(b"%d,%d" % (p, n) for p, acked in enumerate(events.acked) for n, _ in acked)


def check_emptied_node(cluster):
    """It gets only what is on the others' disks, because no more fits, and reads nothing from the store."""
    await_sync(cluster)
    cluster.kill(3)
    wait_for("node 3 out of sync", 60, lambda: all(3 not in row["isr"] for row in load.partitions_of(cluster, "events").values()))
    for path in pathlib.Path(cluster.dir, "data-3").iterdir():
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    cluster.start(3)
    await_sync(cluster)
    received = [line for line in get(cluster, 3, "/metrics").splitlines() if line.startswith("weir_remote_transferred") and '"get"' in line]
    assert received and float(received[0].split()[-1]) < 1e6, received


def take_ten_disks(**settings):
    with seaweed(), small_cluster(3, "s3://vault/tiers") as cluster:
        load.create_topic(cluster, "events", PARTITIONS, **settings)
        load.create_topic(cluster, "bills", 1, **settings)
        events, bills = write_under_kills(cluster)
        check_emptied_node(cluster)
        assert offset_of(cluster, "bills", EARLIEST) == 0 < offset_of(cluster, "bills", EARLIEST_LOCAL)
        assert values_of(cluster, "bills") == [bills]
        events.verify()
        check_job(cluster, events)
        check_memory(cluster)


def with_local_retention():
    take_ten_disks(**TIERED)


def with_default_retention():
    """Only the disk that is nearly full makes room."""
    take_ten_disks(remote_storage_enable="true")


if __name__ == "__main__":
    if not WEED.exists():
        skip("install micromamba, and run tools/setup --all")
    main([with_local_retention, with_default_retention])
