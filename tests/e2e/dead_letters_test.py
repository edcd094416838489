"""docs/use/dead-letters.md on real nodes. `-k plain` needs no Java. `-k contents` also passes with WEIR_E2E_PEER=kafka."""
import contextlib
import itertools
import json
import subprocess

import wire
from clients_test import java
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import HERE, WEIR, Cluster, get, main, run, say, wait_for
from java_test import SETTINGS
from secured import SecuredCluster

TOPIC_KEY, COPY_KEY, OPEN_KEY = (f"errors.deadletterqueue.{key}" for key in ("topic.name", "copy.record.enable", "group.enable"))
OWNER_KEY = "weir.deadletterqueue.owner"
CREATES = {"errors.deadletterqueue.auto.create.topics.enable": "true"}
GROUP = {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": "2", TOPIC_KEY: "dlq.work", COPY_KEY: "true"}
CAUSES = {"REJECT": (1, "Offset rejected by client."), "RELEASE": (2, "Offset delivery count exceeded the threshold.")}
ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS, SHARE_FETCH, ALTER_SHARE_OFFSETS = 33, 44, 78, 91
TOPIC_AUTHORIZATION_FAILED, INVALID_CONFIG = 29, 40


def configure(c, settings, api=INCREMENTAL_ALTER_CONFIGS):
    """Changes the group `workers`, and returns the error code. None removes a setting."""
    w = wire.W().i32(1).i8(32).str("workers").i32(len(settings))
    for key, value in settings.items():
        w.str(key).raw(b"" if api == ALTER_CONFIGS else bytes([value is None])).str(value)
    reply = c.call(api, 0, w.boolean(False).done())
    _throttle, _count, error = reply.i32(), reply.i32(), reply.i16()
    return error


@contextlib.contextmanager
def rejecter(cluster):
    with subprocess.Popen(java(f"{HERE}/java/Rejecter.java", cluster.bootstrap, "workers", "work")) as process:
        try:
            yield
        finally:
            process.kill()


def produce(cluster, records):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "compression.type": "lz4", "log_level": 2})
    for partition, key, value in records:
        producer.produce("work", value, key, partition, headers={"own": "header"})
    assert producer.flush(60) == 0


def letters(cluster, topic, partitions, count):
    """Waits for that many different ones. They are keyed by the partition and offset of their records."""
    found = {}
    settings = {"bootstrap.servers": cluster.bootstrap, "group.id": "reader", "enable.auto.commit": False, "log_level": 2}
    with contextlib.closing(Consumer(settings)) as consumer:
        wait_for(topic, 120, lambda: topic in consumer.list_topics(timeout=30).topics, 0.5)
        consumer.assign([TopicPartition(topic, p, 0) for p in range(partitions)])

        def read():
            for m in consumer.consume(1000, 0.2):
                if not m.error():
                    found[int(m.headers()[1][1]), int(m.headers()[2][1])] = (m.partition(), m.key(), m.value(), m.headers())
            return len(found) >= count
        wait_for(f"{count} letters", 120, read)
    return found


def headers(partition, offset, how):
    names = ("topic", "partition", "offset", "group", "delivery.count", "message")
    return [(f"__dlq.errors.{name}", str(value).encode()) for name, value in zip(names, ("work", partition, offset, "workers", *CAUSES[how]), strict=True)]


def java_contents():
    small = {f"share.coordinator.state.topic.{key}": 1 for key in ("replication.factor", "min.isr", "num.partitions")}
    with Cluster(1, settings=SETTINGS | CREATES | small) as cluster, wire.Conn(cluster.address(1)) as c:
        assert wire.create_topic(c, "work", 3) == wire.create_topic(c, "dlq.work", 2, configs={OPEN_KEY: "true", "max.message.bytes": "2000"}) == 0
        assert configure(c, {TOPIC_KEY: "__internal"}) == INVALID_CONFIG
        assert configure(c, GROUP) == 0
        produce(cluster, [(p, how, f"value {p}") for p in range(3) for how in (*CAUSES, "ACCEPT")])
        produce(cluster, [(0, "REJECT", "large" * 1000)])
        wanted = {(p, at): (p % 2, how.encode(), b"value %d" % p, headers(p, at, how)) for p in range(3) for at, how in enumerate(CAUSES)}
        with rejecter(cluster):
            found = letters(cluster, "dlq.work", 2, 7)
            assert found == wanted | {(0, 3): (0, None, None, headers(0, 3, "REJECT"))}, found
            run([WEIR, "config", "set", "group", "workers", f"{TOPIC_KEY}=dlq.new", f"{COPY_KEY}=false", "-b", cluster.bootstrap])
            produce(cluster, [(1, "REJECT", "value")])
            assert letters(cluster, "dlq.new", 1, 1) == {(1, 3): (0, None, None, headers(1, 3, "REJECT"))}
            if cluster.peer == "weir":
                assert "Dead-letter topic: dlq.new" in run([WEIR, "group", "describe", "workers", "-b", cluster.bootstrap]).stdout
                wait_for("the metric", 30, lambda: 'weir_group_dead_letters_total{group="workers",outcome="written"} 7' in get(cluster, 1, "/metrics"))
                wait_for("the loss", 30, lambda: "dead_letters_lost" in run([WEIR, "health", "--json", "-b", cluster.bootstrap], check=False).stdout, 0.5)


