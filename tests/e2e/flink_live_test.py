#!/usr/bin/python3
"""Six scripts with two tables run live on Weir and on a real Flink. One table is busy and the other one mostly quiet; the rows must be the same."""
import collections
import json
import random
import time

from confluent_kafka import Producer
from harness import Cluster, main, say, wait_for
from load import create_topic, read_all
from real_flink import execute, open_session, real_flink
from sql_steps import submit, table

PARTITIONS, SECONDS = 2, 40
TIME = "ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '1' SECOND"
NEAR = "o.k = p.k AND p.et BETWEEN o.et AND o.et + INTERVAL '2' SECOND"


def sums(name):
    return (f"SELECT window_start, window_end, k, SUM(v) AS v FROM TABLE(TUMBLE(TABLE {name}, DESCRIPTOR(et), INTERVAL '3' SECOND)) "
            "GROUP BY window_start, window_end, k")


QUERIES = {
    "versions": "SELECT o.k, o.ts, r.v FROM orders o LEFT JOIN rates FOR SYSTEM_TIME AS OF o.et AS r ON o.k = r.k WHERE o.v > 0",
    "pairs": f"SELECT o.k, o.ts, p.ts FROM orders o JOIN payments p ON {NEAR} WHERE o.v > 0",
    "unpaid": f"SELECT o.k, o.ts, p.ts FROM orders o LEFT JOIN payments p ON {NEAR} WHERE o.v > 0",
    "windows_with_names": f"SELECT w.k, w.v, n.v FROM ({sums('orders')}) w JOIN names n ON w.k = n.k WHERE w.v > 0",
    "joined_windows": f"SELECT o.k, o.v, p.v FROM ({sums('orders')}) o JOIN ({sums('payments')}) p "
                      "ON o.k = p.k AND o.window_start = p.window_start AND o.window_end = p.window_end WHERE o.v > 0",
    "both": f"WITH u AS (SELECT k, v, et FROM orders UNION ALL SELECT k, v, et FROM payments) SELECT k, v, v FROM ({sums('u')}) WHERE v > 0",
}


def statements(cluster, name, system):
    """Flink's join with versions needs an idle timeout."""
    common = {"properties.bootstrap.servers": cluster.bootstrap}
    source = common | {"scan.startup.mode": "earliest-offset"}
    versions = common | {"connector": "upsert-kafka", "key.format": "raw"} | ({"scan.watermark.idle-timeout": "5 s"} if system == "flink" else {})
    return [table("orders", f"k STRING, v BIGINT, {TIME}", "json", source), table("payments", f"k STRING, v BIGINT, {TIME}", "json", source),
            table("rates", f"k STRING, v BIGINT, {TIME}, PRIMARY KEY (k) NOT ENFORCED", "json", versions),
            table("names", "k STRING, v BIGINT", "json", source),
            table("results", "k STRING, a BIGINT, b BIGINT", "json", common | {"topic": f"{name}-{system}"}),
            f"INSERT INTO results {QUERIES[name]};"]


def rows_of(cluster, topic):
    return collections.Counter(tuple(json.loads(value).values()) for _, value in read_all(cluster, topic, 1)[0])


def six_scripts_test():
    chance, keys = random.Random(1), "abcd"
    with Cluster(1) as cluster, real_flink(cluster.dir) as (gateway, _):
        producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})

        def send(topic, key, v, partition=0, ahead_ms=0):
            producer.produce(topic, json.dumps({"k": key, "v": v, "ts": int(time.time() * 1000) + ahead_ms}), key, partition=partition)
            producer.flush(60)

        for topic, partitions in {"orders": PARTITIONS, "payments": PARTITIONS, "rates": 1, "names": 1}.items():
            create_topic(cluster, topic, partitions)
        for number, key in enumerate(keys[:-1]):
            send("rates", key, number)
            send("names", key, number)
        for name in QUERIES:
            for system in "weir", "flink":
                create_topic(cluster, f"{name}-{system}", 1)
            submit(cluster, name, "".join(statements(cluster, name, "weir")))
            session = open_session(gateway)
            for statement in statements(cluster, name, "flink"):
                execute(session, statement)
        for tick in range(SECONDS * 10):
            send("orders", chance.choice(keys), 1 + chance.randrange(9), tick % PARTITIONS)
            if chance.randrange(25) == 0:
                send("payments", chance.choice(keys), 1 + chance.randrange(9), chance.randrange(PARTITIONS))
            if tick == SECONDS * 5:
                send("rates", keys[0], 100, ahead_ms=5000)
            time.sleep(0.1)
        for partition in range(PARTITIONS):
            send("orders", "end", 0, partition, 20_000)
            send("payments", "last", 0, partition, 20_000)

        for name in QUERIES:
            def are_equal(name=name):
                ours = rows_of(cluster, f"{name}-weir")
                return ours and ours == rows_of(cluster, f"{name}-flink")
            wait_for(f"equal rows of {name}", 120, are_equal, 1)
        time.sleep(10)
        for name in QUERIES:
            ours = rows_of(cluster, f"{name}-weir")
            assert ours == rows_of(cluster, f"{name}-flink"), name
            say(f"{name}: {ours.total()} equal rows")


if __name__ == "__main__":
    main([six_scripts_test])
