"""Queries on a node that has just started, and queries that take too long.

  queries_test.py [-k results|leaderless|deadline|crashing_batch]
"""
import json
import os
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from unittest import mock

import harness
from confluent_kafka import Producer
from harness import WEIR, Cluster, gone, main, run, wait_for
from load import create_topic

COUNTS = """
CREATE TABLE calls (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)
  WITH ('connector' = 'kafka', 'topic' = 'calls', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
CREATE TABLE counts (window_end TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'counts', 'format' = 'json');
INSERT INTO counts SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE calls, DESCRIPTOR(et), INTERVAL '1' SECOND))
  GROUP BY window_start, window_end;
"""


def fetch(cluster, path, **parameters):
    """(status, text) from the first node."""
    try:
        with urllib.request.urlopen(f"{cluster.http(1)}{path}?{urllib.parse.urlencode(parameters)}", timeout=60) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()


def answer(cluster, query):
    """The values of the first response that is not 503."""
    def ask():
        status, text = fetch(cluster, "/api/v1/query", query=query)
        assert status in (200, 503), text
        return status == 200 and json.loads(text)
    return [float(s["value"][1]) for s in wait_for("an answer", 90, ask)["data"]["result"]]


def produce(cluster, topic, records, partitions=1, **settings):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, **settings})
    for i, record in enumerate(records):
        producer.produce(topic, json.dumps(record).encode(), partition=i % partitions)
    assert producer.flush(60) == 0


def results():
    """The first answer after a crash has all results of a job."""
    query, now = "count_over_time(counts_n[1d])", int(time.time()) * 1000
    with Cluster(1) as cluster:
        for topic in ("calls", "counts"):
            create_topic(cluster, topic, 1, rf=1, min_insync_replicas=1)
        produce(cluster, "calls", ({"ts": now - (5000 - i) * 1000} for i in range(5001)))
        run([WEIR, "sql", "-e", COUNTS, "--bootstrap", cluster.bootstrap], timeout=60)
        wait_for("the results", 60, lambda: answer(cluster, query) == [5000])
        cluster.kill(1)
        cluster.start(1)
        assert answer(cluster, query) == [5000]


def leaderless():
    """While a partition with metrics has no leader, a node that has started gives no answers, and names the partition."""
    with Cluster(3) as cluster:
        create_topic(cluster, "metrics", 3, rf=1, min_insync_replicas=1)
        produce(cluster, "metrics", ({"name": "part", "labels": {"n": str(n)}, "value": 1} for n in range(3)), partitions=3)
        cluster.kill(3)
        cluster.kill(1)
        cluster.start(1)
        cause = "of topic metrics has no leader"
        wait_for("the cause", 60, lambda: cause in fetch(cluster, "/-/ready")[1])
        assert fetch(cluster, "/-/ready")[0] == 503 and fetch(cluster, "/-/healthy")[0] == 200
        status, text = fetch(cluster, "/api/v1/query", query="part", timeout="0.1")
        assert status == 503 and cause in text, text
        cluster.start(3)
        assert answer(cluster, "count(last_over_time(part[1h]))") == [3]
        assert fetch(cluster, "/-/ready")[0] == 200


def deadline():
    """A query ends at its deadline, even if that is longer than a step of a service may take."""
    with Cluster(1, settings={"weir.query.timeout.ms": 3000, "weir.service.step.max.ms": 1000}) as cluster:
        costly = " + ".join(["quantile_over_time(0.5, vector(time() % 977)[1d:1s])"] * 2)
        now = int(time.time())
        for parameters, limit in (({}, "3s"), ({"timeout": "200ms"}, "200ms")):
            status, text = fetch(cluster, "/api/v1/query_range", query=costly, start=now - 10000, end=now, step=1, **parameters)
            assert status == 503 and json.loads(text)["errorType"] == "timeout" and f"for {limit}," in text, text[:300]
        assert answer(cluster, "vector(1)") == [1]


def crashing_batch():
    """A batch of metrics that crashes the node costs one restart, and its own samples."""
    def write(n, **settings):
        produce(cluster, "metrics", [{"name": "part", "labels": {"n": str(n)}, "value": n}], **settings)

    with (tempfile.NamedTemporaryFile("w") as faults, mock.patch.dict(os.environ, WEIR_FAULTS=faults.name),
          mock.patch.object(harness, "WEIR", str(Path(WEIR).with_name("weir-lab"))), Cluster(1) as cluster):
        Path(faults.name).write_text("segv metrics at offset 1 of metrics-0\n")
        create_topic(cluster, "metrics", 1, rf=1, min_insync_replicas=1)
        write(1)
        write(2, acks=0)  # the node may end before it responds
        wait_for("the crash", 60, lambda: gone(cluster.known[1]))
        assert "metrics at offset 1 of metrics-0 has failed" in cluster.log_of(1)
        cluster.start(1)
        write(4)
        wait_for("the other samples", 60, lambda: answer(cluster, "sum(last_over_time(part[1h]))") == [5])
        assert "may lack offsets 1 to 1 of metrics-0" in cluster.log_of(1)


if __name__ == "__main__":
    main([results, leaderless, deadline, crashing_batch])
