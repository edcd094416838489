"""Producers without a throttle, judged by counts. bench/compare/full_speed has more loads, and also judges their times."""
import full_speed
import wire
from harness import main, wait_for
from load import partitions_of

PARTITIONS = 150


def burst(cluster):
    """One request brings node 1 more than four responses to a follower can hold, and no append follows it. Returns each partition's error code."""
    led = [p for p, row in partitions_of(cluster, full_speed.TOPIC).items() if row["leader"] == 1]
    batch = wire.batch([b"x" * 900_000])
    assert len(led) * len(batch) > 40 << 20
    w = wire.W().str(None).i16(-1).i32(40_000)
    w.array([full_speed.TOPIC], lambda topic: (w.str(topic), w.array(led, lambda p: (w.i32(p), w.bytes(batch)))))
    with wire.Conn(cluster.address(1), 90) as c:
        r = c.call(wire.PRODUCE, 3, w.done())
    return r.array(lambda: (r.str(), r.array(lambda: (r.i32(), r.i16(), r.i64(), r.i64())[1]))[1])[0]


def full_speed_and_a_burst():
    """Every record is acknowledged and reaches the job, and no replica leaves the ISR."""
    # With these settings a replica leaves only if it lags for 10 s, and not because a busy machine has held its node up.
    with full_speed.watched_cluster(PARTITIONS, {"broker.session.timeout.ms": 30_000}, min_insync_replicas=3) as cluster:
        with full_speed.Flood(cluster, "librdkafka", "1mb-records", producers=4, megabytes=120) as flood:
            flood.wait(90)
        assert flood.errors() == 0, f"{flood.errors()} of {flood.records} records were not acknowledged"
        codes = burst(cluster)
        assert set(codes) == {0}, f"the burst got the error codes {set(codes)}"
        wait_for("the job reads everything", 60, lambda: full_speed.records_read(cluster) >= flood.records + len(codes), 0.2)
        shrinks = [event["text"] for event in full_speed.isr_shrinks(cluster) if full_speed.TOPIC in event["topics"]]
        assert not shrinks, shrinks


if __name__ == "__main__":
    main([full_speed_and_a_burst])
