"""What the tests of tiered topics share."""
import contextlib
import os
import pathlib
import tempfile

import load
import wire
from disk import keep_mounts_private, skip
from file_systems_test import mounted
from harness import Cluster, segment_bytes, wait_for

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -1, -2, -3, -4, -5, -6
PROMPT = {"log.retention.check.interval.ms": 500, "log.segment.delete.delay.ms": 0}
TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 2_000_000, "segment_bytes": 1 << 20}
SMALL_DISK_BYTES = 160 << 20
TRANSACTIONS = {"transaction.state.log.num.partitions": 1}


def padding(size):
    """Random text that follows the fields of a record."""
    return b":" + os.urandom(size // 2).hex().encode()


def offset_of(cluster, topic, timestamp, partition=0):
    """The leader's answer to ListOffsets."""
    def ask():
        leader = load.partitions_of(cluster, topic).get(partition, {}).get("leader", -1)
        with contextlib.suppress(OSError, wire.Closed), wire.Conn(cluster.address(max(leader, 1))) as connection:
            error, _, offset = wire.list_offsets(connection, topic, partition, timestamp, version=11)
            return error == 0 and [offset]
    return wait_for(f"the offset for {timestamp} in {topic}", 60, ask)[0]


def local_bytes(cluster, topic, partition=0):
    """The size of the largest replica."""
    return max(segment_bytes(f"{cluster.dir}/data-{node}/{topic}-{partition}") for node in range(1, cluster.n + 1))


def objects_in(folder):
    """The objects of all tiers in a store that is a folder."""
    return [name for home, _, names in os.walk(folder) if not home.endswith("/markers") for name in names]


def values_of(cluster, topic, partitions=1):
    """The committed records of each partition."""
    return [[value for _, value in rows] for rows in load.read_all(cluster, topic, partitions)]


@contextlib.contextmanager
def small_cluster(nodes, store, more=None):
    """Each node has 256 MiB of memory, and a file system of its own that is smaller than that."""
    try:
        keep_mounts_private()
    except OSError as error:
        skip(str(error))
    settings = {"weir.remote.storage": store, "weir.memory.bytes": 256 << 20, "weir.journal.bytes": 16 << 20, "weir.free.bytes.floor": 24 << 20,
                **TRANSACTIONS, **(more or {})}
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        for node in range(1, nodes + 1):
            stack.enter_context(mounted("tmpfs", pathlib.Path(folder, f"data-{node}"), SMALL_DISK_BYTES))
        yield stack.enter_context(Cluster(nodes, directory=folder, settings=settings))
