"""SASL: real clients with right and wrong credentials, the protocol's corners, and nodes that log in to each other."""
import json
import os
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request

import confluent_kafka
import kafka
import wire
from harness import CACHE, WEIR, main, port_open, run, wait_for
from secured import (SASL_AUTHENTICATE, SASL_HANDSHAKE, SCRAMS, SECURITY, Issuer, SecuredCluster, base64url, jaas, password_of,
                     write_properties)

UNSUPPORTED_MECHANISM, ILLEGAL_STATE, FAILED, NO_DELEGATION_TOKENS = 33, 34, 58, 61
DESCRIBE_DELEGATION_TOKEN, WEIR_ACT_FOR, CLUSTER_DENIED = 41, 30004, 31
OPEN = {"authorizer.class.name": None, "super.users": None}
HANDLER = "listener.name.client.oauthbearer.sasl.server.callback.handler.class"
MOCK_ISSUER = f"{CACHE}/node/node_modules/.bin/oauth2-mock-server"


def handshake(c, mechanism, version=1):
    reply = c.call(SASL_HANDSHAKE, version, wire.W().str(mechanism).done())
    return reply.i16(), reply.array(reply.str)


def authenticate(c, message):
    """The error code, its text, the server's message and the session's lifetime."""
    reply = c.call(SASL_AUTHENTICATE, 1, wire.W().bytes(message.encode()).done())
    return reply.i16(), reply.str(), reply.bytes(), reply.i64()


def plain(user, password=None):
    return f"\0{user}\0{password or password_of(user)}"


def bearer(token):
    return f"n,,\1auth=Bearer {token}\1\1"


def log_in(c, mechanism, message):
    assert handshake(c, mechanism)[0] == 0
    result = authenticate(c, message)
    return authenticate(c, "\1") if result[2] else result


def is_served(c):
    try:
        return bool(wire.metadata(c, [])["brokers"])
    except (ConnectionError, ssl.SSLError, wire.Closed):
        return False


def refusal_of_token(cluster, token):
    with cluster.conn(None) as c:
        error, text, _, _ = log_in(c, "OAUTHBEARER", bearer(token))
        assert is_served(c) == (error == 0)
        return text


def kcat(settings):
    return run(["kcat", "-L", "-m", 30, *(word for pair in settings.items() for word in ("-X", "=".join(pair)))]).stdout


def confluent_error(settings):
    """Empty if the client gets metadata."""
    errors = []
    client = confluent_kafka.Producer({**settings, "error_cb": errors.append, "log_level": 0})

    def outcome():
        client.poll(0)
        refusals = [e.str() for e in errors if e.code() == confluent_kafka.KafkaError._AUTHENTICATION]
        try:
            return refusals or (client.list_topics(timeout=0.3).brokers and [""])
        except confluent_kafka.KafkaException:
            return None
    return wait_for("metadata or a refusal", 60, outcome)[0]


def kafka_python_logs_in(cluster, mechanism, **credentials):
    """With this API version it sends raw tokens after SaslHandshake v0."""
    host, port = cluster.address(1).split(":")
    c = kafka.conn.BrokerConnection(host, int(port), 0, security_protocol="SASL_SSL", ssl_context=cluster.tls(), sasl_mechanism=mechanism,
                                    api_version=(2, 5, 0), request_timeout_ms=30000, **credentials)
    try:
        c.connect()
        while c.connecting():
            c.connect()
            time.sleep(0.01)
        return c.connected()
    except kafka.errors.KafkaError:
        return False
    finally:
        c.close()


