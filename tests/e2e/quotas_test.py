"""Quotas with librdkafka and over HTTP, on a secured node. The amounts that pass are bounded by the time that was taken, so a slow machine changes nothing."""
import base64
import json
import struct
import time
import urllib.error
import urllib.request

import wire
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import main, say, wait_for
from secured import SecuredCluster, password_of

ALTER_CLIENT_QUOTAS = 49
RATE, WINDOWS, RECORD, RECORDS = 100_000, 3, 2000, 400
BATCH = 10 * RECORD


def set_quota(cluster, user, key, value):
    """None removes it. The node has the change when it responds."""
    entry = wire.W().i32(1).i32(1).str("user").str(user).i32(1).str(key).raw(struct.pack(">d", value or 0)).boolean(value is None)
    with cluster.conn() as c:
        reply = c.call(ALTER_CLIENT_QUOTAS, 0, entry.boolean(False).done())
        _, _, error = reply.i32(), reply.i32(), reply.i16()
        assert error == 0, reply.str()


class Watch:
    """Collects a client's throttle times, and checks what has passed against the quota."""

    def __init__(self, limited):
        self.limited, self.delays, self.count, self.began = limited, [], 0, time.monotonic()

    def throttled(self, event):
        if event.throttle_time > 0:
            self.delays.append(event.throttle_time)

    def passed(self, error, _=None):
        assert error is None, error
        self.count += 1
        allowed = (RATE + BATCH) * (time.monotonic() - self.began + WINDOWS + 1) + BATCH
        assert not self.limited or self.count * RECORD <= allowed, f"{self.count} records"

    def check(self, what):
        say(f"{what}: {self.count} records in {time.monotonic() - self.began:.1f} s, {len(self.delays)} throttle times up to {max(self.delays, default=0)} s")
        assert self.count == RECORDS
        assert all(delay <= WINDOWS for delay in self.delays), self.delays
        assert bool(self.delays) == self.limited, self.delays


def produce(cluster, user, limited):
    watch = Watch(limited)
    producer = Producer({**cluster.librdkafka(user, "PLAIN"), "throttle_cb": watch.throttled, "batch.size": BATCH, "linger.ms": 100})
    for _ in range(RECORDS):
        producer.produce("t", b"x" * RECORD, on_delivery=watch.passed)
    assert producer.flush(90) == 0
    watch.check(f"{user} produces")


def consume(cluster, user, limited):
    watch = Watch(limited)
    consumer = Consumer({**cluster.librdkafka(user, "PLAIN"), "throttle_cb": watch.throttled, "group.id": "g", "enable.auto.commit": False})
    consumer.assign([TopicPartition("t", 0, 0)])

    def has_all():
        while watch.count < RECORDS and (message := consumer.poll(0.2)) is not None:
            assert message.offset() == watch.count, (message.error(), message.offset())
            watch.passed(message.error())
        return watch.count == RECORDS
    wait_for("all records", 90, has_all)
    consumer.close()
    watch.check(f"{user} consumes")


def http(cluster, user, path, document=None):
    login = base64.b64encode(f"{user}:{password_of(user)}".encode()).decode()
    request = urllib.request.Request(cluster.http(1) + path, document and json.dumps(document).encode(),
                                     {"Authorization": f"Basic {login}", "Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=30, context=cluster.tls()) as reply:
            return reply.status, reply.headers, reply.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.headers, refused.read().decode()


def append_event(cluster, user, name, topic="entities"):
    return http(cluster, user, f"/v1/events/{topic}/key", {"events": [{"id": name, "type": "T", "data": "x" * 5000}]})


def quotas_hold_for_their_user_alone():
    with SecuredCluster(1, settings={"quota.window.num": WINDOWS}) as cluster:
        with cluster.conn() as c:
            wire.create_topic(c, "t")
        for user in ("alice", "bob"):
            cluster.allow(user, "topic", "t", "read", "write")
            cluster.allow(user, "group", "g", "read")
        for key in ("producer_byte_rate", "consumer_byte_rate"):
            set_quota(cluster, "alice", key, RATE)
        for work in (produce, consume):
            work(cluster, "alice", limited=True)
            work(cluster, "bob", limited=False)
        if cluster.peer != "weir":
            return
        set_quota(cluster, "alice", "producer_byte_rate", None)
        produce(cluster, "alice", limited=False)

        with cluster.conn() as c:
            wire.create_topic(c, "entities")
        for user in ("alice", "bob"):
            cluster.allow(user, "topic", "entities", "write")
        set_quota(cluster, "bob", "producer_byte_rate", 1)
        assert append_event(cluster, "bob", "first")[0] == 201
        status, headers, body = append_event(cluster, "bob", "second")
        assert status == 429 and 4000 < int(headers["Retry-After"]) < 6000 and "producer_byte_rate" in body, (status, headers, body)
        assert append_event(cluster, "alice", "third")[0] == 201
        samples = dict(line.rsplit(" ", 1) for line in http(cluster, "admin", "/metrics")[2].splitlines() if line.startswith("weir_thrott"))
        for key in ("producer_byte_rate", "consumer_byte_rate"):
            assert float(samples[f'weir_throttled_requests_total{{quota="{key}"}}']) > 0, samples
            assert float(samples[f'weir_throttle_time_seconds_total{{quota="{key}"}}']) > 0, samples


def write_alone_marks_only_an_empty_topic():
    """The first event ends the topic's retention, which Write alone must not do to other records."""
    with SecuredCluster(1) as cluster:
        if cluster.peer != "weir":
            return

        def fill(topic, partition):
            with cluster.conn() as c:
                wait_for("a record", 30, lambda: wire.produce(c, topic, partition, wire.batch([b"x"]))[0] == 0)

        for topic, used, wanted in (("empty", None, 201), ("first", 0, 403), ("second", 1, 403)):
            with cluster.conn() as c:
                wire.create_topic(c, topic, partitions=2)
            if used is not None:
                fill(topic, used)
            cluster.allow("bob", "topic", topic, "write")
            status, _, body = append_event(cluster, "bob", "one", topic)
            assert status == wanted, (topic, status, body)
            assert status == 201 or f"weir topic alter {topic} -c weir.entities=whole" in body, body


if __name__ == "__main__":
    main([quotas_hold_for_their_user_alone, write_alone_marks_only_an_empty_topic])
