#!/usr/bin/env python3
"""`weir cluster up --secure`, and the commands and the dashboard's actions on it. The cases share one cluster of three nodes."""
import base64
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e"))
from cli_test import Terminal  # noqa: E402
from harness import WEIR, free_base, main, wait_for  # noqa: E402
from secured import CERTIFICATE, Authority, SecuredCluster  # noqa: E402

HOME = tempfile.TemporaryDirectory(prefix="weir-security-")
DIR, BASE = pathlib.Path(HOME.name, "cluster"), free_base()
ADDRESS = f"127.0.0.1:{BASE}"
UP = ("cluster", "up", "--kafka-port", BASE, "--controller-port", BASE + 10, "--http-port", BASE + 20)


def weir(*args, code=0, stdin="", where=("--dir", DIR), **env):
    """Standard output, or standard error if the command is to fail."""
    r = subprocess.run([WEIR, *map(str, (*args, *where))], env=os.environ | {"XDG_STATE_HOME": HOME.name} | env, cwd=HOME.name, input=stdin,
                       capture_output=True, text=True, timeout=180, check=False)
    assert r.returncode == code, f"weir {args}: exit {r.returncode}\n{r.stdout}{r.stderr}"
    return r.stderr if code else r.stdout


def has(text, *parts):
    assert all(part in text for part in parts), text


def new_user(name, *rights):
    """The options with which a command is that user."""
    weir("user", "add", name, "--write-config", f"{name}.properties", stdin=f"{name}-secret\n")
    if rights:
        weir("acl", "allow", name, *rights)
    return "--command-config", f"{name}.properties"


def admin_file(**changes):
    """The admin's settings with changes, whose underscores stand for dots. None removes a key."""
    settings = dict(line.split("=", 1) for line in (DIR / "client.properties").read_text().splitlines())
    settings |= {key.replace("_", "."): value for key, value in changes.items()}
    pathlib.Path(HOME.name, "changed").write_text("".join(f"{key}={value}\n" for key, value in settings.items() if value is not None))
    return "--command-config", "changed"


