"""make.py BUILD-DIRECTORY OUTPUT-DIRECTORY: writes the three packages. tools/package calls it."""
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import deb
import oci
from host import PackageError, run
from programs import Programs, install


def make_tarball(programs: Programs, stage: Path, output: Path) -> Path:
    name = f"weir-{programs.version}-linux-{run('dpkg', '--print-architecture').strip()}"
    # It carries libcurl and libpq, too: those of a newer system would not work with the older libssl carried here.
    programs.copy_to(stage / name, programs.libraries)
    tarball = output / f"{name}.tar.gz"
    run("tar", "--owner=0", "--group=0", "--mode=u+w,go=rX", "--sort=name", "-czf", tarball, "-C", stage, name)
    return tarball


def make_all(build: Path, output: Path) -> None:
    os.umask(0o022)
    stage = build / "packaging"
    shutil.rmtree(stage, ignore_errors=True)
    programs = install(build, stage / "installed")
    if not programs.dashboard:
        print("package: this build has no dashboard (WEIR_UI is off), so the packages have none")
    with ThreadPoolExecutor() as pool:
        jobs = [pool.submit(make_tarball, programs, stage, stage), pool.submit(deb.make, programs, stage / "deb", stage),
                pool.submit(oci.make, programs, stage, stage)]
    packages = [job.result() for job in jobs]
    output.mkdir(parents=True, exist_ok=True)
    for package in packages:
        size_mib = package.stat().st_size / 2**20
        print(f"package: {shutil.move(package, output / package.name)} ({size_mib:.0f} MiB)")


if __name__ == "__main__":
    try:
        make_all(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve())
    except (PackageError, OSError) as error:
        sys.exit(f"package: {error}")
