"""After its start, a node's event loop never waits for the disk. blocking_calls.txt lists the functions that may.

A function counts if it uses a runtime's disk for anything but an asynchronous call or one that the kernel answers from
memory, if it uses files past that interface, or if it calls a helper that the list names.
"""
import re
import sys
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LIST = "tests/tidy/blocking_calls.txt"
FOLDERS = ("log", "replication", "broker")
RULE = f"it may wait for the disk: use io::FileWork, or give the reason in {LIST}"

NEVER_WAIT = "read|write|writev|writev_durable|sync|sync_dir|close|size|is_in_place|reader|space"
DISK = re.compile(rf"\bdisk\(\)(?!\.({NEVER_WAIT})\()|(?<![\w.>:*])disk_?(\.(?!({NEVER_WAIT}|add)\()\w+\(|,)|\(disk_?\)")
HARMLESS = re.compile(r"io::Disk& \w+( = [^;]*;)?|io::FileWork \w+\{[^}]*\}")
SYSTEM = re.compile(
    r"(?<![\w>])::(open|openat|stat|access|unlink|rename|mkdir|fsync|fdatasync|pread|pwrite)\(|\bfopen\(|\b[io]?fstream\b"
    r"|\bfilesystem::(?!path\b)\w+"
)
# A definition begins at the left edge of a source, or two columns further in a header's class.
DEFINITION = {".cc": re.compile(r"(?=[A-Za-z])[^(=]*?([\w:~]+)\("), ".h": re.compile(r"(?:  )?(?=[A-Za-z~])[^(=]*?([\w:~]+)\(")}

EXAMPLES = {
    "TRY(runtime_.disk().rename(from, to));": True,
    "TRY(disk.sync_now(file));": True,
    "scan_batches(host_.runtime().disk(), file, 0, size, fn);": True,
    "return step.take(disk);": True,
    "std::ifstream text(path);": True,
    "TRY(for_each_batch(from, to, fn));": True,
    "runtime_.disk().sync(file, completion);": False,
    "io::Disk& disk = runtime_.disk();": False,
    "TRY(fs.rename(from, to));": False,
}


def read_list(text: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Returns the allowed pairs of a path and a function, and the patterns of the helpers' calls."""
    allowed, helpers = [], []
    for line in text.splitlines():
        words = line.split()
        if line.startswith("call "):
            helpers += words[1:]
        elif words and not line.startswith("#"):
            allowed += [(words[0], function) for function in words[1:]]
    return allowed, helpers


def blocking_calls(source: str, suffix: str, helpers: list[str]) -> Iterator[tuple[int, str]]:
    """Yields the line of each call, and the name of the function around it."""
    patterns = [DISK, SYSTEM, *(re.compile(rf"\b{helper}\(") for helper in helpers)]
    function = ""
    for number, line in enumerate(source.splitlines(), 1):
        code = HARMLESS.sub("", re.sub(r'"[^"]*"', '""', line).split("//")[0])
        if code.startswith("#"):
            continue
        if defined := DEFINITION[suffix].match(code):
            function = defined[1].split("::")[-1]
            code = code[defined.end():]
        if any(pattern.search(code) for pattern in patterns):
            yield number, function


def main() -> int:
    allowed, helpers = read_list((ROOT / LIST).read_text(encoding="utf-8"))
    unused, found = set(allowed), []
    for code, blocks in EXAMPLES.items():
        if bool(list(blocking_calls(f"void f() {{\n  {code}\n}}", ".cc", helpers))) != blocks:
            found.append(f"the check is wrong about: {code}")
    for file in sorted(f for folder in FOLDERS for f in (ROOT / folder).rglob("*") if f.suffix in DEFINITION):
        path = str(file.relative_to(ROOT))
        for number, function in blocking_calls(file.read_text(encoding="utf-8"), file.suffix, helpers):
            entries = {entry for entry in allowed if fnmatch(path, entry[0]) and fnmatch(function, entry[1])}
            unused -= entries
            if not entries:
                found.append(f"{path}:{number}: {function}: {RULE}")
    found += [f"{LIST}: {path} {function} no longer blocks: remove it" for path, function in sorted(unused)]
    print(*found, f"{len(found)} findings", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
