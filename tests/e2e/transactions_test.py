"""Transactions with clients in Python, Go, JavaScript, Rust and older versions of Java, on one node and on three.

A client's program takes BOOTSTRAP TOPIC and runs three transactions, each of which writes one record to each of three
partitions: "committed", "aborted" and "last". The first two also send offset 1 and 2 of partition 0 for the group named
like the topic. The program then reads with read_committed until "last" and prints "PARTITION VALUE" lines. Weir's
own SQL must see the same records.

    transactions_test.py [CLIENT…]"""
import glob
import subprocess
import sys

from confluent_kafka import Consumer, TopicPartition

from clients_test import JARS
from harness import CACHE, HERE, WEIR, Cluster, main, run, say
from load import create_topic

PARTITIONS = 3
RUST = f"{CACHE}/rust/target/debug/rust-transactions"
CLIENTS = {
    "confluent": ["/usr/bin/python3", f"{HERE}/clients/confluent_transactions.py"],
    "confluent-2": [f"{CACHE}/venv-kafka-python/bin/python", f"{HERE}/clients/confluent_transactions.py"],
    "kafka-python": [f"{CACHE}/venv-kafka-python/bin/python", f"{HERE}/clients/kafka_python_transactions.py"],
    "sarama": [f"{CACHE}/go-bin/sarama-transactions"],
    "aiokafka": [f"{CACHE}/venv-kafka-python/bin/python", f"{HERE}/clients/aiokafka_transactions.py"],
    **{name: ["env", f"NODE_PATH={CACHE}/node/node_modules", "node", f"{HERE}/clients/{name}_transactions.cjs"] for name in ("kafkajs", "platformatic")},
    "rust-rdkafka": [RUST],
    **{f"java-{version}": ["java", "-cp", ":".join([f"{CACHE}/old-kafka-jars/kafka-clients-{version}.jar", *glob.glob(f"{JARS}/slf4j-api-*")]),
                           f"{HERE}/java/Transactions.java"] for version in ("2.8.2", "3.9.1", "4.3.1")},
}


def check(cluster, topic, program):
    create_topic(cluster, topic, PARTITIONS, cluster.n, min_insync_replicas=min(2, cluster.n))
    r = subprocess.run([*program, cluster.bootstrap, topic], capture_output=True, text=True, timeout=120)
    assert r.returncode == 0, f"exit {r.returncode}: {r.stderr[-3000:]}"
    rows = [line.split() for line in r.stdout.splitlines()]
    for p in range(PARTITIONS):
        assert [value for partition, value in rows if int(partition) == p] == ["committed", "last"], rows
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": topic})
    committed = consumer.committed([TopicPartition(topic, 0)], 60)[0]
    consumer.close()
    assert committed.offset == 1, committed
    query = f"""CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = '{topic}', 'format' = 'raw',
                  'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset'); SELECT v FROM t"""
    shown = run([WEIR, "sql", "-b", cluster.bootstrap, "-e", query]).stdout
    assert [shown.count(value) for value in ("committed", "aborted", "last")] == [PARTITIONS, 0, PARTITIONS], shown


def transactions_test():
    names = sys.argv[1:] or list(CLIENTS)
    for nodes in 1, 3:
        with Cluster(nodes, settings={"group.initial.rebalance.delay.ms": 0}) as cluster:
            for name in names:
                check(cluster, name, CLIENTS[name])
                say(f"{name}: ok")


if __name__ == "__main__":
    main([transactions_test])
