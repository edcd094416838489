"""Users among each other on one node: shares of its limits, guessed passwords, and what it says about logins that cannot work."""
import json
import os
import sys

import wire
from harness import HERE, WEIR, main, run, wait_for
from logins_test import FAILED, log_in, plain
from secured import CERTIFICATE, SecuredCluster, jaas

sys.path.insert(0, os.path.join(HERE, "../docs"))
from http_rights_test import basic, call, weir  # noqa: E402

TOKEN = {"Authorization": "Bearer token-of-the-test"}


def get(cluster, path):
    return json.loads(call(cluster, path, TOKEN)[1])


def problem(cluster, kind):
    return "".join(p["message"] for p in get(cluster, "/v1/health")["problems"] if p["kind"] == kind)


def refusals_leave_room_in_the_audit_log(cluster):
    cluster.allow("alice", "topic", "hers", "create")
    for _ in range(60):
        assert call(cluster, "/v1/topics", basic("alice"), "POST", '{"name":"forbidden"}')[0] == 403
    assert call(cluster, "/v1/topics", basic("alice"), "POST", '{"name":"hers"}')[0] == 201
    hers = [(a["method"], a["path"], a["status"]) for a in get(cluster, "/v1/audit")["actions"] if a["who"] == "User:alice"]
    assert 10 <= hers.count(("POST", "/v1/topics", 403)) <= 30, hers
    assert hers.count(("POST", "/v1/topics", 201)) == hers.count(("LOGIN", "HTTP", 200)) == 1, hers


def a_full_wall_has_a_share_for_the_next_user(cluster):
    def add(user):
        return call(cluster, "/v1/panels", basic(user), "POST", '{"query":"1"}')[0]
    cluster.allow("bob", "cluster", "weir:panels", "alter")
    wait_for("a full wall", 120, lambda: add("bob") == 429, 0)
    assert [add("admin") for _ in range(7)] == [200] * 6 + [429] and add("bob") == 429


def a_share_session_makes_room_for_the_next_user(cluster):
    def opens(c, member):
        request = wire.W(True).tags().str("g").str(member).i32(0).i32(0).i32(0).i32(1).i32(1).i32(1).array([], None).array([], None).tags()
        reply = c.call(78, 1, request.done())  # ShareFetch
        _tags, _throttle, error = reply.i8(), reply.i32(), reply.i16()
        return error == 0
    cluster.allow("bob", "group", "g", "read")
    with cluster.conn("bob") as bob, cluster.conn("admin") as admin:
        assert [opens(bob, f"b{i}") for i in range(3)] == [True, True, False]
        assert [opens(admin, f"a{i}") for i in range(2)] == [True, False] and not opens(bob, "b3")


def guessing_slows_down(cluster):
    def guess():
        assert call(cluster, "/v1/login", method="POST", body='{"user":"bob","password":"guess"}')[0] == 401
        with cluster.conn(None) as c:
            assert log_in(c, "PLAIN", plain("bob", "guess"))[0] == FAILED
        return problem(cluster, "login_guessing")
    assert "127.0.0.1" in wait_for("slower logins", 120, guess, 0)
    assert call(cluster, "/v1/topics", basic("bob"))[0] == 200
    assert "weak" in weir(cluster, "user", "add", "carol", input="a\n").stdout
    assert "weak" not in weir(cluster, "user", "passwd", "carol", input="three blue herons\n").stdout


def refusals_are_listed_by_client(cluster):
    def errors():
        return {(c["user"], e["api"], e["error"]) for c in json.loads(weir(cluster, "client", "ls", "--json").stdout)["clients"] for e in c["errors"]}
    with cluster.conn(None) as c:
        assert log_in(c, "PLAIN", plain("a-password", "bob"))[0] == FAILED
    assert ("ANONYMOUS", "Connect", "LOGIN_FAILED") in errors() and "a-password" not in str(errors())
    wait_for("the refusals", 30, lambda: errors() >= {("alice", "POST /v1/topics", "403"), ("bob", "Connect", "LOGIN_FAILED")})
    assert "SHARE_SESSION_LIMIT_REACHED" in weir(cluster, "client", "ls").stdout
    assert {c["user"] for c in json.loads(call(cluster, "/v1/clients", basic("alice"))[1])["clients"]} == {"alice"}


def users_share_a_node():
    settings = {"weir.http.token": "token-of-the-test", "connection.failed.authentication.delay.ms": 0, "group.share.max.share.sessions": 2,
                "group.share.max.size": 2}
    with SecuredCluster(1, settings) as cluster:
        refusals_leave_room_in_the_audit_log(cluster)
        a_full_wall_has_a_share_for_the_next_user(cluster)
        a_share_session_makes_room_for_the_next_user(cluster)
        assert "login_" not in json.dumps(get(cluster, "/v1/health"))
        guessing_slows_down(cluster)
        refusals_are_listed_by_client(cluster)


def a_node_says_which_logins_cannot_work():
    cluster = SecuredCluster(1, {
        "weir.http.token": "token-of-the-test", "allow.everyone.if.no.acl.found": "true", "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.client.sasl.enabled.mechanisms": "SCRAM-SHA-256", "listener.name.peer.sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
        "listener.name.peer.plain.sasl.jaas.config": jaas("PLAIN", username="node", password="mistyped", user_node="node-secret")}, users=())
    keys, cluster.issuer.jwks = cluster.issuer.jwks, {}
    with cluster:
        def as_node(*words):
            run([WEIR, *words, "-b", cluster.listener("CERTIFIED"), "--command-config", cluster.command_config("node", CERTIFICATE)])
        as_node("user", "rm", "admin", "node", "--yes")
        for kind, words in {"login_without_users": "the listener CLIENT has no user", "login_without_keys": "jwks.endpoint.url of the listener PEER",
                            "login_of_node_refused": "PLAIN login on the listener PEER fails (wrong password)", "login_grants_all": "weir:secrets"}.items():
            assert words in wait_for(kind, 60, lambda kind=kind: problem(cluster, kind)) and words in cluster.log_of(1)
        cluster.issuer.jwks = keys
        as_node("user", "add", "admin", "--generate")
        as_node("acl", "allow", "admin", "--cluster", "--operation", "All")
        for kind in "login_without_users", "login_without_keys", "login_grants_all":
            wait_for(f"the end of {kind}", 90, lambda kind=kind: not problem(cluster, kind))


if __name__ == "__main__":
    main([users_share_a_node, a_node_says_which_logins_cannot_work])
