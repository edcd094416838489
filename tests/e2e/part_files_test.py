"""Part files as readers see them: each row is in one file, and no file changes, whatever happens to the job's node."""
import parquet_python  # noqa: F401

import contextlib
import io
import json
import os
import random
import signal
import sys
import tempfile
import threading
import time
from pathlib import Path

import duckdb
import pyarrow.fs
import pyarrow.parquet as pq
from confluent_kafka import Producer

from backup_s3_test import WEED, s3, seaweed
from harness import Cluster, get, main, memory_mib, say, wait_for
from load import create_topic
from sql_steps import submit, table, weir

FULL = "--full" in sys.argv
OFTEN = "SET 'execution.checkpointing.interval' = '200 ms';"
IDS_OF = {"parquet": lambda data: pq.read_table(io.BytesIO(data))["id"].to_pylist(),
          "csv": lambda data: [int(line.split(b",")[0]) for line in data.splitlines()],
          "json": lambda data: [json.loads(line)["id"] for line in data.splitlines()]}


def sink(name, columns, partitions, path, kind, options=None):
    options = {"connector": "filesystem", "path": path, "format": kind, **(options or {})}
    return f"CREATE TABLE {name} ({columns}) PARTITIONED BY ({partitions}) WITH (" + ", ".join(f"'{k}' = '{v}'" for k, v in options.items()) + ");"


def status(cluster, name, node=1):
    try:
        job = json.loads(get(cluster, node, "/v1/jobs/" + name))
    except OSError:
        return {}
    assert job["state"] != "failed", job["error"]
    return job


def produce(cluster, topic, *rows):
    weir(cluster, "produce", topic, input="".join(json.dumps(row) + "\n" for row in rows))


def ids_in(folder):
    """Does not enter the hidden folders, which may vanish meanwhile."""
    return sorted(i for file in Path(folder).glob("*=*/**/part-*") for i in IDS_OF[file.suffix[1:]](file.read_bytes()))


def partitions_are_committed(cluster, out):
    """Like Nexmark's q10, but no file rolls by its age."""
    create_topic(cluster, "bid", 1)
    options = {"sink.partition-commit.trigger": "partition-time", "sink.partition-commit.delay": "1 min", "sink.partition-commit.policy.kind": "success-file",
               "partition.time-extractor.timestamp-pattern": "$dt $hm:00", "sink.rolling-policy.rollover-interval": "1h",
               "sink.rolling-policy.check-interval": "1min"}
    script = (OFTEN + table("bid", "id BIGINT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '4' SECOND", "json")
              + sink("q10", "id BIGINT, dt STRING, hm STRING", "dt, hm", f"file://{out}/", "csv", options)
              + "INSERT INTO q10 SELECT id, DATE_FORMAT(ts, 'yyyy-MM-dd'), DATE_FORMAT(ts, 'HH:mm') FROM bid;")

    def committed():
        return sorted(file.parent.name for file in out.glob("dt=*/*/_SUCCESS"))

    def bids(first, *times):
        produce(cluster, "bid", *({"id": first + i, "ts": "2024-03-05 " + at} for i, at in enumerate(times)))

    submit(cluster, "q10", script)
    bids(0, "10:00:30", "10:01:10")
    assert wait_for("a success file", 60, committed) == ["hm=10%3A00"] and ids_in(out) == [0]
    for pattern in "*/*/*", "**/*.csv":
        assert not [name for name, in duckdb.sql(f"FROM glob('{out}/{pattern}')").fetchall() if "/.weir" in name]
    weir(cluster, "job", "savepoint", "q10", "--as", "running")
    assert ids_in(out) == [0, 1] and len(committed()) == 1
    weir(cluster, "job", "drop", "q10", "--yes")
    submit(cluster, "next", "SET 'execution.state-recovery.path' = 'running';" + script)
    bids(2, "10:00:40", "10:02:05")
    wait_for("the partition that the savepoint waited for", 60, lambda: len(committed()) == 2)
    assert ids_in(out) == [0, 1, 2]
    weir(cluster, "job", "drop", "next", "--yes")
    assert ids_in(out) == [0, 1, 2, 3] and os.listdir(out) == ["dt=2024-03-05"]


