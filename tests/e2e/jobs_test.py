"""SQL jobs on real nodes. The oracle cases (tests/sql/oracle) through topics of a three-node cluster give exactly Flink's rows, undisturbed and with
the node that runs the job killed in the middle; and the time from a window's closing record to its row on the output topic is printed. `killed`
kills the node that runs five different jobs, others and all, again and again, and prints the pauses, and `modes` compares jobs over history with live ones; naive models give their rows. `examples` runs
those of examples/ that are scripts.

  jobs_test.py oracle [CASE…]     jobs_test.py restart     jobs_test.py paused [--times N]     jobs_test.py latency [--windows N]
  jobs_test.py killed [--times N]     jobs_test.py modes     jobs_test.py examples
"""
import collections
import glob
import json
import math
import os
import random
import subprocess
import sys
import threading
import time
import urllib.request

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

import job_models
import windows as windows_job
from harness import ROOT, WEIR, Cluster, percentile, run, say, wait_for
from load import create_topic, full_isr

CASES = os.path.join(ROOT, "tests/sql/oracle")
ALL = sorted(os.listdir(CASES))


def lines_of(path):
    text = subprocess.run(["zstd", "-dcq", path], stdout=subprocess.PIPE, check=True).stdout
    return text.decode().splitlines()


def inputs_of(case):
    """Lines of each partition."""
    single = os.path.join(CASES, case, "input.jsonl.zst")
    if os.path.exists(single):
        return [lines_of(single)]
    return [lines_of(p) for p in sorted(glob.glob(os.path.join(CASES, case, "input.p*.jsonl.zst")))]


def expected_of(case):
    """Flink's rows, as JSON."""
    plain = os.path.join(CASES, case, "expected.jsonl")
    if not os.path.exists(plain):
        return lines_of(plain + ".zst")
    with open(plain) as f:
        return f.read().splitlines()


def produce(cluster, topic, inputs, upto=None, start=0):
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5})
    failed = []
    for partition, lines in enumerate(inputs):
        for line in lines[start:upto]:
            while True:
                try:
                    producer.produce(topic, line.encode(), partition=partition, on_delivery=lambda e, _: e and failed.append(e))
                    break
                except BufferError:
                    producer.poll(0.1)
    assert producer.flush(60) == 0 and not failed, failed[:3]


def read_all(cluster, topic):
    """The value of every record of the topic up to its end."""
    return [value for messages in read_partitions(cluster, topic) for _, value in messages]


def bounds_of(consumer, tp):
    """None while the partition's leader changes."""
    try:
        return consumer.get_watermark_offsets(tp, 10)
    except KafkaException as e:
        if e.args[0].code() not in (KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.LEADER_NOT_AVAILABLE, KafkaError._TRANSPORT):
            raise
        consumer.list_topics(tp.topic, 10)
        return None


def read_partitions(cluster, topic):
    """(key, value) of every record up to the end, by partition."""
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": f"read-{time.time()}", "enable.auto.commit": False,
                         "enable.partition.eof": False})
    rows = []
    for partition in sorted(consumer.list_topics(topic, 30).topics[topic].partitions):
        rows.append([])
        tp = TopicPartition(topic, partition, 0)
        _, end = wait_for(f"the end of {topic}/{partition}", 30, lambda: bounds_of(consumer, tp), every=0.2)
        consumer.assign([tp])
        limit = time.monotonic() + 60
        while end and time.monotonic() < limit:
            for m in consumer.consume(1000, 1.0):
                assert not m.error(), m.error()
                rows[-1].append((m.key(), m.value().decode()))
            if consumer.position([tp])[0].offset >= end:
                break
    consumer.close()
    return rows


def same(a, b):
    if isinstance(a, float) or isinstance(b, float):
        return a is not None and b is not None and math.isclose(a, b, rel_tol=1e-9)
    return a == b


def compare(case, rows):
    want = sorted(json.dumps(json.loads(l), sort_keys=True) for l in expected_of(case))
    got = sorted(json.dumps(json.loads(r), sort_keys=True) for r in rows)
    assert len(got) == len(want), f"{case}: {len(got)} rows, Flink gave {len(want)}"
    for g, w in zip(got, want):
        g, w = json.loads(g), json.loads(w)
        assert g.keys() == w.keys() and all(same(g[k], w[k]) for k in w), f"{case}: {g} where Flink gave {w}"


