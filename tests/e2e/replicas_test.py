"""Where replicas are and who reads them: librdkafka reads from the follower in its rack (KIP-392), and kafka-reassign-partitions moves a partition
under a throttle (KIP-73)."""
import json

from clients_test import TOOLS, java
from harness import Cluster, main, run, wait_for
from load import partitions_of


def tool(cluster, name, *args):
    return run(java(TOOLS + name, "--bootstrap-server", cluster.bootstrap, *args)).stdout


def kcat(cluster, *args, **more):
    return run(["kcat", "-b", cluster.bootstrap, "-X", "broker.address.family=v4", "-X", "log_level=0", "-q", *args], **more).stdout


def documents(output):
    """The lines of JSON among kcat's complaints about dead nodes."""
    return [json.loads(line) for line in output.splitlines() if line.startswith("{")]


def create_and_fill(cluster, topic, replicas, records):
    tool(cluster, "TopicCommand", "--create", "--topic", topic, "--replica-assignment", replicas, "--config", "min.insync.replicas=1")
    values = [f"{i:01000d}" for i in range(records)]
    kcat(cluster, "-P", "-t", topic, "-X", "enable.idempotence=true", input="\n".join(values))
    return values


def read(cluster, topic, *args):
    """The values of the topic, and the nodes that they came from."""
    records = documents(kcat(cluster, "-C", "-t", topic, "-e", "-J", *args))
    return [r["payload"] for r in records], {r["broker"] for r in records}


def nearest_replica():
    with Cluster(3, settings={"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"}) as cluster:
        cluster.kill(3)
        with open(f"{cluster.dir}/node-3.properties", "a") as f:
            f.write("broker.rack=east\n")
        cluster.start(3)
        values = create_and_fill(cluster, "near", "1:2:3", 1000)
        wait_for("a read from the follower", 60, lambda: read(cluster, "near", "-X", "client.rack=east") == (values, {3}), 0.5)
        leader = partitions_of(cluster, "near")[0]["leader"]
        assert leader != 3 and read(cluster, "near", "-X", "client.rack=west") == (values, {leader})
        cluster.kill(3)
        wait_for("a smaller ISR", 60, lambda: 3 not in partitions_of(cluster, "near")[0]["isr"], 0.5)
        assert read(cluster, "near", "-X", "client.rack=east") == (values, {leader})


def throttled_move():
    with Cluster(3) as cluster:
        values = create_and_fill(cluster, "moved", "1", 20_000)
        plan = f"{cluster.dir}/plan.json"
        with open(plan, "w") as f:
            json.dump({"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [2, 3]}]}, f)

        def reassign(*args):
            return tool(cluster, "reassign.ReassignPartitionsCommand", "--reassignment-json-file", plan, *args)

        reassign("--execute", "--throttle", 10_000)  # more than half an hour
        assert "still in progress" in reassign("--verify")
        reassign("--execute", "--additional", "--throttle", 100_000_000)
        wait_for("the move", 120, lambda: "Clearing topic-level throttles" in reassign("--verify"), 0.5)
        assert partitions_of(cluster, "moved")[0]["replicas"] == [2, 3]
        assert "throttled" not in tool(cluster, "TopicCommand", "--describe", "--topic", "moved")
        cluster.kill(1)
        assert read(cluster, "moved")[0] == values


if __name__ == "__main__":
    main([nearest_replica, throttled_move])
