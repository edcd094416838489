"""A backup and a mirror have all records of a tiered topic, and their copies tier on a disk that could not hold them."""
import contextlib
import tempfile

import load
import wire
from harness import Cluster, main, wait_for
from sql_steps import weir
from tiers import EARLIEST_LOCAL, EARLIEST_PENDING, LATEST, PROMPT, SMALL_DISK_BYTES, TIERED, offset_of, small_cluster

RECORDS = 2 * SMALL_DISK_BYTES // 10_000
SLOW_STORE = {"remote.log.manager.copy.max.bytes.per.second": 20_000_000}


def fill(cluster, topic):
    weir(cluster, "bench", "produce", "-t", topic, "-n", RECORDS, "-s", 10_000, "--batch", 20)


@contextlib.contextmanager
def old_and_new():
    """A folder, a cluster with the tiered topic "events", and an empty one with a small disk."""
    with tempfile.TemporaryDirectory() as home, Cluster(1, settings={"weir.remote.storage": f"{home}/old", **PROMPT}) as old:
        load.create_topic(old, "events", 1, **TIERED)
        fill(old, "events")
        wait_for("the tier", 90, lambda: offset_of(old, "events", EARLIEST_LOCAL) > 0.9 * RECORDS)
        with small_cluster(1, f"{home}/new", SLOW_STORE) as new:
            yield home, old, new


def await_copy(old, new, topic):
    wait_for(f"the copy of {topic}", 180, lambda: offset_of(new, topic, LATEST) == offset_of(old, topic, LATEST), 0.2)


def check_copy(old, new, topic):
    copied = load.read_all(new, topic, 1)
    assert len(copied[0]) == RECORDS and copied == load.read_all(old, topic, 1)
    assert offset_of(new, topic, EARLIEST_LOCAL) > 0


def backup_and_restore():
    with old_and_new() as (home, old, new):
        weir(old, "topic", "alter", "events", "--set", "remote.log.copy.disable=true", "--yes")
        weir(old, "backup", "create", f"{home}/backups")
        weir(new, "restore", f"{home}/backups")
        check_copy(old, new, "events")


def mirror():
    with old_and_new() as (_, old, new):
        assert "tiered here, too" in weir(new, "mirror", "check", "--from", old.bootstrap).stdout
        load.create_topic(old, "plain", 1, segment_bytes=1 << 20)
        # The disk is so small that the mirror would fill it in the second before the tiers begin.
        weir(new, "mirror", "start", "m", "--from", old.bootstrap, "--rate", "1MiB")

        # A copy may be tiered although its source is not, and still follows the source's other settings.
        weir(new, "topic", "alter", "plain", "--set", "remote.storage.enable=true", "--yes")
        with wire.Conn(old.address(1)) as connection:
            wire.set_topic_config(connection, ["plain"], "max.message.bytes", "2345678")
        fill(old, "plain")
        for topic in ("events", "plain"):
            wait_for("a tier", 90, lambda topic=topic: offset_of(new, topic, EARLIEST_PENDING) >= 0)
        weir(new, "mirror", "start", "m", "--from", old.bootstrap, "--rate", "40MiB")
        for topic in ("events", "plain"):
            await_copy(old, new, topic)
        assert "produces are refused" not in new.log_of(1), "the mirror has not waited for the slower store"
        weir(new, "mirror", "verify", "m")
        weir(new, "mirror", "cutover", "m", "--quiet-for", "1")
        assert "2345678" in weir(new, "topic", "describe", "plain", "--json").stdout
        for topic in ("events", "plain"):
            check_copy(old, new, topic)


if __name__ == "__main__":
    main([backup_and_restore, mirror])
