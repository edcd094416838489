"""A node comes back with files missing, cut off or overwritten, or its files are damaged while it runs: it says so, fetches what it lost from
the others, and nothing acknowledged is lost as long as another replica holds it. Where nobody is known to hold it, nobody leads until somebody decides so.

    damaged_node_test.py [-k files|last|metadata|snapshots]"""
import json
import os
import re
import shutil
import subprocess
import time

import load
import wire
from confluent_kafka.admin import AdminClient, NewTopic
from harness import WEIR, Cluster, main, run, say, wait_for

BATCHES, RECORDS = 180, 20  # of 1 KB records, in segments of 1 MiB
SCRUB = {"weir.scrub.interval.ms": 1000, "weir.scrub.bytes.per.second": 50 << 20}


def create(cluster, topic, replicas, **config):
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "broker.address.family": "v4"})
    config = {"segment.bytes": str(1 << 20), **config}
    for f in admin.create_topics([NewTopic(topic, 1, replica_assignment=[replicas], config=config)], operation_timeout=20).values():
        f.result(30)
    load.full_isr(cluster, topic, 1, len(replicas))


def record(n): return b"%08d:" % n + b"v" * 1000


def produce(cluster, topic, first_batch, batches):
    with wire.Conn(cluster.address(load.partitions_of(cluster, topic)[0]["leader"])) as c:
        for b in range(first_batch, first_batch + batches):
            error, base, _ = wire.produce(c, topic, 0, wire.batch([record(n) for n in range(b * RECORDS, (b + 1) * RECORDS)]))
            assert (error, base) == (0, b * RECORDS), f"batch {b}: error {error}, offset {base}"


def assert_holds(cluster, topic, batches):
    rows = load.read_all(cluster, topic, 1)[0]
    assert rows == [(n, record(n)) for n in range(batches * RECORDS)], f"{topic}: {len(rows)} records, not {batches * RECORDS} in order"


def lead(cluster, topic, node):
    """Makes the node, the first replica, the leader."""
    def leads():
        run([WEIR, "elect", topic, "--dir", cluster.dir])
        return load.partitions_of(cluster, topic)[0]["leader"] == node
    wait_for(f"node {node} leads {topic}", 20, leads)


def describe(cluster, topic): return run([WEIR, "topic", "describe", topic, "--dir", cluster.dir]).stdout


def stop(cluster, node):
    run([WEIR, "cluster", "stop", node, "--dir", cluster.dir], timeout=60)


