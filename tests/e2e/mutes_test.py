"""The section Mutes of docs/monitor/health.md on real nodes."""
import json

from harness import WEIR, Cluster, get, main, run, wait_for


def weir(cluster, *words):
    return run([WEIR, *words, "-b", cluster.bootstrap], check=False)


def diagnosis(cluster, node):
    return json.loads(get(cluster, node, "/v1/health"))


def muted_kinds(cluster, node):
    return {problem["kind"] for problem in diagnosis(cluster, node)["problems"] if problem["muted"]}


def maintenance():
    """A node is muted before it stops. The mute survives a restart, and does not hide the loss of the quorum."""
    with Cluster(3) as cluster:
        assert weir(cluster, "topic", "create", "t", "-p", "3").returncode == 0
        typo = weir(cluster, "health", "mute", "node_dwon", "3")
        assert typo.returncode != 0 and "did you mean `node_down`" in typo.stdout, typo.stdout
        said = weir(cluster, "health", "mute", "node_down", "3", "--for", "2h")
        assert said.returncode == 0 and "there is no problem node_down of `3` now" in said.stdout, said.stdout
        wait_for("the list", 60, lambda: [mute["subject"] for mute in diagnosis(cluster, 2)["mutes"]] == ["3"], 0.3)
        assert "There is no problem node_down of 3 now." in weir(cluster, "health").stdout

        cluster.kill_all()
        cluster.start(1, 2, 3)
        assert weir(cluster, "health", "--wait", "90s").returncode == 0
        cluster.kill(3)
        for node in (1, 2):
            wait_for("the muted outage", 60, lambda node=node: {"node_down", "partitions_under_replicated"} <= muted_kinds(cluster, node), 0.3)
        said = weir(cluster, "health", "--wait", "90s")
        assert said.returncode == 0 and "weir health unmute node_down 3" in said.stdout, said.stdout
        wait_for("the metrics", 60, lambda: {"weir_health_status 0", "weir_health_mutes 1"} <= set(get(cluster, 1, "/metrics").splitlines()), 0.3)
        wait_for("the audit log", 60, lambda: "/v1/health/mute" in weir(cluster, "history", "--actions").stdout, 0.3)

        cluster.kill(2)
        wait_for("the outage", 60, lambda: diagnosis(cluster, 1)["status"] == "critical", 0.3)
        assert "node_down" in muted_kinds(cluster, 1)
        cluster.start(2)
        assert weir(cluster, "health", "--wait", "90s").returncode == 0
        assert weir(cluster, "health", "unmute", "node_down", "3").returncode == 0
        said = weir(cluster, "health")
        assert said.returncode == 1 and "Node 3 is down." in said.stdout, said.stdout


if __name__ == "__main__":
    main([maintenance])
