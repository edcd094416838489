"""Every described operation against a secured node: it needs a login and its ACL, and tells a user without rights nothing.

http_test.py checks that all routes of the source are described."""
import base64
import contextlib
import http.client
import json
import re
import socket
import ssl
import urllib.parse

from http_page import operations
from http_test import API, WINDOWED, example_of, harness

# isort: split
import websocket
from secured import Authority, SecuredCluster, password_of

SECRET = "payroll"  # begins the name of each topic, group and job, and is in each record
EXAMPLE_NAMES = r"orders|readers|copy|copies|counts|service_metrics"
CHANNELS = ("cluster", "health", "replication", "topics", "groups", "jobs", "series")
RESOURCES = {"the topic": "Topic", "the topic of metrics": "Topic metrics", "the topic logs": "Topic logs",
             "the group": "Group", "the cluster": "Cluster kafka-cluster"}


def basic(user, password=None):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password or password_of(user)}".encode()).decode()}


def call(cluster, target, headers=None, method="GET", body=None, tls=None):
    address = urllib.parse.urlsplit(cluster.http(1)).netloc
    with contextlib.closing(http.client.HTTPSConnection(address, timeout=60, context=tls or cluster.tls())) as connection:
        connection.request(method, target, body, {"Content-Type": "application/json", **(headers or {})})
        reply = connection.getresponse()
        return reply.status, reply.read().decode(errors="replace"), reply.headers


def open_live(cluster, headers):
    return websocket.create_connection(cluster.http(1).replace("http", "ws", 1) + "/v1/live", header=headers, sslopt={"ca_certs": cluster.ca.pem}, timeout=60)


def snapshots(cluster, headers):
    """The first message of each channel."""
    live, got = open_live(cluster, headers), {}
    for number, channel in enumerate(CHANNELS):
        live.send(json.dumps({"op": "sub", "id": number, "channel": channel}))
    while len(got) < len(CHANNELS):
        text = live.recv()
        if (message := json.loads(text))["op"] == "snapshot":
            got[message["channel"]] = text
    live.close()
    return got


def weir(cluster, *words, **more):
    return harness.run([harness.WEIR, *words, "-b", cluster.bootstrap, "--command-config", cluster.command_config()], **more)


def fill(cluster):
    """A topic, a group, a job with results and one that is paused. The admin then gets the secret from each kind of view."""
    script = WINDOWED.replace("'orders'", f"'{SECRET}'").replace("'counts'", f"'{SECRET}-counts'")
    weir(cluster, "topic", "create", SECRET, "-p", 1)
    records = [{"value": json.dumps({"n": n, "of": SECRET}), "timestamp": 1_700_000_000_000 + 5000 * n} for n in range(3)]
    status, text, _ = call(cluster, f"/v1/topics/{SECRET}/records", basic("admin"), "POST", json.dumps({"records": records}).encode())
    assert status == 200, text
    schema = json.dumps({"schema": json.dumps({"type": "fixed", "name": SECRET, "size": 1})}).encode()
    assert call(cluster, f"/subjects/{SECRET}-value/versions", basic("admin"), "POST", schema)[0] == 200
    weir(cluster, "group", "seek", SECRET, "--topic", SECRET, "--to-earliest", "--yes")
    weir(cluster, "sql", "--name", SECRET, "-e", script)
    weir(cluster, "sql", "--name", f"{SECRET}-paused", "-e", script.replace("-counts", "-other"))
    weir(cluster, "job", "pause", f"{SECRET}-paused")
    for path in ("/v1/cluster", "/v1/topics", "/v1/partitions", "/v1/groups", "/v1/jobs", "/v1/series", "/v1/health", "/v1/history", "/metrics",
                 "/api/v1/label/topic/values"):
        harness.wait_for(f"the secret in {path}", 60, lambda path=path: SECRET in call(cluster, path, basic("admin"))[1], 0.3)
    assert all(SECRET in text for text in snapshots(cluster, basic("admin")).values())


def examples(name):
    """Each operation with its example, in which `name` stands for every topic, group and job."""
    drawn = {("/", parameter): lambda: name for parameter in ("topic", "group", "job")}
    for method, path, operation in operations(API):
        target, body, kind = example_of(path, operation, drawn)
        if path == "/api/v1/write":  # it has no example, and takes only this type
            kind = {"Content-Type": "application/x-protobuf"}
        yield method, path, operation, re.sub(EXAMPLE_NAMES, name, target), body and re.sub(EXAMPLE_NAMES.encode(), name.encode(), body), kind


