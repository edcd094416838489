"""Every relative link in a Markdown file leads to a file, and to a heading of it if the link names one."""
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from markdown import ROOT, prose


def pages() -> Iterator[Path]:
    for folder, names, files in os.walk(ROOT):
        built = "CMakeCache.txt" in files or Path(folder) == ROOT / "build"
        names[:] = [] if built else sorted(n for n in names if n != "node_modules" and not n.startswith("."))
        if not built:
            yield from (Path(folder, name) for name in sorted(files) if name.endswith(".md"))


def anchors(page: Path) -> set[str]:
    """The headings in lower case, without punctuation, and with hyphens for spaces."""
    headings = (re.match(r"#+ (.*)", line) for _, line in prose(page))
    return {re.sub(r"[^\w -]", "", h[1].lower()).replace(" ", "-") for h in headings if h}


def main() -> int:
    checked, broken = 0, 0
    for page in pages():
        for number, line in prose(page):
            for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                if re.match(r"[a-z]+:", link):
                    continue
                path, _, anchor = link.partition("#")
                target = page.parent / path if path else page
                checked += 1
                if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
                    print(f"{page.relative_to(ROOT)}:{number}: the link {link} leads nowhere")
                    broken += 1
    print(f"{checked} links, {broken} broken")
    return 1 if broken or not checked else 0


if __name__ == "__main__":
    sys.exit(main())
