"""Applies joined.py and prose.py to the files that were added after release 0.1.1, or to the files named.

Exit code: 0 for no findings, 1 for findings, 77 outside a clone with the history that tells new files from old ones.
"""
import os
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
import joined
import prose
from new_files import BASE, ROOT, new_files

# These files quote the retired words in order to refuse them.
QUOTING = ("tests/tidy/prose.py", "tests/tidy/style_test.py", "tests/tidy/README.md")


def findings(path: str, source: str) -> list[tuple[int, str]]:
    """Returns the line and the rule of each finding."""
    suffix = Path(path).suffix
    found = [] if path in QUOTING else list(prose.retired_words(source, path))
    if suffix in prose.SYNTAXES:
        found += [(line, prose.OPENING_RULE) for line in prose.bad_openings(source, suffix)]
    if suffix in (".cc", ".h"):
        found += joined.joined_statements(source)
    return sorted(found)


def main() -> int:
    try:
        paths = [os.path.relpath(path, ROOT) for path in sys.argv[1:]] or new_files()
    except (subprocess.CalledProcessError, FileNotFoundError):
        print(f"nothing was checked: telling new files from old ones needs a clone with commit {BASE} (git fetch --unshallow)")
        return 77
    paths = [path for path in paths if path.endswith((*prose.SYNTAXES, "README.md"))]
    found = [f"{path}:{line}: {rule}" for path in paths for line, rule in findings(path, (ROOT / path).read_text(encoding="utf-8"))]
    print(*found, f"{len(paths)} files, {len(found)} findings", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