def http(user, method, path, body=None, *, url=f"https://localhost:{BASE + 20}", ca=DIR / "ca.pem"):
    request = urllib.request.Request(url + path, body and json.dumps(body).encode(), method=method, headers={
        "Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(f"{user}:{user}-secret".encode()).decode()})
    try:
        with urllib.request.urlopen(request, timeout=60, context=ssl.create_default_context(cafile=ca)) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def logs():
    return weir("cluster", "logs")


def test_secrets_stay_in_private_files():
    password = (DIR / "admin.password").read_text().strip()
    holders = {path.name for path in DIR.iterdir() if path.is_file() and (password in path.read_text() or "PRIVATE KEY" in path.read_text())}
    assert holders == {"admin.password", "client.properties", "kcat.properties", "ca.key", "node.pem"}
    assert not any((DIR / name).stat().st_mode & 0o077 for name in (*holders, "data-1"))
    assert json.loads(weir("cluster", "ps", "--json"))[0]["http"] == f"https://127.0.0.1:{BASE + 20}"
    for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"):
        login = admin_file(sasl_mechanism=mechanism, sasl_jaas_config=None, sasl_username="admin", sasl_password=password)
        has(weir("user", "ls", *login, where=()), "admin")


def test_refusals_name_their_cause():
    def refusal(code, *options, at=ADDRESS):
        return weir("topic", "ls", *options, code=code, where=("-b", at))
    has(refusal(3), "TLS", "--command-config")
    has(refusal(1, *admin_file(security_protocol="SSL", sasl_jaas_config=None)), "requires a login", "SCRAM-SHA-256")
    has(refusal(3, *admin_file(ssl_truststore_location=Authority(HOME.name, "foreign").pem)), "trust")
    has(refusal(3, *admin_file(), at=f"127.1:{BASE}"), "127.1", "certificate")
    has(refusal(3, *admin_file(), at=f"127.0.0.1:{BASE + 13}"), "certificate", "ssl.keystore.location")
    has(refusal(2, *admin_file(security_protocol=None)), "has no effect")
    wrong = admin_file(sasl_jaas_config=None, sasl_username="mistyped", sasl_password="hunter2")
    said = weir("health", "--wait", "1h", *wrong, code=1)
    has(said, "refuses the login of mistyped", "password")
    assert "hunter2" not in said + logs()


def test_a_cluster_without_security():
    port = free_base()
    plain = ("--dir", f"{HOME.name}/plain")
    weir("cluster", "up", "-n", 1, "--kafka-port", port, "--http-port", port + 20, where=plain)
    try:
        has(weir("topic", "ls", *admin_file(), code=3, where=plain), "TLS", "security.protocol")
        has(weir("topic", "ls", *admin_file(security_protocol="SASL_PLAINTEXT", ssl_truststore_location=None), code=1, where=plain), "takes no login")
        has(weir("acl", "ls", code=1, where=plain), "authorizer.class.name")
    finally:
        weir("cluster", "down", where=plain)
    has(weir("cluster", "up", "--secure", code=2, where=plain), "docs/operate/security.md")


def test_users():
    ann = new_user("ann")
    has(weir("user", "add", "ann", code=1), "weir user passwd ann")
    has(weir("user", "add", "empty", stdin="\n", code=2), "a password has")
    has(weir("user", "add", "other", "--write-config", "ann.properties", code=2), "not a file of other")
    credentials = [{"mechanism": f"SCRAM-SHA-{bits}", "iterations": 4096} for bits in (256, 512)]
    assert {"name": "ann", "credentials": credentials} in json.loads(weir("user", "ls", "--json"))
    has(weir("user", "ls", code=1, WEIR_COMMAND_CONFIG=ann[1]), "weir user ls needs Describe on the cluster")
    password = json.loads(weir("user", "passwd", "ann", "--generate", "--json"))["password"]
    has(weir("topic", "ls", *ann, code=1), "refuses the login of ann")
    weir("topic", "ls", *admin_file(sasl_jaas_config=None, sasl_username="ann", sasl_password=password))
    has(weir("user", "rm", "ann", code=4), "--yes")
    weir("user", "rm", "ann", "--yes")
    has(weir("user", "passwd", "ann", code=1), "there is no user ann")
    has(weir("user", "rm", "admin", "--yes", code=2), "logged in as admin")
    weir("user", "passwd", "admin", stdin='a "new" \\ pässword\n')
    assert (DIR / "admin.password").read_text() == 'a "new" \\ pässword\n'
    terminal = Terminal([WEIR, "user", "add", "typed", "--dir", str(DIR)])
    terminal.type("", "Password for typed")
    terminal.type("typed-secret\n", "Once more")
    terminal.type("typed-secret\n", "is added")
    assert "secret" not in terminal.shown and terminal.exit_code() == 0
    assert http("typed", "GET", "/v1/transactions")[0] == 200


def test_commands_need_no_more_than_kafkas_tools():
    maker = new_user("maker", "--topic", "shop.", "--prefix", "--operation", "create")
    writer = new_user("writer", "--topic", "shop.orders", "--producer")
    reader = new_user("reader", "--topic", "shop.orders", "--group", "billing", "--consumer")
    cleaner = new_user("cleaner", "--topic", "shop.orders", "--group", "billing", "--operation", "delete")
    weir("topic", "create", "shop.orders", *maker)
    weir("topic", "create", "hidden")
    weir("produce", "shop.orders", *writer, stdin='{"n":1}\n')
    assert weir("consume", "shop.orders", "-e", *reader) == '{"n":1}\n'
    assert [topic["name"] for topic in json.loads(weir("topic", "ls", "--all", "--json", *reader))] == ["shop.orders"]
    assert "denied to User:reader" not in logs()
    has(weir("sql", "-e", "SELECT n + 41 AS answer FROM shop.orders", *reader), "42")
    weir("group", "seek", "billing", "--topic", "shop.orders", "--to-earliest", "--yes", *reader)
    has(weir("topic", "describe", "shop.orders", *reader), "billing")
    has(weir("group", "ls", *reader), "billing")
    assert json.loads(weir("transaction", "ls", "--json", *reader)) == []
    has(weir("info", *reader), "3 nodes up")
    has(weir("consume", "shop.orders", "-e", *writer, code=1), "TOPIC_AUTHORIZATION_FAILED", "weir consume needs Read on the topic")
    has(weir("produce", "shop.orders", *reader, stdin="x\n", code=1), "weir produce needs Write on the topic")
    has(weir("quorum", *reader, code=1), "weir quorum needs Describe on the cluster")
    has(weir("job", "ls", *reader, code=1), "weir:jobs")
    weir("acl", "allow", "reader", "--view", "jobs")
    assert json.loads(weir("job", "ls", "--json", *reader)) == []
    weir("topic", "truncate", "shop.orders", "--yes", *cleaner)
    weir("group", "delete", "billing", "--yes", *cleaner)
    weir("topic", "delete", "shop.orders", "--yes", *cleaner)
    has(weir("node", "drain", 3, "--yes", *new_user("mover", "--cluster", "-o", "alter,alter-configs"), code=1), "Describe on every topic")


def test_the_users_of_a_topic_include_no_hidden_group():
    """Describe on the cluster lists all groups, as in Kafka. It does not make them part of a topic's description."""
    auditor = new_user("auditor", "--cluster", "-o", "describe")
    weir("acl", "allow", "auditor", "--topic", "ledger", "--group", "visible", "-o", "all")
    weir("topic", "create", "ledger")
    for group in ("visible", "concealed"):
        weir("group", "seek", group, "--topic", "ledger", "--to-earliest", "--yes")
    has(weir("group", "ls", *auditor), "visible", "concealed")
    texts = [http("auditor", "GET", "/v1/topics/ledger/usage")[1]]
    for args in (("describe",), ("delete", "--dry-run"), ("truncate", "--dry-run")):
        command = [WEIR, "topic", *args, "ledger", *auditor, "--dir", DIR]
        texts.append(subprocess.check_output(command, cwd=HOME.name, stderr=subprocess.STDOUT, text=True, timeout=180))
    for text in texts:
        assert "concealed" not in text and "need Describe on the group" in text, text
    has(texts[0], "visible")


def test_acls_are_listed_and_removed():
    assert len(json.loads(weir("acl", "allow", "bea", "--topic", "a,b", "--consumer", "--host", "127.0.0.1", "--json"))["added"]) == 4
    has(weir("acl", "deny", "bea", "--topic", "a", "--prefix", "-o", "read"), "1 ACL is added")
    assert {(acl["effect"], acl["operation"]) for acl in json.loads(weir("acl", "ls", "bea", "--topic", "a", "--json"))} == {
        ("allow", "Read"), ("allow", "Describe"), ("deny", "Read")}
    has(weir("acl", "rm", "--yes", code=2), "name the user or the resource")
    has(weir("acl", "rm", "bea", code=4), "remove 5 ACLs")
    has(weir("acl", "rm", "bea", "--topic", "a", "--yes"), "Read, Describe", "2 ACLs are removed")
    has(weir("acl", "rm", "bea", "--topic", "a", "--yes", code=1), "no ACL matches")
    assert len(json.loads(weir("acl", "ls", "bea", "--json"))) == 3


def test_acls_apply_to_ranges_of_addresses():
    weir("topic", "create", "near", "-p", 1)
    writing = ("--topic", "near", "-o", "write", "--host")
    produce = ("produce", "near", *new_user("near", *writing, "10.0.0.0/8,::/0"))
    has(weir(*produce, stdin="x\n", code=1), "AUTHORIZATION_FAILED")
    weir("acl", "allow", "near", *writing, "127.0.0.0/8")
    weir(*produce, stdin="x\n")
    weir("acl", "deny", "near", *writing, "127.0.0.0/31")
    has(weir(*produce, stdin="x\n", code=1), "AUTHORIZATION_FAILED")


def test_quotas_delay_a_command_without_failing_it():
    slow = new_user("slow", "--topic", "slow", "--producer", "--consumer")
    weir("quota", "set", "--user", "slow", "--produce", "10KiB", "consumer_byte_rate=20480")
    weir("quota", "set", "--default-ip", "--connections", 1000)
    assert json.loads(weir("quota", "ls", "--json")) == [
        {"entity": {"ip": None}, "quotas": {"connection_creation_rate": 1000}},
        {"entity": {"user": "slow"}, "quotas": {"consumer_byte_rate": 20480, "producer_byte_rate": 10240}}]
    has(weir("quota", "set", "--user", "slow", "--connections", 5, code=2), "--ip")
    weir("topic", "create", "slow", "-p", 1)
    # The first batch is about 4 s over the quota, and a request has 3 s.
    weir("bench", "produce", "-t", "slow", "--records", 2, "--batch", 1, "--size", 145_000, "--timeout", 3, *slow)
    assert len(weir("consume", "slow", "-e", "--timeout", 3, *slow)) == 290_002
    has(weir("quota", "rm", "--user", "slow", "--fetch"), "1 quota is removed")
    weir("quota", "rm", "--user", "slow")
    weir("quota", "rm", "--default-ip")
    has(weir("quota", "rm", "--default-ip", code=1), "no such quota")


def test_a_long_command_renews_its_login():
    weir("topic", "create", "long", "-p", 1)
    with subprocess.Popen([WEIR, "produce", "long", "--acks", "0", "--dir", DIR], stdin=subprocess.PIPE, text=True) as producer:
        for line in range(8):  # for longer than a login lasts; without acknowledgements, a closed connection would lose one
            print(line, file=producer.stdin, flush=True)
            time.sleep(0.6)
    assert producer.returncode == 0
    wait_for("all records", 30, lambda: weir("consume", "long", "-e").split() == list("01234567"), every=0.5)


def test_the_dashboard_acts_for_its_user():
    new_user("clerk", "--topic", "desk.", "--prefix", "--producer", "--consumer")
    assert http("clerk", "POST", "/v1/topics", {"name": "desk.in"})[0] == 201
    assert http("clerk", "POST", "/v1/topics", {"name": "elsewhere"})[0] == 403
    assert http("clerk", "POST", "/v1/topics/desk.in/records", {"records": [{"value": "letter"}]})[0] == 200
    has(http("clerk", "GET", "/v1/topics/desk.in/records")[1], "letter")
    weir("group", "seek", "unseen", "--topic", "desk.in", "--to-earliest", "--yes")
    status, usage = http("clerk", "GET", "/v1/topics/desk.in/usage")
    assert status == 200 and "unseen" not in usage, usage
    assert http("clerk", "POST", "/v1/drills", {"fault": "kill"})[0] == 403


def test_a_node_that_was_set_up_by_hand():
    """Its listener for peers is bound to a name that its certificate lacks. Its dashboard logs in with SCRAM."""
    cluster = SecuredCluster(1)
    cluster.certificates["node"] = cluster.ca.issue("node", hosts="IP:127.0.0.1")
    cluster.settings["listeners"] = cluster.node_settings(1)["listeners"].replace("PEER://127.0.0.1", "PEER://localhost")
    with cluster:
        assert http("admin", "POST", "/v1/topics", {"name": "made"}, url=cluster.http(1), ca=cluster.ca.pem)[0] == 201
        for mechanism in ("OAUTHBEARER", CERTIFICATE):
            has(weir("topic", "ls", "--command-config", cluster.command_config("admin", mechanism), where=("-b", cluster.bootstrap_for(mechanism))), "made")
        wrong = cluster.command_config("admin", "OAUTHBEARER", "wrong")
        has(weir("topic", "ls", "--command-config", wrong, code=1, where=("-b", cluster.bootstrap)), "refuses the login", "token")


def test_a_drill_from_the_dashboard():
    new_user("driller", "--permission", "drills")
    status, report = http("driller", "POST", "/v1/drills", {"fault": "kill", "hold": "100ms"})
    assert status == 202, report
    has(weir("drill", "show", "--wait"), "passed", "windows: 0 missing")


def test_the_cluster_stays_secure():
    has(weir("cluster", "add"), "https://")
    assert "PLAINTEXT" not in (DIR / "node-4.properties").read_text()
    weir("cluster", "restart", 4, WEIR_COMMAND_CONFIG="of-another-cluster")
    weir("cluster", "remove", 4)
    weir("cluster", "down")
    has(weir("cluster", "up", "--kafka-port", BASE + 3, "--controller-port", BASE + 10, "--set", "super.users=User:boss"), "client.properties")
    has(weir("topic", "ls", code=3, where=("-b", f"127.0.0.1:{BASE + 3}")), "TLS")
    weir("acl", "ls", *new_user("boss"), where=())
    weir("acl", "ls", where=("--command-config", DIR / "client.properties"))


if __name__ == "__main__":
    try:
        has(weir(*UP, "--secure", "--allow-drills", "--set", "connections.max.reauth.ms=3000", "--set", "offsets.topic.num.partitions=3",
                 "--set", "transaction.state.log.num.partitions=3"), "https://", "admin.password", "kcat -F")
        main([test for name, test in list(globals().items()) if name.startswith("test_")])
    finally:
        subprocess.run([WEIR, "cluster", "down", "--dir", DIR], timeout=60, check=False)