def sql(cluster, case, source, sink, name, text=None):
    command = [WEIR, "sql", "--bootstrap", cluster.bootstrap, "--name", name, "--var", f"IN={source}", "--var", f"OUT={sink}",
               "--var", f"BOOTSTRAP={cluster.bootstrap}"]
    command += ["-e", text] if text else ["-f", os.path.join(CASES, case, "job.sql")]
    return command


def oracle(cases):
    with Cluster(3) as cluster:
        for case in cases:
            inputs = inputs_of(case)
            source, sink = f"in-{case}", f"out-{case}"
            create_topic(cluster, source, len(inputs))
            create_topic(cluster, sink, 1)
            produce(cluster, source, inputs)
            began = time.monotonic()
            run(sql(cluster, case, source, sink, case), timeout=90)
            took = time.monotonic() - began
            rows = read_all(cluster, sink)
            compare(case, rows)
            say(f"{case}: {sum(map(len, inputs))} records, {len(rows)} rows, exactly Flink's; {took:.2f} s with the start of weir sql")


def leader_of(cluster, topic):
    meta = AdminClient({"bootstrap.servers": cluster.bootstrap}).list_topics(topic, 10)
    return meta.topics[topic].partitions[0].leader


def host_of(cluster, job=None):
    """The leader of the job's home, or of the only job's; 0 if it has none."""
    jobs = json.loads(run([WEIR, "job", "ls", "--json", "-b", cluster.bootstrap]).stdout)
    [home] = [j["home"] for j in jobs if job in (None, j["name"])]
    return home["node"] or 0


def restart():
    """An unbounded job; the node that runs it is killed after half of the input; a last record closes what is open."""
    case = "tumble-basic"
    with open(os.path.join(CASES, case, "job.sql")) as f:
        text = f.read().replace("'scan.bounded.mode' = 'latest-offset',", "'scan.bounded.mode' = 'unbounded',")
    with Cluster(3) as cluster:
        [lines] = inputs_of(case)
        create_topic(cluster, "in", 1)
        create_topic(cluster, "out", 1)
        run(sql(cluster, case, "in", "out", "restarted", text), timeout=60)
        half = len(lines) // 2
        produce(cluster, "in", [lines], upto=half)
        wait_for("rows of the first half", 30, lambda: len(read_all(cluster, "out")) > 20, every=0.5)
        victim = host_of(cluster) % 3 + 1
        assert f"is on node {victim}" in run([WEIR, "job", "move", "restarted", "--to", str(victim), "-b", cluster.bootstrap]).stdout
        say(f"killing node {victim}, which runs the job")
        cluster.kill(victim)
        produce(cluster, "in", [lines], start=half)
        # Far behind everything: closes the windows that Flink closed at the end of its bounded input.
        last = max(json.loads(l)["ts"] for l in lines) + 3_600_000
        produce(cluster, "in", [[json.dumps({"ts": last, "service": "end", "endpoint": "/", "status": 200, "duration_ms": 1, "user": "u"})]])
        want = len(expected_of(case))
        try:
            wait_for("all rows", 40, lambda: len(read_all(cluster, "out")) >= want, every=0.5)
        except TimeoutError:
            say(f"{len(read_all(cluster, 'out'))} of {want} rows; the job:\n" + run([WEIR, "job", "show", "restarted", "--bootstrap", cluster.bootstrap], check=False).stdout)
            raise
        time.sleep(1)  # a row too many would come now
        rows = read_all(cluster, "out")
        compare(case, rows)
        say(f"{len(rows)} rows, exactly Flink's, each once, over the death of the job's node")


COUNTS = """
CREATE TABLE source (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'json');
CREATE TABLE counts (window_end TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'out', 'format' = 'json');
INSERT INTO counts SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE source, DESCRIPTOR(et), INTERVAL '0.02' SECOND)) GROUP BY window_start, window_end;
"""


