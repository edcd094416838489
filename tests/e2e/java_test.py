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


def java_test():
    with Cluster(3, settings=SETTINGS) as cluster:
        status = subprocess.run(java(f"{HERE}/java/Scenarios.java", cluster.bootstrap, *sys.argv[1:])).returncode
        assert status == 0, f"exit {status}"


if __name__ == "__main__":
    main([java_test])
