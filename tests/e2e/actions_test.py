#!/usr/bin/env python3
"""docs/operate/security.md: a query that leaves the cluster is an action, and nobody's stored text runs with another user's rights."""
import json
import os
import re
import tempfile
import urllib.error
import urllib.parse
import urllib.request

from harness import WEIR, Cluster, get, main, run, wait_for
from outside_systems import Echo
from owners_test import OWN_RESOURCES, User, counting, rules, table
from secured import SecuredCluster

MARKER, TOKEN = "M4RKER", "for-the-test"
FRAMED = "\0\0\0\0\1\2x\n"  # a record whose schema has to be looked up


def in_registry(url, name="r", topic="framed"):
    return f"CREATE TABLE {name} (k STRING) WITH ('connector'='kafka','topic'='{topic}','format'='avro-confluent','avro-confluent.url'='{url}');"


def a_query_that_leaves_the_cluster_needs_the_token():
    with Echo(404) as outside, tempfile.TemporaryDirectory() as folder:
        os.environ.update(AWS_ENDPOINT_URL=outside.url, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="key")
        with open(f"{folder}/rows.csv", "w") as file:
            file.write(MARKER + "\n")
        in_files = "CREATE TABLE r (k STRING) WITH ('connector'='filesystem','format'='csv','path'='{}');".format
        in_database = f"CREATE TABLE r (k STRING) WITH ('connector'='jdbc','table-name'='t','url'='jdbc:postgresql://{outside.address}/d','password-file'='f');"
        with Cluster(1, settings={"weir.http.token": TOKEN, "weir.sinks.dirs": f"{folder},s3://lake"}) as cluster:
            def call(path, body=None, **headers):
                request = urllib.request.Request(cluster.http(1) + path, body and json.dumps(body).encode(), {"Content-Type": "application/json", **headers})
                try:
                    with urllib.request.urlopen(request, timeout=60) as reply:
                        return f"{reply.status} {reply.read().decode()}"
                except urllib.error.HTTPError as refusal:
                    return f"{refusal.code} {refusal.read().decode()}"

            def select(sql, **headers):
                return call("/v1/query?" + urllib.parse.urlencode({"sql": sql + "SELECT k FROM r"}), **headers)

            token = {"Authorization": f"Bearer {TOKEN}"}
            run([WEIR, "topic", "create", "framed", "-p", 1, "-b", cluster.bootstrap])
            run([WEIR, "produce", "framed", "-b", cluster.bootstrap], input=FRAMED)
            for sql in (in_registry(outside.url), in_files("s3://lake/a"), in_files(f"{folder}/rows.csv"), in_database):
                assert re.match("403 .*Bearer TOKEN", said := select(sql)), said
                assert (said := select(sql, Origin="http://other.example", **token)).startswith("403"), said
                assert "action_required" in (said := call("/v1/panels", {"query": sql + "SELECT k FROM r"}, **token)), said
                assert call("/v1/sql/explain", {"sql": sql + "SELECT k FROM r"}).startswith("200")
            assert not outside.paths and "/v1/query" not in get(cluster, 1, "/v1/audit")
            assert select("CREATE VIEW r AS SELECT 'a' AS k;").startswith("200")
            assert MARKER in select(in_files(f"{folder}/rows.csv"), **token)
            select(in_registry(outside.url.replace("//", "//me:s3cret@")), **token)
            assert outside.paths
            queries = [action["input"] for action in json.loads(get(cluster, 1, "/v1/audit"))["actions"] if action["path"] == "/v1/query"]
            assert len(queries) == 2 and f"{folder}/rows.csv" in queries[0] and f"`{outside.url}`" in queries[1] and "s3cret" not in queries[1], queries


