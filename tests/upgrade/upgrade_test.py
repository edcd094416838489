"""Opens the data directories that each release wrote (fixtures/) with the binary in WEIR_BIN."""

import json
import os
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from node import eventually, running

HERE = Path(__file__).resolve().parent
WEIR = Path(os.environ.get("WEIR_BIN", HERE.parents[1] / "build/release/weir"))
OLDEST_LEVEL, NEWEST_LEVEL = 6, 7


def is_bound(old, new):
    """Up to 0.5.0, APPROX_PERCENTILE could lie beyond the least or the largest input. Such a row now has that input, a multiple of 0.25."""
    return new == round(old * 4) / 4


def with_corrections(wanted, seen):
    """Takes the value of APPROX_PERCENTILE (`a8`) from a row that was seen, if it is such a bound and the rows are otherwise equal."""

    def corrected(text, rows):
        row = json.loads(text)
        if text in rows or not isinstance(row.get("a8"), float):
            return text
        values = [json.loads(other)["a8"] for other in rows]
        allowed = [json.dumps({**row, "a8": value}) for value in values if value is not None and is_bound(row["a8"], value)]
        return next((other for other in allowed if other in rows), text)

    return {name: [corrected(text, seen.get(name, [])) for text in rows] if name.startswith("out-aggregates/") else rows for name, rows in wanted.items()}


class Checks(unittest.TestCase):
    maxDiff = 4000

    def assert_eventually(self, look, wanted):
        self.assertEqual(wanted, eventually(look, wanted))

    def check_topics(self, node, expected):
        self.assertEqual(expected["records"], node.records(["kept"]))
        self.assertEqual(expected["settings"], node.topic_settings("kept"))
        self.assertEqual(expected["offsets"], node.offsets("kept", "kept"))

    def check_jobs(self, node, expected):
        self.assert_eventually(node.job_states, expected["states"])
        node.weir("job", "resume", "paused")
        node.produce(expected["next"])
        topics = sorted({partition.split("/")[0] for partition in expected["rows"]})
        eventually(lambda: (seen := node.rows(topics)) == with_corrections(expected["rows"], seen), True)
        rows = node.rows(topics)
        for partition, wanted in with_corrections(expected["rows"], rows).items():
            self.assertEqual(wanted, rows[partition], partition)
        self.assert_eventually(node.job_states, {**expected["states"], "paused": "running"})

    def check_transactions_and_alerts(self, node, expected):
        node.transactions("transactions", {"new": True})
        self.assert_eventually(
            lambda: [value for _, _, value in node.records(["transactions"])["transactions/0"]],
            [*expected["transactions"], "new"],
        )
        self.assert_eventually(node.rules, expected["rules"])
        series = expected["series"]
        self.assert_eventually(lambda: node.samples(series["query"], series["at"]), series["result"])


class Upgrade(Checks):
    def check(self, fixture, directory):
        with tempfile.TemporaryDirectory() as folder, tarfile.open(fixture) as archive:
            archive.extractall(folder)
            expected = json.loads(Path(folder, "expected.json").read_text())
            has_series = Path(folder, directory, "series").exists()
            with running(WEIR, Path(folder, directory), nodes=expected.get("nodes", 1)) as node:
                self.assert_eventually(node.level, NEWEST_LEVEL)
                if fixture.name != "0.1.0.tar.xz":  # 0.1.0 had no share groups, so they are off
                    node.weir("config", "set", "group", "workers", "errors.deadletterqueue.topic.name=dlq.workers")  # needs share.version 2
                self.check_topics(node, expected)
                self.check_jobs(node, expected)
                if "transactions" in expected:
                    self.check_transactions_and_alerts(node, expected)
            if has_series:
                self.assertRegex(Path(folder, f"{directory}.log").read_text(), r"[1-9]\d* series are loaded from disk")

    def test_what_a_release_stored_is_whole_and_its_jobs_continue(self):
        fixtures = sorted(HERE.glob("fixtures/*.tar.xz"))
        self.assertGreaterEqual(len(fixtures), 8)
        for fixture in fixtures:
            for directory in ("stopped", "killed"):
                with self.subTest(fixture=fixture.name, directory=directory):
                    self.check(fixture, directory)

    def test_a_held_level_shows_and_rises_only_without_the_setting(self):
        with tempfile.TemporaryDirectory() as folder, tarfile.open(HERE / "fixtures/0.2.0.tar.xz") as archive:
            archive.extractall(folder)
            data = Path(folder, "stopped")
            with running(WEIR, data, level_max=OLDEST_LEVEL) as node:
                self.assert_eventually(lambda: node.problems().get("level_held"), "info")
                self.assertEqual(OLDEST_LEVEL, node.level())
            with running(WEIR, data) as node:
                self.assert_eventually(node.level, NEWEST_LEVEL)
            before = {path: path.stat().st_mtime_ns for path in data.rglob("*")}
            command = [WEIR, "server", data.with_suffix(".properties"), "--set", f"weir.version.max={OLDEST_LEVEL}"]
            refused = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(1, refused.returncode)
            self.assertIn(f"is at weir.version {NEWEST_LEVEL}, but weir.version.max is {OLDEST_LEVEL}", refused.stderr)
            self.assertEqual(before, {path: path.stat().st_mtime_ns for path in data.rglob("*")})


if __name__ == "__main__":
    unittest.main()
