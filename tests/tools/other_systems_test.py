"""The scripts of tools/ on other systems, which a PATH of stand-ins plays."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BASICS = ("bash", "awk", "cat", "chmod", "cp", "dirname", "env", "grep", "head", "ln", "mkdir", "mktemp", "rm", "sed", "sort")


class Scripts(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in BASICS:
            (self.dir / name).symlink_to(shutil.which(name))
        versions = {"cmake": "cmake version 4.4.0", "ninja": "1.12.1", "python3": "Python 3.15.0", "node": "v26.1.0", "npm": "11.2.0", "c++": "c++ 16.1.0"}
        for name, output in (versions | {"uname": "Linux", "id": "0", "nproc": "16"}).items():
            self.program(name, f"echo '{output}'")

    def program(self, name, text):
        (self.dir / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.dir / name).chmod(0o755)

    def run_bash(self, command):
        done = subprocess.run([self.dir / "bash", "-c", command], cwd=ROOT, env={"PATH": str(self.dir), "HOME": str(self.dir)},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        return done.returncode, done.stdout

    def test_without_apt_setup_continues_if_all_is_there(self):
        self.assertEqual(self.run_bash("tools/setup --build"), (0, "setup: nothing missing\n"))

    def test_without_apt_setup_names_all_that_is_missing_or_too_old(self):
        self.program("cmake", "echo cmake version 3.22.1")
        self.program("node", "echo v12.22.9")
        (self.dir / "ninja").unlink()
        code, said = self.run_bash("tools/setup --build")
        self.assertEqual(code, 1)
        for text in ("cmake 3.22.1 is too old; Weir needs 4.4", "node 12.22.9 is too old", "ninja is missing"):
            self.assertIn(text, said)

    def test_without_a_toolchain_apt_installs_nothing(self):
        for name in ("apt-get", "apt-cache", "dpkg-query", "dpkg"):
            self.program(name, f"echo >{self.dir}/asked")
        self.program("cmake", "echo cmake version 3.25.1")
        code, said = self.run_bash("tools/setup --build")
        self.assertEqual(code, 1)
        self.assertIn("micromamba-installation", said)
        self.assertFalse((self.dir / "asked").exists())

    def test_setup_knows_the_versions_that_the_clients_need(self):
        for name, output in {"java": "openjdk 17.0.2 2022-01-18", "javac": "javac 17", "mvn": "Apache Maven 3.9.11 (3e54)",
                             "go": "go version go1.26.3 linux/amd64", "cargo": "cargo 1.99.0 (1a2b 2026-09-01)"}.items():
            self.program(name, f"echo '{output}'")
        code, said = self.run_bash("tools/setup --interop")
        self.assertEqual(code, 1)
        for text in ("java 17 is too old", "mvn 3.9.11 is too old; Weir needs 3.10", "go 1.26.3 is too old", "cargo 1.99.0 is too old; Weir needs 1.100"):
            self.assertIn(text, said)

    def test_setup_reads_a_version_of_java_without_a_dot(self):
        self.program("javac", "echo javac 21")
        for name in ("openjdk", "java"):
            self.program("java", f"echo '{name} 21 2023-09-19 LTS'")
            self.assertIn("java 21 is too old", self.run_bash("tools/setup --interop")[1])

    def test_micromamba_replaces_only_what_is_too_old(self):
        self.program("cmake", "echo cmake version 3.25.1")
        code, said = self.run_bash("tools/setup --build")
        self.assertEqual(code, 1)
        self.assertIn("if micromamba is on the PATH", said)
        self.program("newer", "echo cmake version 4.4.1")
        self.program("micromamba", f'echo "$8" >>{self.dir}/asked; mkdir -p "$5/bin"; ln -s {self.dir}/newer "$5/bin/cmake"')
        for _ in range(2):
            code, said = self.run_bash("tools/setup --build")
            self.assertEqual(code, 0, said)
        self.assertEqual((self.dir / "asked").read_text(), "cmake=4.4\n")

    def test_an_installed_gcc_puts_only_its_own_libraries_on_the_run_path(self):
        self.program("c++", "echo c++ 12.2.0")
        self.program("newer", 'echo c++ 16.1.0 "$@"')
        self.program("micromamba", f"""mkdir -p "$5/bin" "$5/lib/gcc/target/16"; cd "$5"
            ln -s {self.dir}/newer bin/target-conda-linux-gnu-g++
            echo "%{{!static:-rpath $5/lib}} %(linker)" >lib/gcc/target/16/specs
            for name in libstdc++.so.6 libgcc_s.so.1 libz.so.1; do echo >lib/$name; done""")
        code, said = self.run_bash("tools/setup --build")
        self.assertEqual(code, 0, said)
        toolchain = self.dir / ".cache/weir/toolchain"
        [specs] = toolchain.glob("*/lib/gcc/*/*/specs")
        self.assertEqual(specs.read_text(), "%{!static:} %(linker)\n")
        self.assertEqual(self.run_bash("source tools/machine.sh; c++ a.cc"), (0, f"c++ 16.1.0 --sysroot=/ -Wl,-rpath,{toolchain}/lib a.cc\n"))
        self.assertEqual({file.name for file in (toolchain / "lib").iterdir()}, {"libstdc++.so.6", "libgcc_s.so.1"})

    def test_apt_is_asked_only_for_what_it_offers(self):
        self.program("dpkg-query", "exit 1")
        self.program("apt-cache", 'if [ "$2" = mold ]; then echo "  Candidate: (none)"; elif [ "$2" != ccache ]; then echo "  Candidate: 1.0"; fi')
        self.program("apt-get", f'echo "$@" >>{self.dir}/asked')
        code, said = self.run_bash("tools/setup --build")
        asked = (self.dir / "asked").read_text().split()
        self.assertEqual(code, 0, said)
        self.assertEqual([name in asked for name in ("libfmt-dev", "mold", "ccache")], [True, False, False])
        self.assertIn("no package mold", said)

    def test_a_mac_is_sent_to_containers(self):
        self.program("uname", "echo Darwin")
        for script in ("demo", "test", "build", "setup", "package"):
            code, said = self.run_bash(f"tools/{script}")
            self.assertEqual(code, 1, script)
            self.assertIn("docker compose up", said, script)

    def jobs_that_fit(self, available_gib, groups, limits):
        root = Path(tempfile.mkdtemp(dir=self.dir))
        files = {"proc/meminfo": f"MemTotal: 99999999 kB\nMemAvailable: {available_gib << 20} kB", "proc/self/cgroup": groups}
        for name, text in (files | {f"sys/fs/cgroup/{name}": limit for name, limit in limits.items()}).items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(f"{text}\n")
        return int(self.run_bash(f"set -eu; source tools/machine.sh; jobs_that_fit {root}")[1])

    def test_jobs_follow_the_memory(self):
        self.assertEqual(self.jobs_that_fit(8, "0::/", {"memory.max": "max"}), 4)
        self.assertEqual(self.jobs_that_fit(64, "0::/", {"memory.max": 4 << 30}), 2)
        self.assertEqual(self.jobs_that_fit(64, "0::/a/b", {"a/b/memory.max": "max", "a/memory.max": 6 << 30}), 3)
        self.assertEqual(self.jobs_that_fit(64, "5:cpu:/x\n4:memory:/a\n0::/", {"memory/a/memory.limit_in_bytes": 1 << 30}), 1)

    def test_jobs_follow_the_cores_unless_they_are_set(self):
        self.program("nproc", "echo 1")
        self.assertEqual(self.run_bash("source tools/machine.sh; echo $jobs"), (0, "1\n"))
        self.assertEqual(self.run_bash("WEIR_JOBS=7; source tools/machine.sh; echo $jobs"), (0, "7\n"))


if __name__ == "__main__":
    unittest.main()
