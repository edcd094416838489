"""Jobs under load are handed to a real Flink, and must give the rows of twins that stay."""
import collections
import contextlib
import json
import random
import threading
import urllib.request

from confluent_kafka import Producer

from harness import Cluster, main, say, wait_for
from load import create_topic, read_all
from mock_gateway import MockGateway
from real_flink import real_flink
from secured import write_properties
from sql_steps import job, submit, table, weir

PARTITIONS, SLOTS, PATIENCE = 3, 10, 300  # all jobs fit exactly, with the one that is left over
EVENTS = table("events", "id BIGINT, k INT, ms BIGINT, ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts - INTERVAL '2' SECOND", "json")
SUMS = "k INT, n BIGINT, total BIGINT"
WINDOWS = "SELECT k, COUNT(*), SUM(id), window_end FROM TABLE({}(TABLE events, DESCRIPTOR(ts), {})) GROUP BY k, window_start, window_end"
COPY = "SELECT k, 1, id FROM events WHERE k >= 0"
# Each record is counted `times` in the column n.
Kind = collections.namedtuple("Kind", "columns query parallelism times options", defaults=(1, None))
KINDS = {
    "stateless": Kind(SUMS, COPY, 2),
    "tumbling": Kind(SUMS + ", t TIMESTAMP(3)", WINDOWS.format("TUMBLE", "INTERVAL '5' SECOND"), 1),
    "hopping": Kind(SUMS + ", t TIMESTAMP(3)", WINDOWS.format("HOP", "INTERVAL '3' SECOND, INTERVAL '12' SECOND"), PARTITIONS + 1, 4),
    "transactional": Kind(SUMS, COPY, 1, 1, {"sink.delivery-guarantee": "exactly-once"}),
    "upserts": Kind(SUMS + ", PRIMARY KEY (k) NOT ENFORCED", "SELECT k, COUNT(*), SUM(id) FROM events WHERE k >= 0 GROUP BY k", 2, 1,
                    {"connector": "upsert-kafka", "key.format": "json"}),
}


class Events(threading.Thread):
    """About 1,000 records a second, out of order but never late. Event time runs ten times as fast as the clock, and the partitions are apart."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 2})
        self.sent, self.stop = 0, threading.Event()
        self.start()

    def send(self, partition, key, ms):
        self.producer.produce("events", json.dumps({"id": self.sent, "k": key, "ms": 1_700_000_000_000 + ms}), partition=partition)

    def run(self):
        chance = random.Random(1)
        while not self.stop.wait(0.05):
            for partition in chance.choices(range(PARTITIONS), k=50):
                self.send(partition, chance.randrange(20), self.sent * 10 + partition * 4000 - chance.randrange(1900))
                self.sent += 1
            self.producer.poll(0)

    def close(self):
        """Closes all windows."""
        self.stop.set()
        self.join()
        for partition in range(PARTITIONS):
            self.send(partition, -1, 10 ** 9)
        assert self.producer.flush(PATIENCE) == 0


def rows_of(cluster, topic):
    """For upserts, the last row of each key in each partition, so that a key that changes its partition shows."""
    rows = collections.Counter()
    for records in read_all(cluster, topic, PARTITIONS):
        values = [tuple(json.loads(value).values()) for _, value in records]
        rows.update({row[0]: row for row in values}.values() if topic.startswith("upserts") else values)
    return rows


def compare(cluster, name, sent):
    def complete(topic):
        rows = rows_of(cluster, topic)
        return sum(row[1] for row in rows) >= sent * KINDS[name].times and rows
    wanted = wait_for(f"the rows of {name}_twin", PATIENCE, lambda: complete(f"{name}_twin"), 1)
    got = wait_for(f"the rows of {name}", PATIENCE, lambda: complete(name), 1)
    assert got == wanted, f"{name}: missing {list(wanted - got)[:5]}, extra {list(got - wanted)[:5]}"
    say(f"{name}: {got.total()} equal rows from {sent} records")


def flink_jobs(job_manager):
    with urllib.request.urlopen(job_manager + "/jobs", timeout=PATIENCE) as reply:
        return {each["id"]: each["status"] for each in json.load(reply)["jobs"]}


def fails(cluster, name, url, *more):
    result = weir(cluster, "job", "handover", name, "--flink", url, *more, check=False, timeout=PATIENCE)
    say(result.stdout)
    assert result.returncode in (1, 3) and "\tat " not in result.stdout
    before = job(cluster, name)["rows_out"]
    wait_for(f"{name} continues", PATIENCE, lambda: job(cluster, name)["rows_out"] > before)
    return result.stdout


def failures(cluster, gateway, job_manager):
    """Leaves a job on Flink that keeps trying to write the rows of `tumbling`."""
    assert "JobManager, not a SQL Gateway" in fails(cluster, "stateless", job_manager)
    assert "nonsense" in fails(cluster, "stateless", gateway, "--set", "table.exec.mini-batch.enabled=nonsense")
    with MockGateway("INSERT", "closed", upstream=gateway) as proxy:
        fails(cluster, "stateless", proxy.url)
    broken = write_properties(f"{cluster.dir}/broken.properties", {"compression.type": "nonsense"})
    assert "/exceptions" in fails(cluster, "hopping", gateway, "--flink-client-config", broken)
    wait_for("the end of Flink's jobs", PATIENCE, lambda: set(flink_jobs(job_manager).values()) == {"CANCELED"}, 1)
    with MockGateway("INSERT", "closed", upstream=gateway, stays_away=True) as proxy:
        assert "cancel it there" in fails(cluster, "tumbling", proxy.url)
    wait_for("refused rows", PATIENCE, lambda: "flink_job_left_over" in weir(cluster, "health", "--json", check=False).stdout, 1)


def handover_test():
    with Cluster(3) as cluster, real_flink(cluster.dir, SLOTS) as (gateway, job_manager):
        create_topic(cluster, "events", PARTITIONS)
        for name, kind in KINDS.items():
            for topic in name, f"{name}_twin":
                create_topic(cluster, topic, PARTITIONS)
                submit(cluster, topic, EVENTS + table(topic, kind.columns, "json", kind.options) + f"INSERT INTO {topic} {kind.query}")
        with contextlib.closing(Events(cluster)) as events:
            failures(cluster, gateway, job_manager)
            for name, kind in reversed(KINDS.items()):
                if name == "stateless":  # two of its three tasks get a slot, and try to write
                    assert "free slots" in fails(cluster, name, gateway, "--parallelism", 3, "--timeout", 30)
                say(weir(cluster, "job", "handover", name, "--flink", gateway, "--parallelism", kind.parallelism, timeout=PATIENCE).stdout)
                assert job(cluster, name)["state"] == "handed_over"
        for name in KINDS:
            compare(cluster, name, events.sent)


if __name__ == "__main__":
    main([handover_test])
