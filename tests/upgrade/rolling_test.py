"""Upgrades three nodes one at a time under producers without a throttle. WEIR_OLD_BIN is a build of the previous release."""

import os
import sys
import time
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
import full_speed
import harness
from load import Load, create_topic
from upgrade_test import NEWEST_LEVEL

PARTITIONS = 6
ENDLESS_MEGABYTES = 1_000_000
STEP_MEGABYTES = 1000  # Each mix of versions takes at least this much.


def may_stop(cluster, node):
    try:
        harness.get(cluster, node, "/readyz?rolling")
    except OSError:
        return False
    return True


def carry_on(flood):
    wanted = flood.acknowledged() + STEP_MEGABYTES * 1_000_000 // flood.record_bytes
    harness.wait_for("the producers' progress", 180, lambda: flood.acknowledged() >= wanted)


def rolling_upgrade():
    """No record fails, none is lost or doubled, and the level rises while the load lasts."""
    new = harness.WEIR
    with mock.patch.object(harness, "WEIR", os.environ["WEIR_OLD_BIN"]), harness.Cluster(3, peer="weir") as cluster:
        create_topic(cluster, full_speed.TOPIC, PARTITIONS, segment_bytes=64 << 20, retention_bytes=256 << 20)
        create_topic(cluster, "checked", PARTITIONS)
        harness.WEIR = new
        with (full_speed.Flood(cluster, "librdkafka", "1mb-batches", 2, ENDLESS_MEGABYTES) as flood,
              Load(cluster, "checked", PARTITIONS, rate=2000, padding=lambda: b":" + bytes(1000)) as checked):
            carry_on(flood)
            for node in (1, 2, 3):
                began = time.monotonic()
                harness.run([new, "cluster", "stop", node, "--dir", cluster.dir])
                cluster.start(node)
                assert os.path.samefile(f"/proc/{cluster.known[node]}/exe", new)
                harness.wait_for(f"node {node} in sync", 180, lambda node=node: may_stop(cluster, node))
                harness.say(f"node {node} is upgraded and in sync after {time.monotonic() - began:.1f} s")
                carry_on(flood)
            harness.wait_for("the new level", 60, lambda: f"weir.version {NEWEST_LEVEL}" in full_speed.weir(cluster, "info"))
            checked.finish()
            failures = [line for sender in flood.senders for line in sender.complaints]
            assert not failures, failures
            harness.say(f"{flood.megabytes_a_second():.0f} MB/s; the longest pause was {flood.longest_pause():.2f} s")
        checked.verify()


if __name__ == "__main__":
    harness.main([rolling_upgrade])