def sequences(cluster, topic, partitions):
    """What each row says of its place among the job's rows."""
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": f"read-{time.time()}", "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, p, 0) for p in range(partitions)])
    found, ended = [], 0
    while ended < partitions:
        m = consumer.poll(10)
        assert m, "the end of a partition does not come"
        if m.error():
            ended += 1
        else:
            found.append(int(dict(m.headers())["weir.seq"]))
    consumer.close()
    return sorted(found)


def paused(times):
    """The node that runs the job stops until another one runs it, then continues as if nothing had happened."""
    with Cluster(3) as cluster:
        create_topic(cluster, "in", 1)
        create_topic(cluster, "out", 4)
        run([WEIR, "sql", "--bootstrap", cluster.bootstrap, "--name", "counts", "-e", COUNTS], timeout=60)
        over = threading.Event()

        def feed():
            producer = Producer({"bootstrap.servers": cluster.bootstrap, "linger.ms": 1})
            while not over.wait(0.005):
                producer.produce("in", json.dumps({"ts": int(time.time() * 1000)}).encode())
                producer.poll(0)
            producer.flush(30)

        feeder = threading.Thread(target=feed)
        feeder.start()
        try:
            for _ in range(times):
                time.sleep(1)
                victim = leader_of(cluster, "__weir_job_state")  # its first partition is the home of the first job
                cluster.pause(victim)
                wait_for("another node to lead the jobs", 30, lambda: leader_of(cluster, "__weir_job_state") not in (victim, -1))
                time.sleep(0.5)
                cluster.resume(victim)
        finally:
            over.set()
            feeder.join()
        time.sleep(2)
        # While the job catches up, its partitions are not equally far.
        found = wait_for("over 100 rows without a gap", 60, lambda: len(s := sequences(cluster, "out", 4)) > 100 and len(s) >= s[-1] and s, 0.5)
        assert len(found) > 100 and found == list(range(1, len(found) + 1)), f"{len(found)} rows, {len(set(found))} different, the last is {found[-1]}"
        say(f"{len(found)} rows, each once, over {times} pauses of the job's node")


def start_job(cluster, kind, name, **options):
    """Runs a job of job_models from topic `in` to a topic with its name; waits for its end if it is bounded."""
    create_topic(cluster, name, 3)
    run([WEIR, "sql", "--bootstrap", cluster.bootstrap, "--name", name, "-e", job_models.script(kind, name, **options)], timeout=90)


def read_input(cluster):
    """The records of topic `in` by partition."""
    return [[json.loads(value) for _, value in messages] for messages in read_partitions(cluster, "in")]


def expect(cluster, kind, name, records, **options):
    """Waits until the job's output is what the model gives, and checks that no row follows."""
    def wrong():
        return job_models.difference(kind, records, [m for messages in read_partitions(cluster, name) for m in messages], **options)
    try:
        wait_for(name, 60, lambda: not wrong(), every=0.5)
        time.sleep(1)
    except TimeoutError:
        say(run([WEIR, "job", "show", name, "--bootstrap", cluster.bootstrap], check=False).stdout)
    problem = wrong()
    assert not problem, problem


class Pulse:
    """A job that passes on a record every 10 ms, and when each of its rows reached a reader. The longest gap after a fault is the pause that it made."""

    SCRIPT = ("CREATE TABLE i (n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'beat', 'format' = 'json');"
              "CREATE TABLE o (n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'pulse', 'format' = 'json');INSERT INTO o SELECT n FROM i;")

    def __init__(self, cluster):
        for topic in ("beat", "pulse"):
            create_topic(cluster, topic, 1)
        run([WEIR, "sql", "--bootstrap", cluster.bootstrap, "--name", "pulse", "-e", self.SCRIPT], timeout=90)
        self.bootstrap, self.over, self.arrived, self.sent = cluster.bootstrap, threading.Event(), [], 0
        self.threads = [threading.Thread(target=f) for f in (self.send, self.listen)]
        for t in self.threads:
            t.start()
        wait_for("the first row", 30, lambda: self.arrived)

    def send(self):
        producer = Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": True, "linger.ms": 0, "message.timeout.ms": 120_000,
                             "reconnect.backoff.max.ms": 200})
        while not self.over.wait(0.01):
            producer.produce("beat", json.dumps({"n": self.sent}).encode())
            self.sent += 1
            producer.poll(0)
        assert producer.flush(150) == 0

    def listen(self):
        consumer = Consumer({"bootstrap.servers": self.bootstrap, "group.id": "pulse", "reconnect.backoff.max.ms": 200})
        consumer.assign([TopicPartition("pulse", 0, 0)])
        while not self.over.is_set() or len(self.arrived) < self.sent:
            m = consumer.poll(0.2)
            if m and not m.error():
                assert json.loads(m.value())["n"] == len(self.arrived), f"{m.value()} comes as row {len(self.arrived)}"
                self.arrived.append(time.monotonic())
        consumer.close()

    def end(self):
        self.over.set()
        for t in self.threads:
            t.join(180)
        assert len(self.arrived) == self.sent, f"{len(self.arrived)} rows of {self.sent} records"

    def pause(self, since, until):
        """The longest time without a row between two moments, in ms."""
        at = [since] + [t for t in self.arrived if since <= t < until]
        return 1000 * max(b - a for a, b in zip(at, at[1:]))


