#!/usr/bin/python3
"""Each way of starting a node, against each kind of stranger: nobody gets more than an open Kafka would give.

It runs in a network namespace of its own, with a second one as the other machine, so it needs root. The package, the image, compose
and the chart run their own settings and scripts, with their absolute paths moved into a temporary folder.

    strangers_test.py [-k WAY]"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml
from harness import CACHE, ROOT, WEIR, main, port_open, run, say, wait_for

HERE, THERE = "10.98.0.1", "10.98.0.2"
RECORD, FILE, SECRET, TOKEN = "marker-of-a-record", "marker-of-a-file", "marker-of-a-secret", "Zq81vNw4Lk27Tx05Rb63"
CLUSTER_ID = "Wm9V3fJqTQ2xk1cE7pLh0g"
HELM = f"{CACHE}/helm/bin/helm"
BROWSER = ("-A", "Mozilla/5.0")
DISGUISED_BROWSER = ("-A", "curl/8", "-H", "Accept-Language: en")  # a script may set User-Agent in Firefox


class Node:
    """A machine with a home, some data, a secret for jobs, and a node that one of the ways starts."""

    def __init__(self, stack):
        self.stack = stack
        self.root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="weir-e2e-")))
        self.root.chmod(0o755)
        for folder in ("home", "exports", "data", "secrets", "etc/weir/pod", "etc/kafka/docker", "var/lib/kafka/data", "var/lib/weir/data", "mnt/sinks"):
            (self.root / folder).mkdir(parents=True)
        (self.root / "exports/customers.csv").write_text(FILE + "\n")
        (self.root / "secrets/token").write_text(SECRET + "\n")
        (self.root / "var/lib/kafka/sinks").symlink_to("data/sinks")
        self.env = {"PATH": f"{os.path.dirname(WEIR)}:{os.environ['PATH']}", "HOME": str(self.root / "home"), "WEIR_SECRETS_DIR": str(self.root / "secrets")}
        self.log = self.root / "secrets/node.log"

    def moved(self, text):
        """The text of a script or of settings, with its paths in this machine's folder."""
        return re.sub(r"(?<![\w/])/(etc/weir|etc/kafka|var/lib|mnt)/", rf"{self.root}/\1/", text).replace("/usr/bin/weir", WEIR)

    def start(self, *command, **env):
        with self.log.open("ab") as log:
            process = subprocess.Popen([str(word) for word in command], env=self.env | env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        wait_for("the node", 60, lambda: process.poll() is not None or '"event":"ready"' in self.log.read_text())
        assert process.poll() is None, self.log.read_text()

    def serve(self, settings):
        path = self.root / "server.properties"
        path.write_text(self.moved(settings))
        run([WEIR, "format", "-c", path, "-t", CLUSTER_ID])
        self.start(WEIR, "server", path)

    def run_image(self, **variables):
        (self.root / "etc/kafka/docker/server.properties").write_text(self.moved(Path(ROOT, "packaging/image/server.properties").read_text()))
        self.start("bash", "-c", self.moved(Path(ROOT, "packaging/image/run").read_text()), **variables)


def dev(node):
    node.start(WEIR, "dev", "--dir", node.root / "data")


def cluster_up(node):
    where = ("--dir", node.root / "data")
    node.stack.callback(run, [WEIR, "cluster", "down", *where], env=node.env, check=False)
    run([WEIR, "cluster", "up", "-n", 1, "--kafka-port", 9092, "--http-port", 8080, *where], env=node.env)


def server(node):
    node.serve(f"node.id=1\nlog.dirs={node.root}/data\nweir.http.listeners=0.0.0.0:8080\n")


def package(node, more=""):
    node.serve(Path(ROOT, "packaging/server.properties").read_text() + more)


def package_with_open_http(node):
    package(node, "weir.http.listeners=0.0.0.0:8080\n")


def package_with_token(node):
    package(node, f"weir.http.listeners=0.0.0.0:8080\nweir.http.token={TOKEN}\n")


def image(node, **variables):
    node.run_image(KAFKA_ADVERTISED_LISTENERS=f"PLAINTEXT://{HERE}:9092", **variables)


def image_with_token(node):
    image(node, KAFKA_WEIR_HTTP_TOKEN=TOKEN)


def compose(node):
    """The first node, as a cluster of its own."""
    variables = yaml.safe_load(Path(ROOT, "compose.yaml").read_text())["services"]["weir-1"]["environment"]
    variables |= {"KAFKA_CONTROLLER_QUORUM_VOTERS": "1@weir-1:9093", "KAFKA_DEFAULT_REPLICATION_FACTOR": 1, "KAFKA_MIN_INSYNC_REPLICAS": 1}
    node.run_image(**{name: str(value).replace("weir-1:", f"{HERE}:") for name, value in variables.items()})


def render_chart(*values):
    return run([HELM, "template", "weir", f"{ROOT}/packaging/helm/weir", *(f"--set={value}" for value in values)], check=False)


def chart(node):
    """The command and the variables of the only pod."""
    objects = yaml.safe_load_all(render_chart("replicas=1").stdout)
    [container] = next(o for o in objects if o and o["kind"] == "StatefulSet")["spec"]["template"]["spec"]["containers"]
    variables = {entry["name"]: entry["value"] for entry in container["env"] if "value" in entry}
    pod = "weir-0." + variables["NODES_DOMAIN"]
    variables = {name: node.moved(value.replace(pod, HERE)) for name, value in variables.items()}
    script = node.moved(container["command"][2]).replace("$POD_NAME.$NODES_DOMAIN", HERE)
    node.start("bash", "-c", script, **variables, POD_NAME="weir-0")


# way: whether another machine reaches Kafka's port, and whether it may read over HTTP without a token
WAYS = {
    dev: (False, False),
    cluster_up: (False, False),
    server: (True, True),
    package: (False, False),
    package_with_open_http: (False, False),
    package_with_token: (False, False),
    image: (True, True),
    image_with_token: (True, False),
    compose: (True, True),
    chart: (True, True),
}
WITH_TOKEN = (package_with_token, image_with_token)


def afar(*command, **options):
    return run(["nsenter", "--net", "--target", neighbour.pid, *command], check=False, **options)


def curl(host, path, *options):
    return ["curl", "--silent", "--max-time", 20, *options, f"http://{host}:8080{path}"]


def read_over_http(*options):
    """Whether the other machine gets the record, by any route."""
    paths = ("/v1/topics/orders/records", "/v1/query?sql=SELECT%20*%20FROM%20orders", "/v1/events/orders/key")
    found = {RECORD in afar(*curl(HERE, path, *options)).stdout for path in paths}
    assert len(found) == 1, "the routes differ"
    return found.pop()


def machine_over_http(_node, way):
    assert read_over_http() == WAYS[way][1]
    assert ('"actions"' in afar(*curl(HERE, "/v1/audit")).stdout) == WAYS[way][1]
    if way in WITH_TOKEN:
        assert read_over_http("-H", f"Authorization: Bearer {TOKEN}")
    if way in (package_with_token, package_with_open_http):
        assert "weir.http.login=off" in afar(*curl(HERE, "/v1/audit")).stdout
        assert afar(*curl(HERE, "/readyz")).stdout == "ready\n"


def client_of_a_proxy(_node, way):
    proxied = ("-H", "X-Forwarded-For: 192.0.2.1")
    assert (RECORD in run(curl("127.0.0.1", "/v1/topics/orders/records", *proxied)).stdout) == (way not in WITH_TOKEN)
    assert read_over_http(*proxied) == WAYS[way][1], "anybody can send that header"
    run(curl("127.0.0.1", "/v1/topics", *proxied, "--json", '{"name":"theirs"}'))
    assert ("theirs" in run([WEIR, "topic", "list", "-b", "127.0.0.1:9092"]).stdout) == (way is compose)


def machine_over_kafka(node, way):
    def weir(*words, **options):
        return afar(WEIR, *words, "-b", f"{HERE}:9092", **options).stdout

    if not WAYS[way][0]:
        assert afar("bash", "-c", f"exec 3<>/dev/tcp/{HERE}/9092").returncode != 0
        return
    assert RECORD in weir("consume", "orders", "-e")
    topic = "CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = 'copy', 'format' = 'json');"
    for name, remedy, options, statement in (
        ("read", "weir.sinks.dirs", f"'connector' = 'filesystem', 'path' = '{node.root}/exports', 'format' = 'csv'", topic + "INSERT INTO t SELECT v FROM x"),
        ("write", "weir.sinks.dirs", f"'connector' = 'filesystem', 'path' = '{node.root}/home'", "INSERT INTO x VALUES ('a')"),
        ("send", "WEIR_SECRETS_HOSTS", f"'connector' = 'http', 'url' = 'http://{THERE}:9/', 'token-file' = 'token'", "INSERT INTO x VALUES ('a')"),
    ):
        said = weir("sql", "--name", name, "-f", "-", input=f"CREATE TABLE x (v STRING) WITH ({options}); {statement}")
        wait_for(f"the refusal of `{name}`: {said}", 30, lambda: remedy in said + weir("job", "show", name), 0.2)  # noqa: B023
    assert not list((node.root / "home").glob("*.jsonl"))


def copy_script(source, sink):
    return (f"CREATE TABLE a (v STRING) WITH ('connector' = 'kafka', 'topic' = '{source}', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset');"
            f"CREATE TABLE b (v STRING) WITH ('connector' = 'kafka', 'topic' = '{sink}', 'format' = 'raw'); INSERT INTO b SELECT v FROM a")


def store_a_password(address="127.0.0.1:9092"):
    """The name of a job stands in for one, because it is stored as plain text."""
    run([WEIR, "sql", "--detach", "--name", SECRET, "-b", address, "-e", copy_script("a", "b")])


def reads_secrets(port=9092, client_id="rdkafka"):
    said = afar("kcat", "-C", "-e", "-t", "__weir_jobs", "-b", f"{HERE}:{port}", "-X", f"client.id={client_id}", errors="replace").stdout
    assert SECRET in said or "authorization failed" in said, said
    return SECRET in said


def back_up_from_afar(node, port=9092):
    return afar(WEIR, "backup", "create", node.root / "backups", "-b", f"{HERE}:{port}")


def machine_over_own_topics(node, way):
    if not WAYS[way][0]:
        return
    store_a_password()
    assert SECRET in run([WEIR, "consume", "__weir_jobs", "-e", "-b", f"{HERE}:9092"]).stdout, "the node's own machine is no stranger"
    assert not reads_secrets()
    assert not reads_secrets(client_id="__weir_peer"), "there is no other node"
    assert "super.users=User:ANONYMOUS" in afar(WEIR, "consume", "__weir_jobs", "-e", "-b", f"{HERE}:9092").stdout
    assert "super.users=User:ANONYMOUS" in back_up_from_afar(node).stdout
    assert "super.users=User:ANONYMOUS" in afar(WEIR, "produce", "__weir_jobs", "-k", ":", "-b", f"{HERE}:9092", input="forged:1\n").stdout
    for source, sink, refusal in (("__weir_jobs", "peeked", "may hold passwords"), ("orders", "__weir_audit", "no job writes to it")):
        assert refusal in afar(WEIR, "sql", "--name", "copy", "-b", f"{HERE}:9092", "-e", copy_script(source, sink)).stdout
    assert "may hold passwords" in run(curl("127.0.0.1", "/v1/sql/topics/__weir_jobs")).stdout


def page_of_another_site(_node, _way):
    """Its name resolves to the node: through loopback, or through a container's bridge."""
    for browser in (BROWSER, DISGUISED_BROWSER):
        options = (*browser, "-H", "Host: other.test:8080")
        assert RECORD not in run(curl("127.0.0.1", "/v1/topics/orders/records", *options)).stdout
        assert not read_over_http(*options)


def user_of_the_machine(node, _way):
    search = ["grep", "-rlsa", RECORD, node.root]
    assert run(search, check=False).stdout, "the record must be in a file"
    assert run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", *search], check=False).stdout == ""


STRANGERS = (machine_over_http, client_of_a_proxy, machine_over_kafka, machine_over_own_topics, page_of_another_site, user_of_the_machine)


def row(way):
    def test():
        with contextlib.ExitStack() as stack:
            node = Node(stack)
            way(node)
            run([WEIR, "produce", "orders", "-k", ":", "-b", "127.0.0.1:9092"], input="key:" + json.dumps({"card": RECORD}) + "\n")
            for stranger in STRANGERS:
                say(stranger.__name__)
                stranger(node, way)
        wait_for("the node's end", 30, lambda: not port_open(9092))
    test.__name__ = f"test_{way.__name__}"
    return test


def test_the_remedies_open_a_node_again():
    with contextlib.ExitStack() as stack:
        package(Node(stack), f"weir.http.listeners=0.0.0.0:8080\nweir.http.token={TOKEN}\nweir.http.login=off\n")
        run([WEIR, "produce", "orders", "-k", ":", "-b", "127.0.0.1:9092"], input="key:" + json.dumps({"card": RECORD}) + "\n")
        assert read_over_http()
    with contextlib.ExitStack() as stack:
        node = Node(stack)
        node.serve(f"node.id=1\nlog.dirs={node.root}/data\nadvertised.listeners=PLAINTEXT://{HERE}:9092\nsuper.users=User:ANONYMOUS\n")
        store_a_password()
        assert reads_secrets()
        assert back_up_from_afar(node).returncode == 0


def test_a_stored_job_does_not_run_on_own_topics():
    """It may be from an earlier release, which took it."""
    with contextlib.ExitStack() as stack:
        package(Node(stack))
        store_a_password()
        run([WEIR, "produce", "orders"], input="one\n")
        for name, source, sink, refusal in (("r", "__weir_jobs", "peeked", "may hold passwords"), ("w", "orders", "__weir_audit", "no job writes to it")):
            job = {"id": name * 21 + "Q", "name": name, "sql": copy_script(source, sink), "created_ms": 1}
            run([WEIR, "produce", "__weir_jobs", "-k", ":"], input=f"job/{name}:{json.dumps(job)}\n")
            wait_for(f"the failure of job {name}", 30, lambda: refusal in run([WEIR, "job", "show", name], check=False).stdout, 0.2)  # noqa: B023


def check_the_listener_of_nodes(voter):
    """Nodes 1 and 2 are brokers on two machines. The voter is one of them, or a third node."""
    def start(number, host, *place):
        node = Node(stack)
        path = node.root / "server.properties"
        listeners = {"broker": f"INSIDE://{host}:{9090 + number},OUTSIDE://{host}:{9190 + number}"} if number < 3 else {}
        if number == voter:
            listeners["controller"] = f"CONTROLLER://{host}:9093"
        path.write_text(f"""node.id={number}
            process.roles={",".join(listeners)}
            log.dirs={node.root}/data
            controller.quorum.voters={voter}@{HERE}:9093
            controller.listener.names=CONTROLLER
            inter.broker.listener.name=INSIDE
            listeners={",".join(listeners.values())}
            listener.security.protocol.map=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
            """)
        run([WEIR, "format", "-c", path, "-t", CLUSTER_ID])
        node.start(*place, WEIR, "server", path)
        return node

    def jobs_partition():
        return json.loads(run([WEIR, "topic", "describe", "__weir_jobs", "--json", "-b", f"{HERE}:9091"]).stdout)[0]["partitions"][0]

    with contextlib.ExitStack() as stack:
        if voter == 3:
            start(3, HERE)
        first = start(1, HERE)
        store_a_password(f"{HERE}:9091")
        start(2, THERE, "nsenter", "--net", "--target", neighbour.pid)
        wait_for("a second replica of the jobs", 60, lambda: len(jobs_partition()["isr"]) == 2, 0.5)
        assert jobs_partition()["leader"] == 1
        assert not reads_secrets(9091)
        assert back_up_from_afar(first, 9091).returncode == 0
        assert not reads_secrets(9191, "__weir_peer")
        assert not reads_secrets(9191, "weir-backup")
        assert "the listener that the nodes use" in back_up_from_afar(first, 9191).stdout


def test_nodes_and_backups_get_secrets_only_on_the_listener_of_nodes():
    for voter in (1, 3):
        check_the_listener_of_nodes(voter)


def test_a_directory_of_an_earlier_release_is_closed():
    with contextlib.ExitStack() as stack:
        node = Node(stack)
        settings = node.root / "server.properties"
        settings.write_text("node.id=1\n")
        assert "set log.dirs=/tmp/weir-logs" in run([WEIR, "format", "-c", settings, "-t", CLUSTER_ID], check=False).stdout
        settings.write_text(f"node.id=1\nlog.dirs={node.root}/data\n")
        run([WEIR, "format", "-c", settings, "-t", CLUSTER_ID])
        (node.root / "data").chmod(0o755)
        node.start(WEIR, "server", settings)
        assert (node.root / "data").stat().st_mode & 0o777 == 0o750


def test_the_chart_opens_nothing_unasked():
    outside = ("replicas=1", "external.addresses={a.test:9094}")
    ingress = ("ingress.enabled=true", "http.url=https://ops.test")
    for values in (outside, ingress, (*outside, "http.tokenSecretName=t")):
        assert "auth.allowAnonymous=true" in render_chart(*values).stdout, values
        for remedy in ("auth.allowAnonymous=true", "auth.secretName=a"):
            assert render_chart(*values, remedy).returncode == 0, (values, remedy)
    assert render_chart(*ingress, "http.tokenSecretName=t").returncode == 0


def connect_neighbour():
    process = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE)  # it ends with this process
    wait_for("a second namespace", 10, lambda: os.readlink(f"/proc/{process.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
    run(["sh", "-ec", f"ip link set lo up; ip link add here type veth peer name there netns {process.pid}"])
    run(["sh", "-ec", f"ip address add {HERE}/24 dev here; ip link set here up"])
    run(["nsenter", "--net", "--target", process.pid, "sh", "-ec", f"ip link set lo up; ip address add {THERE}/24 dev there; ip link set there up"])
    return process


if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("ip") or not os.path.exists(HELM) or run(["unshare", "--net", "true"], check=False).returncode:
        say("skipped: it needs root, network namespaces, and Helm from `tools/setup --interop`")
        sys.exit(77)
    if not os.environ.get("WEIR_OWN_NETWORK"):
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], os.environ | {"WEIR_OWN_NETWORK": "1"})
    os.umask(0o022)
    neighbour = connect_neighbour()
    main([*map(row, WAYS), test_the_remedies_open_a_node_again, test_nodes_and_backups_get_secrets_only_on_the_listener_of_nodes,
          test_a_stored_job_does_not_run_on_own_topics, test_a_directory_of_an_earlier_release_is_closed, test_the_chart_opens_nothing_unasked])
