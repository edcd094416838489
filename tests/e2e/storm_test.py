"""Storm copies a topic with its Kafka spout and bolt, while a node is killed. Storm promises each record at least once."""
import subprocess

from confluent_kafka import Consumer, Producer, TopicPartition
from harness import CACHE, HERE, Cluster, main, run, say, wait_for
from load import create_topic

RECORDS, PARTITIONS = 3000, 3


def copy(cluster, storm, first):
    """Writes records, waits until the spout has committed them, and checks the output."""
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
    for i in range(first, first + RECORDS):
        producer.produce("values", f"v{i}", f"k{i}", partition=i % PARTITIONS)
    assert producer.flush(60) == 0
    group = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "storm"})

    def committed():
        assert storm.poll() is None, cluster.tail(f"{cluster.dir}/storm.log")
        return sum(p.offset for p in group.committed([TopicPartition("values", p) for p in range(PARTITIONS)], 60)) == first + RECORDS
    wait_for("the spout's offsets", 240, committed, 0.5)
    rows = run(["kcat", "-b", cluster.bootstrap, "-X", "broker.address.family=v4", "-C", "-t", "copies", "-e", "-q", "-f", "%k %s\\n"]).stdout.splitlines()
    rows = [row for row in rows if not row.startswith("%")]  # kcat reports the killed node
    assert set(rows) == {f"k{i} v{i}" for i in range(first + RECORDS)}
    say(f"{first + RECORDS} records, {len(rows)} copies")


def storm_test():
    with Cluster(3) as cluster, open(f"{cluster.dir}/storm.log", "w") as log:
        for topic in "values", "copies":
            create_topic(cluster, topic, PARTITIONS)
        storm = subprocess.Popen(["java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={cluster.dir}",
                                  "-cp", f"{CACHE}/storm-jars/*", f"{HERE}/storm/Copy.java", cluster.bootstrap, "values", "copies"],
                                 cwd=cluster.dir, stdout=log, stderr=log)
        try:
            copy(cluster, storm, 0)
            cluster.lose_one()
            copy(cluster, storm, RECORDS)
        finally:
            storm.kill()
            storm.wait()


if __name__ == "__main__":
    main([storm_test])