def killed(times):
    """Five different jobs, while records arrive: the node that runs the pulse is killed, or every fourth time another one, or every tenth time all."""
    kinds = ["tumble", "hop_distinct", "session", "running", "top_n"]
    with Cluster(3) as cluster:
        create_topic(cluster, "in", 2)
        for kind in kinds:
            start_job(cluster, kind, kind)
        pulse = Pulse(cluster)
        feed = job_models.Feed(cluster)
        feed.start()
        kills = []
        try:
            for i in range(1, times + 1):
                time.sleep(random.uniform(0.2, 1))
                host = wait_for("a node that runs the pulse", 30, lambda: host_of(cluster, "pulse"))
                whom = "all" if i % 10 == 0 else "another" if i % 4 == 0 else "host"
                victims = [1, 2, 3] if whom == "all" else [host] if whom == "host" else [host % 3 + 1]
                began = time.monotonic()
                cluster.kill_all() if whom == "all" else cluster.kill(victims[0])
                if whom == "all":
                    cluster.start(*victims)
                wait_for("rows after the kill", 60, lambda: pulse.arrived[-1] > began + 0.05)
                time.sleep(random.uniform(0, 1))
                if whom != "all":
                    cluster.start(*victims)
                for topic in ("__weir_jobs", "beat", "pulse"):  # the next kill is a single failure, too
                    full_isr(cluster, topic, 1)
                full_isr(cluster, "__weir_job_state", 24)
                kills.append((whom, began, time.monotonic()))
                if i % 10 == 0:
                    say(f"{i} kills")
        finally:
            feed.end()
            pulse.end()
        for whom in ("host", "another", "all"):
            pauses = [pulse.pause(since, until) for w, since, until in kills if w == whom]
            if pauses:
                say(f"no rows after a kill of {whom}, in ms, {len(pauses)} times: p50 {percentile(pauses, 0.5):.0f}, p99 {percentile(pauses, 0.99):.0f}, max {max(pauses):.0f}")
        records = read_input(cluster)
        assert sum(map(len, records)) == feed.sent, f"{sum(map(len, records))} records, {feed.sent} were sent"
        for kind in kinds:
            expect(cluster, kind, kind, records)
        say(f"{feed.sent} records; the rows of {len(kinds)} jobs are what the models give, over {times} kills")


def modes():
    """Jobs over history. One from the earliest record on, started in the middle, gives the rows of one that was always there, in the same order. One with an end
    closes its windows there. One up to some offsets and one from them on share the records without overlap."""
    with Cluster(3) as cluster:
        create_topic(cluster, "in", 2)
        start_job(cluster, "tumble", "live")
        feed = job_models.Feed(cluster)
        feed.some(10_000)
        feed.flush()
        cut = [len(records) for records in read_input(cluster)]
        offsets = ";".join(f"partition:{p},offset:{end}" for p, end in enumerate(cut))
        bounded = ("tumble", "hop_distinct", "session", "top_n", "passing")
        feed.start()
        try:
            start_job(cluster, "tumble", "backfill")
            for kind in bounded:
                start_job(cluster, kind, f"batch_{kind}", **{"scan.bounded.mode": "specific-offsets", "scan.bounded.specific-offsets": offsets})
            start_job(cluster, "passing", "rest", **{"scan.startup.mode": "specific-offsets", "scan.startup.specific-offsets": offsets})
        finally:
            feed.end()
        records = read_input(cluster)
        assert sum(map(len, records)) == feed.sent
        for name in ("live", "backfill"):
            expect(cluster, "tumble", name, records)
        assert read_partitions(cluster, "live") == read_partitions(cluster, "backfill"), "the same rows in another order"
        history = [r[:end] for r, end in zip(records, cut)]
        for kind in bounded:
            expect(cluster, kind, f"batch_{kind}", history, to_the_end=True)
        expect(cluster, "passing", "rest", [r[end:] for r, end in zip(records, cut)])
        say(f"{feed.sent} records, {sum(cut)} of them history: batch, backfill and live jobs agree")