def values_stay_in_the_folder(cluster, out):
    script = sink("t", "id INT, p STRING", "p", out, "parquet", {"partition.default-name": "__HIVE_DEFAULT_PARTITION__"})
    values = ["../../x", "a=b %2F", "ü"]
    submit(cluster, "names", script + "INSERT INTO t VALUES (9, ''), " + ", ".join(f"({i}, '{v}')" for i, v in enumerate(values)))
    wait_for("the end", 60, lambda: status(cluster, "names").get("state") == "finished")
    assert {row["id"]: row["p"] for row in pq.read_table(out).to_pylist()} == {9: None, **dict(enumerate(values))}
    weir(cluster, "sql", "--name", "long", "-e", script + f"INSERT INTO t VALUES (1, '{'/' * 85}')", check=False)
    wait_for("the refusal", 60, lambda: "too long for a partition" in weir(cluster, "job", "show", "long", check=False).stdout)


def a_failed_job_keeps_its_drafts(cluster, out):
    def details():
        return json.loads(weir(cluster, "job", "show", "drafts", "--json", check=False).stdout)["status"]

    create_topic(cluster, "words", 1)
    lake = sink("t", "a STRING, b STRING, p INT", "p", out, "csv")
    script = OFTEN + table("words", "a STRING, b STRING", "json") + lake + "INSERT INTO t SELECT a, b, 1 FROM words"
    submit(cluster, "drafts", script)
    produce(cluster, "words", {"a": "a", "b": "b"})  # it looks like a header
    before = wait_for("the row", 60, lambda: (status(cluster, "drafts").get("files") or {}).get("pending_rows") and details())["checkpoints"]
    wait_for("its checkpoint", 60, lambda: produce(cluster, "words", {"a": "x"}) or details()["checkpoints"] > before + 1)
    weir(cluster, "produce", "words", input="broken\n")
    wait_for("the failure", 60, lambda: details()["state"] == "failed")
    for command in ("job", "drop", "drafts", "--yes"), ("sql", "--name", "drafts", "-e", script):
        said = weir(cluster, *command, check=False)
        assert said.returncode and "--force" in said.stdout, said.stdout
    weir(cluster, "job", "resume", "drafts", "--skip", 1)
    wait_for("the job", 60, lambda: details()["state"] == "running")
    weir(cluster, "job", "drop", "drafts", "--yes")
    assert "a+b" in weir(cluster, "sql", "-e", lake + "SELECT a || '+' || b FROM t").stdout


class Lake:
    """A job that writes numbers in all formats while they are produced. RAND() makes its rows wait for the journal."""

    def __init__(self, cluster, url, files, root):
        self.cluster, self.files, self.root = cluster, files, root
        self.seen, self.sent, self.stop = {}, 0, threading.Event()
        create_topic(cluster, "numbers", 3)
        options = {"parquet": {"sink.partition-commit.policy.kind": "success-file"}, "csv": {"sink.rolling-policy.rollover-interval": "2 s"},
                   "json": {"sink.rolling-policy.file-size": "64 kb"}}
        submit(cluster, "lake", OFTEN + table("numbers", "id BIGINT", "json")
               + "".join(sink(f"to_{kind}", "id BIGINT, p STRING", "p", url, kind, options[kind]) for kind in IDS_OF) + "EXECUTE STATEMENT SET BEGIN "
               + "".join(f"INSERT INTO to_{kind} SELECT id, IF(RAND() < 0.5, 'a: ü', 'b') FROM numbers;" for kind in IDS_OF) + "END;")
        self.thread = threading.Thread(target=self.feed, daemon=True)
        self.thread.start()

    def feed(self):
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "enable.idempotence": True, "reconnect.backoff.max.ms": 200, "log_level": 0})
        while not self.stop.wait(0.01):
            for _ in range(20 if len(producer) < 50_000 else 0):
                producer.produce("numbers", b'{"id":%d}' % self.sent)
                self.sent += 1
            producer.poll(0)
        producer.flush()

    def listing(self, folder=""):
        found = self.files.get_file_info(pyarrow.fs.FileSelector(self.root + folder, recursive=True, allow_not_found=True))
        return {file.path: file.size for file in found if file.is_file}

    def writing_node(self, ask=1):
        """Waits for a new file."""
        before = self.listing("/p=b")
        self.seen = before | self.seen
        wait_for("a new file", 120, lambda: status(self.cluster, "lake", ask) and len(self.listing("/p=b")) > len(before), 0.1)
        return wait_for("its node", 60, lambda: status(self.cluster, "lake", ask).get("node"))

    def kill(self, times):
        for _ in range(times):
            node = self.writing_node()
            time.sleep(random.random() * 0.25)
            self.cluster.kill(node)
            self.cluster.start(node)

    def freeze(self):
        node = self.writing_node()
        self.cluster.pause(node)
        wait_for("another node", 120, lambda: self.writing_node(node % 3 + 1) != node)
        self.cluster.resume(node)

    def check(self):
        self.writing_node()
        self.stop.set()
        self.thread.join()
        wait_for("all rows", 120, lambda: status(self.cluster, "lake").get("rows_in") == self.sent)
        weir(self.cluster, "job", "pause", "lake")
        files = self.listing()
        assert self.seen.items() <= files.items(), "a file has changed"
        assert not [name for name in files if "/.weir" in name], "drafts are left"
        for kind, ids_of in IDS_OF.items():
            ids = sorted(i for name in files if name.endswith(kind) for i in ids_of(self.files.open_input_stream(name).read()))
            assert ids == list(range(self.sent)), f"{kind}: {len(ids)} rows, {len(set(ids))} different ones, of {self.sent}"
        say(f"{self.sent} rows, once in each format, in {len(files)} files")


