"""The generator of messages names the row of each mistake in a table, and touches only the files that change."""
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "base/wire/tables"))
from generate import write_files  # noqa: E402
from message_tables import TableError, read_tables  # noqa: E402

START = "header records/a.h WARM\nmessage A 0-1 flexible=0\n  first int32 tag=0\n"


class Tables(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def read(self, text):
        (self.folder / "t.txt").write_text(text)
        return read_tables(self.folder)

    def test_a_mistake_names_its_row(self):
        mistakes = {"  b int33": "neither a struct", "  b int32 tag=0": "has tag 0", "  b int32 3-1": "not a range", "  b int32 tagged=1": "unexpected",
                    "  b string nullable=1+": r"`string\?`", "  b string? default=x": "default=empty", "    b int32": "indent", "  b": "expected",
                    "  b int32 after=c": "after=", "message NewRequest": "apis.def", "message FetchRequest key=1": "apis.def",
                    "header records/b.h TEPID": "HOT"}
        for row, hint in mistakes.items():
            with self.subTest(row), self.assertRaisesRegex(TableError, rf"t\.txt:4: .*{hint}"):
                self.read(START + row)

    def test_only_changed_files_are_written(self):
        out = self.folder / "out"
        write_files(self.read(START + "header records/b.h HOT\nstruct B\nheader records/c.h COLD\nstruct C\n"), out)
        for path in out.rglob("*.*"):
            os.utime(path, (0, 0))
        write_files(self.read(START + "  # A comment changes nothing.\nheader records/b.h HOT\nstruct B\n  added bool\n"), out)
        self.assertEqual({path.name for path in out.rglob("*.*") if path.stat().st_mtime == 0}, {"a.h", "layouts.cc"})
        self.assertIn("bool added = false;", (out / "records/b.h").read_text())
        self.assertFalse((out / "records/c.h").exists())


if __name__ == "__main__":
    unittest.main()
