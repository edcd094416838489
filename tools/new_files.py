"""Tells the files that were added after release 0.1.1 from older ones. The linters and tests/tidy/style.py check only the new ones."""
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BASE = "5c46bfa"  # release 0.1.1


def git(*arguments: str) -> list[str]:
    done = subprocess.run(["git", "-C", ROOT, "-c", "core.quotePath=false", *arguments], capture_output=True, text=True, check=True)
    return done.stdout.splitlines()


def new_files() -> list[str]:
    """Follows each old file through the commits, so that it stays old however much it changes after a move.

    Raises CalledProcessError outside a clone that has the commit BASE, and FileNotFoundError without git.
    """
    old = set(git("ls-tree", "-r", "--name-only", BASE))
    changes = ["--name-status", "--find-renames", "-l0", "--diff-filter=RD"]
    for line in git("log", "--reverse", "--format=", *changes, f"{BASE}..HEAD") + git("diff", *changes, "HEAD"):
        _, *paths = line.split("\t")
        if paths and paths[0] in old:
            old.remove(paths[0])
            old.update(paths[1:])
    return sorted(f for f in git("ls-files", "--cached", "--others", "--exclude-standard") if f not in old and (ROOT / f).is_file())
