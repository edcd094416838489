"""`weir cluster add`, `weir balance`, `weir node drain` and `weir topic alter --replicas` against real nodes."""
import collections
import itertools
import json
import subprocess
import threading

import wire
from confluent_kafka import KafkaException, Producer
from harness import WEIR, Cluster, main, wait_for
from load import committed_reader, controller_of, partitions_of

PARTITIONS = 8
SETTINGS = {"offsets.topic.num.partitions": 5, "transaction.state.log.num.partitions": 5}


def weir(cluster, *args, code=0):
    r = subprocess.run([WEIR, *map(str, args), "--dir", cluster.dir], input="", capture_output=True, text=True, timeout=300, check=False)
    assert r.returncode == code, f"weir {args}: exit {r.returncode}\n{r.stdout}{r.stderr}"
    return r.stdout + r.stderr * bool(code)


def ask(cluster, *args):
    return json.loads(weir(cluster, *args, "--json"))


def assert_evens_out(cluster, command, topic, nodes):
    """By the metadata that clients get: after the command, those nodes hold everything, evenly, and preferred replicas lead."""
    def placed(node):
        with wire.Conn(cluster.address(node)) as c:
            return {(name, n): (p["leader"], p["replicas"]) for name, t in wire.metadata(c, None)["topics"].items() for n, p in t["partitions"].items()}

    def topics():
        wait_for("the last change on every node", 60, lambda: placed(1) == placed(2) == placed(3))
        return Producer({"bootstrap.servers": cluster.bootstrap}).list_topics(timeout=30).topics
    before, after = None, topics()
    while before != set(after):  # Weir creates its own topics when it first needs them
        before = set(after)
        weir(cluster, *command, "--yes")
        after = topics()
    everything = [p for t in after.values() for p in t.partitions.values()]
    for partitions in (everything, after[topic].partitions.values()):
        for counts in (collections.Counter(r for p in partitions for r in p.replicas), collections.Counter(p.leader for p in partitions)):
            assert set(counts) == nodes and max(counts.values()) - min(counts.values()) <= 1, counts
    assert all(p.leader == p.replicas[0] for p in everything)
    assert "weir.move" not in weir(cluster, "config", "describe", "broker", "default")


class Transactions(threading.Thread):
    """Writes each transaction's number to every partition, and aborts every third."""

    def __init__(self, cluster, topic):
        super().__init__(daemon=True)
        self.topic, self.committed, self.ending = topic, [], threading.Event()
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "load"})
        self.producer.init_transactions(60)
        self.complete = False

    def run(self):
        for number in itertools.count():
            self.producer.begin_transaction()
            for partition in range(PARTITIONS):
                self.producer.produce(self.topic, b"x" * 2000, str(number), partition=partition)
            self.producer.flush(60)
            if number % 3 == 2 or not self.commit():
                self.producer.abort_transaction(60)
            else:
                self.committed.append(number)
            if self.ending.wait(0.02):
                self.complete = True
                return

    def commit(self):
        try:
            self.producer.commit_transaction(60)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            return False
        return True

    def advance(self):
        wanted = len(self.committed) + 20
        wait_for("further commits", 120, lambda: len(self.committed) >= wanted)


def draining_under_transactions_loses_nothing():
    with Cluster(3, settings=SETTINGS) as cluster:
        weir(cluster, "topic", "create", "paid", "-p", PARTITIONS)
        weir(cluster, "topic", "create", "pairs", "-p", 5, "-r", 2)
        load = Transactions(cluster, "paid")
        load.start()
        load.advance()
        assert "weir cluster add" in weir(cluster, "node", "drain", 1, "--yes", code=1)
        assert "weir balance" in weir(cluster, "cluster", "add")
        weir(cluster, "balance", code=4)
        assert all(4 not in p["replicas"] for p in partitions_of(cluster, "paid").values())
        assert_evens_out(cluster, ["balance"], "paid", {1, 2, 3, 4})
        load.advance()
        assert_evens_out(cluster, ["node", "drain", 1], "paid", {2, 3, 4})
        load.advance()
        load.ending.set()
        load.join(120)
        assert load.complete

        weir(cluster, "topic", "create", "later", "-p", 6)
        assert all(1 not in p["replicas"] for p in partitions_of(cluster, "later", [2]).values())
        assert_evens_out(cluster, ["balance"], "later", {2, 3, 4})
        cluster.kill(1)
        reader = committed_reader(cluster.address(2), ["paid"], PARTITIONS)
        seen = collections.defaultdict(list)

        def read_to_the_last_commit():
            for record in reader.consume(1000, 0.2):
                if not record.error():
                    seen[record.partition()].append(int(record.key()))
            return all(seen[p][-1:] >= load.committed[-1:] for p in range(PARTITIONS))
        wait_for("the last commit", 120, read_to_the_last_commit)
        reader.close()
        assert all(seen[p] == load.committed for p in range(PARTITIONS))


