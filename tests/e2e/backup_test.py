"""`weir backup` and `weir restore` on one node: the stored backup of format 1, single topics, damage, interruptions, and a log that is compacted or
truncated while it is read.

    backup_test.py"""
import contextlib
import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import wire
from catalog_test import TOKEN, committed, registry
from harness import WEIR, Cluster, main, run, wait_for
from secured import SecuredCluster

STORED = Path(__file__).parent.parent / "tools/admin/backup/stored"
WITH_ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def weir(cluster: Cluster, *args: object, text: str = "", code: int = 0) -> str:
    """Its standard output, or its standard error if it is to fail."""
    done = subprocess.run([WEIR, *map(str, args), "-b", cluster.bootstrap], input=text, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, (args, done.returncode, done.stdout[-2000:], done.stderr)
    return done.stderr if code else done.stdout


def document(cluster: Cluster, *args: object) -> Any:
    return json.loads(weir(cluster, *args, "--json"))


def records(cluster: Cluster, topic: str, form: str = "%p %o %T %k %s") -> list[str]:
    return weir(cluster, "consume", topic, "-e", "-f", form + r"\n").splitlines()


def write(cluster: Cluster, topic: str, keys: range, letter: str = "x") -> None:
    weir(cluster, "produce", topic, "-k", ":", text="".join(f"{key}:{letter * 1000}\n" for key in keys))


@contextlib.contextmanager
def running(cluster: Cluster, *args: object) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([WEIR, *map(str, args), "-b", cluster.bootstrap]) as process:
        try:
            yield process
        finally:
            process.kill()


def stored_backup_test() -> None:
    with Cluster(1, settings=WITH_ACLS) as cluster:
        assert document(cluster, "restore", STORED)["backup"] == 2
        # Offset 0 was deleted, 4 was aborted, and 8 was in an open transaction.
        assert records(cluster, "orders", "%o %s") == [f'{n} {{"n":{n}}}' for n in (1, 2, 6)]
        for command, expected in [("group describe billing", "orders"), ("user ls", "alice"), ("quota ls", "alice"), ("panel ls", "Stored"),
                                  ("acl ls", "alice"), ("schema ls", "notes-value"), ("config describe topic orders", "123456")]:
            assert expected in weir(cluster, *command.split()), command
        weir(cluster, "produce", "orders", text='{"n":10}\n')
        wait_for("the job to continue", 60, lambda: records(cluster, "doubled", "%s") == [f'{{"n":{n}}}' for n in (0, 2, 4, 12, 20)])
        assert "has finished: doubled, orders" in weir(cluster, "restore", STORED, code=1)

        # The job has read beyond the backup's end. It repeats no record, and skips none of the new ones.
        weir(cluster, "topic", "delete", "orders", "--yes")
        weir(cluster, "restore", STORED, "--topics", "orders")
        weir(cluster, "produce", "orders", text='{"n":11}\n')
        wait_for("the job to continue again", 60, lambda: records(cluster, "doubled", "%s") == [f'{{"n":{n}}}' for n in (0, 2, 4, 12, 20, 22)])

        weir(cluster, "restore", STORED, "--topics", "orders", "--rename", "orders=earlier")
        assert records(cluster, "earlier", "%o") == ["1", "2", "6"]
        assert committed(cluster, "billing", "earlier") == (2, "") and "earlier" in weir(cluster, "acl", "ls")


def conflicts_test() -> None:
    with Cluster(1) as cluster:
        schema = Path(cluster.dir) / "mine.avsc"
        schema.write_text('{"type":"record","name":"Mine","fields":[]}')
        weir(cluster, "schema", "add", "mine-value", schema)
        assert "another schema with this id" in weir(cluster, "restore", STORED, code=1)
        assert "orders" not in weir(cluster, "topic", "ls")

        assert "no authorizer" in weir(cluster, "restore", STORED, "--topics", "orders", code=1)
        weir(cluster, "restore", STORED, "--topics", "orders", "--allow-public")
        weir(cluster, "topic", "delete", "orders", "--yes")
        assert "has a new id" in weir(cluster, "restore", STORED, "--skip-existing", "--allow-public", code=1)
        assert "notes-value" not in weir(cluster, "schema", "ls")


def rights_test() -> None:
    """Rights on each topic would hide the subjects that belong to none."""
    with SecuredCluster(1, users=("alice",)) as cluster:
        create = ["backup", "create", Path(cluster.dir) / "backups", "--command-config", cluster.command_config("alice")]
        cluster.allow("alice", "cluster", "kafka-cluster", "all")
        cluster.allow("alice", "topic", "_", "all", prefixed=True)
        assert "super user" in weir(cluster, *create, code=1)
        cluster.allow("alice", "topic", "*", "all")
        weir(cluster, *create)


def acls_come_first_test() -> None:
    def acls(cluster: Cluster) -> list[tuple[str, str]]:
        return sorted((acl["principal"][5:], acl["resource_name"]) for acl in document(cluster, "acl", "ls"))

    open_by_default = {**WITH_ACLS, "allow.everyone.if.no.acl.found": "true", "weir.http.token": TOKEN}
    with Cluster(1, settings=open_by_default) as old, Cluster(1, settings=open_by_default) as new:
        target = Path(old.dir) / "backups"
        weir(old, "topic", "create", "wages", "notices", "-p", 1)
        write(old, "wages", range(200))
        weir(old, "acl", "allow", "clerk", "-t", "wa", "--prefix", "-o", "Read")
        weir(old, "acl", "allow", "intern", "-t", "wages", "-o", "Read")
        weir(old, "acl", "allow", "clerk", "-g", "books", "-o", "Read")
        settings = {"/config/early-value": {"compatibility": "FULL"}, "/mode/locked": {"mode": "READONLY"}, "/mode": {"mode": "READONLY"}}
        registry(old, "/mode?maxId=500", "PUT", {"mode": "READWRITE"})
        for path, body in settings.items():
            assert registry(old, path, "PUT", body) == body
        weir(old, "backup", "create", target)

        with running(new, "restore", target, "--single-pass", "--throttle", "1KB") as restore:
            wait_for("the topic", 60, lambda: "wages" in weir(new, "topic", "ls"))
            assert acls(new) == acls(old) and restore.poll() is None
        for cluster in (old, new):
            weir(cluster, "acl", "rm", "intern", "--yes")
        weir(new, "restore", target)
        weir(old, "topic", "delete", "wages", "--yes")
        weir(old, "restore", target, "--topics", "wages")
        assert acls(new) == acls(old) == [("clerk", "books"), ("clerk", "wa")]
        assert [registry(new, path) for path in settings] == [registry(old, path) for path in settings]
        assert 100_500 <= registry(new, "/config?fetchMaxId=true")["maxId"] < 110_000, "the room grows with the backup's age"

        for cluster in (old, new):
            weir(cluster, "topic", "delete", "wages", "--yes")
            weir(cluster, "acl", "rm", "clerk", "--yes")
        assert "allow.everyone.if.no.acl.found" in weir(old, "restore", target, "--topics", "wages", code=1)
        weir(new, "restore", target, "--topics", "wages")
        assert acls(new) == [("clerk", "wages"), ("intern", "wages")]


def single_topic_test() -> None:
    with Cluster(1) as cluster:
        target = Path(cluster.dir) / "backups"
        weir(cluster, "topic", "create", "big", "other", "-p", 1)
        write(cluster, "big", range(6000))
        with running(cluster, "backup", "create", target, "--throttle", "2MiB"):
            wait_for("a part of the backup", 60, lambda: (target / "unfinished.weir").exists() or (target / "backups").exists())
        made = document(cluster, "backup", "create", target)
        assert made["written_bytes"] < made["bytes"] - 500_000, made

        pack = min((target / "data").glob("*.weir"), key=lambda path: path.stat().st_mtime_ns)
        pack.write_bytes(pack.read_bytes().replace(b"xxxx", b"xxyx", 1))
        assert f"{pack.name} is damaged (records of big)" in weir(cluster, "backup", "verify", target, code=1)
        assert document(cluster, "backup", "create", target)["written_bytes"] >= made["bytes"] - 500_000
        write(cluster, "big", range(10))
        weir(cluster, "group", "seek", "readers", "-t", "big", "-t", "other", "--to-latest", "--yes")
        assert document(cluster, "backup", "create", target)["written_bytes"] < 20_000
        whole = records(cluster, "big")
        assert "exist already: big." in weir(cluster, "restore", target, "--topics", "big", code=1)
        weir(cluster, "topic", "delete", "big", "--yes")
        damaged = ["restore", target, "--topics", "big", "--backup", made["backup"]]
        assert all(word in weir(cluster, *damaged, code=1) for word in (pack.name, "--salvage"))
        gap, = document(cluster, *damaged, "--salvage")["gaps"]
        assert records(cluster, "big") == whole[:gap["from"]] + whole[gap["end"]:6000] and gap["end"] - gap["from"] < 3000
        weir(cluster, "topic", "delete", "big", "--yes")
        assert document(cluster, "backup", "create", target)["topics"] == 1
        weir(cluster, "backup", "prune", target, "--keep", 2)
        weir(cluster, "backup", "verify", target)

        # The throttle holds it after the first pack.
        with running(cluster, "restore", target, "--topics", "b*", "--single-pass", "--throttle", "1KB"):
            wait_for("the first records", 60, lambda: "big" in weir(cluster, "topic", "ls") and records(cluster, "big", "%o"))
        assert "POLICY_VIOLATION" in weir(cluster, "produce", "big", text="early\n", code=1)
        assert committed(cluster, "readers", "big") is None, "a group waits for its offsets"
        with wire.Conn(cluster.bootstrap) as connection:
            assert wire.fetch(connection, [("big", 0, 9000)])[2]["big", 0]["error"] == 0, "a fetch waits for its offset"
        assert "unfinished restore" in weir(cluster, "restore", target, "--topics", "big", "--until", "now", code=1)
        assert "retention.ms" in weir(cluster, "restore", target, "--topics", "big", "-c", "retention.ms=1", "--dry-run", code=1)
        weir(cluster, "restore", target, "--topics", "big", "-c", "retention.ms=987654321")
        assert records(cluster, "big") == whole
        assert "987654321" in weir(cluster, "config", "describe", "topic", "big", "--json")
        assert "6010" in weir(cluster, "group", "describe", "readers", "--json")
        write(cluster, "big", range(1))


def lost_cluster_test() -> None:
    """A job has written on after the backup. It is restored twice, and new records wait for it each time."""
    def send(cluster: Cluster, first: int) -> None:
        weir(cluster, "produce", "orders", text="".join(f'{{"id":{n}}}\n' for n in range(first, first + 50)))

    def await_rows(count: int) -> None:
        rows = Path(old.dir) / "ledger.jsonl"
        wait_for("the rows", 60, lambda: rows.exists() and f'{{"id":{count - 1}}}' in rows.read_text())
        assert [json.loads(line)["id"] for line in rows.read_text().splitlines()] == list(range(count))

    with Cluster(1) as old:
        target = Path(old.dir) / "backups"
        weir(old, "topic", "create", "orders", "-p", 1)
        send(old, 0)
        weir(old, "sql", "--name", "ledger", "-e", f"""
            CREATE TABLE orders (id INT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');
            CREATE TABLE ledger (id INT) WITH ('connector' = 'filesystem', 'path' = '{old.dir}', 'format' = 'json');
            INSERT INTO ledger SELECT id FROM orders;""")
        await_rows(50)
        weir(old, "job", "pause", "ledger")
        send(old, 50)
        weir(old, "backup", "create", target)
        weir(old, "job", "resume", "ledger")
        send(old, 100)
        await_rows(150)
        for first in (150, 200):
            with Cluster(1) as new:
                weir(new, "restore", target)
                send(new, first)
                weir(new, "job", "resume", "ledger")
                await_rows(first + 50)


def next_offset(cluster: Cluster, topic: str) -> int:
    write(cluster, topic, range(1))
    return int(records(cluster, topic, "%o")[-1])


def histories_test() -> None:
    """A deletion, a damaged batch and a lost log, each with the timer's commands after it."""
    with Cluster(1) as cluster:
        target = Path(cluster.dir) / "backups"
        weir(cluster, "topic", "create", "orders", "logs", "-p", 1, "-c", "retention.ms=86400000")
        write(cluster, "orders", range(100))
        weir(cluster, "backup", "create", target)
        write(cluster, "orders", range(50))
        weir(cluster, "topic", "delete", "orders", "--yes")
        weir(cluster, "restore", target, "--topics", "orders", "-c", "orders:retention.ms=-1")
        assert next_offset(cluster, "orders") == 150, "no offset is given out twice"
        assert "typo" in weir(cluster, "restore", target, "-c", "typo:retention.ms=-1", "--skip-existing", code=1)
        assert "before the colon" in weir(cluster, "restore", target, "-c", ":retention.ms=-1", code=2)

        for letter in "abc":
            write(cluster, "logs", range(5), letter)
        run([WEIR, "cluster", "stop", 1, "--dir", cluster.dir])
        segment, = Path(cluster.dir).glob("**/logs-0/*.log")
        segment.write_bytes(segment.read_bytes().replace(b"bbbb", b"bbxb", 1))
        cluster.start(1)
        assert "lacks the last records of logs-0" in weir(cluster, "backup", "create", target, code=1)
        assert "logs-0" in weir(cluster, "backup", "verify", target, code=1) and "partial" in weir(cluster, "backup", "ls", target)
        assert "logs-0 from offset 5 on" in weir(cluster, "restore", target, "--topics", "logs", "--rename", "logs=read", code=1)
        weir(cluster, "topic", "delete", "logs", "--yes")

        run([WEIR, "cluster", "stop", 1, "--dir", cluster.dir])
        for segment in Path(cluster.dir).glob("**/orders-0/*.log"):
            segment.unlink()
        cluster.start(1)
        write(cluster, "orders", range(200), "y")
        assert "orders-0 that backup 2 has" in str(document(cluster, "backup", "create", target)["warnings"])
        assert document(cluster, "backup", "prune", target, "--keep", 1)["kept"] == [2, 3]
        weir(cluster, "topic", "delete", "orders", "--yes")
        assert "backup 2 has some" in weir(cluster, "restore", target, "--topics", "orders", code=1)
        weir(cluster, "restore", target, "--topics", "orders", "--backup", 2)
        assert len(records(cluster, "orders")) == 101
        weir(cluster, "backup", "create", target)
        assert document(cluster, "backup", "prune", target, "--keep", 1)["kept"] == [4]


def compaction_test() -> None:
    """While the command stands still, values that it has not read make way for values above its cut."""
    with Cluster(1, settings={"log.cleaner.backoff.ms": 100}) as cluster:
        target = Path(cluster.dir) / "backups"
        weir(cluster, "topic", "create", "keys", "-p", 1, "-c", "cleanup.policy=compact", "-c", "segment.bytes=1048576", "-c", "min.cleanable.dirty.ratio=0.01")
        write(cluster, "keys", range(5000))
        with running(cluster, "backup", "create", target, "--throttle", "2MiB") as command:
            wait_for("a part of the backup", 60, (target / "data").exists)
            command.send_signal(signal.SIGSTOP)
            write(cluster, "keys", range(4900, 7100), "y")
            wait_for("compaction", 60, lambda: "4950" not in records(cluster, "keys", "%o"), 0.2)
            command.send_signal(signal.SIGCONT)
            assert command.wait(120) == 0
        weir(cluster, "topic", "delete", "keys", "--yes")
        weir(cluster, "restore", target)
        assert set(map(int, records(cluster, "keys", "%k"))) >= set(range(5000))


def retention_and_until_test() -> None:
    with Cluster(1) as cluster:
        target = Path(cluster.dir) / "backups"
        weir(cluster, "topic", "create", "events", "-p", 1)
        write(cluster, "events", range(6000))
        with running(cluster, "backup", "create", target, "--throttle", "2MiB") as command:
            wait_for("a part of the backup", 60, (target / "data").exists)
            command.send_signal(signal.SIGSTOP)
            weir(cluster, "topic", "truncate", "events", "--before-offset", 5990, "--yes")
            command.send_signal(signal.SIGCONT)
            assert command.wait(120) == 0
        early, time = records(cluster, "events"), max(map(int, records(cluster, "events", "%T")))
        write(cluster, "events", range(10))
        weir(cluster, "group", "seek", "readers", "-t", "events", "--to-latest", "--yes")
        weir(cluster, "backup", "create", target)
        weir(cluster, "topic", "delete", "events", "--yes")

        assert "1798728451000" in weir(cluster, "restore", target, "--until", 1798728451, code=2)
        assert "a date" in weir(cluster, "restore", target, "--until", 20270101, code=2)
        assert "before all records of events" in weir(cluster, "restore", target, "--until", 30, code=1)
        assert "deleted in events" in str(document(cluster, "restore", target, "--until", "1h", "--dry-run", "--accept", "missing-records")["warnings"])
        assert "nearer" in str(document(cluster, "restore", target, "--until", time)["warnings"])
        assert records(cluster, "events") == early
        assert '"committed":6000' in weir(cluster, "group", "describe", "readers", "--json")

        weir(cluster, "topic", "delete", "events", "--yes")
        weir(cluster, "backup", "create", target)
        assert "backup 2 is the last with some" in weir(cluster, "restore", target, code=1)
        weir(cluster, "topic", "create", "events")
        weir(cluster, "backup", "create", target)
        weir(cluster, "topic", "delete", "events", "--yes")
        assert "backup 2 has some" in weir(cluster, "restore", target, "--topics", "events", code=1)
        weir(cluster, "restore", target, "--backup", 1)
        restored = records(cluster, "events")
        assert restored[-10:] == early and len(restored) in (10, 6000), len(restored)  # 6000: it had finished before the truncation


if __name__ == "__main__":
    main([stored_backup_test, conflicts_test, rights_test, acls_come_first_test, single_topic_test,
          lost_cluster_test, histories_test, compaction_test, retention_and_until_test])
