"""What the generators of reference pages share."""
import argparse
import sys
from pathlib import Path

from markdown import ROOT


def check_or_write(page: Path, text: str) -> int:
    """Compares the page with `text`, and returns the exit code. With --write on the command line, it writes the page first."""
    name, script = page.relative_to(ROOT), Path(sys.argv[0]).resolve().relative_to(ROOT)
    parser = argparse.ArgumentParser(description=f"Checks that {name} is up to date.")
    parser.add_argument("--write", action="store_true", help="regenerate the page")
    if parser.parse_args().write:
        page.write_text(text, encoding="utf-8")
    if page.read_text(encoding="utf-8") != text:
        print(f"{name} is out of date; run: python3 {script} --write")
        return 1
    return 0