def java_killed_leaders():
    """Each node is killed while letters wait for their topic."""
    with Cluster(3, settings=SETTINGS) as cluster:
        with wire.Conn(cluster.address(1)) as c:
            assert wire.create_topic(c, "work", 3, 3) == wire.create_topic(c, "dlq.work", 3, 3, {OPEN_KEY: "true", "max.message.bytes": "100"}) == 0
            assert configure(c, GROUP) == 0

        def archiving(nodes):
            return sum(int(line.split()[1]) for n in nodes for line in get(cluster, n, "/metrics").splitlines() if line.startswith("weir_group_archiving"))

        def problems():
            health = json.loads(run([WEIR, "health", "--json", "-b", cluster.bootstrap], check=False).stdout)
            return [p["message"] for p in health["problems"] if p["kind"].startswith("dead_letters")]
        produce(cluster, [(p, "REJECT", str(at)) for p in range(3) for at in range(500)])
        with rejecter(cluster):
            wait_for("the rejections", 120, lambda: archiving({1, 2, 3}) == 1500, 0.5)
            say(wait_for("the diagnosis", 60, problems, 1))
            for node in (1, 2, 3):
                cluster.kill(node)
                wait_for("the new leaders", 120, lambda others={1, 2, 3} - {node}: archiving(others) == 1500, 0.5)
                cluster.start(node)
            run([WEIR, "config", "set", "topic", "dlq.work", "max.message.bytes=10000", "-b", cluster.bootstrap])
            found = letters(cluster, "dlq.work", 3, 1500)
            assert found == {(p, at): (p, b"REJECT", b"%d" % at, headers(p, at, "REJECT")) for p in range(3) for at in range(500)}
            wait_for("the end of the problem", 60, lambda: not problems(), 1)


def plain_rights():
    """The right to configure a group is not enough to read its topics, or to write to others."""
    with SecuredCluster(1, settings=CREATES) as cluster, cluster.conn() as admin, cluster.conn("bob") as bob:
        def weir(*words):
            return run([WEIR, *words, "-b", cluster.bootstrap, "--command-config", cluster.command_config()], check=False).stdout

        def share_fetch(*rejected):
            w = wire.W(True).tags().str("workers").str("member").i32(next(epochs)).i32(200).i32(1).i32(1 << 20).i32(10).i32(10)
            w.uvar(2).uuid(topic_id).uvar(2).i32(0).array(rejected, lambda at: w.i64(at).i64(at).uvar(2).i8(3).tags())
            return admin.call(SHARE_FETCH, 1, w.tags().tags().array([], None).tags().done()).d

        def end_of_letters():
            return wire.list_offsets(admin, "dlq.work", 0, -1)[2]

        def lacks(right):
            wait_for(right, 30, lambda: f"lacks {right}" in weir("health"), 0.2)
        assert wire.create_topic(admin, "work") == 0
        topic_id, epochs = wire.metadata(admin, ["work"], 10)["topics"]["work"]["id"], itertools.count()
        wait_for("the records", 30, lambda: wire.produce(admin, "work", 0, wire.batch([b"secret"] * 2))[0] == 0)
        wire.find_coordinator(admin, "workers")
        start = wire.W(True).tags().str("workers").uvar(2).str("work").uvar(2).i32(0).i64(0).tags().tags().tags().done()
        wait_for("the group", 30, lambda: admin.call(ALTER_SHARE_OFFSETS, 0, start).raw(7).endswith(b"\0\0"))

        cluster.allow("bob", "group", "workers", "alter-configs")
        assert configure(bob, GROUP) == configure(bob, GROUP, ALTER_CONFIGS) == TOPIC_AUTHORIZATION_FAILED
        cluster.allow("bob", "topic", "dlq.work", "write")
        for change in ([GROUP], [GROUP, ALTER_CONFIGS], [{OWNER_KEY: "cluster"}], [{OWNER_KEY: None}]):
            assert configure(bob, *change) == 0
            wait_for("the owner", 30, lambda: "bob" in weir("config", "describe", "group", "workers"))
        wait_for("a delivery", 30, lambda: b"secret" in share_fetch())
        share_fetch(0)
        lacks("Create on the dead-letter topic")
        cluster.allow("bob", "topic", "dlq.work", "create")
        lacks("Read on Topic work")
        assert end_of_letters() == -1
        cluster.allow("bob", "topic", "work", "read")
        wait_for("the first letter", 30, lambda: end_of_letters() == 1)

        cluster.allow("bob", "topic", "dlq.work", "write", deny=True)
        share_fetch(1)
        lacks("Write on the dead-letter topic")
        assert end_of_letters() == 1
        weir("config", "set", "group", "workers", f"{TOPIC_KEY}=dlq.work")
        wait_for("the second letter", 30, lambda: end_of_letters() == 2)


def plain_warnings():
    with Cluster(1) as cluster, wire.Conn(cluster.address(1)) as c:
        assert wire.create_topic(c, "dlq.closed") == wire.create_topic(c, "dlq.open", configs={OPEN_KEY: "true"}) == 0
        for topic, warning in {"work": 'begin with "dlq."', "dlq.none": "does not exist", "dlq.closed": "does not allow", "dlq.open": ""}.items():
            said = run([WEIR, "config", "set", "group", "workers", f"{TOPIC_KEY}={topic}", "-b", cluster.bootstrap]).stdout
            assert warning in said and ("will be dropped" in said) == bool(warning), said


if __name__ == "__main__":
    main([plain_rights, plain_warnings, java_contents, java_killed_leaders])
