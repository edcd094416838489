"""The files *.openapi.yaml against the source, a validator of OpenAPI, and a real node. A new route needs an operation there."""
import glob
import json
import re
import sys
import urllib.error
import urllib.parse
import urllib.request

from http_page import FOLDERS, description, operations, resolved
from markdown import ROOT

sys.path.insert(0, str(ROOT / "tests/e2e"))
import harness  # noqa: E402

sys.path[:0] = glob.glob(harness.CACHE + "/venv-openapi/lib/*/site-packages")  # tools/setup makes it
import jsonschema  # noqa: E402
import openapi_spec_validator  # noqa: E402

API = description()
TOKEN = {"Authorization": "Bearer for-the-test"}
JOB = """CREATE TABLE a (n INT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json');
CREATE TABLE b WITH ('topic' = 'copies') LIKE a; INSERT INTO b SELECT n FROM a;"""
WINDOWED = """CREATE TABLE a (ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', n INT, WATERMARK FOR ts AS ts)
  WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json');
CREATE TABLE b (window_start TIMESTAMP(3), window_end TIMESTAMP(3), n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'counts', 'format' = 'json');
INSERT INTO b SELECT window_start, window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '2' SECOND)) GROUP BY window_start, window_end;"""
DETECTOR = {"groups": [{"name": "g", "rules": [{"alert": "Odd", "expr": "queue", "ewma": {"over": "1h", "limit": 4}}]}]}


def source(*names):
    return "".join((ROOT / name).read_text(encoding="utf-8") for name in names)


def general(route):
    return re.sub(r"/([A-Z_]+|\{\w+\})(?=/|$)", "/X", route)


def description_is_valid():
    """The fragments make an OpenAPI 3.1 document in which each operation has what the manual needs."""
    openapi_spec_validator.OpenAPIV31SpecValidator(API).validate()
    for method, path, operation in operations(API):
        assert operation["x-access"] in ("open", "read", "write") and operation["x-acl"] and operation["operationId"], f"{method} {path}"
        assert "default" in operation["responses"] and len(operation["responses"]) > 1, f"{method} {path}"


def source_is_described():
    """Every path that the routing code names begins a described one."""
    clients = (ROOT / "tools/cli", ROOT / "tools/admin")
    code = [path for folder in (*FOLDERS, "web/live") for path in (ROOT / folder).rglob("*.cc") if not any(map(path.is_relative_to, clients))]
    routing = source("web/http/routes.cc", "web/http/login_route.h", "processor/monitor/promql/api.h", "processor/monitor/alerting/routes/alert_api.cc",
                     "processor/monitor/alerting/routes/rule_tests.cc", "broker/services/registry/decision.cc",
                     *(path for path in code if re.search(r"RouteTable&|service::Route ", source(path))))
    named = set(re.findall(r'"(/(?:v1|api|-)/[\w./-]*?)(?:/?\*)?"', routing)) | {"/healthz", "/readyz", "/metrics"}
    named |= {"/api/v1/" + name for name in re.findall(r'path == "(\w[\w/]+)"', source("processor/monitor/promql/api.cc"))}
    named |= set(re.findall(r'"((?:GET|POST|DELETE) /[\w/]+)"', source("processor/monitor/alerting/routes/alert_api.cc")))
    named |= {" ".join(pair) for pair in re.findall(r'"(GET|POST|PUT|DELETE)", "(/[\w./-]+)"', routing)}
    assert len(named) > 60, f"only {len(named)} paths were found: has the routing code moved?"
    listed = [general(text) for method, path, _ in operations(API) for text in (path, f"{method} {path}")]
    missing = sorted(name for name in named if not any((text + "/").startswith(general(name).rstrip("/") + "/") for text in listed))
    assert not missing, f"describe in a file *.openapi.yaml beside the route: {missing}"


