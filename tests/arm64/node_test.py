"""Runs the arm64 program in WEIR_BIN, and exchanges data directories with the x86-64 one in WEIR_NATIVE_BIN."""

import os
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from unittest.mock import patch

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "upgrade"))
import upgrade_test
import write_fixture
from node import running

ARM, X86 = Path(os.environ["WEIR_BIN"]), Path(os.environ["WEIR_NATIVE_BIN"])


class Arm64(upgrade_test.Upgrade):
    """The inherited case opens what each release stored on x86-64."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_records_outlive_restarts_on_either_processor(self):
        data, written = self.folder / "data", ""
        for turn, binary in enumerate((X86, ARM, ARM, X86)):
            with running(binary, data) as node:
                if turn == 0:
                    node.weir("topic", "create", "t", "-p", "1")
                lines = "".join(f"{turn} {'é' * length}\n" for length in range(1000))
                node.weir("produce", "t", stdin=lines)
                written += lines
                self.assertEqual(written.splitlines(), [value for _, _, value in node.records(["t"])["t/0"]])

    def test_x86_continues_the_jobs_of_arm64_with_the_same_rows(self):
        write_fixture.write(ARM, self.folder)
        fixture = self.folder / "fixture.tar"
        with tarfile.open(fixture, "w") as archive:
            archive.add(self.folder, ".")
        with patch.object(upgrade_test, "WEIR", X86):
            for directory in ("stopped", "killed"):
                self.check(fixture, directory)

    def test_a_node_executes_crc_instructions(self):
        trace = {"QEMU_LOG": "in_asm", "QEMU_LOG_FILENAME": f"{self.folder}/trace-%d"}
        with patch.dict(os.environ, trace), running(ARM, self.folder / "data") as node:
            node.produce([["t", 0, "key", "value"]])
        self.assertGreater((self.folder / f"trace-{node.processes[0].pid}").read_text().count(" crc32cx "), 0)


if __name__ == "__main__":
    unittest.main()
