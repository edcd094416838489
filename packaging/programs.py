"""The files that all packages share: what `cmake --install` installs, and the libraries that the programs load."""
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

import licences
from host import COMPILER_RUNTIME, PackageError, copy, files_of, library, loaded_with, owners, run

LOADED_ON_DEMAND = ("libcurl.so.4", "libpq.so.5", "libmariadb.so.3")
LOGIN_PLUGINS = ("caching_sha2_password.so", "sha256_password.so", "client_ed25519.so")  # MySQL 8 asks for the first
# The second entry serves a chroot without /proc, where the loader cannot resolve $ORIGIN.
RUN_PATH = "$ORIGIN/../lib/weir:/usr/lib/weir"


@dataclass(frozen=True)
class Programs:
    installed: Path  # the prefix of the installation
    version: str
    dashboard: bool
    libraries: set[Path]  # all that the programs load, at the start or later, except the C library
    linked: set[Path]  # those that they load at the start

    def copy_to(self, prefix: Path, libraries: set[Path], others: frozenset[Path] = frozenset()) -> None:
        """Makes a prefix that carries `libraries` in lib/weir, and the licences of these and of the `others`."""
        shutil.copytree(self.installed, prefix, dirs_exist_ok=True)
        for original in libraries:
            carried = prefix / "lib/weir" / original.name
            copy(original, carried)
            carried.chmod(0o644)
            if original.name in COMPILER_RUNTIME:
                run("strip", "--strip-unneeded", carried)
            run("patchelf", "--set-rpath", "$ORIGIN", carried)  # a run path does not extend to a library's own needs
        licences.add(prefix, libraries | others, self.dashboard)


def install(build: Path, prefix: Path) -> Programs:
    if not (build / "weir").is_file() or not (build / "CMakeCache.txt").is_file():
        raise PackageError(f"{build} is not a build directory with weir in it: run tools/package without arguments")
    version = re.match(r"weir (\d\S*)", run(build / "weir", "--version"))
    if not version:
        raise PackageError(f"{build}/weir --version does not print a version")
    run("cmake", "--install", build, "--prefix", prefix, "--strip")
    programs = list((prefix / "bin").iterdir())
    on_demand = {library(soname) for soname in LOADED_ON_DEMAND}
    on_demand |= {file for file in files_of("libmariadb3") if file.name in LOGIN_PLUGINS}
    linked = loaded_with(programs)
    libraries = {file for file, package in owners(linked | on_demand | loaded_with(on_demand)).items() if package != "libc6"}
    libraries |= {file for file in linked if file.name in COMPILER_RUNTIME}
    for program in programs:
        run("patchelf", "--set-rpath", RUN_PATH, program)
    without_dashboard = re.search(r"^WEIR_UI:BOOL=(OFF|FALSE|NO|0)$", (build / "CMakeCache.txt").read_text(), re.M | re.I)
    return Programs(prefix, version[1], not without_dashboard, libraries, libraries & linked)