def nothing_is_served_before_a_login(cluster):
    open_routes = set()
    for method, path, operation, target, body, kind in examples("any"):
        if operation["x-acl"] == "no login":
            open_routes.add(path)
            assert SECRET not in call(cluster, target, kind, method, body)[1], f"{method} {path}"
        # Also the methods that the path does not have.
        for other in {"GET", "HEAD", "POST", "DELETE", "PUT"} if operation["x-acl"] != "no login" else ():
            status, text, headers = call(cluster, target, kind, other, body if other == method else None)
            assert status == 401 and "Basic" in headers["WWW-Authenticate"] and "/v1/" not in text, f"{other} {path}: {status} {text}"
    assert open_routes == {"/", "/healthz", "/readyz", "/v1/login"}, open_routes
    assert call(cluster, "/v1/unknown", method="POST")[0] == 401
    try:
        open_live(cluster, {})
    except websocket.WebSocketBadStatusException as refusal:
        assert refusal.status_code == 401
    else:
        raise AssertionError("the WebSocket opens without a login")


def check_acl(acl, status, text):
    if " on " not in acl:
        assert status != 403 or acl == "filtered", f"is described as needing no ACL: {text}"
        return
    operation, resource = acl.split(" on ")
    assert status == 403, f"is described as needing {acl}, and gives {status} {text}"
    # What acts as a Kafka client gets the broker's refusal, which does not name the ACL.
    if " lacks " in text:
        assert f"lacks {operation} on {RESOURCES.get(resource, 'Cluster ' + resource)}" in text, f"is described as needing {acl}: {text}"


def a_user_without_rights_learns_no_name(cluster):
    """The responses for what exists are those for what does not, and none has a name that the request did not."""
    bob, wrong = basic("bob"), []
    for hidden, missing in zip(examples(SECRET), examples("missing"), strict=True):
        method, path, operation = hidden[:3]
        try:
            (status, text), other = (call(cluster, target, {**bob, **kind}, method, body)[:2] for *_, target, body, kind in (hidden, missing))
            assert SECRET not in other[1], other[1]
            assert status == other[0] and (status < 400 or text.replace(SECRET, "missing") == other[1]), f"{status} {text} differs from {other}"
            assert SECRET not in text or status >= 400 or path.startswith("/v1/sql/"), text  # those return the script
            if operation["x-acl"] != "no login":
                check_acl(operation["x-acl"], status, text)
        except AssertionError as error:
            wrong.append(f"{method} {path}: {str(error)[:400]}")
    assert not wrong, "\n".join(wrong)
    for target in ("/api/v1/label/topic/values", "/api/v1/label/group/values", "/api/v1/label/job/values",
                   "/api/v1/series?" + urllib.parse.urlencode({"match[]": '{__name__=~".+"}'})):
        status, text, _ = call(cluster, target, bob)
        assert status == 200 and SECRET not in text, f"{target}: {text}"
    for channel, text in snapshots(cluster, bob).items():
        assert SECRET not in text and "__weir" not in text, f"{channel}: {text}"
    for command in (["health", "--json"], ["history"]):
        said = harness.run([harness.WEIR, *command, "-b", cluster.bootstrap, "--command-config", cluster.command_config("bob")]).stdout
        assert SECRET not in said, said


def describing_shows_names_and_reading_shows_rows(cluster):
    alice = basic("alice")
    cluster.allow("alice", "topic", SECRET, "describe", prefixed=True)
    cluster.allow("alice", "cluster", "weir:jobs", "describe")
    seen = snapshots(cluster, alice)
    assert [channel for channel in CHANNELS if SECRET not in seen[channel]] == ["groups", "series"], seen
    assert "/resume" not in call(cluster, "/v1/health", alice)[1] and "/resume" in call(cluster, "/v1/health", basic("admin"))[1]
    assert f"job {SECRET} was created" in call(cluster, "/v1/history", alice)[1]
    assert f'job="{SECRET}"' in (metrics := call(cluster, "/metrics", alice)[1]) and "group=" not in metrics and "__weir" not in metrics
    assert json.loads(call(cluster, "/v1/series", alice)[1])["rows"] == []
    assert json.loads(call(cluster, "/v1/dashboard", alice)[1])["current_metrics"] == {}
    cluster.allow("alice", "topic", f"{SECRET}-counts", "read")
    assert json.loads(call(cluster, "/v1/series", alice)[1])["rows"]
    assert json.loads(snapshots(cluster, alice)["series"])["rows"]


