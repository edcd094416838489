"""Kafka's own kafka-dump-log reads our files: segments with --deep-iteration, offset and time indexes, the coordinators' topics, the metadata
log and its snapshots with their decoders. (Producer snapshots hold five batches a producer and are in a format of our own: log/format.md.) Once after
a clean stop, once after kill -9, and a compacted topic.

    dump_log_test.py"""
import base64
import glob
import os
import re
import shutil
import struct
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

import differential_test
from clients_test import CODECS, TOOLS, java
from harness import WEIR, Cluster, gone, run, say, segment_bytes, wait_for

PARTITIONS, COUNT = 2, 3000  # records for each codec
KEYS, UPDATES = 100, 20_000  # of the compacted topic
COMPLAINTS = re.compile(r"(?i)mismatch|invalid bytes|corrupt|exception|not valid|isvalid: false|non-increasing|out of order|Indexed offset|Could not")


def dump(files, *options):
    """The tool's output for the files; a word of complaint in it is an error. It ends with 0 even where it complains."""
    r = run(java(TOOLS + "DumpLogSegments", *options, "--files", ",".join(files)), timeout=120)
    bad = [line for line in r.stdout.splitlines() if COMPLAINTS.search(line)]
    assert not bad, f"kafka-dump-log {' '.join(options)} complains:\n" + "\n".join(bad[:10])
    return r.stdout


def produce(cluster, topic, first):
    """COUNT records a codec, numbered from `first` on; the next number."""
    for codec in CODECS:
        p = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "compression.type": codec, "linger.ms": 5,
                      "batch.num.messages": 50})
        failed, filler = [], base64.b64encode(os.urandom(48000)).decode()
        for i in range(first, first + COUNT):
            p.produce(topic, f"value {i} {filler[i * 977 % 60000:][:500]}", key=str(i), partition=i % PARTITIONS, headers={"n": str(i)},
                      on_delivery=lambda e, m: failed.append(e) if e else None)
            p.poll(0)
        assert p.flush(60) == 0 and not failed, failed[:3]
        first += COUNT
    return first


def commit(cluster, topic):
    c = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "dumped", "enable.auto.commit": False})
    c.commit(offsets=[TopicPartition(topic, p, 17 + p) for p in range(PARTITIONS)], asynchronous=False)
    c.close()


def data_dir(cluster):
    found = glob.glob(f"{cluster.dir}/**/commit.journal", recursive=True)
    assert len(found) == 1, found
    return os.path.dirname(found[0])


def stop(cluster):
    pid = cluster.known[1]
    run([WEIR, "cluster", "down", "--dir", cluster.dir], timeout=40)
    wait_for("the node's end", 20, lambda: gone(pid))


def without_padding(root, copy):
    """A copy of the directory of a killed node. There, a segment that was being written ends with zeros up to a whole block (log/format.md §5)."""
    shutil.copytree(root, copy, ignore=shutil.ignore_patterns("commit.journal"))
    for path in glob.glob(f"{copy}/*/*.log"):
        with open(path, "r+b") as f:
            data, end = f.read(), 0
            while any(data[end:end + 12]):
                end += 12 + struct.unpack_from(">i", data, end + 8)[0]
            assert 0 <= len(data) - end < 4096 and not any(data[end:]), f"{path}: batches end at {end} of {len(data)} bytes"
            f.truncate(end)
    return copy


def check_partition(folder, expect, whole):
    """`expect`: record numbers that have to be in the segments, in order. Indexes are saved at checkpoints: after a kill the newest lack."""
    logs = sorted(glob.glob(f"{folder}/*.log"))
    assert len(logs) > 2, f"{len(logs)} segments in {folder}"
    text = dump(logs, "--deep-iteration", "--print-data-log")
    batches = re.findall(r"^baseOffset: (\d+) lastOffset: (\d+) count: (\d+).*?isvalid: (\w+)", text, re.M)
    assert batches and all(b[3] == "true" for b in batches)
    at = 0
    for base, last, count, _ in batches:
        assert int(base) == at and int(last) - int(base) + 1 == int(count), f"{folder}: batch {base}-{last} of {count} records at {at}"
        at = int(last) + 1
    numbers = [int(n) for n in re.findall(r"payload: value (\d+) ", text)]
    assert len(numbers) == at and numbers == expect[:len(numbers)], f"{folder}: {len(numbers)} records are not those that were sent"
    for kind in ("index", "timeindex"):
        files = glob.glob(f"{folder}/*.{kind}")
        assert len(files) >= (len(logs) - 1 if whole else 1), f"{len(files)} .{kind} for {len(logs)} segments"
    return len(numbers), len(logs)


def check_indexes(files):
    said = dump(files, "--index-sanity-check")
    assert said.count("passed sanity check") == len(files), said
    dump(files, "--verify-index-only")
    dump(files)


