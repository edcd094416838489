"""docs/http.md against the source and a real node. A new route needs a row on that page and, if it takes input, one in INPUTS."""
import json
import re
import sys
import time
import urllib.error
import urllib.request

from markdown import ROOT

sys.path.insert(0, str(ROOT / "tests/e2e"))
import harness  # noqa: E402

ROUTES = re.findall(r"^\| `(\w+) (/\S*)` \| (\w+) \|", (ROOT / "docs/http.md").read_text(encoding="utf-8"), re.MULTILINE)
TOKEN = {"Authorization": "Bearer for-the-test"}
JOB = """CREATE TABLE a (n INT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json');
CREATE TABLE b WITH ('topic' = 'copies') LIKE a; INSERT INTO b SELECT n FROM a;"""
RULES = {"groups": [{"name": "g", "rules": [{"alert": "Odd", "expr": "queue", "ewma": {"over": "1h", "limit": 4}}]}]}
# The query and the body with which a route succeeds.
INPUTS = {
    "POST /v1/jobs": ("", {"name": "second", "sql": JOB}),
    "POST /v1/metrics": ("", {"name": "queue", "value": 1}),
    "GET /v1/query": ("query=1", None),
    "GET /api/v1/query": ("query=1", None),
    "GET /api/v1/query_range": ("query=1&start=0&end=60&step=10", None),
    "GET /api/v1/series": ("match[]=queue", None),
    "GET /api/v1/format_query": ("query=1", None),
    "POST /v1/alerts/rules": ("file=second", {"groups": []}),
    "DELETE /v1/alerts/rules": ("file=second", None),
    "POST /v1/alerts/test/SECONDS": ("", RULES),
    "POST /v1/alerts/silences": ("", {"matchers": 'alertname="Slow"', "ends_ms": int(time.time() + 3600) * 1000}),
    "POST /v1/alerts/acknowledge/FINGERPRINT": ("", {"by": "test"}),
    "POST /api/v2/alerts": ("", [{"labels": {"alertname": "Raised"}}]),
    "POST /api/v2/silences": ("", {"matchers": [{"name": "alertname", "value": "Slow"}], "endsAt": "2100-01-01T00:00:00Z"}),
    "POST /v1/events/TOPIC/KEY": ("", {"events": [{"type": "Placed", "data": {"n": 1}}]}),
    "POST /v1/events/TOPIC/KEY/snapshot": ("", {"version": 0, "data": {}}),
}
# These need another protocol than plain JSON, and say so. dashboard_test.py and metrics_test.py speak it.
OTHER_PROTOCOL = {"GET /v1/live": 426, "POST /api/v1/write": 415}


def source(*names):
    return "".join((ROOT / name).read_text(encoding="utf-8") for name in names)


def page_lists_the_source():
    """Every path that the routing code names begins a route of the page."""
    code = [path for folder in ("web/http", "broker/events", "processor/host", "processor/monitor") for path in (ROOT / folder).rglob("*.cc")]
    routing = source("web/http/routes.cc", "processor/monitor/promql/api.h", "processor/monitor/host/alert_api.cc",
                     "processor/monitor/host/rule_tests.cc", *(path for path in code if "::add_routes(" in source(path)))
    named = set(re.findall(r'"(/[a-z-][a-z0-9_/-]+)[\w/*]*"', routing))
    named |= {"/v1/" + name for name in re.findall(r'what == "(\w+)"', source("web/http/routes.cc"))}
    named |= {"/api/v1/" + name for name in re.findall(r'path == "(\w[\w/]+)"', source("processor/monitor/promql/api.cc"))}
    named |= set(re.findall(r'"((?:GET|POST|DELETE) /[\w/]+)"', source("processor/monitor/host/alert_api.cc")))
    named.discard("/topics/")  # the `source` of an event
    assert len(named) > 40, f"only {len(named)} paths were found: has the routing code moved?"
    listed = [text for method, path, _ in ROUTES for text in (path, f"{method} {path}")]
    missing = sorted(name for name in named if not any((text + "/").startswith(name.rstrip("/") + "/") for text in listed))
    assert not missing, f"add to docs/http.md: {missing}"


def call(cluster, method, target, body=None, headers=TOKEN):
    request = urllib.request.Request(cluster.http(1) + target, None if body is None else json.dumps(body).encode(),
                                     {"Content-Type": "application/json", **headers}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30) as reply:
            return reply.status, reply.read().decode(errors="replace")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def prepare(cluster):
    """Creates one of everything, and returns what the capitals in the paths stand for."""
    def first(path, field):
        return harness.wait_for(f"{field} in {path}", 30, lambda: re.search(f'"{field}":"([^"]+)"', call(cluster, "GET", path)[1]))[1]

    def post(route, target, body=None):
        harness.wait_for(route, 30, lambda: call(cluster, "POST", target, body or INPUTS[route][1])[0] == 200)

    for words in (["topic", "create", "orders"], ["sql", "--name", "copy", "-e", JOB],
                  ["group", "seek", "readers", "--topic", "orders", "--to-earliest", "--yes"]):
        harness.run([harness.WEIR, *words, "-b", cluster.bootstrap])
    post("POST /v1/alerts/rules", "/v1/alerts/rules?file=first", RULES)
    post("POST /v1/alerts/silences", "/v1/alerts/silences")
    post("POST /api/v2/alerts", "/api/v2/alerts")
    for path in ("/v1/groups/readers", "/v1/jobs/copy", "/v1/topics/orders"):
        harness.wait_for(path, 30, lambda path=path: call(cluster, "GET", path)[0] == 200)
    return {"nodes/ID": "nodes/1", "TOPIC": "orders", "GROUP": "readers", "JOB": "copy", "SAVEPOINT": "kept", "LABEL": "node", "SECONDS": "60", "KEY": "42",
            "RULE": first("/api/v1/rules", "id"), "FINGERPRINT": first("/v1/alerts", "fingerprint"),
            "ID": first("/v1/alerts/silences", "id")}


def node_serves_the_page():
    """Every route succeeds. Exactly the writes need the token, and all but the open ones check the Host."""
    with harness.Cluster(1, settings={"weir.http.token": "for-the-test"}) as cluster:
        values = prepare(cluster)
        for method, path, access in ROUTES:
            route = f"{method} {path}"
            query, body = INPUTS.get(route, ("", None))
            target = re.sub("|".join(values), lambda word: urllib.request.quote(values[word[0]]), path) + "?" + query
            without_token = call(cluster, method, target, body, {})[0]
            assert (without_token == 403) == (access == "write"), f"{route} is listed as {access}, and gives {without_token} without the token"
            other_host = call(cluster, method, target, body, {**TOKEN, "Host": "other.example"})[0]
            assert (other_host == 403) == (access != "open"), f"{route} is listed as {access}, and gives {other_host} for another Host"
            status, text = call(cluster, method, target, body)
            assert status in (OTHER_PROTOCOL.get(route, 200), 201), f"{route}: {status} {text}"

        # The node names the commands that it takes when it is sent an unknown one.
        taken = re.findall(r"(?:POST|DELETE) /v1/[\w/]+", call(cluster, "POST", "/v1/unknown")[1])
        listed = {re.sub("JOB", "NAME", f"{method} {path}") for method, path, _ in ROUTES}
        assert taken and set(taken) <= listed, f"add to docs/http.md: {set(taken) - listed}"


if __name__ == "__main__":
    harness.main([page_lists_the_source, node_serves_the_page])