class Damage:
    """What can happen to the files of one log directory."""

    def __init__(self, directory):
        self.directory = directory
        self.segments = sorted(f for f in os.listdir(directory) if f.endswith(".log"))

    def path(self, i): return os.path.join(self.directory, self.segments[i])
    def first_gone(self): os.unlink(self.path(0))
    def middle_gone(self): os.unlink(self.path(len(self.segments) // 2))
    def last_gone(self): os.unlink(self.path(-1))
    def all_gone(self): shutil.rmtree(self.directory)
    def cut_in_half(self): os.truncate(self.path(-1), os.path.getsize(self.path(-1)) // 2)

    def zeros_at_the_end(self):
        size = os.path.getsize(self.path(-1))
        os.truncate(self.path(-1), size - 5000)
        os.truncate(self.path(-1), size)


def content(path):
    with open(path, "rb") as f:
        return f.read()


def flip_bit(path, at):
    with open(path, "r+b") as f:
        os.pwrite(f.fileno(), bytes([os.pread(f.fileno(), 1, at)[0] ^ 4]), at)


def repairs(cluster, node, partition):
    """How many segments of the partition, given as TOPIC-N, the node has repaired."""
    return len(re.findall(rf"{partition}: the damaged segment with offsets \d+ to \d+ is repaired", cluster.log_of(node)))


def damage_while_it_runs(cluster):
    """Nobody reads these records: the node finds the damage by itself."""
    topic = "rotten"
    create(cluster, topic, [2, 1, 3])
    produce(cluster, topic, 0, BATCHES)
    segment = Damage(f"{cluster.dir}/data-2/{topic}-0").path(0)
    index = segment.replace(".log", ".index")
    wait_for("the index of the first segment", 30, lambda: os.path.exists(index) and os.path.getsize(index) > 0)
    time.sleep(6)  # until it is synced, and checked
    was = content(index)
    os.unlink(index)
    wait_for("the index again", 30, lambda: os.path.exists(index) and content(index) == was)
    flip_bit(segment, 5000)
    wait_for("the repair", 30, lambda: repairs(cluster, 2, f"{topic}-0"))
    load.full_isr(cluster, topic, 1)
    lead(cluster, topic, 2)
    assert_holds(cluster, topic, BATCHES)
    say("a flipped bit and a deleted index were found and repaired")


def test_lost_files_are_fetched_again():
    with Cluster(3, settings=SCRUB) as cluster:
        for n, damage in enumerate((Damage.first_gone, Damage.middle_gone, Damage.last_gone, Damage.cut_in_half, Damage.zeros_at_the_end,
                                    Damage.all_gone)):
            topic = damage.__name__.replace("_", "-")
            create(cluster, topic, [2, 1, 3])
            produce(cluster, topic, 0, BATCHES)
            stop(cluster, 2)
            said = len(cluster.log_of(2))
            damage(Damage(f"{cluster.dir}/data-2/{topic}-0"))
            cluster.start(2)
            load.full_isr(cluster, topic, 1)
            lines = [line for line in cluster.log_of(2)[said:].splitlines() if " ERROR " in line and topic in line]
            assert lines, "the node does not say what it lost"
            wait_for("the repair", 30, lambda: "damaged" not in describe(cluster, topic))
            lead(cluster, topic, 2)
            assert_holds(cluster, topic, BATCHES)
            produce(cluster, topic, BATCHES, 1)
            say(f"{topic}: {lines[0][25:120]} … all fetched again")
        damage_while_it_runs(cluster)


def damage_the_last_in_sync(cluster, topic, damage):
    """Node 3 alone gets five more batches. It is stopped and damaged, and comes back together with node 2."""
    create(cluster, topic, [3, 2], **{"min.insync.replicas": "1"})
    produce(cluster, topic, 0, BATCHES)
    cluster.kill(2)
    wait_for("ISR of node 3 alone", 20, lambda: load.partitions_of(cluster, topic)[0]["isr"] == [3])
    produce(cluster, topic, BATCHES, 5)
    stop(cluster, 3)
    damage(Damage(f"{cluster.dir}/data-3/{topic}-0"))
    cluster.start(2, 3)


def test_the_last_in_sync_that_lost_records_does_not_lead():
    with Cluster(3) as cluster:
        topic = "last-in-sync"
        damage_the_last_in_sync(cluster, topic, Damage.last_gone)

        def stays_without(what):
            wait_for("three nodes", 20, lambda: len(alive(cluster)) == 3)
            end = time.monotonic() + 2
            while time.monotonic() < end:
                row = load.partitions_of(cluster, topic)[0]
                assert row["leader"] == -1 and row["isr"] == [], f"{what}: {row}"
                time.sleep(0.1)
        stays_without("after the start")
        cluster.kill(3)
        cluster.start(3)
        stays_without("after another start of the damaged node")
        controller = load.controller_of(cluster)
        cluster.kill(controller)
        cluster.start(controller)
        stays_without("under another controller")
        assert any(f"weir elect {topic} --partition 0 --unclean" in cluster.log_of(n) for n in (1, 2, 3)), "nobody says what to do"
        assert f"no leader ({topic}-0)" in run([WEIR, "info", "--dir", cluster.dir]).stdout
        # Somebody decides: node 2 lacks only what node 3 alone had.
        refused = run([WEIR, "elect", topic, "--unclean", "--dir", cluster.dir], check=False, stdin=subprocess.DEVNULL)
        assert refused.returncode == 4 and "--yes" in refused.stdout, refused
        run([WEIR, "elect", topic, "--partition", 0, "--unclean", "--yes", "--dir", cluster.dir])
        wait_for("node 2 leads", 20, lambda: load.partitions_of(cluster, topic)[0]["leader"] == 2)
        load.full_isr(cluster, topic, 1, 2)
        assert_holds(cluster, topic, BATCHES)
        produce(cluster, topic, BATCHES, 1)


def test_the_last_in_sync_keeps_what_follows_a_missing_segment():
    """Only node 2 has the first records, and only node 3 the last ones."""
    with Cluster(3) as cluster:
        topic = "two-halves"
        damage_the_last_in_sync(cluster, topic, Damage.first_gone)
        wait_for("the repair", 30, lambda: repairs(cluster, 3, f"{topic}-0"))
        assert "is repaired, with records from node 2" in cluster.log_of(3)
        load.full_isr(cluster, topic, 1, 2)
        lead(cluster, topic, 3)
        assert_holds(cluster, topic, BATCHES + 5)


def test_two_damaged_replicas_repair_each_other():
    with Cluster(3, settings=SCRUB) as cluster:
        topic = "both"
        create(cluster, topic, [1, 2], **{"min.insync.replicas": "1"})
        produce(cluster, topic, 0, BATCHES)
        for node in (1, 2):
            stop(cluster, node)
            flip_bit(Damage(f"{cluster.dir}/data-{node}/{topic}-0").path(0), node * 300_000)
        cluster.start(1, 2)
        wait_for("both repairs", 30, lambda: all(repairs(cluster, node, f"{topic}-0") for node in (1, 2)))
        load.full_isr(cluster, topic, 1, 2)
        lead(cluster, topic, 1)
        assert_holds(cluster, topic, BATCHES)
        stop(cluster, 1)
        assert_holds(cluster, topic, BATCHES)


def test_damage_to_the_only_replica_is_shown_until_its_records_are_deleted():
    with Cluster(1) as cluster:
        topic = "only"
        create(cluster, topic, [1])
        produce(cluster, topic, 0, BATCHES)
        stop(cluster, 1)
        flip_bit(Damage(f"{cluster.dir}/data-1/{topic}-0").path(0), 30_000)  # in the second batch
        cluster.start(1)
        load.full_isr(cluster, topic, 1, 1)
        run([WEIR, "consume", topic, "--exit", "--timeout", 3, "--dir", cluster.dir], check=False)
        wait_for("advice", 20, lambda: f"offsets {RECORDS} to {2 * RECORDS - 1} cannot be read" in cluster.log_of(1))
        stop(cluster, 1)
        cluster.start(1)
        load.full_isr(cluster, topic, 1, 1)
        assert "damaged on 1" in describe(cluster, topic)
        assert "1 damaged" in run([WEIR, "topic", "ls", "--dir", cluster.dir]).stdout
        assert f"damaged records ({topic}-0)" in run([WEIR, "info", "--dir", cluster.dir]).stdout
        with wire.Conn(cluster.address(1)) as c:
            assert wire.delete_records(c, topic, 0, 2 * RECORDS) == 0
        wait_for("a sound replica", 20, lambda: "damaged" not in describe(cluster, topic))
        assert load.read_all(cluster, topic, 1)[0] == [(n, record(n)) for n in range(2 * RECORDS, BATCHES * RECORDS)]


def alive(cluster): return alive_at(cluster, 1)


def alive_at(cluster, node):
    try:
        with wire.Conn(cluster.address(node), timeout=5) as c:
            return wire.metadata(c, [])["brokers"]
    except (OSError, wire.Closed):
        return {}


def test_lost_metadata_is_fetched_again():
    with Cluster(3) as cluster:
        topics = [f"topic-{n}" for n in range(12)]
        for n, topic in enumerate(topics):
            create(cluster, topic, [n % 3 + 1, (n + 1) % 3 + 1, (n + 2) % 3 + 1])
            produce(cluster, topic, 0, 1)
        for node in (1, 2, 3):
            stop(cluster, node)
            damage = Damage(f"{cluster.dir}/data-{node}/__cluster_metadata-0")
            (damage.cut_in_half, damage.last_gone, damage.zeros_at_the_end)[node - 1]()
            cluster.start(node)
            for topic in topics:
                load.full_isr(cluster, topic, 1)
            assert "lost metadata records" in cluster.log_of(node)
        cluster.kill_all()
        cluster.start(1, 2, 3)
        for topic in topics:
            load.full_isr(cluster, topic, 1)
            assert_holds(cluster, topic, 1)
        say("three nodes lost metadata in turn; every topic is there")


def test_an_operator_accepts_that_all_controllers_lost_metadata():
    with Cluster(3) as cluster:
        def admit(node, *flags):
            return run([WEIR, "quorum", "admit", "-c", f"{cluster.dir}/node-{node}.properties", *flags], check=False, stdin=subprocess.DEVNULL)
        def metadata_log(node): return Damage(f"{cluster.dir}/data-{node}/__cluster_metadata-0").path(-1)
        create(cluster, "old", [1, 2, 3])
        refused = admit(1, "--yes")
        assert refused.returncode != 0 and "is running" in refused.stdout, refused
        kept = {}
        for node in (1, 2, 3):  # the records get ever higher leader epochs
            stop(cluster, node)
            kept[node] = os.path.getsize(metadata_log(node))
            cluster.start(node)
            load.full_isr(cluster, "old", 1)
            produce(cluster, "old", node - 1, 1)
        for node in (1, 2, 3):
            stop(cluster, node)
        for node in (1, 2, 3):
            os.truncate(metadata_log(node), kept[1])
        assert admit(1).returncode == 4, "it must be confirmed"
        for node in (1, 2):
            assert admit(node, "--yes").returncode == 0
        cluster.start(1, 2, 3)
        wait_for("the advice and the decision", 30, lambda: "weir quorum admit" in cluster.log_of(3) and "as an operator decided" in cluster.log_of(1))
        wait_for("three nodes", 20, lambda: len(alive(cluster)) == 3)
        load.full_isr(cluster, "old", 1)
        produce(cluster, "old", 3, 1)
        cluster.kill_all()
        cluster.start(1, 2, 3)
        load.full_isr(cluster, "old", 1)
        assert_holds(cluster, "old", 4)
        assert sum(cluster.log_of(node).count("skip ahead") for node in (1, 2, 3)) == 1


def test_snapshots_of_metadata_bring_nodes_up_to_date():
    """The changes that a node missed are no longer in the log of any other."""
    # Each change is larger than what the leader keeps for a node that it has recently heard from.
    with Cluster(3, settings={"metadata.log.max.record.bytes.between.snapshots": 1000}) as cluster:
        def change(names):
            admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "broker.address.family": "v4"})
            for f in admin.create_topics([NewTopic(n, 3, 1) for n in names], operation_timeout=20).values():
                f.result(30)
            for f in admin.delete_topics(names[1:], operation_timeout=20).values():
                f.result(30)

        create(cluster, "kept", [1, 2, 3])
        produce(cluster, "kept", 0, 1)
        for node, emptied in ((1, False), (2, True), (3, True)):
            cluster.kill(node)
            if emptied:
                shutil.rmtree(f"{cluster.dir}/data-{node}")
            wait_for("clients are not sent to the dead node", 10, lambda: all(node not in alive_at(cluster, n) for n in {1, 2, 3} - {node}))
            for part in range(4):
                change([f"during-{node}-{part}-{n}" for n in range(100)])
            said = len(cluster.log_of(node))
            cluster.start(node)
            load.full_isr(cluster, "kept", 1)
            assert "fetching its snapshot" in cluster.log_of(node)
            if emptied:
                wait_for("the emptied node may vote", 20, lambda: "may vote from now on" in cluster.log_of(node)[said:])
        cluster.kill_all()
        cluster.start(1, 2, 3)
        load.full_isr(cluster, "kept", 1)
        assert_holds(cluster, "kept", 1)
        with wire.Conn(cluster.address(1)) as c:
            topics = {name for name in wire.metadata(c, None)["topics"] if name.startswith("during")}
        assert topics == {f"during-{node}-{part}-0" for node in (1, 2, 3) for part in range(4)}, topics
        say("three nodes, two of them emptied, continued from snapshots; every topic is there")


def test_an_emptied_controller_elects_nobody():
    """A dead node alone holds what was committed last: an emptied and a stale one wait for it."""
    with Cluster(3) as cluster:
        whole = load.controller_of(cluster)
        stale, emptied = [n for n in (1, 2, 3) if n != whole]
        cluster.pause(stale)
        create(cluster, "kept", [whole, emptied])
        produce(cluster, "kept", 0, 1)
        cluster.kill(whole)
        cluster.kill(emptied)
        shutil.rmtree(f"{cluster.dir}/data-{emptied}")
        said = {n: len(cluster.log_of(n)) for n in (stale, emptied)}
        cluster.start(emptied)
        cluster.resume(stale)
        wait_for("the emptied node says why it does not vote", 10, lambda: "does not vote until it has caught up" in cluster.log_of(emptied))
        time.sleep(2)
        assert not any("controller: active" in cluster.log_of(n)[said[n]:] for n in said), "a leader without the last records"
        cluster.start(whole)
        load.full_isr(cluster, "kept", 1, 2)
        assert_holds(cluster, "kept", 1)
        say("the topic and its records are there")


def elect_beyond(cluster, epoch):
    """Restarts the active controller until all nodes have records of a later epoch. Returns that epoch."""
    def settled():
        shown = run([WEIR, "quorum", "--json", "--dir", cluster.dir], check=False)
        quorum = json.loads(shown.stdout) if shown.returncode == 0 else None
        return quorum and all(r["log_end_offset"] == quorum["high_watermark"] for r in quorum["replicas"]) and quorum
    while (quorum := wait_for("all nodes have the metadata", 30, settled))["epoch"] <= epoch:
        cluster.kill(quorum["leader"])
        cluster.start(quorum["leader"])
    return quorum["epoch"]


def test_a_disk_of_an_earlier_cluster_is_not_mixed_in():
    """Three empty disks are a new cluster. When an old disk returns, the later epoch leads; a node with the other history keeps it and ends."""
    with Cluster(3) as cluster:
        old_epoch = elect_beyond(cluster, 0)
        cluster.kill_all()
        os.rename(f"{cluster.dir}/data-3", f"{cluster.dir}/old")
        for node in (1, 2):
            shutil.rmtree(f"{cluster.dir}/data-{node}")
        cluster.start(1, 2, 3)
        elect_beyond(cluster, old_epoch)
        cluster.kill(3)
        shutil.rmtree(f"{cluster.dir}/data-3")
        os.rename(f"{cluster.dir}/old", f"{cluster.dir}/data-3")
        run([WEIR, "cluster", "start", 3, "--no-wait", "--dir", cluster.dir], timeout=60)
        wait_for("the node with the old disk ends", 20, lambda: 3 not in cluster.pids())
        assert "This node keeps its metadata and ends" in cluster.log_of(3)
        assert set(cluster.pids()) == {1, 2}


if __name__ == "__main__":
    main([test_lost_files_are_fetched_again, test_the_last_in_sync_that_lost_records_does_not_lead, test_lost_metadata_is_fetched_again,
          test_the_last_in_sync_keeps_what_follows_a_missing_segment, test_snapshots_of_metadata_bring_nodes_up_to_date,
          test_an_emptied_controller_elects_nobody, test_a_disk_of_an_earlier_cluster_is_not_mixed_in, test_two_damaged_replicas_repair_each_other,
          test_damage_to_the_only_replica_is_shown_until_its_records_are_deleted, test_an_operator_accepts_that_all_controllers_lost_metadata])