def check_all(cluster, sent, whole, when):
    root = data_dir(cluster) if whole else without_padding(data_dir(cluster), f"{cluster.dir}/killed")
    for p in range(PARTITIONS):
        expect = [i for i in range(sent) if i % PARTITIONS == p]
        records, segments = check_partition(f"{root}/dump-{p}", expect, whole)
        assert records == len(expect) or not whole, f"partition {p}: {records} of {len(expect)} records"
        say(f"{when}: partition {p}: {records} of {len(expect)} records in {segments} segments: no complaint")
    check_indexes(glob.glob(f"{root}/dump-*/*index"))
    groups = [f for f in glob.glob(f"{root}/__consumer_offsets-*/*.log") if os.path.getsize(f)]
    if whole:
        assert "dumped" in dump(groups, "--offsets-decoder")
    metadata = [f for f in glob.glob(f"{root}/__cluster_metadata-*/*.log") if os.path.getsize(f)]
    assert not whole or metadata
    if metadata:
        text = dump(metadata, "--cluster-metadata-decoder", "--deep-iteration")
        assert not whole or '"TOPIC_RECORD"' in text and '"dump"' in text, text[-2000:]
    snapshots = glob.glob(f"{root}/metadata-snapshots/*.checkpoint")
    text = dump(snapshots, "--cluster-metadata-decoder", "--deep-iteration")
    assert '"TOPIC_RECORD"' in text and '"dump"' in text and text.count("SnapshotFooter") == len(snapshots), text[-2000:]
    say(f"{when}: offsets, metadata log and {len(snapshots)} snapshots: no complaint")


def compact(cluster):
    """Writes many updates of few keys, and waits until compaction has removed most of them. Returns the last value of each key."""
    config = {"cleanup.policy": "compact", "segment.bytes": str(1 << 20), "min.cleanable.dirty.ratio": "0.1"}
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    admin.create_topics([NewTopic("keys", 1, 1, config=config)])["keys"].result(20)
    last = {str(n % KEYS): f"{n} " + "x" * 500 for n in range(UPDATES)}
    p = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5})
    for n in range(UPDATES):
        p.produce("keys", f"{n} " + "x" * 500, str(n % KEYS))
        p.poll(0)
    assert p.flush(60) == 0
    wait_for("compaction", 60, lambda: segment_bytes(f"{data_dir(cluster)}/keys-0") < 3 << 20, 0.2)
    return last


def check_compacted(root, last):
    files = sorted(glob.glob(f"{root}/keys-0/*.log"))
    text = dump(files, "--deep-iteration", "--print-data-log")
    found = re.findall(r"key: (\d+) payload: (.*)$", text, re.M)
    assert len(found) < UPDATES / 3 and dict(found) == last, f"{len(found)} records, {len(dict(found))} keys"
    dump(sorted(glob.glob(f"{root}/keys-0/*.index")), "--index-sanity-check")
    say(f"compacted topic: {len(found)} records in {len(files)} segments: no complaint")


def check_coordinators():
    """Kafka's decoders read what the scripts of the differential test leave in the internal topics."""
    scripts = [s for s in differential_test.SCRIPTS if s.__name__.endswith("_groups") or s.__name__.startswith("transactions")]
    with Cluster(1, settings=differential_test.SETTINGS) as cluster:
        differential_test.record(cluster, scripts)
        stop(cluster)
        for topic, decoder, fields in [
                ("__consumer_offsets", "offsets", ["protocolType", "subscribedTopicNames", "assignedPartitions", "subtopologies", "initializedTopics"]),
                ("__transaction_state", "transaction-log", ["transactionPartitions"]), ("__share_group_state", "share-group-state", ["stateBatches"])]:
            text = dump(glob.glob(f"{data_dir(cluster)}/{topic}-0/*.log"), f"--{decoder}-decoder")
            missing = [field for field in fields if f'"{field}"' not in text]
            assert not missing and not re.search(r"(?i)unknown record|error at offset", text), f"{topic} lacks {missing}:\n{text[-3000:]}"
    say("records of groups, transactions and share groups: no complaint")


def main():
    settings = {"offsets.topic.num.partitions": 1, "log.index.interval.bytes": 512, "metadata.log.max.record.bytes.between.snapshots": 500}
    with Cluster(1, settings=settings) as cluster:
        topic = NewTopic("dump", PARTITIONS, 1, config={"segment.bytes": str(1 << 20)})
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
        admin.create_topics([topic])["dump"].result(20)
        sent = produce(cluster, "dump", 0)
        commit(cluster, "dump")
        stop(cluster)
        check_all(cluster, sent, True, "after a clean stop")
        cluster.start(1)
        sent = produce(cluster, "dump", sent)
        cluster.kill(1)
        check_all(cluster, sent, False, "after kill -9")
        cluster.start(1)
        last = compact(cluster)
        stop(cluster)
        check_all(cluster, sent, True, "after recovery and a clean stop")
        check_compacted(data_dir(cluster), last)
    check_coordinators()
    return 0


if __name__ == "__main__":
    sys.exit(main())