@contextlib.contextmanager
def nodes_and_folder(count):
    with tempfile.TemporaryDirectory() as folder, Cluster(count) as cluster:
        yield cluster, folder


def one_node_test():
    with nodes_and_folder(1) as (cluster, folder):
        partitions_are_committed(cluster, Path(folder, "new/q10"))
        values_stay_in_the_folder(cluster, Path(folder, "names"))
        a_failed_job_keeps_its_drafts(cluster, Path(folder, "drafts"))
        lake = Lake(cluster, folder + "/lake", pyarrow.fs.LocalFileSystem(), folder + "/lake")
        lake.kill(2)
        lake.check()


def kills_with_a_folder_test():
    with nodes_and_folder(3) as (cluster, folder):
        lake = Lake(cluster, folder, pyarrow.fs.LocalFileSystem(), folder)
        lake.freeze()
        lake.kill(50)
        weir(cluster, "job", "move", "lake", "--to", lake.writing_node() % 3 + 1)
        lake.check()


def kills_with_s3_test():
    with seaweed() as server, Cluster(3) as cluster:
        os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
        files = pyarrow.fs.S3FileSystem(access_key="key", secret_key="secret", region="us-east-1", scheme="http",
                                        endpoint_override=os.environ["AWS_ENDPOINT_URL"])
        lake = Lake(cluster, "s3a://vault/lake", files, "vault/lake")
        lake.freeze()
        lake.kill(50)
        lake.writing_node()
        server.send_signal(signal.SIGSTOP)
        wait_for("the job to wait", 120, lambda: "table `to_" in (status(cluster, "lake").get("waiting_for") or ""))
        server.send_signal(signal.SIGCONT)
        lake.kill(1)
        lake.check()
        say(s3("GET", "?uploads=").count("<Upload>"), "uploads are left")


def thousand_partitions_test():
    rows = 5_000_000
    for kind in "parquet", "csv":
        with nodes_and_folder(1) as (cluster, folder):
            before = memory_mib(cluster.known[1])
            submit(cluster, "wide", "SET 'execution.checkpointing.interval' = '1 h'; CREATE TABLE g (id BIGINT, s STRING) WITH ('connector' = 'datagen', "
                   f"'rows-per-second' = '100000000', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '{rows}');"
                   + sink("t", "id BIGINT, s STRING, p BIGINT", "p", folder, kind) + "INSERT INTO t SELECT id, s, MOD(id, 1000) FROM g;")
            wait_for("the end", 600, lambda: status(cluster, "wide").get("state") == "finished", 0.5)
            growth = memory_mib(cluster.known[1], "VmHWM") - before
            sizes = [file.stat().st_size for file in Path(folder).rglob("part-*")]
            say(f"{kind}: {sum(sizes) >> 20} MiB in {len(sizes)} files; the node grew by {growth:.0f} MiB")
            assert len(sizes) == 1000 and growth < 200 and ids_in(folder) == list(range(1, rows + 1))


if __name__ == "__main__":
    if FULL and not WEED.exists():
        print("SKIPPED: install micromamba, and run tools/setup --all")
        sys.exit(77)
    main([kills_with_a_folder_test, kills_with_s3_test, thousand_partitions_test] if FULL else [one_node_test])
