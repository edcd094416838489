"""`weir mirror start`, `status` and `stop`: credentials, rights, and what the diagnosis says."""
import base64
import json
import os
import subprocess
import urllib.request

import wire
from harness import WEIR, Cluster, main, wait_for
from secured import CERTIFICATE, SecuredCluster, jaas, password_of

SETTINGS = {"offsets.topic.num.partitions": 1}


def command_line(cluster, user=None):
    flags = ["-b", cluster.bootstrap, *(["--command-config", cluster.command_config(user)] if user else [])]

    def weir(words, *more, code=0, lines=""):
        r = subprocess.run([WEIR, *words.split(), *more, *flags], timeout=300, check=False, input=lines, capture_output=True, text=True)
        assert code in (r.returncode, None), f"weir {words}: exit {r.returncode}\n{r.stdout}{r.stderr}"
        return r.stdout if "--json" in words else r.stdout + r.stderr
    return weir


def until(weir, words, text):
    return wait_for(f"'{text}' from weir {words}", 120, lambda: text in (said := weir(words, code=None)) and said, 0.2)


def await_copy(weir):
    wait_for("the copy", 120, lambda: json.loads(weir("mirror status m --json", code=None) or "{}").get("lag") == 0, 0.2)


def page(cluster, path):
    login = {"Authorization": "Basic " + base64.b64encode(f"admin:{password_of('admin')}".encode()).decode()}
    with urllib.request.urlopen(urllib.request.Request(cluster.http(1) + path, headers=login), timeout=60, context=cluster.tls()) as reply:
        return reply.read().decode()


def credentials_and_rights():
    """Both sides are secured, and the owner is not a super user."""
    with SecuredCluster(1, SETTINGS, users=()) as old, SecuredCluster(1, SETTINGS) as new:
        source = command_line(old, "admin")
        admin, alice, bob = (command_line(new, user) for user in ("admin", "alice", "bob"))
        source("topic create payroll taken -p 1")
        source("produce payroll", lines="a\nb\n")
        source("group seek readers --topic payroll --to-earliest --yes")
        admin("topic create taken -p 1")
        start = f"mirror start m --from {old.bootstrap} --from-config"
        assert "Alter" in alice(start, old.command_config(), code=1)
        new.allow("alice", "cluster", "kafka-cluster", "alter", "alter-configs")
        new.allow("alice", "topic", "*", "all")
        new.allow("alice", "group", "*", "all")
        new.allow("bob", "cluster", "kafka-cluster", "describe")
        assert "cannot connect to the source" in alice(start, old.command_config(password="wrong-word"), code=1)
        assert "topic taken" in alice(start, old.command_config(), code=1)
        assert "itself" in alice(f"mirror start m --from {new.bootstrap} --from-config", new.command_config("alice"), code=1)
        assert "expects TLS" in alice("mirror start m --from", new.listener("PEER"), code=3), "a node lends its own credentials"
        assert "no mirrors" in alice("mirror status")

        registry = ("--registry", old.http(1).replace("//", f"//admin:{password_of('admin')}@"), "--registry-ca", old.ca.pem)
        assert "copies 1 topic" in alice(start, old.command_config(mechanism="OAUTHBEARER"), "--topics", "pay*", *registry)
        assert "payroll" in alice("mirror status m") and "pay" not in bob("mirror status m --json")
        bob("mirror stop m", code=1)
        alice(f"mirror start m --rate 1MiB --from {old.bootstrap_for(CERTIFICATE)} --from-config", old.command_config(mechanism=CERTIFICATE))
        os.remove(old.certificate("admin").p12)
        await_copy(admin)
        new.kill(1)
        source("produce payroll", lines="c\nd\ne\n")
        source("topic truncate payroll --yes")
        new.start(1)
        assert "Lost: 3." in until(admin, "health --json", "records_uncopied")
        status = json.loads(alice("mirror status m --json", code=1))
        assert (status["rate"], status["pattern"], status["owner"]) == (1 << 20, "pay*", "User:alice"), status
        assert "payroll" not in bob("mirror status m", code=1) + bob("health", code=None)
        admin("health acknowledge records_uncopied payroll")
        await_copy(admin)
        until(alice, "mirror status m --json", '"problems":[]')
        assert 'weir_mirror_lag_records{mirror="m"} 0' in page(new, "/metrics")
        shown = page(new, "/v1/audit") + page(new, "/v1/mirrors/m") + new.log_of(1)
        assert "/v1/mirrors/m/start" in shown and not any(secret in shown for secret in ("wrong-word", password_of("admin"), "PRIVATE"))

        new.allow("alice", "cluster", "kafka-cluster", "alter", deny=True)
        until(admin, "health", "User:alice lacks Alter")
        assert json.loads(admin("mirror status m --json", code=1))["lag"] is None
        old.kill(1)
        admin("produce payroll", lines="f\n", code=1)
        assert "no cutover" in admin("mirror stop m --yes", code=1)
        assert "Make these topics writable: payroll" in admin("mirror stop m --force --dry-run")
        admin("produce payroll", lines="f\n", code=1)
        assert "no cutover" in admin("mirror stop m --force")
        admin("produce payroll", lines="f\n")
        assert "no mirror m" in admin("mirror stop m", code=1)


def fetch_error(cluster, user, topic, replica=-1, client_id="reader"):
    leader = json.loads(command_line(cluster, "admin")("topic describe --json", topic))[0]["partitions"][0]["leader"]
    with cluster.conn(user, leader) as c:
        c.client_id = client_id
        body = wire.W().i32(replica).raw(wire.fetch_body([(topic, 0, 0)])[4:]).done()
        return wire.fetch_answer(c.call(wire.FETCH, 11, body))[2][topic, 0]["error"]


