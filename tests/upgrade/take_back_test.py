"""Tries an upgrade and takes it back, as docs/operate/upgrade.md describes. WEIR_OLD_BIN is a build of the previous release."""

import json
import os
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

import upgrade_test
from node import running
from upgrade_test import HERE, NEWEST_LEVEL, OLDEST_LEVEL, WEIR

OLD = Path(os.environ["WEIR_OLD_BIN"])
OLD_RELEASE = subprocess.check_output([OLD, "--version"], text=True).split()[1]
OLD_FIXTURE = HERE / f"fixtures/{OLD_RELEASE}.tar.xz"


class TakeBack(upgrade_test.Checks):
    def test_the_previous_release_continues_until_the_level_rises(self):
        with tempfile.TemporaryDirectory() as folder, tarfile.open(OLD_FIXTURE) as archive:
            archive.extractall(folder)
            expected = json.loads(Path(folder, "expected.json").read_text())
            data = Path(folder, "killed")
            half = len(expected["next"]) // 2
            with running(WEIR, data, level_max=OLDEST_LEVEL) as node:
                self.assert_eventually(node.job_states, expected["states"])
                node.produce(expected["next"][:half])
                self.assert_eventually(lambda: node.problems().get("level_held"), "info")
            with running(OLD, data) as node:
                self.assertEqual(OLDEST_LEVEL, node.level())
                self.check_topics(node, expected)
                self.check_jobs(node, {**expected, "next": expected["next"][half:]})
                self.check_transactions_and_alerts(node, expected)
            with running(WEIR, data) as node:
                self.assert_eventually(node.level, NEWEST_LEVEL)
            command = [OLD, "server", data.with_suffix(".properties")]
            refused = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(1, refused.returncode)
            self.assertIn(f"understands only up to {OLDEST_LEVEL}", refused.stderr)


if __name__ == "__main__":
    unittest.main()
