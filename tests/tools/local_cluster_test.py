#!/usr/bin/env python3
"""`weir cluster`, and how commands find a cluster without -b. Runs in a network namespace of its own, because it uses the default ports."""
import contextlib
import fcntl
import json
import os
import socket
import struct
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e"))
from harness import WEIR, main  # noqa: E402

SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def weir(*args, code=0, **env):
    r = subprocess.run([WEIR, *args], env=os.environ | env, input="", capture_output=True, text=True, timeout=90, check=False)
    assert r.returncode == code, f"weir {' '.join(args)}: exit {r.returncode}\n{r.stdout}{r.stderr}"
    return r


def port_reached(*args, **env):
    return json.loads(weir("info", "--json", *args, **env).stdout)["brokers"][0]["port"]


@contextlib.contextmanager
def cluster(*where, port=None):
    ports = ("--kafka-port", str(port), "--http-port", str(port + 50)) if port else ()
    try:
        yield weir("cluster", "up", "-n", "1", *where, *ports).stdout
    finally:
        weir("cluster", "down", *where)


@contextlib.contextmanager
def new_home():
    with tempfile.TemporaryDirectory() as home:
        os.environ["HOME"] = home
        yield home


def test_default_cluster():
    """The suggested commands work as printed, and the data outlasts a restart."""
    with new_home() as home:
        assert "`weir cluster up` starts one" in weir("topic", "ls", code=3).stderr
        with cluster() as said:
            assert os.path.exists(f"{home}/.local/state/weir/cluster/node-1.properties")
            assert "--dir" not in said, said
            write, read = (line.split(None, 1)[1] for line in said.split("Next:\n")[1].splitlines()[:2])
            script = f'weir() {{ "$0" "$@"; }}; {write} >/dev/null && {read}'
            assert subprocess.check_output(["sh", "-c", script, WEIR], text=True, timeout=60) == "hello\n"
            weir("cluster", "down", "--dir", "", code=2)
            weir("info", code=3, XDG_STATE_HOME=f"{home}/elsewhere")
        weir("info", code=3)
        with cluster():
            assert weir("consume", "greetings", "-e").stdout == "hello\n"


def test_order_of_addresses():
    """Options win over WEIR_BROKERS, that over localhost:9092, and that over the default cluster."""
    with new_home() as home, cluster(), cluster("--dir", f"{home}/usual", port=9092):
        assert port_reached() == 9092
        assert "--dir" in weir("info").stderr
        assert port_reached(WEIR_BROKERS="127.0.0.1:19092") == 19092
        assert port_reached("-b", "127.0.0.1:9092", WEIR_BROKERS="127.0.0.1:19092") == 9092
        weir("info", code=3, WEIR_BROKERS="127.0.0.1:9093")


def test_usual_port():
    """A local cluster on port 9092 is not offered as an alternative to itself."""
    with new_home(), cluster(port=9092):
        assert weir("topic", "ls").stderr == ""


def test_secrets():
    """The nodes have a folder for secrets, also if an older release has made the cluster without one."""
    with new_home() as home:
        folder, file = f"{home}/.local/state/weir/cluster/secrets", f"{home}/notify.yml"
        with open(file, "w") as f:
            f.write("{route: {receiver: r}, receivers: [{name: r, dingtalk_configs: [{url_file: robot}]}]}")
        for _ in range(2):
            with cluster():
                assert os.stat(folder).st_mode & 0o777 == 0o700
                assert f"save it as {folder}/robot" in weir("alert", "apply", file).stderr
            os.rmdir(folder)


