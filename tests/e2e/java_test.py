"""The Java client and its Admin: transactions at both levels of transaction.version, consumer groups (KIP-848) and
online migration, share groups (KIP-932), reassignment. The scenarios and their checks are in java/Scenarios.java.

    java_test.py [SCENARIO…]"""
import subprocess
import sys

from clients_test import java
from harness import HERE, Cluster, main

# Short heartbeat intervals keep the rebalances short. The session timeouts keep their generous defaults.
SETTINGS = {"group.initial.rebalance.delay.ms": 0,
            "group.consumer.heartbeat.interval.ms": 300, "group.consumer.min.heartbeat.interval.ms": 300,
            "group.share.heartbeat.interval.ms": 300, "group.share.min.heartbeat.interval.ms": 300}


def play(nodes, scenarios):
    with Cluster(nodes, settings=SETTINGS) as cluster:
        status = subprocess.run(java(f"{HERE}/java/Scenarios.java", cluster.bootstrap, *scenarios)).returncode
        assert status == 0, f"exit {status}"


def three_nodes_test():
    play(3, sys.argv[1:])


def one_node_test():
    play(1, ["commit-abort-v2", "offsets-v2", "migration", "share-group"])


if __name__ == "__main__":
    main([three_nodes_test] if sys.argv[1:] else [three_nodes_test, one_node_test])