def clients_need_the_right_password_or_token():
    with SecuredCluster(1, OPEN) as cluster:
        for mechanism in ("PLAIN", *SCRAMS):  # the first SCRAM users come from `weir format` (KAFKA-17636)
            assert "1 brokers" in kcat(cluster.librdkafka("alice", mechanism))
            assert confluent_error(cluster.librdkafka("alice", mechanism)) == ""
            assert "Authentication failed" in confluent_error(cluster.librdkafka("alice", mechanism, "a-wrong-guess"))
            for password, right in ((password_of("alice"), True), ("a-wrong-guess", False)):
                assert kafka_python_logs_in(cluster, mechanism, sasl_plain_username="alice", sasl_plain_password=password) == right

        issuer, now = cluster.issuer, int(time.time())
        base = {"bootstrap.servers": cluster.bootstrap, "security.protocol": "SASL_SSL", "ssl.ca.location": cluster.ca.pem, "sasl.mechanism": "OAUTHBEARER"}
        good, expired = issuer.token("carol"), issuer.token("carol", exp=now - 60)
        assert confluent_error({**base, "oauth_cb": lambda _: (good, now + 600)}) == ""
        assert "invalid_token" in confluent_error({**base, "oauth_cb": lambda _: (expired, now + 600)})
        assert kafka_python_logs_in(cluster, "OAUTHBEARER", sasl_oauth_token_provider=type("Tokens", (), {"token": lambda _: good})())

        os.mkdir(f"{cluster.dir}/foreign")
        foreign, rotated = Issuer(f"{cluster.dir}/foreign"), Issuer(cluster.dir, "key-2")
        foreign.close()
        rotated.close()
        unsigned = base64url(b'{"alg":"none"}') + "." + good.split(".")[1] + "."
        for token, reason in ((expired, "has expired"), (unsigned, "not signed"), (foreign.token("carol"), "signature is wrong"),
                              (issuer.token("carol", aud="another"), "audience"), (issuer.token("carol", iss="another"), "issuer"),
                              (rotated.token("carol"), "one of the issuer's keys"), ("opaque", "not a JSON Web Token")):
            assert reason in refusal_of_token(cluster, token), reason
        issuer.jwks = rotated.jwks
        assert refusal_of_token(cluster, rotated.token("carol")) == ""
        assert "one of the issuer's keys" in refusal_of_token(cluster, good)

        wait_for("a failed login in the log", 30, lambda: "failed login of User:alice from 127.0.0.1: PLAIN: wrong password" in cluster.log_of(1))
        assert not [secret for secret in ("a-wrong-guess", password_of("alice"), expired.split(".")[2]) if secret in cluster.log_of(1)]


def nothing_is_served_out_of_turn():
    with SecuredCluster(1, {**OPEN, "sasl.server.max.receive.size": 4096}) as cluster:
        with cluster.conn(None) as c:
            assert wire.api_versions(c)[0] == 0 and not is_served(c)
        with cluster.conn(None) as c:
            assert handshake(c, "PLAIN")[0] == 0 and not is_served(c)
        with cluster.conn(None) as c:
            assert handshake(c, "GSSAPI") == (UNSUPPORTED_MECHANISM, ["PLAIN", *SCRAMS, "OAUTHBEARER"]) and not is_served(c)
        with cluster.conn(None) as c:
            assert handshake(c, "PLAIN")[0] == 0 and wire.api_versions(c)[0] == ILLEGAL_STATE and not is_served(c)
        with cluster.conn(None) as c:
            assert [handshake(c, "PLAIN")[0] for _ in range(2)] == [0, ILLEGAL_STATE] and not is_served(c)
        with cluster.conn(None) as c:
            assert log_in(c, "PLAIN", plain("alice", "x"))[:2] == (FAILED, "Authentication failed: Invalid username or password")
            assert not is_served(c)
        with cluster.conn(None) as c:
            assert handshake(c, SCRAMS[0])[0] == 0
            assert "delegation tokens are not supported" in authenticate(c, "n,,n=alice,r=x,tokenauth=true")[1]
        for start in (struct.pack(">i", 4097), struct.pack(">i", 0), struct.pack(">i", 1) + b"x"):
            for raw in (False, True):
                with cluster.conn(None) as c:
                    assert not raw or handshake(c, "PLAIN", 0)[0] == 0
                    c.s.sendall(start)
                    assert c.s.recv(1) == b""
        with cluster.conn(None) as c:  # all at once, and PLAIN as a user who has only SCRAM credentials
            message = wire.W().bytes(plain("node").encode()).done()
            c.s.sendall(c.frame(SASL_HANDSHAKE, 1, wire.W().str("PLAIN").done(), 1) + c.frame(SASL_AUTHENTICATE, 1, message, 2) +
                        c.frame(wire.METADATA, 1, wire.W().i32(100).raw(wire.W().str("t" * 100).done() * 100).done(), 3))
            assert [c.recv()[0] for _ in range(3)] == [1, 2, 3]
            assert handshake(c, "PLAIN")[0] == ILLEGAL_STATE and authenticate(c, plain("admin"))[0] == ILLEGAL_STATE and is_served(c)
            assert c.call(DESCRIBE_DELEGATION_TOKEN, 1, wire.W().i32(-1).done()).i16() == NO_DELEGATION_TOKENS


