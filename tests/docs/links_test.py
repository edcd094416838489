"""Every relative link in a Markdown file leads to a file, and to a heading of it if the link names one.
So does every path of a page of the manual that a message, a comment or any other text names."""
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from markdown import ROOT, prose

TEXTS = (".md", ".cc", ".h", ".def", ".py", ".ts", ".tsx", ".mjs", ".yaml", ".txt", ".properties", ".sql", ".service")


def texts() -> Iterator[Path]:
    for folder, names, files in os.walk(ROOT):
        built = "CMakeCache.txt" in files or Path(folder) == ROOT / "build"
        names[:] = [] if built else sorted(n for n in names if n != "node_modules" and not n.startswith("."))
        if not built:
            yield from (Path(folder, name) for name in sorted(files) if name.endswith(TEXTS))


def anchors(page: Path) -> set[str]:
    """The headings in lower case, without punctuation, and with hyphens for spaces."""
    headings = (re.match(r"#+ (.*)", line) for _, line in prose(page))
    return {re.sub(r"[^\w -]", "", h[1].lower()).replace(" ", "-") for h in headings if h}


def references(file: Path) -> Iterator[tuple[int, Path, str]]:
    """The line, the folder from which it counts, and the reference."""
    for number, line in prose(file) if file.suffix == ".md" else ():
        for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
            if not re.match(r"[a-z]+:", link):
                yield number, file.parent, link
    for number, line in enumerate(file.read_text(encoding="utf-8", errors="replace").splitlines(), 1):
        for path in re.findall(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?", line):
            yield number, ROOT, path


def main() -> int:
    checked, broken = 0, 0
    for file in texts():
        for number, folder, link in references(file):
            path, _, anchor = link.partition("#")
            target = folder / path if path else file
            checked += 1
            if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
                print(f"{file.relative_to(ROOT)}:{number}: the link {link} leads nowhere")
                broken += 1
    print(f"{checked} links, {broken} broken")
    return 1 if broken or not checked else 0


if __name__ == "__main__":
    sys.exit(main())
