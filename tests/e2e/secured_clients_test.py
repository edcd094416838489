"""Unmodified clients over TLS, on three nodes with secured peers. With each mechanism, a user who has just the needed ACLs produces and consumes in
a group, for longer than a login lasts; wrong credentials give the client's own error.

    secured_clients_test.py             each client with each mechanism, and Kafka's tools
    secured_clients_test.py --quick     each client with one mechanism
    secured_clients_test.py -k PART     the cases whose name, such as sarama_PLAIN, contains PART

The programs of clients_test.py get the login from the environment: WEIR_E2E_LOGIN, and WEIR_E2E_PAUSE for the seconds by which they draw the run out."""
import contextlib
import functools
import json
import os
import re
import subprocess
import sys
import types
import unittest.mock
import urllib.request

import clients_test
import transactions_test
import wire
from harness import HERE, main, run, wait_for
from secured import CERTIFICATE, MECHANISMS, SECURITY, Authority, SecuredCluster, acl, write_properties

LOGIN_SECONDS, RECORDS = 2, 10000
STACK = contextlib.ExitStack()


@functools.cache
def cluster_of(kind):
    settings = {
        "expiring": {"connections.max.reauth.ms": LOGIN_SECONDS * 1000},
        "lasting": {},  # for clients that cannot repeat a login
        "unsigned": {  # for kcat, whose only tokens are those that it makes itself
            "sasl.oauthbearer.jwks.endpoint.url": None, "sasl.oauthbearer.expected.issuer": None, "sasl.oauthbearer.expected.audience": None,
            "listener.name.client.oauthbearer.sasl.server.callback.handler.class":
                SECURITY + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"}}[kind]
    return STACK.enter_context(SecuredCluster(3, {**clients_test.SETTINGS, **settings}, store="PKCS12" if kind == "expiring" else "PEM"))


class Tools:
    """Kafka's tools in one JVM."""

    def __init__(self, cluster):
        self.cluster = cluster
        command = clients_test.java(cluster.java_option, f"{HERE}/java/Tools.java")
        self.jvm = STACK.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        STACK.callback(self.jvm.kill)

    def attempt(self, tool, *args, config=None, servers=None, lines=""):
        """The exit status and the output."""
        source = f"{self.cluster.dir}/input"
        with open(source, "w") as f:
            f.write(lines)
        words = [source, clients_test.TOOLS + tool, "--bootstrap-server", servers or self.cluster.bootstrap,
                 "--command-config", config or self.cluster.command_config(), *map(str, args)]
        print("\t".join(words), file=self.jvm.stdin, flush=True)
        output = ""
        for line in self.jvm.stdout:
            if re.fullmatch(r"exit \d+\n", line):
                return int(line.split()[1]), output
            output += line
        raise RuntimeError(f"the JVM has ended: {output}")

    def __call__(self, *args, **options):
        status, output = self.attempt(*args, **options)
        assert status == 0, f"{args}: exit {status}\n{output}"
        return output


tools_of = functools.cache(Tools)


# ---- the clients: each takes the cluster, the mechanism, the topic, and either the seconds by which to draw the run out or a wrong password

def settings_of(cluster, mechanism, password):
    settings = cluster.librdkafka("alice", mechanism, password)
    if mechanism == CERTIFICATE and password:
        foreign = foreign_certificate(cluster)
        settings |= {"ssl.certificate.location": foreign.crt, "ssl.key.location": foreign.key}
    if mechanism == "OAUTHBEARER" and "sasl.oauthbearer.jwks.endpoint.url" in cluster.settings:
        settings = {key: value for key, value in settings.items() if not key.startswith("sasl.oauthbearer.")}
        settings |= {"enable.sasl.oauthbearer.unsecure.jwt": "true", "sasl.oauthbearer.config": f"principal=alice principalClaimName={password or 'sub'}"}
    return settings


@functools.cache
def foreign_certificate(cluster):
    """From another authority of the same name, because clients present only certificates of the authorities that the broker names."""
    os.mkdir(f"{cluster.dir}/foreign")
    return Authority(f"{cluster.dir}/foreign").issue("alice")


def environment(cluster, mechanism, seconds, password):
    settings = settings_of(cluster, mechanism, password)
    return unittest.mock.patch.dict(os.environ, WEIR_E2E_LOGIN=json.dumps(settings), WEIR_E2E_PAUSE=str(seconds),
                                    KCAT_CONFIG=write_properties(f"{cluster.dir}/kcat.conf", settings))


def basic(name):
    def play(cluster, mechanism, topic, seconds=0, password=None):
        with environment(cluster, mechanism, seconds, password):
            clients_test.CLIENTS[name](types.SimpleNamespace(bootstrap=cluster.bootstrap_for(mechanism)), topic, "lz4", RECORDS)
    return play


def kafkajs(cluster, mechanism, topic, seconds=0, password=None):
    if not password:
        with cluster.conn() as c:
            wire.create_topic(c, topic, transactions_test.PARTITIONS, cluster.n)
        cluster.allow("alice", "transactional-id", topic, "write")
        for group in topic, f"{topic}-reader":
            cluster.allow("alice", "group", group, "read")
    with environment(cluster, mechanism, seconds, password):
        output = run([*transactions_test.CLIENTS["kafkajs"], cluster.bootstrap_for(mechanism), topic]).stdout
    got = sorted(re.findall(r"^\d \w+$", output, re.M))
    assert got == [f"{p} {value}" for p in range(transactions_test.PARTITIONS) for value in ("committed", "last")], output


def java(cluster, mechanism, topic, seconds=0, password=None):
    # VerifiableProducer turns off the retries that applications have by default.
    settings = {**cluster.properties("alice", mechanism, password), "enable.idempotence": "true", "retries": 1000, "request.timeout.ms": 10000}
    if mechanism == CERTIFICATE and password:
        settings["ssl.keystore.location"] = foreign_certificate(cluster).p12
    tool = functools.partial(tools_of(cluster), servers=cluster.bootstrap_for(mechanism), config=write_properties(f"{cluster.dir}/java.properties", settings))
    count = 100 * (seconds or 1)
    tool("TopicCommand", "--create", "--topic", topic)
    tool("VerifiableProducer", "--topic", topic, "--max-messages", count, "--throughput", 100)
    output = tool("consumer.ConsoleConsumer", "--topic", topic, "--group", f"group-{topic}", "--from-beginning", "--max-messages", count, "--timeout-ms", 60000)
    assert sorted(map(int, re.findall(r"^\d+$", output, re.M))) == list(range(count)), output


# The program, its kind of cluster, its mechanism for --quick, and its error for a wrong password or token.
CLIENTS = {
    "kcat": (basic("kcat"), "lasting", "SCRAM-SHA-512", "SASL authentication error"),
    "confluent": (basic("confluent"), "lasting", "OAUTHBEARER", "_AUTHENTICATION"),
    "kafka-python-2.0": (basic("kafka-python-2.0"), "lasting", "PLAIN", "NoBrokersAvailable"),
    "confluent-2": (basic("confluent-2"), "expiring", "OAUTHBEARER", "_AUTHENTICATION"),
    "kafka-python": (basic("kafka-python"), "expiring", "SCRAM-SHA-256", "SaslAuthenticationFailedError"),
    "franz-go": (basic("franz-go"), "expiring", "SCRAM-SHA-512", "SASL_AUTHENTICATION_FAILED"),
    "sarama": (basic("sarama"), "expiring", CERTIFICATE, "SASL Authentication failed"),
    "kafkajs": (kafkajs, "expiring", "PLAIN", "KafkaJSSASLAuthenticationError"),
    "java": (java, "expiring", "SCRAM-SHA-256", "SaslAuthenticationException"),
}
# These do not finish the exchange in which a broker refuses a token.
TOKEN_REFUSALS = {"kafkajs": "Closed connection", "kafka-python-2.0": "AuthenticationFailedError|UnrecognizedBrokerVersion"}
ALERTS = "(?i)unknown.(ca|certificate)|certificate.unknown|bad.certificate|decrypt.error"


def reauthentications(cluster):
    def of(node):
        with urllib.request.urlopen(cluster.http(node) + "/metrics", timeout=30, context=cluster.tls("admin")) as reply:
            return float(re.search(r"^weir_reauthentications_total (\S+)", reply.read().decode(), re.M)[1])
    return sum(map(of, range(1, cluster.n + 1)))


def case(name, mechanism):
    play, kind, _, refusal = CLIENTS[name]
    refusal = {CERTIFICATE: ALERTS, "OAUTHBEARER": TOKEN_REFUSALS.get(name, refusal)}.get(mechanism, refusal)

    def play_with_rights(cluster, seconds):
        topic = re.sub("[._]", "-", f"{test.__name__}-{seconds}")
        cluster.allow("alice", "topic", topic, "create", "write", "read")
        cluster.allow("alice", "group", f"group-{topic}", "read")
        play(cluster, mechanism, topic, seconds=seconds)

    def repeats_its_login(cluster, seconds):
        before = reauthentications(cluster)
        play_with_rights(cluster, seconds)
        return reauthentications(cluster) > before

    def test():
        cluster = cluster_of("unsigned" if (name, mechanism) == ("kcat", "OAUTHBEARER") else kind)
        if kind == "expiring" and mechanism != CERTIFICATE and cluster.peer == "weir":
            # On a busy machine, a client may spend most of a short run connecting.
            assert any(repeats_its_login(cluster, LOGIN_SECONDS * times + 1) for times in (1, 3, 6)), "the client has repeated no login"
        else:
            play_with_rights(cluster, 0)
        try:
            play(cluster, mechanism, "refused", password="wrong")
        except (AssertionError, RuntimeError) as error:
            assert re.search(refusal, str(error)), error
        else:
            raise AssertionError("wrong credentials were accepted")
    test.__name__ = f"{name}_{mechanism}"
    return test


# ---- Kafka's tools

def eventually(tool, args, wanted, present=True):
    """Another node may answer, which learns of a change a moment later."""
    wait_for(f"{args}: {wanted} is {'there' if present else 'gone'}", 30, lambda: (wanted in tool(*args)) == present)


def tools_for_users_and_acls():
    """kafka-configs adds a user, kafka-acls lets that user produce and consume, and both take it back."""
    cluster = cluster_of("expiring")
    tool, carol = tools_of(cluster), cluster.command_config("carol", "SCRAM-SHA-512")
    user = "ConfigCommand", "--entity-type", "users", "--entity-name", "carol"
    tool(*user, "--alter", "--add-config", "SCRAM-SHA-512=[iterations=8192,password=carol-secret]")
    eventually(tool, (*user, "--describe"), "SCRAM-SHA-512=iterations=8192")
    create = "TopicCommand", "--create", "--topic", "orders", "--partitions", 1
    wait_for("a refusal", 30, lambda: "TopicAuthorizationException" in tool.attempt(*create, config=carol)[1])

    rights = "--allow-principal", "User:carol", "--producer", "--consumer", "--topic", "orders", "--group", "billing"
    tool("AclCommand", "--add", *rights)
    cluster.await_acls(acl("carol", "group", "billing", "read"), acl("carol", "topic", "orders", "create"))
    assert "(principal=User:carol, host=*, operation=WRITE, permissionType=ALLOW)" in tool("AclCommand", "--list", "--topic", "orders")
    tool(*create, config=carol)
    tool("ConsoleProducer", "--topic", "orders", config=carol, lines="first\nsecond\n")
    consume = "consumer.ConsoleConsumer", "--topic", "orders", "--from-beginning", "--max-messages", 2, "--timeout-ms", 60000
    assert "first\nsecond\n" in tool(*consume, "--group", "billing", config=carol)
    assert "GroupAuthorizationException" in tool.attempt(*consume, "--group", "other", config=carol)[1]
    listed = tool("TopicCommand", "--list", config=carol)
    assert re.findall(r"^[\w-]+$", listed, re.M) == ["orders"], listed

    tool("AclCommand", "--remove", "--force", *rights)
    eventually(tool, ("AclCommand", "--list"), "User:carol", present=False)
    tool(*user, "--alter", "--delete-config", "SCRAM-SHA-512")
    wait_for("a refusal", 30, lambda: "SaslAuthenticationException" in tool.attempt("TopicCommand", "--list", config=carol)[1])


def tools_for_quotas():
    """kafka-configs sets, describes and deletes a quota of each kind of entity."""
    tool = tools_of(cluster_of("expiring"))
    for entity, key in (("--user bob", "producer_byte_rate"), ("--user-defaults", "consumer_byte_rate"), ("--client app", "request_percentage"),
                        ("--user bob --client-defaults", "controller_mutation_rate"), ("--ip 192.0.2.1", "connection_creation_rate"),
                        ("--ip-defaults", "connection_creation_rate")):
        configs = "ConfigCommand", *entity.split()
        tool(*configs, "--alter", "--add-config", f"{key}=5000000")
        eventually(tool, (*configs, "--describe"), f"{key}=5000000")
        tool(*configs, "--alter", "--delete-config", key)
        eventually(tool, (*configs, "--describe"), key, present=False)


if __name__ == "__main__":
    if "--quick" in sys.argv:
        tests = [case(name, row[2]) for name, row in CLIENTS.items()]
    else:
        tests = [*(case(name, mechanism) for name in CLIENTS for mechanism in (*MECHANISMS, CERTIFICATE)), tools_for_users_and_acls, tools_for_quotas]
    with STACK:
        main(tests)
