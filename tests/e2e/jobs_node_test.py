"""What a job may do to the node that runs it: which files it reaches, which of its secrets are shown, and how much memory it takes.

  jobs_node_test.py [-k secrets|folders|passwords|printing|full_state|ignored_setting|broken_pipe]
"""
import json
import os
import subprocess
import tempfile
from pathlib import Path

from confluent_kafka import Producer
from harness import WEIR, Cluster, free_base, get, main, port_open, run, wait_for
from load import create_topic
from outside_systems import Receiver


def script(options):
    return f"CREATE TABLE t (v INT) WITH ({options}); INSERT INTO t VALUES (1);"


def weir(cluster, *args):
    """Its exit code and all that it printed."""
    done = subprocess.run([WEIR, *args, "-b", cluster.bootstrap], capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout + done.stderr


def secrets():
    """Secret files come from WEIR_SECRETS_DIR, also for a job that a client writes as if it were an old one."""
    with tempfile.TemporaryDirectory() as home, Receiver() as receiver:
        os.environ["WEIR_SECRETS_DIR"] = f"{home}/secrets"
        Path(home, "secrets").mkdir()
        Path(home, "secrets/token").write_text("offered\n")
        Path(home, "private").write_text("private\n")

        def posting(file):
            return script(f"'connector' = 'http', 'url' = '{receiver.url}', 'token-file' = '{file}'")

        with Cluster(1) as cluster:
            assert weir(cluster, "sql", "-e", posting("token"))[0] == 0
            code, said = weir(cluster, "sql", "-e", posting(f"{home}/private"))
            assert code == 1, said
            assert "then write 'token-file' = 'private'" in said, said

            forged = {"id": "AAAAAAAAAAAAAAAAAAAAAQ", "name": "old", "sql": posting(f"{home}/private"), "created_ms": 1}
            producer = Producer({"bootstrap.servers": cluster.bootstrap})
            producer.produce("__weir_jobs", key="exempt/secrets", value=None)
            producer.produce("__weir_jobs", key="job/old", value=json.dumps(forged))
            assert producer.flush(30) == 0
            wait_for("the refusal", 30, lambda: "secrets folder" in weir(cluster, "job", "show", "old")[1])
            cluster.kill(1)
            cluster.start(1)
            assert "secrets folder" in weir(cluster, "job", "resume", "old")[1]
        assert [headers["Authorization"] for _, headers, _ in receiver.requests] == ["Bearer offered"]


def folders():
    """A file sink writes below weir.sinks.dirs only."""
    with tempfile.TemporaryDirectory() as home, Cluster(1, settings={"weir.sinks.dirs": f"{home}/out"}) as cluster:
        Path(home, "out").mkdir()
        code, said = weir(cluster, "sql", "-e", script(f"'connector' = 'filesystem', 'path' = '{home}'"))
        assert code == 1, said
        assert "weir.sinks.dirs" in said, said
        assert weir(cluster, "sql", "-e", script(f"'connector' = 'filesystem', 'path' = '{home}/out'"))[0] == 0
        assert Path(home, "out/t.jsonl").read_text() == '{"v":1}\n'
        assert not Path(home, "t.jsonl").exists()


def passwords():
    """Neither the script nor the error of a job shows the password of its URL."""
    with Cluster(1) as cluster:
        code, said = weir(cluster, "sql", "-e", script("'connector' = 'http', 'url' = 'http://weir:s3cret@127.0.0.1:port/'"))
        assert code == 1, said
        commands = (["show", "t"], ["show", "t", "--json"], ["export", "t"])
        assert "has a port that is not from 1 to 65535" in said, said
        assert "s3cret" not in said, said
        shown = [get(cluster, 1, "/v1/jobs/t"), *(weir(cluster, "job", *words)[1] for words in commands)]
        for text in shown:
            assert "s3cret" not in text, text
            assert "weir:***@" in text, text


def printing():
    """Generated rows reach the node's log and the user's terminal as text."""
    numbers = ("CREATE TABLE g (n INT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', "
               "'fields.n.start' = '1', 'fields.n.end' = '30');")
    with Cluster(1) as cluster:
        code, said = weir(cluster, "sql", "-e", numbers + "CREATE TABLE p (n INT, s STRING) WITH ('connector' = 'print');"
                          "INSERT INTO p SELECT n, CHR(27) FROM g;")
        lines = [f"p> +I[{n}, \\u001B]\n" for n in range(1, 31)]
        assert code == 0, said
        assert said.endswith("".join(lines[-20:])), said
        assert "".join(lines[-20:]) in weir(cluster, "job", "show", "p")[1]
        assert [cluster.log_of(1).count(line) for line in lines] == [1] * 30
        code, said = weir(cluster, "sql", "--json", "-e", numbers + "SELECT n FROM g WHERE n > 28;")
        assert (code, said) == (0, '{"n":29}\n{"n":30}\n'), said


def full_state():
    """A SELECT and a job fail when their state is full, and the job continues with more memory."""
    limit = "SET 'weir.job.state.bytes.max' = '1 kb';"
    query = f"SELECT v FROM (VALUES {', '.join(f'({v})' for v in range(100))}) AS n (v) GROUP BY v"
    table = ("CREATE TABLE t (v INT PRIMARY KEY NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 't', "
             "'key.format' = 'json', 'value.format' = 'json');")
    with Cluster(1) as cluster:
        for text, next_step in ((query, "weir.job.state.bytes.max"), (f"{table} INSERT INTO t {query}", "--state-bytes-max")):
            code, said = weir(cluster, "sql", "-e", limit + text)
            assert code == 1, said
            assert next_step in said, said
        assert weir(cluster, "job", "resume", "t", "--state-bytes-max", "1mb")[0] == 0

        def shown():
            return json.loads(weir(cluster, "job", "show", "t", "--json")[1])

        wait_for("the job's end", 30, lambda: shown()["state"] == "finished")
        assert shown()["status"]["rows_out"] == 100
        assert shown()["sql"].strip() == f"{limit}{table} INSERT INTO t {query}"


def ignored_setting():
    """A setting that a new job cannot have gives a warning for the job of a release."""
    text = "SET 'execution.runtime-mode' = 'batch';" + script("'connector' = 'kafka', 'topic' = 't', 'format' = 'json'")
    with Cluster(1) as cluster:
        code, said = weir(cluster, "sql", "-e", text)
        assert code != 0, said
        assert "execution.runtime-mode" in said, said
        assert weir(cluster, "sql", "-e", text.replace("batch", "streaming"))[0] == 0
        producer = Producer({"bootstrap.servers": cluster.bootstrap})
        producer.produce("__weir_jobs", key="job/old", value=json.dumps({"id": "AAAAAAAAAAAAAAAAAAAAAQ", "name": "old", "sql": text}))
        assert producer.flush(30) == 0
        wait_for("the job's end", 30, lambda: "finished" in weir(cluster, "job", "show", "old")[1])
        assert "The setting 'execution.runtime-mode' has no effect" in weir(cluster, "job", "show", "old")[1]


def small_batches():
    """A job with a backlog keeps to the largest batch of its output topic."""
    with Cluster(1) as cluster:
        create_topic(cluster, "small", 1, **{"max.message.bytes": "2000"})
        values = ", ".join(f"(REPEAT('x', {1500 if n % 10 == 0 else n}))" for n in range(100))
        code, said = weir(cluster, "sql", "-e", "CREATE TABLE o (s STRING) WITH ('connector' = 'kafka', 'topic' = 'small', 'format' = 'json');"
                          f"INSERT INTO o VALUES {values}")
        assert code == 0, said
        wait_for("all rows", 30, lambda: weir(cluster, "consume", "small", "-e")[1].count('{"s"') == 100)


def broken_pipe():
    """A node outlives whoever reads its output."""
    port = free_base()
    reader, writer = os.pipe()
    os.close(reader)
    with tempfile.TemporaryDirectory() as home:
        command = [WEIR, "dev", "--dir", home, "--kafka-port", str(port), "--http-port", str(port + 1)]
        with subprocess.Popen([*command, "--set", "weir.log.level=info"], stdout=writer, stderr=writer) as node:
            os.close(writer)
            try:
                wait_for("the node", 30, lambda: node.poll() is not None or port_open(port))
                run([WEIR, "topic", "create", "logged", "-b", f"127.0.0.1:{port}"])
            finally:
                node.terminate()
        assert node.returncode == 0, node.returncode


if __name__ == "__main__":
    main([secrets, folders, passwords, printing, full_state, ignored_setting, small_batches, broken_pipe])
