"""`weir job handover` with a mock of Flink's SQL Gateway. The cases mostly wait, so they run side by side, each with a job of its own."""
import contextlib
import itertools
import json
import os
import select
import signal
import socket
import socketserver
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import wire
from harness import WEIR, Cluster, main, wait_for
from load import create_topic
from mock_gateway import WAYS, MockGateway
from secured import Authority, write_properties
from sql_steps import submit, table, weir

STEPS = ["info", "session", *(step + part for step in ("SET", "CREATE", "EXPLAIN", "SHOW", "CREATE again", "INSERT", "SHOW again") for part in ("", " result"))]
NOT_ENOUGH_REPLICAS = 19


class Job:
    """Copies numbers from a topic with two partitions."""

    def __init__(self, cluster, name):
        self.cluster, self.name, self.input, self.sent = cluster, name, f"{name}_in", 0
        self.partitions = [(self.input, 0), (self.input, 1)]
        create_topic(cluster, self.input, 2)
        create_topic(cluster, name, 1)
        submit(cluster, name, table(self.input, "n INT", "json") + table(name, "n INT", "json") + f"INSERT INTO {name} SELECT n FROM {self.input}")

    def feed(self):
        with wire.Conn(self.cluster.bootstrap, 120) as client:
            assert wire.produce(client, self.input, 0, wire.batch([b'{"n":%d}' % self.sent]))[0] == 0
        self.sent += 1

    def rows(self):
        return [json.loads(line)["n"] for line in weir(self.cluster, "consume", self.name, "-e").stdout.splitlines() if line.startswith("{")]

    def expect_running(self):
        self.feed()
        wait_for(f"the rows of {self.name}", 120, lambda: self.sent - 1 in self.rows(), 0.3)
        assert self.rows() == list(range(self.sent))

    def start_handover(self, url, *more, **variables):
        self.feed()
        return subprocess.Popen([WEIR, "job", "handover", self.name, "--flink", url, "-b", self.cluster.bootstrap, *map(str, more)],
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=os.environ | variables)

    def write_as_flink(self, gateway):
        with gateway.client() as client:
            return wire.produce(client, self.name, 0, wire.batch([b'{"n":-1}']))[0]


def ended(command, *codes):
    """Its output after a success, else its message."""
    out, error = command.communicate(timeout=150)
    assert command.returncode in codes, (command.args, command.returncode, out, error)
    assert not any(text in out + error for text in ("\tat ", "\x1b", "s3cret")), out + error
    return error if command.returncode else out


def short_timeouts():
    """A busy machine may run out of time before the step that is to fail."""
    yield from (2, 8, 32)
    raise TimeoutError("the command does not get to the fault")


def fails_at(job, *steps):
    for step, way in itertools.product(steps, WAYS):
        for timeout in short_timeouts() if way == "silence" else [120]:
            with MockGateway(step, way, reads=job.partitions) as gateway:
                said = ended(job.start_handover(gateway.url, "--timeout", timeout), 1, 3)
            job.expect_running()  # the next attempt must not meet this one's hold
            if gateway.reached.is_set():
                break
        assert gateway.reached.is_set() and ("stays here" in said or "continues here" in said), (step, way, said)
        assert way != "error" or "InnerException: the root cause" in said, said
        assert "RUNNING" not in gateway.jobs.values() or (way == "silence" and "cancel it there" in said), (step, way, said)


def job_does_not_run(job):
    for state in "FAILED", "RESTARTING", "FINISHED":
        with MockGateway(state=state) as gateway:
            assert f"it is {state}" in ended(job.start_handover(gateway.url), 1)
            assert list(gateway.jobs.values()) == ["CANCELED"]
        job.expect_running()
    for timeout in short_timeouts():
        with MockGateway(reads=job.partitions[:1]) as gateway:
            said = ended(job.start_handover(gateway.url, "--timeout", timeout), 1, 3)
        job.expect_running()
        if "free slots" in said:
            break


def gateway_stays_away(job):
    with MockGateway("INSERT", "closed", stays_away=True) as gateway:
        said = ended(job.start_handover(gateway.url), 3)
        assert f"may still have the job {next(iter(gateway.jobs))}" in said, said
        assert job.write_as_flink(gateway) == NOT_ENOUGH_REPLICAS
    job.expect_running()


def gets_signal(job, number):
    with MockGateway("SHOW again", "silence") as gateway:
        command = job.start_handover(gateway.url)
        assert gateway.reached.wait(120)
        job.feed()
        command.send_signal(number)
        said = ended(command, 1 if number == signal.SIGINT else -number)
        assert number != signal.SIGINT or ("interrupted" in said and list(gateway.jobs.values()) == ["CANCELED"]), said
        job.expect_running()
        assert job.write_as_flink(gateway) == NOT_ENOUGH_REPLICAS


