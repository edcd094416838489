"""A tiered topic on three nodes whose store is a folder."""
import os
import tempfile

import load
import wire
from confluent_kafka import Producer
from harness import Cluster, main, wait_for
from sql_steps import select, table, weir
from tiers import EARLIEST, EARLIEST_LOCAL, PROMPT, TIERED, TRANSACTIONS, local_bytes, objects_in, offset_of, padding, values_of

TOPIC, LOCAL_BYTES_MAX, STORAGE_ERROR = "events", 8_000_000, 56


def write(producer, kept, transactions):
    """Each transaction has 1 MB, and every third is aborted. The others are added to `kept`."""
    for number in range(transactions):
        commits = number % 3 != 1
        values = [b"%d:%s" % (len(kept) + i, b"kept" if commits else b"aborted") + padding(10_000) for i in range(100)]
        producer.begin_transaction()
        for value in values:
            producer.produce(TOPIC, value)
        assert producer.flush(60) == 0
        if commits:
            producer.commit_transaction(60)
            kept.extend(values)
        else:
            producer.abort_transaction(60)


def await_small_disks(cluster):
    wait_for("small disks", 90, lambda: local_bytes(cluster, TOPIC) < LOCAL_BYTES_MAX)


def leader_of(cluster):
    return load.partitions_of(cluster, TOPIC)[0]["leader"]


def check_readers(cluster, kept):
    assert offset_of(cluster, TOPIC, EARLIEST) == offset_of(cluster, TOPIC, 1) == 0 < offset_of(cluster, TOPIC, EARLIEST_LOCAL)
    assert values_of(cluster, TOPIC) == [kept]
    options = {"value.csv.field-delimiter": ":", "scan.startup.mode": "earliest-offset", "scan.bounded.mode": "latest-offset"}
    source = table(TOPIC, "n BIGINT, outcome STRING, padding STRING", "csv", options)
    assert select(cluster, source + f"SELECT n FROM {TOPIC}") == [{"n": n} for n in range(len(kept))]
    found = weir(cluster, "consume", TOPIC, "-e", "--pattern", r"^\d*00:").stdout
    assert found.encode().splitlines() == kept[100::100]


def old_records_leave_the_disks():
    with tempfile.TemporaryDirectory() as home, Cluster(3, settings={"weir.remote.storage": f"{home}/store", **PROMPT, **TRANSACTIONS}) as cluster:
        store, kept = f"{home}/store", []
        load.create_topic(cluster, TOPIC, 1, **TIERED)
        producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "writer", "reconnect.backoff.max.ms": 200, "log_level": 2})
        producer.init_transactions(60)
        write(producer, kept, 30)
        await_small_disks(cluster)
        check_readers(cluster, kept)

        # The next leader has nothing of the tier in its memory.
        killed = leader_of(cluster)
        cluster.kill(killed)
        wait_for("another leader", 60, lambda: leader_of(cluster) not in (killed, -1))
        os.rename(store, f"{home}/away")
        write(producer, kept, 15)
        assert offset_of(cluster, TOPIC, EARLIEST) == 0
        with wire.Conn(cluster.address(leader_of(cluster))) as connection:
            def error_of_first_record():
                return wire.fetch(connection, [(TOPIC, 0, 0)])[2][TOPIC, 0]["error"]
            assert wait_for("an error", 60, error_of_first_record) == STORAGE_ERROR
        assert local_bytes(cluster, TOPIC) > 15_000_000

        os.rename(f"{home}/away", store)
        cluster.start(killed)
        load.full_isr(cluster, TOPIC, 1)
        await_small_disks(cluster)
        check_readers(cluster, kept)

        assert objects_in(store)
        weir(cluster, "topic", "delete", TOPIC, "--yes")
        wait_for("an empty store", 90, lambda: not objects_in(store))


if __name__ == "__main__":
    main([old_records_leave_the_disks])
