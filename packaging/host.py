"""The Debian system on which the packages are made: its programs, its libraries and their licences."""
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

SOURCE = Path(__file__).resolve().parent.parent
# These come with the compiler, which is newer than Debian's.
COMPILER_RUNTIME = ("libstdc++.so.6", "libgcc_s.so.1")


class PackageError(Exception):
    """A failure that is reported without a traceback."""


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """Returns the output of a command that succeeds."""
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise PackageError(f"{' '.join(map(str, command))} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def copy(source: Path, target: Path) -> None:
    """Copies a file, or what a link points to, and creates the directories above it."""
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def write(target: Path, text: str) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(text, encoding="utf-8")


def library(soname: str) -> Path:
    found = re.search(rf"^\s{re.escape(soname)} .* => (.+)$", run("/sbin/ldconfig", "-p"), re.MULTILINE)
    if not found:
        raise PackageError(f"{soname} is missing: run tools/setup")
    return Path(found[1])


def loaded_with(files: Iterable[Path]) -> set[Path]:
    """All libraries that are loaded with these programs or libraries, the loader included. Each is named by its soname."""
    listing = run("ldd", *files)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise PackageError(f"{', '.join(missing)} not found: build and package on the same system")
    return {Path(path) for path in re.findall(r"(/\S+) \(0x", listing)}


def files_of(*packages: str) -> list[Path]:
    return [Path(line) for line in run("dpkg-query", "--listfiles", *packages).splitlines() if line.startswith("/")]


def owners(files: Iterable[Path]) -> dict[Path, str]:
    """The Debian package of each file but the compiler's. dpkg lists some files below /lib although they are in /usr/lib."""
    real = {file: str(file.resolve()).removeprefix("/usr") for file in files if file.name not in COMPILER_RUNTIME}
    command = ["dpkg-query", "--search", *(prefix + path for path in real.values() for prefix in ("", "/usr"))]
    listing = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    known = {path.removeprefix("/usr"): name for name, path in re.findall(r"^([^\s:]+)\S*: (/.+)$", listing, re.MULTILINE)}
    if foreign := [str(file) for file, path in real.items() if path not in known]:
        raise PackageError(f"the licence of {', '.join(foreign)} is unknown: build with Debian's libraries only")
    return {file: known[path] for file, path in real.items()}
