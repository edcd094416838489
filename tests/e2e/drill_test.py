"""`weir drill`: short drills pass, a deliberate bug is found, and a drill that cannot make its fault says why.

    drill_test.py [-k kill|lost_majority|overload|pause|bug|ls|bootstrap|routes]"""
import itertools
import json
import os
import signal
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from confluent_kafka import Producer
from harness import WEIR, Cluster, gone, main, run, say, stat_of, wait_for


def drill(*args, code=0, timeout=200):
    """Runs one with a report; returns (report or None, what it printed)."""
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "report.json")
        r = subprocess.run([WEIR, "drill", "run", *args, "--report", path], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                           text=True, timeout=timeout)
        assert r.returncode == code, f"weir drill run {' '.join(args)}: exit {r.returncode}, not {code}\n{r.stdout}"
        with open(path) as f:
            text = f.read()
        return json.loads(text) if text else None, r.stdout


def ask(cluster, *args):
    return json.loads(subprocess.run([WEIR, *args, "--json", "--dir", cluster.dir], stdout=subprocess.PIPE, check=True).stdout)


def leftovers(cluster):
    """The names of the drills' groups, topics and jobs."""
    listed = "".join(run([WEIR, what, "ls", "--dir", cluster.dir]).stdout for what in ("group", "topic", "job"))
    return [word for word in listed.split() if word.startswith("drill")]


def assert_clean(report, drill_name):
    assert report["drill"] == drill_name and report["passed"], report
    assert report["acknowledged"] > 100 and report["read"] > 0 and report["group"]["commits"] > 0, report
    assert [report[k] for k in ("lost", "doubled", "reordered", "torn", "vanished")] == [0] * 5, report
    assert report["transactions"]["committed"] > 0 and report["transactions"]["aborted"] > 0, report
    assert len(report["rounds"]) == 1 and report["rounds"][0]["healed_ms"] > report["rounds"][0]["begin_ms"], report
    # The victim led something, and its partitions went to another node.
    assert report["unavailable_ms"]["led_by_victim"] is not None, report
    leaders = {}
    for change in report["timeline"]:
        leaders.setdefault(change["partition"], set()).add(change["leader"])
    assert any(len(seen) > 1 for seen in leaders.values()), report["timeline"]


def test_kill():
    """kill: a cluster of the drill's own, one round, nothing is left of it."""
    report, text = drill("kill", "--duration", "1s", "--no-job")
    assert_clean(report, "kill")
    assert "Drill kill: passed." in text and "is killed" in text, text
    say(f"unavailable {report['unavailable_ms']}")


def test_lost_majority():
    """lost-majority --dir: two temporary nodes are replaced, nothing is lost, and the cluster only keeps the report."""
    with Cluster(3) as cluster:
        before = ask(cluster, "cluster", "ps")
        report, _ = drill("lost-majority", "--dir", cluster.dir, "--duration", "0", "--hold", "1s")
        assert len(report["rounds"][0]["victims"]) == 2, report["rounds"]
        assert ask(cluster, "drill", "show")["outcome"] == "passed"
        assert [node["pid"] for node in ask(cluster, "cluster", "ps")] == [node["pid"] for node in before]


def test_overload():
    """overload --dir: the flood is measured beside the quiet clients, harms nothing, and its topic is removed."""
    with Cluster(3) as cluster:
        report, text = drill("overload", "--dir", cluster.dir, "--duration", "0", "--hold", "2s", "--no-job", "--fresh-topic")
        figures = report["overload"]
        say(figures)
        assert report["passed"] and report["lost"] == 0 and "Goodput" in text, text
        assert figures["bytes_rate"] > 0 and figures["writes"]["longest_ms"] > 0 and figures["commits"]["longest_ms"] > 0, figures
        assert [figures[k] for k in ("elections", "leader_changes", "isr_shrinks")] == [0] * 3, figures
        assert ask(cluster, "drill", "show")["overload"] == figures
        assert leftovers(cluster) == []


def longest_waits(cluster, settings, until):
    """Writes to the drill's topic with one real librdkafka producer for each set of settings. Returns the longest time, in ms, that each went without an
    acknowledgement on some partition."""
    producers = [Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 0, **s}) for s in settings]
    acks = [[[] for _ in range(6)] for _ in producers]
    while not until():
        for producer, partitions in zip(producers, acks, strict=True):
            for p, times in enumerate(partitions):
                producer.produce("drill", b"{}", partition=p, on_delivery=lambda error, _, times=times: error or times.append(time.monotonic()))
            producer.poll(0)
        time.sleep(0.02)
    return [1000 * max(b - a for times in partitions for a, b in itertools.pairwise(times)) for partitions in acks]