def succeeds(job):
    """Through a gateway with TLS, a login and a path."""
    cluster, authority = job.cluster, Authority(job.cluster.dir)
    own, tls = authority.issue("gateway").pem, ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority.pem)
    tls.load_cert_chain(own)
    tls.verify_mode = ssl.CERT_REQUIRED
    properties = write_properties(f"{cluster.dir}/flink.properties", {"ssl.key.password": "s3cret", "client.id": "mine"})
    options = "--flink-ca", authority.pem, "--flink-cert", own, "--flink-client-config", properties
    with MockGateway("CREATE", "error", tls=tls, login="Bearer s3cret") as gateway:
        lossy = write_properties(f"{cluster.dir}/lossy.properties", {"acks": "0"})
        assert "may lose" in ended(job.start_handover(gateway.url, "--flink-client-config", lossy), 2)
        said = ended(job.start_handover(gateway.url, "--parallelism", 8), 3)
        assert "--flink-ca" in said and "parallelism is only 2" in said, said
        assert "WEIR_FLINK_TOKEN" in ended(job.start_handover(gateway.url, *options), 1)
        assert "not a SQL Gateway" in ended(job.start_handover(gateway.url + "/wrong", *options, WEIR_FLINK_TOKEN="s3cret"), 1)
        assert "'***'" in ended(job.start_handover(gateway.url, *options, WEIR_FLINK_TOKEN="s3cret"), 1)
        said = ended(job.start_handover(gateway.url, *options, "--dry-run", WEIR_FLINK_TOKEN="s3cret"), 0)
        assert "INSERT INTO" in said and "'parallelism.default' = '2'" in said and not gateway.jobs, said
    job.expect_running()
    with MockGateway("close", "closed", reads=job.partitions, tls=tls, login="Basic bWU6czNjcmV0", prefix="/sql") as gateway:
        url = gateway.url.replace("//", "//me:s3cret@")
        result = json.loads(ended(job.start_handover(url, *options, "--json", "--parallelism", 1, "--set", "a.b=c"), 0))
        assert gateway.jobs == {result["flink_job"]: "RUNNING"} and result["flink_url"] == gateway.url, result
        assert [gateway.option(key) for key in ("parallelism.default", "a.b", "properties.ssl.key.password")] == ["1", "c", "s3cret"]
        assert "handed over" in ended(job.start_handover(url, *options), 1)
        assert gateway.option("scan.startup.specific-offsets") == f"partition:0,offset:{len(job.rows())};partition:1,offset:0"
        wait_for("the end of the fence", 60, lambda: job.write_as_flink(gateway) == 0)
    for verb in "pause", "resume":
        assert "Flink" in weir(cluster, "job", verb, job.name, check=False).stdout
    for command in ["ls"], ["ls", "--json"], ["show", job.name], ["drop", job.name, "--yes"]:
        said = weir(cluster, "job", *command).stdout
        assert gateway.url in said and result["flink_job"] in said, said


class CommitRelay(socketserver.BaseRequestHandler):
    """Stands before a node, and drops the responses to requests with the server's `lost` paths."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.node_port)) as node:
            while data := (sender := select.select([self.request, node], [], [])[0][0]).recv(1 << 16):
                (self.request if sender is node else node).sendall(data)
                if sender is not node and any(path in data for path in self.server.lost):
                    node.recv(1)
                    return


def survives_restore(job, gateway):
    weir(job.cluster, "backup", "create", f"{job.cluster.dir}/backup")
    with Cluster(1) as restored:
        weir(restored, "restore", f"{job.cluster.dir}/backup")
        wait_for("the restored job", 60, lambda: gateway.url in weir(restored, "job", "show", job.name, check=False).stdout)
        for client_id in "weir-flink-ordinary", gateway.option("properties.client.id"):
            with wire.Conn(restored.bootstrap, 120, client_id=client_id) as client:
                assert wire.produce(client, job.name, 0, wire.batch([b"{}"]))[0] == 0


def commit_is_not_confirmed():
    """Flink's job must not be stopped, because it may be the only one."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), CommitRelay) as relay:
        cluster = Cluster(1, settings={"advertised.listeners": f"PLAINTEXT://127.0.0.1:{relay.server_address[1]}"})
        relay.node_port, relay.lost, relay.daemon_threads = cluster.port(1), [], True
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        with cluster:
            for step, code, words in ("commit", 0, "is handed over"), ("abort", 3, "it is unknown"):
                relay.lost.append(b"/handover/" + step.encode())
                for timeout in short_timeouts():
                    job = Job(cluster, f"{step}{timeout}")
                    with MockGateway(reads=job.partitions) as gateway:
                        command = job.start_handover(gateway.url, "--timeout", timeout)
                        said = ended(command, 0, 1, 3)
                    if "went to" in weir(cluster, "job", "show", job.name).stdout.lower():
                        assert list(gateway.jobs.values()) == ["RUNNING"], said
                        if command.returncode == code and words in said:
                            break
            survives_restore(job, gateway)
        relay.shutdown()


def gateway_test():
    cases = [(gets_signal, signal.SIGKILL), (gets_signal, signal.SIGINT), (job_does_not_run,), (gateway_stays_away,), (succeeds,)]
    cases += [(fails_at, *STEPS[first::4]) for first in range(4)]
    with Cluster(1) as cluster, ThreadPoolExecutor(len(cases) + 1) as threads:
        unconfirmed = threads.submit(commit_is_not_confirmed)
        for outcome in [threads.submit(case, Job(cluster, f"job{n}"), *arguments) for n, (case, *arguments) in enumerate(cases)]:
            outcome.result()
        unconfirmed.result()


if __name__ == "__main__":
    main([gateway_test])
