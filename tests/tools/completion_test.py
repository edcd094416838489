"""`weir completion` in real shells: each gets a line and a Tab on a terminal, and then runs what that has made."""
import json
import os
import pty
import select
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "e2e"))
from confluent_kafka import Consumer, TopicPartition
from harness import WEIR, Cluster, main, run, wait_for

ODD_GROUP = "odd $(touch made) `touch made`; a:b='c' \"d\" \\e *!"
BANG_GROUP = "!; touch made'"
JOB = """CREATE TABLE a (v STRING) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'raw');
CREATE TABLE b (v STRING) WITH ('connector' = 'kafka', 'topic' = 'copies', 'format' = 'raw'); INSERT INTO b SELECT v FROM a"""
# Completes with the real program, and records the arguments of anything else.
WRAPPER = f"""#!/usr/bin/python3 -S
import json, os, sys
if sys.argv[-1] != "END":
    os.execv({WEIR!r}, ["weir", *sys.argv[1:]])
with open("typed", "a") as out:
    print(json.dumps(sys.argv[1:-1]), file=out)
"""
SHELLS = {
    "bash": (["bash", "--norc", "-i"], "source <(weir completion bash)"),
    "zsh": (["zsh", "-f", "-i"], "autoload compinit; compinit -u -D; source <(weir completion zsh)"),
    "fish": (["fish", "--no-config", "-i"], "weir completion fish | source"),
}


def typed_in(shell, home, env, lines):
    command, load = SHELLS[shell]
    ours, theirs = pty.openpty()
    process = subprocess.Popen(["setsid", "--ctty", *command], stdin=theirs, stdout=theirs, stderr=theirs, cwd=home, env=env)
    record = home / "typed"
    record.write_text("")
    screen = bytearray()

    def enter(line):
        count = record.read_text().count("\n")
        os.write(ours, f"{line} END\n".encode())

        def has_run():
            while select.select([ours], [], [], 0)[0]:
                screen.extend(os.read(ours, 65536))
            return record.read_text().count("\n") > count
        wait_for(f"{shell}: {line!r}", 60, has_run)
        return json.loads(record.read_text().splitlines()[-1])
    try:
        enter(f"{load}; weir")
        for line, wanted in lines.items():
            # On a busy machine, the cluster may not respond in the time that a Tab waits.
            assert any(enter(f"weir {line}\t") == wanted for _ in range(5)), (shell, line, record.read_text())
    except Exception:
        print(screen[-3000:].decode(errors="replace"))
        raise
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)


def shells_complete_commands_options_and_names():
    with Cluster(1) as cluster, tempfile.TemporaryDirectory() as folder:
        for topic in ("orders", "copies"):
            run([WEIR, "topic", "create", topic, "-b", cluster.bootstrap])
        run([WEIR, "sql", "-e", JOB, "--name", "copier", "--detach", "-b", cluster.bootstrap])
        for group in (ODD_GROUP, BANG_GROUP):
            consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group})
            consumer.committed([TopicPartition("orders", 0)], 60)
            consumer.commit(offsets=[TopicPartition("orders", 0, 0)], asynchronous=False)
            consumer.close()
        home = Path(folder)
        (home / "weir").write_text(WRAPPER)
        (home / "weir").chmod(0o755)
        (home / "script.sql").touch()
        env = {"HOME": folder, "PATH": f"{folder}:{os.environ['PATH']}", "TERM": "xterm", "LANG": "C.UTF-8", "WEIR_BROKERS": cluster.bootstrap}
        nobody = f"127.0.0.1:{cluster.base + 5}"
        lines = {
            "bala": ["balance"],
            "node dr": ["node", "drain"],
            "node drain ": ["node", "drain", "1"],
            "balance --thr": ["balance", "--throttle"],
            "completion z": ["completion", "zsh"],
            "topic describe or": ["topic", "describe", "orders"],
            "config describe topic or": ["config", "describe", "topic", "orders"],
            "group seek g --topic=or": ["group", "seek", "g", "--topic=orders"],
            f"consume -b {cluster.bootstrap} or": ["consume", "-b", cluster.bootstrap, "orders"],
            f"consume -b {nobody} or": ["consume", "-b", nobody, "or"],
            "job pause co": ["job", "pause", "copier"],
            "group describe od": ["group", "describe", ODD_GROUP],
            "group describe 'odd ": ["group", "describe", ODD_GROUP],
            'group describe "odd ': ["group", "describe", ODD_GROUP],
            'group describe "!': ["group", "describe", BANG_GROUP],
            "sql -f scr": ["sql", "-f", "script.sql"],
        }
        for shell in sys.argv[1:] or SHELLS:
            typed_in(shell, home, env, lines)
            assert not (home / "made").exists(), shell


if __name__ == "__main__":
    main([shells_complete_commands_options_and_names])
