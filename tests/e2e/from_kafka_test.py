"""Moves applications from three nodes of Apache Kafka to three of Weir and back, as docs/operate/migrating-from-kafka.md describes it.
Both clusters have TLS, SCRAM and ACLs.
A node of each gets kill -9 during the copy, the cutover and the way back. No record may be lost or repeated (applications.py).

With WEIR_E2E_PEER=kafka the applications only stop and start on Kafka, which proves the account."""
import contextlib
import os
import random
import shutil
import struct
import subprocess
import sys
import time

from harness import CACHE, PEER, WEIR, main, run, say, wait_for

PYTHON = f"{CACHE}/venv-kafka-python/bin/python"  # Debian's librdkafka knows neither leader epochs nor the consumer protocol
if sys.executable != PYTHON:
    os.execv(PYTHON, [PYTHON, *sys.argv])

from confluent_kafka import KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic, OffsetSpec

import wire
from applications import GROUPS, PARTITIONS, PATIENCE, READ, STREAMS, USER, Applications, read_all, settings
from secured import SecuredCluster

MIRROR, MOVER = "old", "mover"
SETTINGS = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3, "auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 2000}
KAFKA = {**SETTINGS, "log.cleaner.dedupe.buffer.size": 1 << 22, "unclean.leader.election.interval.ms": 1000}
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "2000", "min.cleanable.dirty.ratio": "0.01"}
# The rights that the manual asks for, and no others.
TO_COPY = [("topic", "*", "read", "describe-configs"), ("group", "*", "describe"), ("cluster", "kafka-cluster", "describe", "describe-configs")]
TO_CUT_OVER = "transactional-id", "*", "write"
TO_GO_BACK = [("topic", "*", "write", "create", "alter"), ("group", "*", "read")]