def sessions_end():
    with SecuredCluster(1, {**OPEN, "listener.name.client.plain.connections.max.reauth.ms": 2000}) as cluster:
        idle, late = cluster.conn("alice"), cluster.conn("alice")
        with cluster.conn("alice") as c:
            assert "Cannot change principals" in log_in(c, "PLAIN", plain("bob"))[1] and not is_served(c)
        with cluster.conn("alice") as c:
            assert "not supported for re-authentication" in log_in(c, "OAUTHBEARER", bearer(cluster.issuer.token("alice")))[1]
        with cluster.conn(None) as c:  # KAFKA-13848, KAFKA-9241: a token limits the session even without connections.max.reauth.ms
            expires = int(time.time()) + 3
            error, _, _, lifetime_ms = log_in(c, "OAUTHBEARER", bearer(cluster.issuer.token("carol", exp=expires)))
            assert error == 0 and 0 < lifetime_ms <= 3000
            time.sleep(max(expires + 0.1 - time.time(), 0))
            assert not is_served(c)
        with idle, late:
            assert not is_served(idle)
            assert log_in(late, "PLAIN", plain("alice"))[::3] == (0, 2000)
        with cluster.conn(None) as c:  # KAFKA-19561: the responses around a re-authentication all arrive
            token = bearer(cluster.issuer.token("carol"))
            assert log_in(c, "OAUTHBEARER", token)[0] == 0
            requests = [(wire.METADATA, wire.W().i32(0)), (SASL_HANDSHAKE, wire.W().str("OAUTHBEARER")),
                        (SASL_AUTHENTICATE, wire.W().bytes(token.encode())), (wire.METADATA, wire.W().i32(0))] * 3
            sent = time.monotonic()
            c.s.sendall(b"".join(c.frame(api, 1, body.done(), i) for i, (api, body) in enumerate(requests)))
            assert [c.recv()[0] for _ in requests] == list(range(len(requests))) and is_served(c)
            assert time.monotonic() - sent >= 3 * 0.02, "a handshake's response must follow the previous one after a pause"


def a_request_that_the_node_kept_waiting_is_served():
    """The request is sent in time, behind a fetch that outlasts the login."""
    with SecuredCluster(1, {**OPEN, "listener.name.client.plain.connections.max.reauth.ms": 3000}) as cluster:
        with cluster.conn("alice") as c:
            wire.create_topic(c, "empty")
        wait_for("a leader", 30, lambda: run([WEIR, "consume", "empty", "--exit", "-b", cluster.bootstrap, "--command-config",
                                              cluster.command_config()], check=False).returncode == 0)
        with cluster.conn("alice") as c:
            c.s.sendall(c.frame(wire.FETCH, 11, wire.fetch_body([("empty", 0, 0)], max_wait=4000), 1) +
                        c.frame(wire.METADATA, 1, wire.W().i32(0).done(), 2))
            assert [c.recv()[0] for _ in range(2)] == [1, 2]
            time.sleep(3.1)
            assert not is_served(c), "the login still ends"


def a_deleted_user_is_disconnected():
    settings = {**OPEN, "listener.name.client.plain.sasl.jaas.config": jaas("PLAIN", user_admin=password_of("admin"))}
    with SecuredCluster(1, settings) as cluster, cluster.conn("alice") as alice, cluster.conn("bob") as bob:
        run([WEIR, "user", "rm", "alice", "--yes", "-b", cluster.bootstrap, "--command-config", cluster.command_config()])
        assert alice.s.recv(1) == b"" and is_served(bob)
        with cluster.conn(None) as c:
            assert log_in(c, "PLAIN", plain("alice"))[0] == FAILED


def without_an_authorizer_a_user_still_cannot_take_another_name():
    with SecuredCluster(1, OPEN) as cluster, cluster.conn("alice") as alice:
        response = alice.call(WEIR_ACT_FOR, 0, b"\0\x0bUser:admin\x01\0")  # the header's tags, a principal, a host, tags
        assert (response.i8(), response.i16()) == (0, CLUSTER_DENIED)


def nodes_form_a_quorum_with_scram_from_a_jaas_file():
    settings = {"listener.security.protocol.map": "CLIENT:SASL_SSL,CERTIFIED:SSL,PEER:SASL_SSL,CONTROLLER:SASL_PLAINTEXT",
                "listener.name.controller.sasl.enabled.mechanisms": SCRAMS[0], "sasl.mechanism.controller.protocol": SCRAMS[0],
                "listener.name.peer.scram-sha-512.sasl.jaas.config": None, "listener.name.client.plain.sasl.jaas.config": None,
                "super.users": "User:admin;User:shared"}
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(f"KafkaServer {{\n{jaas(SCRAMS[0], username='shared', password='in-no-metadata')}\n}};\n"
                   f"client.KafkaServer {{\n{jaas('PLAIN', username='dummy', password='dummy-secret', user_admin=password_of('admin'))}\n}};")
        file.flush()
        os.environ["KAFKA_OPTS"] = f"-Xmx1g -Djava.security.auth.login.config={file.name}"
        try:
            with SecuredCluster(3, settings) as cluster:
                with cluster.conn("admin") as c:
                    wire.create_topic(c, "t", rf=3)
                with cluster.conn(None) as c:
                    assert log_in(c, "PLAIN", plain("dummy"))[0] == FAILED
                cluster.kill_all()
                cluster.start(1, 2, 3)
                assert "topic \"t\"" in kcat(cluster.librdkafka())
        finally:
            del os.environ["KAFKA_OPTS"]


