"""What the commands, the metrics and the diagnosis say about tiers, and the drill that takes the store away.

    store_commands_test.py [-k local_store|unshared]"""
import json
import os
import signal
import subprocess
import urllib.request

from harness import WEIR, Cluster, main, run, say, wait_for

TIERED = ("-c", "remote.storage.enable=true", "-c", "local.retention.ms=1s")


def weir(cluster, *args, **options):
    return run([WEIR, *args, "--dir", cluster.dir], **options).stdout


def ask(cluster, *args):
    return json.loads(subprocess.run([WEIR, *args, "--json", "--dir", cluster.dir], stdout=subprocess.PIPE, check=False).stdout)


def problem(cluster, kind):
    return next((p for p in ask(cluster, "health")["problems"] if p["kind"] == kind), None)


def check_commands(cluster):
    assert "no effect" not in weir(cluster, "topic", "alter", "old", "-c", "local.retention.bytes=1GiB")
    weir(cluster, "produce", "old", input="record\n" * 100)

    def has_left_the_disk():
        weir(cluster, "produce", "old", input="record\n")
        return ask(cluster, "topic", "describe", "old")[0]["partitions"][0].get("tier", {}).get("local_start", 0) >= 100

    wait_for("records that are only in the store", 90, has_left_the_disk, 0.5)
    text = weir(cluster, "topic", "describe", "old")
    say(text)
    assert "LOCAL START" in text and "TO UPLOAD" in text, text
    for args, expected in (
        (("delete", "old"), "of them only in the store"),
        (("truncate", "old", "--before-offset", "40"), "40 records of topic old, 40 of them only in the store"),
        (("alter", "old", "-c", "retention.ms=1h"), "also from the store"),
        (("alter", "old", "-c", "remote.storage.enable=false", "-c", "remote.log.delete.on.disable=true"), "records that only the store has"),
    ):
        text = weir(cluster, "topic", *args, "--dry-run")
        assert expected in text, text
    turn_off = ("topic", "alter", "old", "-c", "remote.storage.enable=false", "-c", "remote.log.delete.on.disable=true")
    refused = subprocess.run([WEIR, *turn_off, "--dir", cluster.dir], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert refused.returncode != 0 and "--yes" in refused.stderr and "only the store has" in refused.stderr, refused
    assert "This would" not in weir(cluster, "topic", "alter", "old", "-c", "local.retention.ms=500ms", "--dry-run")
    with urllib.request.urlopen(cluster.http(1) + "/metrics") as page:
        metrics = dict(line.rsplit(" ", 1) for line in page.read().decode().splitlines() if line.startswith("weir_remote_"))
    assert float(metrics['weir_remote_size_bytes{topic="old",partition="0"}']) > 0, metrics
    assert float(metrics['weir_remote_transferred_bytes_total{kind="put"}']) > 0, metrics


def check_drill(cluster):
    store = os.path.join(cluster.dir, "store")
    drill = [WEIR, "drill", "run", "store-outage", "--dir", cluster.dir, "--duration", "0", "--no-job"]
    with subprocess.Popen(drill, stdin=subprocess.DEVNULL) as interrupted:
        wait_for("the outage", 120, lambda: not os.path.exists(store))
        interrupted.send_signal(signal.SIGTERM)
    assert os.path.isdir(store)
    text = run(drill, timeout=200).stdout
    say(text)
    for expected in ("passed", " 0 lost", "lacks the cluster's marker", "went on in every partition", "continued at its offset"):
        assert expected in text, text
    wait_for("the end of the problem", 60, lambda: not problem(cluster, "store_failing"), 0.5)


def test_local_store():
    """Without a store the commands name the option; with --store they show what lies where, and the drill passes."""
    with Cluster(1) as cluster:
        assert "remote.storage.enable has no effect" in weir(cluster, "topic", "create", "old", "-p", "1", *TIERED)
        assert "weir cluster up --store" in weir(cluster, "drill", "run", "store-outage", check=False)
        weir(cluster, "cluster", "down")
        assert os.path.join(os.path.realpath(cluster.dir), "store") in weir(cluster, "cluster", "up", "--store")
        check_commands(cluster)
        check_drill(cluster)


def test_unshared():
    """A node with a folder of its own is named as the cause, and a topic says that it waits for this node."""
    with Cluster(3) as cluster:
        weir(cluster, "cluster", "down")
        for node, folder in ((1, "shared"), (2, "shared"), (3, "own")):
            with open(os.path.join(cluster.dir, f"node-{node}.properties"), "a", encoding="utf-8") as file:
                file.write(f"weir.remote.storage={cluster.dir}/{folder}\n")
        weir(cluster, "cluster", "up")
        weir(cluster, "topic", "create", "old", *TIERED)
        waiting = wait_for("the waiting topic", 90, lambda: problem(cluster, "topic_awaits_tier"), 0.5)
        say(weir(cluster, "health", check=False))
        assert "node 3" in waiting["message"], waiting
        wait_for("the cause", 60, lambda: "fails on node 3" in (problem(cluster, "store_failing") or {}).get("message", ""), 0.5)


if __name__ == "__main__":
    main([test_local_store, test_unshared])
