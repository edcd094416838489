"""Types the commands of the manual in order and checks their exit codes and outputs. README.md has the rules.

    typed_test.py [PAGE…]      WEIR_BIN names the binary (default: build/release/weir)
"""
import fcntl
import os
import re
import select
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from markdown import ROOT, Block, blocks

WEIR = Path(os.environ.get("WEIR_BIN", ROOT / "build/release/weir")).resolve()
# When the first process of these namespaces ends, the kernel ends every node that the page has started.
ISOLATE = ["unshare", "--user", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
COMMAND_SECONDS, EVENTUALLY_SECONDS, PAGES_AT_ONCE = 90, 45, 4


class PageError(Exception):
    pass


@dataclass
class Command:
    line: int
    text: str
    shown: list[str] = field(default_factory=list)


def is_complete(text: str) -> bool:
    syntax = subprocess.run(["bash", "-n"], input=text + "\n", capture_output=True, text=True, check=False)
    return not text.endswith("\\") and not syntax.stderr


def is_typed(block: Block) -> bool:
    return block.language in ("", "sh", "bash", "shell", "console") and not re.match(r"not typed: \S|file: ", block.marker)


def commands(block: Block) -> Iterator[Command]:
    prompted = block.language == "console" or block.lines[0].startswith("$ ")
    current = None
    for number, line in enumerate(block.lines, block.line):
        if current and not is_complete(current.text):
            current.text += "\n" + line
        elif not line.strip():
            continue
        elif current and prompted and not line.startswith("$ "):
            current.shown.append(line)
        else:
            if current:
                yield current
            current = Command(number, line.removeprefix("$ "))
    if current:
        yield current


def missing_line(shown: list[str], output: str, numbers_vary: bool) -> str | None:
    """The first line that the page shows and the output lacks. The width of white space does not count."""
    def plain(line: str) -> str:
        return " ".join((re.sub(r"\d+(\.\d+)?", "0", line) if numbers_vary else line).split())

    printed = map(plain, output.splitlines())
    for line in shown:
        pattern = ".*".join(map(re.escape, plain(line).split("…")))
        if line.strip() != "…" and not any(re.fullmatch(pattern, candidate) for candidate in printed):
            return line
    return None


class Shell:
    """One bash for a page, so that variables and the working directory carry over."""

    def __init__(self, home: Path):
        self.home, self.work = home, home / "work"
        self.background: list[tuple[Command, Path]] = []
        for folder in (self.work, home / "tmp"):
            folder.mkdir()
        for name in ("examples", "docs"):
            (self.work / name).symlink_to(ROOT / name)
        (home / ".curlrc").write_text("fail-with-body\nsilent\nshow-error\n")
        environment = {"HOME": str(home), "TMPDIR": str(home / "tmp"), "PATH": f"{WEIR.parent}:/usr/bin:/bin",
                       "LANG": "C.UTF-8", "WEIR_BIN": str(WEIR), "PYTHONDONTWRITEBYTECODE": "1"}
        self.bash = subprocess.Popen(["bash", "-o", "pipefail"], cwd=self.work, env=environment, text=True, bufsize=1,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def redirect(self, text: str) -> str:
        return re.sub(r"(?<![\w/])/tmp/", f"{self.home}/tmp/", text)

    def run(self, command: Command) -> tuple[str, str]:
        """Returns the exit code and the output."""
        assert self.bash.stdin and self.bash.stdout
        script, output = self.home / f"{command.line}.sh", self.home / f"{command.line}.out"
        script.write_text(self.redirect(command.text) + "\n")
        output.touch()
        typed = f"source '{script}' >'{output}' 2>&1 </dev/null"
        if re.search(r"#.*until Ctrl-C", command.text):
            typed = f"{{ {typed} || touch '{output}.failed'; }} & true"
            self.background.append((command, output))
        self.bash.stdin.write(f"{typed}; echo $?\n")
        ended = select.select([self.bash.stdout], [], [], COMMAND_SECONDS)[0]
        code = self.bash.stdout.readline().strip() if ended else f"none after {COMMAND_SECONDS} s"
        return code, output.read_text(errors="replace")

    def check(self, command: Command, marker: str) -> None:
        deadline = time.monotonic() + (EVENTUALLY_SECONDS if marker == "eventually" else 0)
        while True:
            code, output = self.run(command)
            missing = missing_line([self.redirect(line) for line in command.shown], output, marker == "numbers vary")
            if code == "0" and missing is None:
                return
            if time.monotonic() >= deadline:
                why = f"exit code {code}" if code != "0" else f"the output lacks: {missing}"
                raise PageError(f"{command.line}: {why}\n$ {command.text}\n{output[-3000:]}")
            time.sleep(0.3)

    def check_background(self) -> None:
        for command, output in self.background:
            if Path(f"{output}.failed").exists():
                raise PageError(f"{command.line}: failed in the background\n$ {command.text}\n{output.read_text()[-3000:]}")


def raise_loopback() -> None:
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sH22x", b"lo", up))


def type_page(page: Path, home: Path) -> int:
    """Runs inside the namespaces."""
    raise_loopback()
    shell, count = Shell(home), 0
    try:
        for block in blocks(page):
            if block.marker.startswith("file: "):
                (shell.work / block.marker.removeprefix("file: ")).write_text(shell.redirect("\n".join(block.lines)) + "\n")
            elif is_typed(block):
                for command in commands(block):
                    shell.check(command, block.marker)
                    count += 1
        shell.check_background()
    except PageError as error:
        print(f"{page}:{error}\nCorrect the page, or mark the block as tests/docs/README.md describes.")
        return 1
    print(f"{page}: {count} commands")
    return 0


def passes(page: Path) -> bool:
    with tempfile.TemporaryDirectory(prefix="weir-docs-") as home:
        return subprocess.run([*ISOLATE, sys.executable, __file__, "--inside", page, home], check=False).returncode == 0


def main(arguments: list[str]) -> int:
    if arguments[:1] == ["--inside"]:
        return type_page(Path(arguments[1]), Path(arguments[2]))
    probe = subprocess.run([*ISOLATE, "true"], capture_output=True, text=True, check=False)
    if probe.returncode:
        print(f"skipped: the pages use fixed ports, so they need namespaces of their own: {probe.stderr}")
        return 77
    manual = [ROOT / "README.md", *sorted(ROOT.glob("docs/*/*.md")), ROOT / "examples/README.md"]
    pages = [Path(name) for name in arguments] or [page for page in manual if any(map(is_typed, blocks(page)))]
    with ThreadPoolExecutor(PAGES_AT_ONCE) as pool:
        results = list(pool.map(passes, pages))
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
