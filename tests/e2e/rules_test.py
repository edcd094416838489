"""Rules on real nodes: what the commands say, and what a rule, a file or a request that crashes a node costs.

  rules_test.py [-k commands|crashes]
"""
import json
import os
import tempfile

import harness
from harness import Cluster, get, gone, main, run, wait_for

RULES = """groups:
- name: g
  rules:
  - {alert: Poison, expr: vector(1)}
  - alert: Sound
    expr: vector(1)
    labels: {odd: "\\e[2J"}
    annotations:
      note: "not a
route: of notifications"
"""


def alert(cluster, *args):
    return run([harness.WEIR, "alert", *args, "-b", cluster.bootstrap], check=False)


def save(folder, name, text):
    with open(os.path.join(folder, name), "w") as f:
        f.write(text)
    return f.name


def commands():
    """The commands tell files apart by what they hold, and print the node's verdict."""
    with Cluster(1, settings={"weir.alert.interval.ms": 200}) as cluster:
        assert "There are no rules" in alert(cluster, "ls").stdout
        save(cluster.dir, "mine.tmpl", '{{ define "my.title" }}Look{{ end }}')
        routes = save(cluster.dir, "routes.json", json.dumps({"receivers": [{"name": "nobody"}], "route": {"receiver": "nobody"}, "templates": ["*.tmpl"]}))
        assert alert(cluster, "apply", routes).stdout == "The notifications are configured.\n"
        assert "my.title" in get(cluster, 1, "/v1/alerts/rules")
        assert alert(cluster, "apply", save(cluster.dir, "mine.yml", RULES)).stdout == "The rules `mine` are in force.\n"
        wait_for("the alerts", 30, lambda: "Sound" in alert(cluster, "ls").stdout)
        assert "\x1b" not in alert(cluster, "ls").stdout
        assert json.loads(get(cluster, 1, "/api/v1/rules"))["data"]["groups"][0]["interval"] == 0.2
        wait_for("their series", 30, lambda: "Sound" in get(cluster, 1, "/api/v1/query?query=ALERTS"))

        between = save(cluster.dir, "between.yml", "groups: [{name: g, rules: [{alert: Between, expr: 'abs(vector(time() % 1) - 0.2) < 0.01'}]}]")
        wait_for("a test at the node's interval", 30, lambda: "Between" in alert(cluster, "test", between, "--over", "1m").stdout)

        wrong = alert(cluster, "apply", save(cluster.dir, "wrong.yml", "groups: [{nme: g}]"))
        assert wrong.returncode == 2 and "wrong.yml:1:" in wrong.stdout, wrong
        assert "with --as" in alert(cluster, "apply", save(cluster.dir, "my rules.yml", RULES)).stdout
        old = alert(cluster, "apply", save(cluster.dir, "old.yml", "groups: [{name: g, rules: [{alert: Old, expr: up offset 1w}]}]"))
        assert old.returncode == 0 and "the retention is 1d" in old.stdout, old
        assert "the retention is 1d" in alert(cluster, "ls").stdout
        assert alert(cluster, "drop", "old").stdout == "The rules `old` are deleted.\n"
        assert alert(cluster, "drop", "old").returncode == 2

        silence = json.loads(alert(cluster, "silence", "add", "alertname=Sound").stdout)["id"]
        assert silence in alert(cluster, "silence", "ls").stdout
        assert alert(cluster, "silence", "expire", silence).stdout == "The silence has ended.\n"
        assert alert(cluster, "silence", "ls").stdout == "Nothing is silenced.\n"


def crashes():
    """Each crash ends one node, once, and names its culprit."""
    with tempfile.TemporaryDirectory() as folder:
        os.environ["WEIR_FAULTS"] = save(folder, "faults", "")
        harness.WEIR += "-lab"
        with Cluster(3, settings={"weir.service.step.max.ms": 2000}) as cluster:
            def restart_the_one_that_ends():
                ended = wait_for("a node to end", 60, lambda: [node for node, pid in cluster.known.items() if gone(pid)])
                assert len(ended) == 1, ended
                cluster.start(*ended)

            rules = save(folder, "rules.yml", RULES)
            for fault in "segv", "loop":
                save(folder, "faults", f"{fault} rule Poison\n")
                alert(cluster, "apply", rules)
                restart_the_one_that_ends()
                wait_for("the other rule", 60, lambda: "Sound" in alert(cluster, "ls").stdout)
                wait_for("the culprit", 60, lambda: "it is off until its file is applied again" in alert(cluster, "ls").stdout)

            for subject in "alert call", "alert request":
                save(folder, "faults", f"segv {subject}\n")
                dropped = alert(cluster, "drop", "rules")
                save(folder, "faults", "")
                assert dropped.returncode != 0 and "it crashed the node" in dropped.stdout, dropped
                restart_the_one_that_ends()

            assert alert(cluster, "apply", rules).returncode == 0
            wait_for("the rule", 60, lambda: not json.loads(alert(cluster, "ls", "--json").stdout)["problems"])
            assert not any(gone(pid) for pid in cluster.known.values())


if __name__ == "__main__":
    main([commands, crashes])