def test_pause_on_a_running_cluster():
    """pause --dir: real librdkafka waits as long as the report says, and less with its settings; the cluster is left as it was."""
    hold_ms = 10_000
    with Cluster(3) as cluster:
        run([WEIR, "topic", "create", "drill", "-p", "6", "--dir", cluster.dir])
        started = ask(cluster, "drill", "run", "pause", "--duration", "0", "--hold", f"{hold_ms}ms", "--detach")

        def faults_are_over():
            with open(os.path.join(cluster.dir, "drills", "1.json")) as f:
                return json.load(f)["phase"] in ("checking", "")
        standard, tuned = longest_waits(cluster, [{}, started["tuned_client_settings"]["librdkafka"]], faults_are_over)
        report = ask(cluster, "drill", "show", "--wait")
        assert_clean(report, "pause")
        assert report["job"]["windows"] > 0, report
        said = [report[f"{client}unavailable_ms"]["led_by_victim"] for client in ("", "standard_client_", "tuned_client_")]
        say(f"the report says {said} ms; librdkafka waited {standard:.0f} ms, and {tuned:.0f} ms with the tuned settings")
        # The margins are wide: what counts is whether a client waits out the freeze.
        assert min(standard, said[1]) > 0.9 * hold_ms and abs(standard - said[1]) < 0.3 * hold_ms, (standard, said)
        assert max(tuned, said[0], said[2]) < 0.7 * hold_ms and abs(tuned - said[2]) < 0.3 * hold_ms, (tuned, said)
        assert [n["state"] for n in ask(cluster, "cluster", "ps")] == ["running"] * 3
        assert leftovers(cluster) == ["drill"]
        _, text = drill("cut", "--dir", cluster.dir, code=2)
        assert "leave --dir out" in text, text


