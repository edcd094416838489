"""Nodes on small file systems in memory: without a free byte, or without a size. Needs the right to mount them."""
import contextlib
import json
import pathlib
import shutil
import tempfile

import load
from disk import skip
from harness import WEIR, Cluster, main, run, wait_for

LINES = ("x" * 500_000 + "\n") * 20


@contextlib.contextmanager
def mounted(kind, path, size="96m"):
    path.mkdir()
    if run(["mount", "-t", kind, "-o", f"size={size}", kind, path], check=False).returncode:
        skip(f"this user may not mount a {kind}")
    try:
        yield path
    finally:
        run(["umount", "--lazy", path])


@contextlib.contextmanager
def cluster_on(kind, nodes):
    """A cluster and its disks. A single node's disk holds the whole directory of the cluster."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        disks = [stack.enter_context(mounted(kind, pathlib.Path(folder, f"data-{i + 1}"))) for i in range(nodes)]
        with Cluster(nodes, directory=folder if nodes > 1 else str(disks[0]), settings={"weir.free.bytes.floor": 1 << 20}) as cluster:
            yield cluster, disks


def fill(disk):
    with open(disk / "filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
        while True:
            filler.write(bytes(1 << 20))


def weir(cluster, *args, **how):
    return run([WEIR, *args, "--dir", cluster.dir], **how).stdout


def await_full(cluster, count):
    def full():
        return sum(broker["storage_problem"] == "disk full" for broker in json.loads(weir(cluster, "info", "--json", check=False))["brokers"])
    wait_for(f"{count} full disks", 60, lambda: full() == count, 0.3)


def await_room(disks):
    wait_for("room", 60, lambda: all(shutil.disk_usage(disk).free > 4 << 20 for disk in disks))


def all_disks_full():
    """The metadata goes on, so a topic can be deleted."""
    with cluster_on("tmpfs", 3) as (cluster, disks):
        load.create_topic(cluster, "large", 1)
        weir(cluster, "produce", "large", input=LINES)
        for disk in disks:
            fill(disk)
        await_full(cluster, 3)
        weir(cluster, "topic", "delete", "large", "--yes")
        await_room(disks)


def one_disk_full():
    """A follower that takes no records still deletes those that its leader has deleted."""
    with cluster_on("tmpfs", 3) as (cluster, disks):
        load.create_topic(cluster, "large", 1)
        weir(cluster, "produce", "large", input=LINES)
        fill(disks[0])
        await_full(cluster, 1)
        wait_for("node 1 to learn that it is out of sync", 60, lambda: 1 not in load.partitions_of(cluster, "large", [1])[0]["isr"])
        weir(cluster, "produce", "large", input="kept\n")
        weir(cluster, "topic", "truncate", "large", "--before-offset", 20, "--yes")
        await_room(disks[:1])


def start_on_a_full_disk():
    """Neither the ready line nor the pid can be written, and the node's settings must survive."""
    with cluster_on("tmpfs", 1) as (cluster, (disk,)):
        weir(cluster, "produce", "t", input="kept\n")
        cluster.kill(1)
        for name in ("node-1.out", "node-1.pid"):
            (disk / name).unlink()
        fill(disk)
        assert "No space left" in weir(cluster, "cluster", "up", "--set", "num.partitions=2", check=False)
        weir(cluster, "cluster", "up")
        assert "running" in weir(cluster, "cluster", "ps")
        assert weir(cluster, "consume", "t", "-e") == "kept\n"


def no_size():
    """A file system that reports no size is not full."""
    with cluster_on("ramfs", 1) as (cluster, _):
        weir(cluster, "produce", "t", input="kept\n")
        assert weir(cluster, "consume", "t", "-e") == "kept\n"


if __name__ == "__main__":
    main([all_disks_full, one_disk_full, start_on_a_full_disk, no_size])