def the_cluster_finishes_moves_by_itself():
    """Throttled moves can be cancelled, and end in order although their controller dies; a dead node can be drained and removed."""
    with Cluster(3, settings={"auto.leader.rebalance.enable": "false"}) as cluster:
        weir(cluster, "topic", "create", "big", "-p", 4)
        weir(cluster, "bench", "produce", "-t", "big", "-n", 8000, "-s", 1000, "--batch", 50)
        weir(cluster, "cluster", "add")
        before = [set(p["replicas"]) for p in partitions_of(cluster, "big").values()]

        def start_slowly():
            assert ask(cluster, "balance", "--yes", "--no-wait", "--throttle", "1KB")["state"] == "started"
            assert sum(m["bytes_left"] > 0 for m in ask(cluster, "balance", "--status")["moves"] if m["topic"] == "big") == 3
        start_slowly()
        assert ask(cluster, "balance", "--cancel")["cancelled"] >= 3
        status = ask(cluster, "balance", "--status")
        assert (status["moves"], status["throttle"]) == ([], None), status
        assert [set(p["replicas"]) for p in partitions_of(cluster, "big").values()] == before

        start_slowly()
        controller = controller_of(cluster)
        cluster.kill(controller)
        weir(cluster, "cluster", "restart", controller)
        assert ask(cluster, "balance", "--status")["throttle"] == 1000
        assert all(m["topic"] != "big" for m in ask(cluster, "balance", "--yes", "--no-wait", "--throttle", "100MiB")["moves"])
        wait_for("the end", 120, lambda: ask(cluster, "balance", "--status")["throttle"] is None, 0.3)
        assert sorted(p["leader"] for p in partitions_of(cluster, "big").values()) == [1, 2, 3, 4]

        assert "weir node drain 4" in weir(cluster, "cluster", "remove", 4, code=1)
        weir(cluster, "cluster", "kill", 4)
        assert_evens_out(cluster, ["node", "drain", 4], "big", {1, 2, 3})
        weir(cluster, "node", "remove", 4)
        assert [node["node"] for node in ask(cluster, "node", "ls")] == [1, 2, 3]
        assert weir(cluster, "consume", "big", "-e", "-f", "x") == "x" * 8000


def a_topic_grows_while_it_is_written_and_the_cluster_shrinks():
    with Cluster(3, settings=SETTINGS) as cluster:
        def notes():
            return [p["subject"] for p in ask(cluster, "health")["problems"] if p["kind"] == "topic_few_replicas"]

        def replicas():
            return {len(p["replicas"]) for p in partitions_of(cluster, "old").values()}
        weir(cluster, "topic", "create", "old", "-p", 2, "-r", 1)
        weir(cluster, "bench", "produce", "-t", "old", "-n", 4000, "-s", 1000, "--batch", 50)
        weir(cluster, "group", "reset", "reader", "--topic", "old", "--to-latest", "--yes")
        wait_for("the note", 60, lambda: notes() == ["old"])
        assert "weir topic alter old --replicas 3" in weir(cluster, "balance", "--dry-run")
        assert "only 3 nodes" in weir(cluster, "topic", "alter", "old", "--replicas", 4, code=1)
        assert len(ask(cluster, "topic", "alter", "old", "--replicas", 3, "--dry-run")["moves"]) == 2 and replicas() == {1}

        weir(cluster, "topic", "alter", "old", "--replicas", 3, "--throttle", "1KB", "--no-wait")
        weir(cluster, "bench", "produce", "-t", "old", "-n", 100, "-s", 10)  # min.insync.replicas is 2
        assert ask(cluster, "balance", "--status")["moves"]
        assert "has 3 replicas" in weir(cluster, "topic", "alter", "old", "--replicas", 3, "--throttle", "off")
        wait_for("the replicas", 60, lambda: replicas() == {3} and not notes())
        assert "min.insync.replicas" in weir(cluster, "topic", "alter", "old", "--replicas", 1, code=4)

        # One that Weir created during the drain would land on the drained node, and need another drain.
        wait_for("Weir's own topics", 120, lambda: all(name in weir(cluster, "topic", "ls", "--all") for name in ("__weir_history", "__weir_metrics")), 0.3)
        assert "`weir topic alter old --replicas 2" in weir(cluster, "node", "drain", 3, "--yes", code=1)
        weir(cluster, "topic", "alter", "old", "--replicas", 2)
        assert "of internal topics will lose a replica" in weir(cluster, "node", "drain", 3, "--yes")
        cluster.kill(3)
        assert weir(cluster, "consume", "old", "-e", "-f", "x") == "x" * 4100


if __name__ == "__main__":
    main([draining_under_transactions_loses_nothing, the_cluster_finishes_moves_by_itself, a_topic_grows_while_it_is_written_and_the_cluster_shrinks])
