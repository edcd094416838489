"""Spark Structured Streaming adds up a topic that has aborted transactions, and writes the sums to another topic. A second run continues from its
checkpoint after a node was killed, and must count only the new records."""
import collections
import os

from confluent_kafka import Producer

from harness import CACHE, HERE, NODES, Cluster, main, run, say
from load import create_topic

KEYS, RECORDS = 10, 3000
# What Spark's launcher passes to Java 17.
OPENS = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("java.lang", "java.lang.invoke", "java.nio", "java.util", "sun.nio.ch")]


def produce(cluster, sums):
    """Commits, aborts and commits a transaction, and adds the committed values to `sums`."""
    config = {"bootstrap.servers": cluster.bootstrap, "transactional.id": "amounts"}
    producer = Producer(config)
    producer.init_transactions(60)
    for commit in True, False, True:
        producer.begin_transaction()
        for i in range(RECORDS):
            producer.produce("amounts", key=f"k{i % KEYS}", value=str(i))
            sums[f"k{i % KEYS}"] += i * commit
        producer.flush(60)
        producer.commit_transaction(60) if commit else producer.abort_transaction(60)
    # A commit returns before its markers are written; taking the id over waits for them.
    Producer(config).init_transactions(60)


def sums_of_spark(cluster):
    run(["java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", *OPENS, "-cp", f"{CACHE}/spark-jars/*", f"{HERE}/spark/Totals.java",
         cluster.bootstrap, "amounts", "sums", f"{cluster.dir}/checkpoints"], timeout=240, cwd=cluster.dir, env=dict(os.environ, SPARK_LOCAL_IP="127.0.0.1"))
    rows = run(["kcat", "-b", cluster.bootstrap, "-X", "broker.address.family=v4", "-C", "-t", "sums", "-e", "-q", "-f", "%k %s\\n"]).stdout
    return {row.split()[0]: int(row.split()[1]) for row in rows.splitlines() if row.startswith("k")}


def spark_test():
    with Cluster(NODES or 3) as cluster:
        for topic in "amounts", "sums":
            create_topic(cluster, topic, 3)
        sums = collections.Counter()
        produce(cluster, sums)
        assert sums_of_spark(cluster) == sums
        say("the first run has the committed sums")
        produce(cluster, sums)
        cluster.lose_one()
        assert sums_of_spark(cluster) == sums
        say("the second run has continued from its checkpoint")


if __name__ == "__main__":
    main([spark_test])