class Side(SecuredCluster):
    def __init__(self, peer):
        super().__init__(3, KAFKA if peer == "kafka" else SETTINGS, users=(USER, MOVER), peer=peer)
        self.admin = AdminClient(settings(self, "admin"))

    def topics(self):
        return self.admin.list_topics(timeout=PATIENCE).topics

    def create(self, topic, *layout, **options):
        self.admin.create_topics([NewTopic(topic, *layout, **options)])[topic].result()
        wait_for(f"topic {topic}", PATIENCE, lambda: topic in self.topics())

    def write(self, topic, values, partition=0):
        errors = []
        producer = Producer(settings(self, "admin") | {"enable.idempotence": True, "batch.size": 100_000})
        wait_for(f"{topic}-{partition}", PATIENCE, lambda: partition in producer.list_topics(topic, PATIENCE).topics[topic].partitions)
        for value in values:
            producer.produce(topic, value, partition=partition, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(PATIENCE) == 0 and not any(errors), next(filter(None, errors), None)

    def end_offset(self, topic):
        """0 while its first partition is unknown or has no leader."""
        where = TopicPartition(topic, 0)
        with contextlib.suppress(KafkaException):
            if topic in self.topics():  # librdkafka would remember that it is unknown
                return self.admin.list_offsets({where: OffsetSpec.latest()}, request_timeout=5)[where].result().offset
        return 0

    def leader(self, topic):
        return wait_for(f"a leader of {topic}", PATIENCE, lambda: max(0, self.topics()[topic].partitions[0].leader))

    def heal(self):
        self.start(*(set(self.known) - set(self.pids())))
        wait_for("full ISRs", PATIENCE, lambda: all(len(p.isrs) == len(p.replicas) for t in self.topics().values() for p in t.partitions.values()), 0.5)

    def command(self, *words):
        return [WEIR, *words, "-b", self.bootstrap, "--command-config", self.command_config()]

    def type(self, *words, succeeds=True):
        r = run(self.command(*words), 2 * PATIENCE, check=False)
        say("$ weir", *words, "\n" + r.stdout)
        assert (r.returncode == 0) == succeeds, f"exit {r.returncode}"
        return r.stdout

    @contextlib.contextmanager
    def during(self, *words):
        """The command must succeed at its first attempt, whatever the body does."""
        say("$ weir", *words)
        with subprocess.Popen(self.command(*words), stdin=subprocess.DEVNULL) as process:
            try:
                yield process
                assert process.wait(2 * PATIENCE) == 0, f"exit {process.returncode}"
            finally:
                process.kill()


def bulk():
    """Enough that a kill interrupts its copy."""
    return [random.randbytes(1000) for _ in range(40_000)]


def kill(*victims):
    for side, node in victims:
        side.kill(node)
        say(f"killed node {node} of {side.peer}")


def source(kafka):
    return "--from", kafka.bootstrap, "--from-config", kafka.command_config(MOVER, "SCRAM-SHA-512")


def begin_on_kafka(kafka, apps):
    for topic, partitions in PARTITIONS.items():
        kafka.create(topic, partitions, config=COMPACTED if topic == "accounts" else {})
        kafka.allow(USER, "topic", topic, "read", "write")
    for group in *GROUPS, "relay":
        kafka.allow(USER, "group", group, "read")
    for name in "teller", "relay":
        kafka.allow(USER, "transactional-id", name, "write")
    for resource in "topic", "group", "transactional-id":
        kafka.allow(USER, resource, STREAMS, "all", prefixed=True)
    apps.start(kafka)
    apps.advance()
    apps.wait("compaction", lambda: all("accounts" in kafka.tail(f"{kafka.dir}/data-{node}/cleaner-offset-checkpoint") for node in kafka.known))


def copy(kafka, weir, apps):
    kafka.create("bulk", 1)
    kafka.write("bulk", bulk())
    for right in TO_COPY:
        kafka.allow(MOVER, *right)
    weir.type("mirror", "check", *source(kafka))
    weir.type("mirror", "start", MIRROR, *source(kafka), "--rate", "5MiB")
    wait_for("the first records", PATIENCE, lambda: weir.end_offset("bulk"))
    kill((kafka, kafka.leader("bulk")), (weir, weir.leader("bulk")))
    apps.advance()
    kafka.heal()
    weir.heal()
    kafka.create("late", 1)
    kafka.write("late", [b"first", b"second", b"genuine", b"last"])
    wait_for("a new topic", PATIENCE, lambda: weir.end_offset("late") == 4)
    weir.type("mirror", "verify", MIRROR)


def replace_on_disk(kafka, topic, old, new):
    """Changes a value in every replica, and corrects the CRC of its batch."""
    for node in kafka.known:
        with open(f"{kafka.dir}/data-{node}/{topic}-0/{0:020}.log", "r+b") as f:
            data, start = bytearray(f.read().replace(old, new)), 0
            while start < len(data):
                end = start + 12 + struct.unpack_from(">i", data, start + 8)[0]
                struct.pack_into(">I", data, start + 17, wire.crc32c(bytes(data[start + 21:end])))
                start = end
            f.seek(0)
            f.write(data)


def plant_a_difference(kafka, weir):
    replace_on_disk(kafka, "late", b"genuine", b"planted")
    report = weir.type("mirror", "verify", MIRROR, succeeds=False)
    assert "late" in report and "offset 2" in report
    replace_on_disk(kafka, "late", b"planted", b"genuine")


def cut_over(kafka, weir, apps):
    kafka.allow(MOVER, *TO_CUT_OVER)
    assert "events" in weir.type("mirror", "cutover", MIRROR, "--timeout", "15s", succeeds=False)
    apps.advance()
    apps.stop()
    victims = (weir, weir.leader("__weir_mirrors")), (kafka, kafka.leader("words"))
    with weir.during("mirror", "cutover", MIRROR) as command:
        time.sleep(random.uniform(1, 5))  # It watches the source for six seconds.
        assert command.poll() is None, "the cutover ended before the kills"
        kill(*victims)
    kafka.heal()
    weir.heal()
    for topic in *READ, "bulk":
        assert read_all(kafka, topic, PARTITIONS.get(topic, 1)) == read_all(weir, topic, PARTITIONS.get(topic, 1)), f"{topic} differs"
    apps.check_accounts(weir)
    assert "bulk" not in AdminClient(settings(weir)).list_topics(timeout=PATIENCE).topics, "a user has gained a right"
    apps.start(weir)  # with the ACLs that were copied, and the local state of Streams
    apps.advance()
    weir.type("mirror", "verify", MIRROR)


def go_back(kafka, weir, apps):
    cut = wait_for("the end of bulk", PATIENCE, lambda: kafka.end_offset("bulk"))
    weir.write("bulk", bulk())
    weir.admin.create_partitions([NewPartitions("late", 2)])["late"].result()
    weir.write("late", [b"in a new partition"], 1)
    weir.create("native", 1)
    weir.write("native", [b"in a new topic"])
    for right in TO_GO_BACK:
        kafka.allow(MOVER, *right)
    apps.advance()
    apps.stop()
    victims = (weir, weir.leader("__weir_mirrors")), (kafka, kafka.leader("bulk"))
    with weir.during("mirror", "back", MIRROR) as command:
        wait_for("the first records", PATIENCE, lambda: kafka.end_offset("bulk") > cut or command.poll() is not None, 0.02)
        assert command.poll() is None, "the way back ended before the kills"
        kill(*victims)
    kafka.heal()
    weir.heal()
    for topic, partitions in ("bulk", 1), ("late", 2), ("native", 1), ("events", PARTITIONS["events"]):
        here, there = ([[record[1:] for record in records] for records in read_all(side, topic, partitions)] for side in (weir, kafka))
        assert here == there, f"{topic} differs in more than its offsets"
    apps.check_accounts(kafka)
    weir.type("mirror", "verify", MIRROR)
    shutil.rmtree(apps.streams_state)  # It names offsets of Weir's changelog.
    apps.start(kafka)
    apps.advance()


def elect_uncleanly(kafka, weir):
    """Kafka loses ten records that were copied, and gives their offsets to others."""
    values = [b"%d" % n for n in range(50)]
    kafka.create("risky", 1, replica_assignment=[[1, 2]], config={"min.insync.replicas": "1", "unclean.leader.election.enable": "true"})
    weir.type("mirror", "start", "unclean", *source(kafka), "--topics", "risky")
    kafka.write("risky", values[:10])
    kafka.kill(2)
    kafka.write("risky", values[10:20])
    wait_for("the copy", PATIENCE, lambda: weir.end_offset("risky") == 20)
    kafka.kill(1)
    kafka.start(2)
    kafka.write("risky", values[20:])
    wait_for("the diagnosis", PATIENCE, lambda: "mirror_halted" in run(weir.command("health", "--json"), check=False).stdout, 1)
    for command in "status", "verify", "cutover":
        assert "risky" in weir.type("mirror", command, "unclean", succeeds=False)
    assert [record[3] for record in read_all(weir, "risky")[0]] == values[:20]


def move_test():
    with Side("kafka") as kafka, Side("weir") as weir:
        with Applications(kafka.dir) as apps:
            begin_on_kafka(kafka, apps)
            copy(kafka, weir, apps)
            plant_a_difference(kafka, weir)
            cut_over(kafka, weir, apps)
            go_back(kafka, weir, apps)
            apps.finish()
        assert "mirror_" not in run(weir.command("health", "--json"), check=False).stdout
        weir.type("mirror", "stop", MIRROR)
        elect_uncleanly(kafka, weir)


def stay_test():
    with Side("kafka") as kafka, Applications(kafka.dir) as apps:
        begin_on_kafka(kafka, apps)
        kafka.kill(kafka.leader("words"))
        apps.advance()
        apps.stop()
        kafka.heal()
        apps.start(kafka)
        apps.advance()
        apps.finish()


if __name__ == "__main__":
    main([stay_test if PEER == "kafka" else move_test])