def check_logins_are_withheld(new):
    denied, act_for = 29, 30004
    admin, alice = command_line(new, "admin"), command_line(new, "alice")
    printed = admin("consume __weir_mirrors -e")
    assert '"secrets":{' in printed and password_of("admin") not in printed, printed
    assert fetch_error(new, "alice", "notices") == 0
    for replica in (-1, -2, 2):
        for client_id in ("reader", "__weir_peer"):
            assert fetch_error(new, "alice", "__weir_mirrors", replica, client_id) == denied, (replica, client_id)
    for user in ("admin", "node"):
        with new.conn("alice") as c:
            c.send(act_for, 0, wire.W(True).tags().str(f"User:{user}").str("127.0.0.1").tags().done())
            assert wire.R(c.recv()[1][1:]).i16() != 0, f"a user takes the name {user}"
        assert "super user" in alice(f"user passwd {user} --generate", code=1)
    alice("user passwd bob --generate")
    assert "super.users" in alice("backup create", f"{new.dir}/backups", code=1)
    admin("backup create", f"{new.dir}/backups")
    script = """SET 'pipeline.name' = 'peek';
        CREATE TABLE m (v STRING) WITH ('connector' = 'kafka', 'topic' = '__weir_mirrors', 'format' = 'raw', 'scan.startup.mode' = 'earliest-offset');
        CREATE TABLE o (v STRING) WITH ('connector' = 'kafka', 'topic' = 'peeked', 'format' = 'raw');
        INSERT INTO o SELECT v FROM m"""
    if "may hold passwords" not in alice("sql --detach -e", script, code=None):
        until(alice, "job show peek", "may hold passwords")


def credentials_without_an_authorizer():
    """The source protects some topics. Here users log in, through the same listener as the nodes, but have no ACLs."""
    passwords = {f"user_{user}": password_of(user) for user in ("admin", "node", "alice")}
    logins_only = {**SETTINGS, "authorizer.class.name": None, "super.users": "User:admin",
                   "inter.broker.listener.name": "CLIENT", "sasl.mechanism.inter.broker.protocol": "PLAIN",
                   "listener.name.client.plain.sasl.jaas.config": jaas("PLAIN", username="node", password=password_of("node"), **passwords)}
    with SecuredCluster(1, {**SETTINGS, "allow.everyone.if.no.acl.found": "true"}, users=()) as old, SecuredCluster(2, logins_only) as new:
        source, admin = command_line(old, "admin"), command_line(new, "admin")
        source("topic create notices news wages -p 1")
        old.allow("clerk", "topic", "wa", "read", prefixed=True)
        login = ("--from", old.bootstrap, "--from-config", old.command_config())
        for command in ("mirror check", "mirror start m"):
            assert "topic wages" in (said := admin(command, *login, code=1)) and "--allow-public" in said, said
        assert "no mirrors" in admin("mirror status")
        admin("mirror start m --topics n*,war*", *login)
        assert len(json.loads(admin("topic describe __weir_mirrors --json"))[0]["partitions"][0]["isr"]) == 2

        source("topic create warnings -p 1")
        old.allow("clerk", "topic", "news", "read")
        for topic in ("warnings", "news"):
            until(admin, "mirror status m", f"topic {topic}: it is held back")

        def lag_of_news():
            return next(t for t in json.loads(admin("mirror status m --json", code=None))["topics"] if t["name"] == "news").get("lag")
        wait_for("the node that copies news to stop", 120, lambda: lag_of_news() is None, 0.2)
        source("produce news", lines="secret\n")
        source("produce notices", lines="public\n")
        until(admin, "consume notices -e", "public")
        assert "secret" not in admin("consume news -e")
        assert "warnings" not in admin("topic ls")
        assert "held back" in admin("health", code=None)
        admin("mirror start m --allow-public", *login)
        until(admin, "consume news -e", "secret")
        assert "warnings" in admin("topic ls")
        check_logins_are_withheld(new)


def failover_and_late_writes():
    """The only address of the source and the node that runs the mirror are lost together."""
    with Cluster(3, settings=SETTINGS) as old, Cluster(3, settings=SETTINGS) as new:
        source, here = command_line(old), command_line(new)
        source("topic create orders -p 3")
        here("mirror start m --from", old.address(1))
        old.kill(1)
        new.kill(json.loads(here("topic describe __weir_mirrors --json"))[0]["partitions"][0]["leader"])
        source("produce orders", lines="a\nb\n")
        assert json.loads(here("mirror verify m --json"))["ok"]
        until(here, "mirror status m", "Ready to cut over")
        here("mirror cutover m --quiet-for 200ms")
        assert json.loads(here("mirror status --json"))["mirrors"][0]["phase"] == "cut"
        source("produce orders", lines="late\n")
        assert "records of orders-" in here("mirror stop m", code=1)
        until(here, "health --json", "mirror_source_written")
        source("topic create audit -p 1 -r 2")
        source("produce audit", lines="new\n")
        until(here, "mirror status m", "records of audit-0")
        assert "records of audit-0" in here("mirror stop m", code=1)
        assert "no way back" in (said := here("mirror stop m --force")) and "retire" not in said, said


if __name__ == "__main__":
    main([credentials_and_rights, credentials_without_an_authorizer, failover_and_late_writes])
