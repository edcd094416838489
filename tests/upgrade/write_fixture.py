#!/usr/bin/python3
"""Writes the fixture of a release: its data directories, and what it showed of them. See README.md."""

import argparse
import json
import random
import shutil
import signal
import tarfile
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import job_scripts
from confluent_kafka import TopicPartition
from node import Node, eventually, has_command, is_first_release, running

RULES = "groups:\n- name: kept\n  rules:\n  - alert: Kept\n    expr: kept_gauge > 100\n    for: 5m\n"
STATES = {"paused": "paused", "finished": "finished", "failed": "failed"}  # all other jobs are running


def events(begin_seconds: int, end_seconds: int) -> list[list[Any]]:
    """One record a second for each partition. Some are out of order or late, and some lack a field."""
    draw = random.Random(begin_seconds)
    records = []
    for second in range(begin_seconds, end_seconds):
        for partition in (0, 1):
            event = {
                "ts": (second + 100 - draw.choice([0, 0, 0, 1, 12])) * 1000 + second * 2 + partition,
                "k": draw.choice(["a", "b", "c", None]),
                "u": f"user-{draw.randrange(9)}",
                "v": draw.randrange(10),
                "d": draw.randrange(40) / 4,
                "f": draw.randrange(40) / 8,
                "ok": draw.choice([True, False]),
            }
            event.pop(draw.choice(["u", "v", "d", *["nothing"] * 12]), None)
            records.append(["events", partition, None, json.dumps(event)])
    return records


def require(what: str, look: Callable[[], object], wanted: object) -> None:
    if (seen := eventually(look, wanted)) != wanted:
        raise RuntimeError(f"{what}: expected {wanted}, found {seen}")


def await_jobs(node: Node, records: int) -> None:
    """Waits until the running jobs have read so many records of each partition, and their rows are written."""

    def behind() -> list[str]:
        statuses = [job["status"] for job in node.jobs().values() if job["state"] == "running"]
        return [
            status["name"]
            for status in statuses
            if any(partition["position"] != records for partition in status["inputs"])
            or any(output["rows"] != output["acknowledged"] for output in status["outputs"])
        ]

    require("jobs that are behind", behind, [])


def store_topics(node: Node) -> dict[str, Any]:
    node.weir("topic", "create", "events", "-p", "2")
    node.weir("topic", "create", "kept", "-p", "2", "-c", "cleanup.policy=compact", "-c", "max.message.bytes=54321")
    node.produce([["kept", i % 2, f"key-{i}", f"value-{i}"] for i in range(40)])
    with node.consumer("kept") as consumer:
        consumer.commit(offsets=[TopicPartition("kept", 0, 7), TopicPartition("kept", 1, 11)], asynchronous=False)
    return {"records": node.records(["kept"]), "settings": node.topic_settings("kept"), "offsets": [7, 11]}


def store_transactions_and_alerts(node: Node, folder: Path) -> dict[str, Any]:
    node.weir("topic", "create", "transactions", "-p", "1")
    node.transactions("transactions", {"committed": True, "aborted": False, "committed too": True})
    (folder / "kept.yml").write_text(RULES)
    node.weir("alert", "apply", str(folder / "kept.yml"))
    require("rules", lambda: len(node.rules()), 1)
    for value in (3, 4):
        node.http("/v1/metrics", json.dumps({"name": "kept_gauge", "value": value, "labels": {"a": "b"}}).encode())
        time.sleep(0.1)
    query, at = "sum_over_time(kept_gauge[1h])", int(time.time()) + 1
    result = [{"metric": {"a": "b"}, "value": [at, "7"]}]
    require("samples", lambda: node.samples(query, at), result)
    return {
        "transactions": ["committed", "committed too"],
        "rules": node.rules(),
        "series": {"query": query, "at": at, "result": result},
    }


def store_jobs(node: Node, scripts: dict[str, str]) -> dict[str, str]:
    """Leaves jobs with open windows in their checkpoints, and with rows that were written after those."""
    node.produce(events(0, 25))
    for name, script in scripts.items():
        node.weir("sql", "-f", "-", "--name", name, "--detach", stdin="SET 'execution.checkpointing.interval' = '1 h';\n" + script)
    states = {name: STATES.get(name, "running") for name in scripts}
    require("states", node.job_states, {**states, "paused": "running"})
    await_jobs(node, 25)
    active = [name for name, state in node.job_states().items() if state == "running"]
    for name in active:
        node.weir("job", "pause", name)  # takes a checkpoint
    require("checkpoints", lambda: min(node.jobs()[name]["status"]["checkpoints"] for name in active), 2)
    for name in active:
        if states[name] == "running":
            node.weir("job", "resume", name)
    require("states", node.job_states, states)
    node.produce(events(25, 37))
    await_jobs(node, 37)
    return states


def write(binary: Path, folder: Path, nodes: int) -> None:
    """Fills `folder` with the directories `killed` and `stopped`, and with `expected.json`."""
    first = is_first_release(binary)
    scripts = job_scripts.OF_ALL_RELEASES | (job_scripts.OF_THE_FIRST_RELEASE if first else job_scripts.OF_LATER_RELEASES)
    if has_command(binary, "acl"):
        scripts |= job_scripts.SINCE_0_2
    data = folder / "data"
    not_stored = shutil.ignore_patterns("?.log", "?.properties")
    data.mkdir()
    with running(binary, data, nodes=nodes) as node:
        expected = {"nodes": nodes} | store_topics(node)
        if not first:
            expected |= store_transactions_and_alerts(node, folder)
        expected["states"] = store_jobs(node, scripts)
        node.signal_all(signal.SIGSTOP)
        shutil.copytree(data, folder / "killed", ignore=not_stored)
        node.signal_all(signal.SIGCONT)
    shutil.copytree(data, folder / "stopped", ignore=not_stored)
    # The release itself says what its jobs write next. The last records close all windows.
    expected["next"] = events(37, 70) + events(1000, 1003)
    with running(binary, data, nodes=nodes) as node:
        node.weir("job", "resume", "paused")
        require("states", node.job_states, {**expected["states"], "paused": "running"})
        node.produce(expected["next"])
        await_jobs(node, 73)
        outputs = [output["topic"] for job in node.jobs().values() for output in job["status"]["outputs"]]
        expected["rows"] = node.rows(outputs)
    (folder / "expected.json").write_text(json.dumps(expected, indent=1))


def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, help="the release's weir")
    parser.add_argument("release", help="its version or commit, which names the fixture")
    parser.add_argument("--nodes", type=int, default=1, help="how many nodes the cluster has")
    args = parser.parse_args()
    target = Path(__file__).parent / "fixtures" / f"{args.release}.tar.xz"
    with tempfile.TemporaryDirectory() as folder:
        write(args.binary.resolve(), Path(folder), args.nodes)
        with tarfile.open(target, "w:xz", preset=9) as archive:
            for name in ("expected.json", "killed", "stopped"):
                archive.add(Path(folder) / name, name, filter=anonymous)
    print(f"{target}: {target.stat().st_size} bytes")


if __name__ == "__main__":
    main()