def every_route():
    """Each operation is refused without a login and without its ACL, and the views show only what the user may see."""
    with SecuredCluster(1) as cluster:
        fill(cluster)
        nothing_is_served_before_a_login(cluster)
        a_user_without_rights_learns_no_name(cluster)
        describing_shows_names_and_reading_shows_rows(cluster)


def user_of(cluster, headers=None, tls=None):
    state = json.loads(call(cluster, "/v1/login", headers, tls=tls)[1])
    return state["user"] if state["logged_in"] else False


def every_login():
    """Passwords, tokens, certificates and sessions over HTTPS; a session ends with its user."""
    with SecuredCluster(1, settings={"weir.http.token": "for-the-test"}) as cluster:
        assert json.loads(call(cluster, "/v1/nodes/1", basic("bob"))[1])["http"] == cluster.http(1)
        assert user_of(cluster, basic("alice")) == "alice" and user_of(cluster, basic("alice", "guess-1")) is False
        assert user_of(cluster, {"Authorization": "Bearer " + cluster.issuer.token("dora")}) == "dora"
        assert user_of(cluster, {"Authorization": "Bearer " + cluster.issuer.token("dora", exp=1)}) is False
        assert user_of(cluster, {"Authorization": "Bearer for-the-test"}) is None
        assert user_of(cluster, tls=cluster.tls("carol")) == "carol"
        foreign = cluster.tls()
        foreign.load_cert_chain(Authority(cluster.dir, "other-ca").issue("admin-of-other", "/O=tests/CN=admin").pem)
        try:
            assert user_of(cluster, tls=foreign) is False
        except (ssl.SSLError, ConnectionError):
            pass  # the handshake has failed

        address = urllib.parse.urlsplit(cluster.http(1))
        with socket.create_connection((address.hostname, address.port), timeout=60) as stalled, \
                socket.create_connection((address.hostname, address.port), timeout=60) as plain:
            stalled.sendall(b"\x16\x03\x01")
            plain.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert re.match(rb"HTTP/1.1 400 .*https://", plain.makefile("rb").read(), re.S)
            # More than fits into a TLS record, in both directions.
            status, text, _ = call(cluster, "/v1/sql/flink", basic("admin"), "POST", json.dumps({"sql": WINDOWED + " " * 200_000, "bootstrap": "a:1"}).encode())
            assert status == 200, text
            assert json.loads(call(cluster, "/v1/openapi.json", basic("bob"))[1])["paths"].keys() == API["paths"].keys()

        weir(cluster, "user", "add", "erin", "--password-stdin", input="erin-secret")
        form = json.dumps({"user": "erin", "password": "erin-secret"}).encode()
        cookie = harness.wait_for("the login", 30, lambda: call(cluster, "/v1/login", method="POST", body=form)[2]["Set-Cookie"])
        assert cookie.endswith("HttpOnly; SameSite=Strict; Secure"), cookie
        session = {"Cookie": cookie.split(";")[0]}
        live = open_live(cluster, session)
        assert user_of(cluster, session) == "erin" and "hello" in live.recv()
        weir(cluster, "user", "rm", "erin", "--yes")
        try:
            assert not live.recv()
        except (websocket.WebSocketConnectionClosedException, ssl.SSLError, ConnectionError):
            pass
        assert call(cluster, "/v1/topics", session)[0] == 401

        audit = harness.wait_for("the failed logins", 30, lambda: "User:CN=admin" in (text := call(cluster, "/v1/audit", basic("admin"))[1]) and text, 0.3)
        assert "User:alice" in audit, audit
        for secret in ("guess-1", "erin-secret", "for-the-test", session["Cookie"].split("=")[1]):
            assert secret not in audit + cluster.log_of(1), secret


if __name__ == "__main__":
    harness.main([every_route, every_login])