def watch(cluster, *args):
    """Starts a drill with --bootstrap, and returns when it asks for the fault."""
    process = subprocess.Popen([WEIR, "drill", "run", *args, "--bootstrap", cluster.address(2), "--no-job", "--json"], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    until_it_says(process, "Cause the fault now")
    return process


def until_it_says(process, words):
    assert any(words in line for line in process.stderr), f"it ended without saying: {words}"


def report_of(process, code):
    report = json.loads(process.stdout.read())
    assert process.wait() == code, report
    return report


def test_bootstrap():
    """--bootstrap: the operator causes the fault and ends the drill with Enter or Ctrl-C; without a fault it does not pass."""
    with Cluster(3) as cluster:
        process = watch(cluster, "--duration", "1h")
        cluster.kill(1)
        until_it_says(process, "node 1 drops out")
        process.stdin.write("\n")
        process.stdin.flush()
        until_it_says(process, "Waiting up to 1m")
        cluster.start(1)
        report = report_of(process, 0)
        assert_clean(report, "manual")
        assert report["rounds"][0]["victims"] == [1] and leftovers(cluster) == [], report

        report = report_of(watch(cluster, "kill", "--duration", "1s"), 1)
        assert report["outcome"] == "inconclusive" and report["lost"] == 0, report

        process = watch(cluster)
        cluster.pause(3)
        until_it_says(process, "node 3 drops out")
        process.send_signal(signal.SIGINT)
        until_it_says(process, "Waiting up to")
        process.send_signal(signal.SIGINT)
        report = report_of(process, 0)
        assert report["rounds"][0]["healed_ms"] is None and "recovery was not checked" in report["notes"][0], report
        assert leftovers(cluster) == []


def call(cluster, node, path, body=None):
    request = urllib.request.Request(cluster.http(node) + path, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.status, json.load(reply)
    except urllib.error.HTTPError as e:
        return e.code, json.load(e)


def process_of_drill(cluster):
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline") as f:
                if f"--dir={cluster.dir}" in f.read().split("\0"):
                    return int(pid)
        except OSError:
            pass  # it has ended
    return None


def test_routes():
    """A drill started over HTTP has a process of its own, and only a node of the cluster starts one."""
    folder = tempfile.TemporaryDirectory()
    settings = {"weir.drills.dir": folder.name}
    with folder, Cluster(3, folder.name, settings) as cluster:
        with Cluster(1, settings=settings) as stranger:
            status, reply = call(stranger, 1, "/v1/drills", {"fault": "kill"})
            assert status == 403 and "--allow-drills" in reply["error"]["message"], reply
        for bad in ({}, {"fault": "cut"}, {"fault": "--help"}, {"node": 9}, {"node": -1}, {"hold": "2h"}, {"hold": "1s --dir x"}, {"duration": "2h"},
                    {"fault": "kill-all", "node": 1}, {"fault": "pause", "hold": "0"}, {"dir": "x"}):
            assert call(cluster, 1, "/v1/drills", bad and {"fault": "kill", **bad})[0] == 400, bad
        assert [call(cluster, 1, f"/v1/drills/{name}")[0] for name in ("1", "lock", "..%2Fnode-1")] == [404] * 3

        status, started = call(cluster, 2, "/v1/drills", {"fault": "pause", "node": 1, "hold": "5m"})
        assert status == 202 and started["outcome"] == "running", started
        assert call(cluster, 3, "/v1/drills", {"fault": "kill"})[0] == 409
        wait_for("the freeze", 120, lambda: stat_of(cluster.known[1])[0] == "T")
        pid = process_of_drill(cluster)
        with open(f"/proc/{pid}/status") as f:
            facts = dict(line.split(":", 1) for line in f)
        assert (int(facts["SigBlk"], 16) | int(facts["SigIgn"], 16)) % 2**31 == 0, facts  # the C library owns the next two signals
        assert int(facts["PPid"]) != cluster.known[2], facts
        os.kill(pid, signal.SIGKILL)
        wait_for("its end", 10, lambda: call(cluster, 3, "/v1/drills/1")[1]["outcome"] == "died")
        assert "weir cluster resume 1" in call(cluster, 3, "/v1/drills", {"fault": "kill"})[1]["error"]["message"]
        cluster.resume(1)
        # A node that is still fenced would lead nothing of the next drill's topic.
        wait_for("its replicas", 60, lambda: all(
            len(p["isr"]) == len(p["replicas"]) for node in (1, 2, 3) for p in call(cluster, node, "/v1/partitions")[1]["partitions"]))

        # The next drill removes what that one left, and the node that it restarts outlives it.
        assert call(cluster, 1, "/v1/drills", {"fault": "kill", "node": 1, "hold": "1h"})[0] == 202
        wait_for("the kill", 120, lambda: gone(cluster.known[1]))
        assert_clean(ask(cluster, "drill", "stop"), "kill")
        wait_for("the drill's end", 30, lambda: not process_of_drill(cluster))
        cluster.remember()
        assert [r["outcome"] for r in call(cluster, 1, "/v1/drills")[1]["runs"]] == ["passed", "died"]
        assert call(cluster, 1, "/v1/drills/2/stop", {})[0] == 409
        assert leftovers(cluster) == []


def test_directories_lost_one_after_the_other():
    """lost-directory on every node in turn: each one votes again before the next is lost, although nobody changes metadata."""
    report, text = drill("lost-directory", "--duration", "10s", "--no-job")
    assert report["passed"] and len(report["rounds"]) >= 3, text


def test_a_deliberate_bug_is_found():
    """cut --mutate: a leader that acknowledges alone loses records when it is cut off."""
    report, text = drill("cut", "--duration", "1s", "--recovery", "20s", "--no-job", "--mutate", "ack-before-isr", code=1)
    assert report["lost"] > 0 and not report["passed"], text
    subprocess.run(["rm", "-rf", "--", report["kept_dir"]], check=True)


def test_ls():
    """ls lists what run takes; another name is refused."""
    names = [d["name"] for d in json.loads(subprocess.run([WEIR, "drill", "ls", "--json"], stdout=subprocess.PIPE, check=True).stdout)]
    assert {"kill", "kill-all", "pause", "rolling", "cut"} <= set(names), names
    _, text = drill("no-such", code=2)
    assert "weir drill ls" in text, text


if __name__ == "__main__":
    main([test_ls, test_kill, test_lost_majority, test_overload, test_pause_on_a_running_cluster, test_bootstrap, test_routes,
          test_directories_lost_one_after_the_other, test_a_deliberate_bug_is_found])