def examples():
    """examples/kappa counts each page view once."""
    with Cluster(3) as cluster:
        run([os.path.join(ROOT, "examples", "kappa", "run")], timeout=120, env={**os.environ, "WEIR_BROKERS": cluster.bootstrap, "WEIR_BIN": WEIR})
        want = collections.Counter()
        for value in read_all(cluster, "views"):
            view = json.loads(value)
            if view["page"] != "none":
                want[job_models.text_of(view["ts"] // 60_000 * 60_000 + 60_000), view["page"]] += 1
        rows = [(key, json.loads(value)) for messages in read_partitions(cluster, "per-minute-v2") for key, value in messages]
        got = collections.Counter()
        for _, row in rows:
            got[row["window_end"], row["page"]] += row["n"]
        assert want and got == want, f"kappa: {sum(want.values())} views, {sum(got.values())} counted; {list(((got - want) + (want - got)).items())[:3]}"
        say(f"kappa: {sum(want.values())} views, each counted once")
    events()


def events():
    """examples/events delivers every order once, and keeps the one that is refused twice."""
    with Cluster(3) as cluster:
        env = {**os.environ, "WEIR_BROKERS": cluster.bootstrap, "WEIR_HTTP": cluster.http(1), "WEIR_BIN": WEIR}
        run([os.path.join(ROOT, "examples", "events", "run")], timeout=120, env=env)
        assert sorted(int(json.loads(r)["id"]) for r in read_all(cluster, "shipments")) == list(range(1, 21))
        assert sorted(json.loads(r)["id"] for r in read_all(cluster, "billing.retry")) == ["13", "7"]
        assert [json.loads(r) for r in read_all(cluster, "billing.dead")] == [{"id": "13", "amount": 13.5}]
        for node in (1, 2, 3):
            with urllib.request.urlopen(f"{cluster.http(node)}/v1/events/orders/13") as reply:
                found = json.load(reply)
            assert [e["type"] for e in found["events"]] == ["OrderPlaced", "OrderPaid"], found
        say("events: 20 orders, each delivered once or kept")


def latency(windows):
    """One-second windows closed by one record each; the row is awaited by a consumer at the output topic's end."""
    with Cluster(3) as cluster:
        windows_job.start_job(cluster)
        consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "latency", "fetch.wait.max.ms": 500})
        consumer.assign([TopicPartition("out", 0, 0)])
        arrived = {}
        over = threading.Event()

        def listen():
            while not over.is_set():
                m = consumer.poll(0.2)
                if m and not m.error():
                    arrived[json.loads(m.value())["total"]] = time.perf_counter()

        listener = threading.Thread(target=listen)
        listener.start()
        sent = windows_job.close_windows(cluster, windows)
        wait_for("all windows' rows", 30, lambda: len(arrived) >= windows)
        over.set()
        listener.join()
        consumer.close()
        windows_job.report("row read", sent, arrived, windows)


def main():
    what, rest = sys.argv[1], sys.argv[2:]
    if what == "oracle":
        oracle(rest or ALL)
    elif what == "restart":
        restart()
    elif what == "paused":
        paused(int(rest[1]) if rest[:1] == ["--times"] else 3)
    elif what == "killed":
        killed(int(rest[1]) if rest[:1] == ["--times"] else 4)
    elif what == "modes":
        modes()
    elif what == "examples":
        examples()
    elif what == "latency":
        latency(int(rest[1]) if rest[:1] == ["--windows"] else 300)
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
