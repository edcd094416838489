"""`weir drill`: short drills pass, a deliberate bug is found, and a drill that cannot make its fault says why.

    drill_test.py [-k kill|pause|bug|ls]"""
import json
import os
import subprocess
import tempfile

from harness import WEIR, Cluster, main, say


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


def test_pause_on_a_running_cluster():
    """pause --dir: on a cluster that somebody else uses; all its nodes run afterwards."""
    with Cluster(3) as cluster:
        report, _ = drill("pause", "--duration", "1s", "--no-job", "--dir", cluster.dir)
        assert_clean(report, "pause")
        ps = json.loads(subprocess.run([WEIR, "cluster", "ps", "--json", "--dir", cluster.dir], stdout=subprocess.PIPE, check=True).stdout)
        assert [n["state"] for n in ps] == ["running"] * 3, ps
        _, text = drill("cut", "--dir", cluster.dir, code=2)
        assert "leave --dir out" in text, text


def test_directories_lost_one_after_the_other():
    """lost-directory on every node in turn: each one votes again before the next is lost, although nobody changes metadata."""
    report, text = drill("lost-directory", "--duration", "5s", "--no-job")
    assert report["passed"] and len(report["rounds"]) >= 3, text


def test_a_deliberate_bug_is_found():
    """cut --mutate: a leader that acknowledges alone loses records when it is cut off."""
    report, text = drill("cut", "--duration", "1s", "--no-job", "--mutate", "ack-before-isr", code=1)
    assert report["lost"] > 0 and not report["passed"], text
    subprocess.run(["rm", "-rf", "--", report["kept_dir"]], check=True)


def test_ls():
    """ls lists what run takes; another name is refused."""
    names = [d["name"] for d in json.loads(subprocess.run([WEIR, "drill", "ls", "--json"], stdout=subprocess.PIPE, check=True).stdout)]
    assert {"kill", "kill-all", "pause", "rolling", "cut"} <= set(names), names
    _, text = drill("no-such", code=2)
    assert "weir drill ls" in text, text


if __name__ == "__main__":
    main([test_ls, test_kill, test_pause_on_a_running_cluster, test_directories_lost_one_after_the_other, test_a_deliberate_bug_is_found])