def unsigned_tokens_are_for_those_who_ask():
    cluster = SecuredCluster(1, {**OPEN, "sasl.oauthbearer.jwks.endpoint.url": None})
    try:
        file = write_properties(f"{cluster.dir}/refused.properties", cluster.node_settings(1))
        refused = run([WEIR, "server", file, "--auto-format", "--set", f"log.dirs={cluster.dir}/refused"], check=False)
        assert refused.returncode == 1 and "needs sasl.oauthbearer.jwks.endpoint.url" in refused.stdout, refused.stdout
    finally:
        cluster.close()
    unsecured = SECURITY + "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
    with SecuredCluster(1, {**OPEN, "sasl.oauthbearer.jwks.endpoint.url": None, HANDLER: unsecured}) as cluster:
        assert "ANYBODY can log in" in cluster.log_of(1)
        common = {"security.protocol": "SASL_SSL", "ssl.ca.location": cluster.ca.pem, "sasl.mechanism": "OAUTHBEARER"}
        assert "1 brokers" in kcat({**common, "bootstrap.servers": cluster.bootstrap, "enable.sasl.oauthbearer.unsecure.jwt": "true",
                                    "sasl.oauthbearer.config": "principal=carol"})
        file = write_properties(f"{cluster.dir}/client.properties", {**common, "sasl.jaas.config": jaas("OAUTHBEARER", unsecuredLoginStringClaim_sub="carol")})
        run([WEIR, "topic", "ls", "-b", cluster.bootstrap, "--command-config", file])


def a_real_issuer_serves_nodes_and_commands():
    """Its tokens for client credentials have no subject, so the scope names the user."""
    cluster = SecuredCluster(2)
    port = cluster.base + 15
    url = f"http://127.0.0.1:{port}"
    issuer = subprocess.Popen([MOCK_ISSUER, "-a", "127.0.0.1", "-p", str(port)], stdout=subprocess.DEVNULL)
    try:
        wait_for("the issuer", 60, lambda: port_open(port))
        with urllib.request.urlopen(f"{url}/.well-known/openid-configuration") as reply:
            name = json.load(reply)["issuer"]
        cluster.settings |= {
            "sasl.oauthbearer.jwks.endpoint.url": f"{url}/jwks", "sasl.oauthbearer.expected.issuer": name, "sasl.oauthbearer.expected.audience": None,
            "sasl.oauthbearer.sub.claim.name": "scope", "sasl.oauthbearer.token.endpoint.url": f"{url}/token",
            "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "listener.name.peer.sasl.enabled.mechanisms": "OAUTHBEARER",
            "listener.name.peer.oauthbearer.sasl.jaas.config": jaas("OAUTHBEARER", clientId="id", clientSecret="secret", scope="node")}
        with cluster:
            def weir(user, *words, **options):
                settings = {**cluster.properties(user, "OAUTHBEARER"), "sasl.oauthbearer.token.endpoint.url": f"{url}/token", "sasl.oauthbearer.scope": user}
                file = write_properties(f"{cluster.dir}/{user}.properties", settings)
                return run([WEIR, *words, "-b", cluster.bootstrap, "--command-config", file], **options)
            weir("admin", "topic", "create", "t")
            weir("admin", "produce", "t", input="replicated\n")
            assert weir("carol", "topic", "create", "u", check=False).returncode != 0
    finally:
        issuer.kill()
        issuer.wait()


if __name__ == "__main__":
    if "issuer" in sys.argv:
        main([a_real_issuer_serves_nodes_and_commands])
    main([clients_need_the_right_password_or_token, nothing_is_served_out_of_turn, sessions_end, a_deleted_user_is_disconnected,
          a_request_that_the_node_kept_waiting_is_served,
          without_an_authorizer_a_user_still_cannot_take_another_name, nodes_form_a_quorum_with_scram_from_a_jaas_file,
          unsigned_tokens_are_for_those_who_ask])