def call(cluster, method, target, body=None, headers=TOKEN):
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request(cluster.http(1) + target, data, {"Content-Type": "application/json", **headers}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.status, reply.read().decode(errors="replace")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def prepare(cluster):
    """Creates what the examples name. Returns how to find the ids that a node draws, by the path's beginning and the parameter."""
    def found(path, field):
        return lambda: harness.wait_for(f"{field} in {path}", 30, lambda: re.search(f'"{field}":"([^"]+)"', call(cluster, "GET", path)[1]))[1]

    def made(path, body):
        return json.loads(harness.wait_for(path, 30, lambda: (reply := call(cluster, "POST", path, body))[0] == 200 and reply[1]))

    def silence():
        return made("/v1/alerts/silences", {"matchers": 'alertname="Slow"', "ends_ms": 4102444800000})["id"]

    for words in (["topic", "create", "orders", "-c", "weir.entities=partial"],  # the examples append events to it, and empty it
                  ["sql", "--name", "copy", "-e", JOB], ["sql", "--name", "service_metrics", "-e", WINDOWED],
                  ["group", "seek", "readers", "--topic", "orders", "--to-earliest", "--yes"]):
        harness.run([harness.WEIR, *words, "-b", cluster.bootstrap])
    made("/v1/alerts/rules?file=first", DETECTOR)
    made("/subjects/orders-value/versions", {"schema": '"int"'})
    made("/api/v2/alerts", [{"labels": {"alertname": "Raised"}}])
    for path in ("/v1/groups/readers", "/v1/jobs/copy", "/v1/topics/orders"):
        harness.wait_for(path, 30, lambda path=path: call(cluster, "GET", path)[0] == 200)
    return {("/v1/alerts/bands", "rule"): found("/api/v1/rules", "id"), ("/v1/alerts", "fingerprint"): found("/v1/alerts", "fingerprint"),
            ("/v1/alerts/silences", "id"): silence, ("/api/v2/silence", "id"): silence, ("/v1/peer", "cluster"): found("/v1/cluster", "cluster_id")}


def example_of(path, operation, drawn):
    """The target, the body and its type."""
    target, query = path, {}
    for p in operation["parameters"]:
        draw = next((draw for (begin, name), draw in drawn.items() if path.startswith(begin) and name == p["name"]), None)
        value = draw() if draw else p.get("example")
        assert value is not None or not p.get("required"), f"{path}: {p['name']} needs an example"
        value = json.dumps(value) if isinstance(value, bool) else value
        if p["in"] == "path":
            target = target.replace("{" + p["name"] + "}", urllib.parse.quote(str(value), safe=""))
        elif value is not None:
            query[p["name"]] = value
    target += "?" + urllib.parse.urlencode(query, doseq=True) if query else ""
    for kind, content in resolved(API, operation.get("requestBody", {})).get("content", {}).items():
        if "example" in content:
            body = content["example"]
            check(content, body)
            text = json.dumps(body) if kind.endswith("/json") else body if isinstance(body, str) else urllib.parse.urlencode(body, doseq=True)
            return target, text.encode(), {"Content-Type": kind}
    return target, b"{}" if "requestBody" in operation else None, {}


def check(content, value):
    jsonschema.Draft202012Validator({**content.get("schema", {}), "components": API["components"]}).validate(value)


def try_example(cluster, method, path, operation, drawn):
    target, body, kind = example_of(path, operation, drawn)
    access = operation["x-access"]
    other_host = call(cluster, method, target, body, {**TOKEN, **kind, "Host": "other.example"})[0]
    assert (other_host == 403) == (access != "open"), f"is described as {access}, and gives {other_host} for another Host"
    status, text = call(cluster, method, target, body, kind)
    assert ("Bearer TOKEN" in text and status == 403) == (access == "write"), f"is described as {access}, and gives {status} without the token"
    if access == "write":
        status, text = call(cluster, method, target, body, {**TOKEN, **kind})
    if "x-example-status" in operation:  # the example cannot succeed on this node
        assert status == operation["x-example-status"] and "no such write" not in text and "no such resource" not in text, f"{status} {text}"
    else:
        assert status < 300 and str(status) in operation["responses"], f"{status} {text}"
    response = resolved(API, operation["responses"].get(str(status), operation["responses"]["default"]))
    if content := response.get("content", {}).get("application/json"):
        check(content, json.loads(text))


def order(described):
    """Deletions come last, so that the others find what they name."""
    return described[0] == "DELETE"


def node_serves_the_description():
    """Every example succeeds with a response of its schema. Exactly the writes need the token, and all but the open routes check the Host."""
    with harness.Cluster(1, settings={"weir.http.token": "for-the-test"}) as cluster:
        assert json.loads(call(cluster, "GET", "/v1/openapi.json")[1]) == API, "the node serves another document: build it again"
        drawn = prepare(cluster)
        wrong = []
        for method, path, operation in sorted(operations(API), key=order):
            try:
                try_example(cluster, method, path, operation, drawn)
            except (AssertionError, jsonschema.ValidationError) as error:
                wrong.append(f"{method} {path}: {str(error)[:400]}")
        assert not wrong, "\n".join(wrong)

        # The node names the writes that it takes when it is sent an unknown one.
        taken = {general(route) for route in re.findall(r"(?:POST|PUT|DELETE) /[\w/-]+", call(cluster, "POST", "/v1/unknown")[1])}
        listed = {general(f"{method} {path}") for method, path, _ in operations(API)}
        assert taken and taken <= listed, f"describe in a file *.openapi.yaml beside the route: {taken - listed}"


def nodes_report_a_url_for_browsers():
    """weir.http.advertised.url overrides the address of the listener, and is accepted as Host."""
    for settings, wanted in (({}, r"http://127\.0\.0\.1:\d+"), ({"weir.http.advertised.url": "https://weir.example/"}, r"https://weir\.example")):
        with harness.Cluster(1, settings=settings) as cluster:
            assert re.fullmatch(wanted, json.loads(call(cluster, "GET", "/v1/nodes/1")[1])["http"])
            assert call(cluster, "GET", "/v1/nodes", headers={"Host": "weir.example"})[0] == (200 if settings else 403)


if __name__ == "__main__":
    harness.main([description_is_valid, source_is_described, node_serves_the_description, nodes_report_a_url_for_browsers])