def stored_text_has_only_the_rights_of_both():
    """Each place where one user's text is stored and another user triggers it. Ann may read `vault` while she stores hers, and then loses
    that right. The administrator, who keeps it, triggers them."""
    with Echo(404) as outside, SecuredCluster(1, users=("ann",)) as cluster:
        admin, ann = User(cluster, "admin"), User(cluster, "ann")
        cluster.allow("ann", "topic", "*", "all")
        for name in OWN_RESOURCES:
            cluster.allow("ann", "cluster", f"weir:{name}", "all")
        assert admin.weir("topic", "create", "vault", "framed", "-p", 1).startswith("0")
        assert admin.weir("produce", "vault", input="".join(json.dumps({"ts": ts, "k": MARKER}) + "\n" for ts in (1000, 5000))).startswith("0")
        assert admin.weir("produce", "framed", input=FRAMED).startswith("0")
        assert admin.call("POST", "/v1/metrics", {"name": "level", "labels": {"k": MARKER}, "value": 1}).startswith("20")
        script = in_registry(outside.url, "far") + counting("vault", "counts") + "CREATE VIEW v AS SELECT k FROM i;"
        for stored in (
                ann.call("POST", "/v1/jobs", {"name": "hers", "sql": script}),
                ann.call("POST", "/v1/jobs/hers/savepoints/saved"),
                ann.call("POST", "/v1/panels", {"id": "rows", "query": "SELECT k FROM vault"}),
                ann.call("POST", "/v1/panels", {"id": "series", "query": "level"}),
                admin.call("POST", "/v1/panels", {"id": "edited", "query": "SELECT 1 AS k"}),
                ann.call("POST", "/v1/panels/edited", {"query": table("vault") + "SELECT k FROM i"}),
                ann.call("POST", "/v1/alerts/rules?file=hers", rules(
                    "{alert: Odd, expr: level, change: {over: 2s, by: 50%}}",
                    "{alert: Asks, expr: 'up_to_admin > 0', annotations: {all: '{{ range query \"level\" }}{{ .Labels.k }}{{ end }}'}}"))):
            assert stored.startswith("20"), stored
        detector = wait_for("the rule", 60, lambda: re.search('"id":"([^"]+)"', admin.get("/api/v1/rules")), 0.3)[1]

        def raised():
            assert admin.call("POST", "/v1/metrics", {"name": "up_to_admin", "value": 1}).startswith("20")
            return admin.get("/api/v2/alerts", filter='alertname="Asks"')

        places = {
            "a view, in a query on a node": lambda: admin.get("/v1/query", sql="SELECT k FROM v"),
            "a view, in `weir sql`": lambda: admin.weir("sql", "-e", "SELECT k FROM v"),
            "a table, behind LIKE": lambda: admin.get("/v1/query", sql="CREATE TABLE mine LIKE i; SELECT k FROM mine"),
            "a panel in SQL": lambda: admin.get("/v1/panels/rows/result"),
            "a panel in PromQL": lambda: admin.get("/v1/panels/series/result"),
            "a panel whose query she has edited": lambda: admin.get("/v1/panels/edited/result"),
            "a job, searched for the records of a window": lambda: admin.get("/v1/jobs/hers/window", start_ms=1000, end_ms=2000),
            "a rule, asked for its bands": lambda: admin.get(f"/v1/alerts/bands/{detector}/60"),
        }
        for place, trigger in {**places, "a rule's template": raised}.items():
            wait_for(f"the marker through {place}", 60, lambda trigger=trigger: MARKER in trigger(), 0.5)
        for topic in ("vault", "counts", "metrics"):
            cluster.allow("ann", "topic", topic, "read", deny=True)
        for place, trigger in places.items():
            assert MARKER not in (said := trigger()), f"{place}: {said}"

        # These run in her name alone, whoever triggers them.
        wait_for("the rule to fail", 60, lambda: "User:ann lacks Read on Topic metrics" in admin.get("/v1/alerts"), 0.5)
        assert "User:ann lacks Read on Topic vault" in (said := admin.call("POST", "/v1/jobs/hers/resume")), said

        # Her table does not connect for anybody else, although both have the right to.
        for said in (admin.get("/v1/query", sql="SELECT k FROM far"), admin.weir("sql", "-e", "SELECT k FROM far")):
            assert "`far` comes from a job of User:ann" in said, said
        assert "STRING" in admin.weir("sql", "-e", "DESCRIBE far") and not outside.paths


if __name__ == "__main__":
    main([a_query_that_leaves_the_cluster_needs_the_token, stored_text_has_only_the_rights_of_both])
