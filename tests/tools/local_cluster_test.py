#!/usr/bin/env python3
"""How commands find a cluster without -b. Runs in a network namespace of its own, because it uses the default ports."""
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
    main([test_default_cluster, test_order_of_addresses, test_clusters_in_other_directories])
