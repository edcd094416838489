"""Collects the licences of the other projects' code in a package."""
import json
import re
from pathlib import Path

from host import SOURCE, PackageError, copy, owners, run, write

# Code that is compiled into the programs from headers, and so may not show among their libraries.
HEADERS = ("boost/version.hpp", "CLI/CLI.hpp", "fmt/format.h", "simdjson.h", "liburing.h", "xxhash.h", "curl/curl.h",
           "postgresql/libpq-fe.h", "mariadb/mysql.h", "nlohmann/json.hpp", "protozero/pbf_reader.hpp")
INDEX = """This package contains code of the following projects. The directory of each has its licence.
The source of a Debian package is in Debian's archive: apt-get source NAME=VERSION.

"""


def add_debian_packages(directory: Path, packages: set[str]) -> list[str]:
    """Returns a line of the index for each package."""
    for package in packages:
        notice = Path("/usr/share/doc", package, "copyright")
        if not notice.exists():
            raise PackageError(f"{notice} is missing: reinstall {package} with its documentation")
        copy(notice, directory / package / "copyright")
        # Debian keeps the text of widespread licences in one place, which other systems do not have.
        for name in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", notice.read_text(errors="replace")):
            if (text := Path("/usr/share/common-licenses", name)).exists():
                copy(text, directory / "common-licenses" / name)
    line = "${Package}: Debian source ${source:Package}=${source:Version}\n"
    return sorted(set(run("dpkg-query", "--show", "--showformat", line, *packages).splitlines()))


def add_dashboard_packages(directory: Path) -> list[str]:
    """Returns a line of the index for each npm package that is bundled into the dashboard."""
    ui = SOURCE / "web/ui"
    index = []
    for path, entry in json.loads((ui / "package-lock.json").read_text())["packages"].items():
        if not path or entry.get("dev"):
            continue
        name = path.rpartition("node_modules/")[2]
        texts = list((ui / path).glob("LICEN[CS]E*"))
        if not texts:
            raise PackageError(f"{ui / path} has no licence file: run npm ci in {ui}")
        for text in texts:
            copy(text, directory / name / text.name)
        index.append(f"{name}: npm package {entry['version']}")
    return index


def add(prefix: Path, carried: set[Path], dashboard: bool) -> None:
    """Writes share/doc/weir/licenses for the programs and for the files that were copied from this system."""
    directory = prefix / "share/doc/weir/licenses"
    include = Path("/usr/include")
    headers = {next(include.glob(f"*-linux-*/{header}"), include / header) for header in HEADERS}
    # The C++ library's templates and the compiler's start-up code are in every program.
    index = add_debian_packages(directory, {"libstdc++6", *owners(carried | headers).values()})
    compilers = sorted(set(re.findall(r"GCC: .*", run("readelf", "--string-dump=.comment", prefix / "bin/weir"))))
    index += [f"libstdc++ and libgcc_s in lib/weir: the licence of libstdc++6, and the source of {' or '.join(compilers)}"]
    if dashboard:
        index += add_dashboard_packages(directory)
    write(directory / "README", INDEX + "\n".join(index) + "\n")