def test_single_node_with_zookeeper():
    """It starts with a warning, also with several servers once its directory is formatted."""
    with new_home() as home:
        for servers in ("localhost:2181", "localhost:2181,localhost:2182"):
            with open(f"{home}/server.properties", "w") as f:
                f.write(f"broker.id=0\nlisteners=PLAINTEXT://localhost:9092\nlog.dirs={home}/data\nzookeeper.connect={servers}\n")
            with subprocess.Popen([WEIR, "server", f.name, "--auto-format"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as node:
                ready = node.stdout.readline()
                node.terminate()
                log = node.stderr.read()
            assert '"ready"' in ready and "controller.quorum.voters=0@localhost:9191,1@" in log, log


def test_clusters_in_other_directories():
    """One is found, two need a choice, and a stopped one is never mistaken for the cluster that took its ports."""
    with new_home() as home:
        first, second = ("--dir", f"{home}/first"), ("--dir", f"{home}/second")
        with cluster(*first):
            assert port_reached() == 19092
            assert first[1] in weir("cluster", "down", code=2).stderr
            with cluster(*second, port=20092):
                assert second[1] in weir("info", code=2).stderr
                weir("cluster", "kill", "1", *first)
                assert port_reached() == 20092
        with cluster():
            assert "another one uses its ports" in weir("info", *first, code=3).stderr


def nodes():
    return {node["node"]: node for node in json.loads(weir("cluster", "ps", "--json").stdout)}


def test_added_nodes():
    """They have the others' settings and their own, and every subcommand knows them, also after one has left."""
    with new_home() as home, cluster():
        directory = f"{home}/.local/state/weir/cluster"
        assert "cluster down" in weir("cluster", "up", "--allow-drills", code=1).stderr
        weir("cluster", "down")
        weir("cluster", "add", code=1)
        weir("cluster", "up", "--allow-drills", "--racks", "a", "--set", "num.partitions=7")
        weir("cluster", "add", "--set", "no.such.key=1", code=2)
        weir("cluster", "add")
        weir("cluster", "add", "--rack", "b", "--set", "num.partitions=9")
        for node, partitions in ((1, 7), (2, 7), (3, 9)):
            with open(f"{directory}/node-{node}.properties") as file:
                assert {f"weir.drills.dir={os.path.realpath(directory)}\n", f"num.partitions={partitions}\n"} <= set(file)
        assert [node["rack"] for node in nodes().values()] == ["a", None, "b"]
        weir("cluster", "remove", "1", code=2)
        weir("cluster", "down")
        weir("cluster", "up", "--kafka-port", "20092")
        assert [node["kafka"] for node in nodes().values()] == [f"127.0.0.1:{20092 + i}" for i in range(3)]
        before = nodes()
        weir("cluster", "pause", "2")
        weir("cluster", "restart", "--timeout", "1m")
        assert all(node["state"] == "running" and node["pid"] != before[n]["pid"] for n, node in nodes().items())
        assert "under-replicated" not in weir("topic", "ls").stdout


def test_removed_node():
    with new_home(), cluster():
        weir("topic", "create", "kept")
        weir("cluster", "add")
        weir("cluster", "add")
        weir("cluster", "add")
        weir("node", "drain", "2", "--yes")
        assert "is running" in weir("node", "remove", "2", code=1).stderr
        weir("cluster", "remove", "2")
        assert "1, 3, 4" in weir("cluster", "stop", "2", code=2).stderr
        weir("cluster", "down")
        weir("cluster", "up")
        assert list(nodes()) == [node["node"] for node in json.loads(weir("node", "ls", "--json").stdout)] == [1, 3, 4]


def test_logs_and_nodes_started_by_hand():
    with new_home() as home, cluster():
        node = nodes()[1]
        weir("cluster", "stop", "1")
        with open(node["log_file"], "a") as log:
            log.write("red \x1b[31m\n")
        assert weir("cluster", "logs", "1", "-n", "1").stdout == "red \\x1b[31m\n"
        with subprocess.Popen([WEIR, "cluster", "logs", "-f", "-n", "1"], stdout=subprocess.PIPE, text=True) as follower:
            try:
                assert follower.stdout.readline().startswith("node 1 | red")
                weir("cluster", "start", "1")
                assert follower.stdout.readline().startswith("node 1 | 2")
            finally:
                follower.kill()
        weir("cluster", "add")
        weir("cluster", "stop", "2")
        own_file = node["log_file"].replace("1.log", "2.properties")
        for file in (own_file, f"{home}/elsewhere.properties"):
            os.rename(own_file, file)
            with open(f"{home}/by-hand.log", "w") as log, subprocess.Popen([WEIR, "server", file], stdout=subprocess.PIPE, stderr=log) as server:
                try:
                    assert b"ready" in server.stdout.readline()
                    assert (nodes()[2]["pid"], nodes()[2]["log_file"]) == (server.pid, os.path.realpath(log.name))
                    if file == own_file:
                        weir("cluster", "stop", "2")
                        assert server.wait(30) == 0
                finally:
                    server.kill()


def enter_network_namespace():
    if os.environ.pop("WEIR_OWN_NETWORK", None):
        with socket.socket() as s:
            fcntl.ioctl(s, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
        return
    unshare = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        print("skipped: this user may not create a network namespace")
        sys.exit(77)
    os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], os.environ | {"WEIR_OWN_NETWORK": "1"})


if __name__ == "__main__":
    enter_network_namespace()
    for name in ("WEIR_BROKERS", "XDG_STATE_HOME"):
        os.environ.pop(name, None)
    main([test_default_cluster, test_order_of_addresses, test_usual_port, test_secrets, test_single_node_with_zookeeper,
          test_clusters_in_other_directories, test_added_nodes, test_removed_node,
          test_logs_and_nodes_started_by_hand])
