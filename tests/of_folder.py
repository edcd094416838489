"""of_folder.py PRESET FOLDER… -- CTEST-COMMAND…: builds and runs only the tests of these folders. tools/test calls it.

A GoogleTest case belongs to the folder of its source. Any other test belongs to the folder whose CMakeLists.txt adds it.
"""
import json
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def mirror_of(folder):
    """`log`, `log/` and `tests/log` all name tests/log."""
    path = (ROOT / folder).resolve()
    if path.is_relative_to(ROOT) and not path.is_relative_to(ROOT / "tests"):
        path = ROOT / "tests" / path.relative_to(ROOT)
    if not path.is_relative_to(ROOT / "tests") or not path.is_dir():
        sys.exit(f"test: {folder} is not a folder with tests; name one that tests/ mirrors, such as log or processor/sinks")
    return path


def is_inside(path, folders):
    return any(Path(path).resolve().is_relative_to(folder) for folder in folders)


def build(preset, *targets):
    if subprocess.run([ROOT / "tools/build", preset, *targets]).returncode:
        sys.exit(1)


def sources_of_cases(binary):
    with tempfile.NamedTemporaryFile(suffix=".json") as listing:
        subprocess.run([binary, "--gtest_list_tests", f"--gtest_output=json:{listing.name}"], check=True, stdout=subprocess.DEVNULL)
        suites = json.load(listing)["testsuites"]
    # The compiler's cache makes the paths relative to the build directory, which is two folders below the root.
    return {f"{suite['name']}.{case['name']}": ROOT / "build/preset" / case["file"] for suite in suites for case in suite["testsuite"]}


def numbers_of_tests(ctest, folders, targets):
    """ctest's option -I counts only the tests that its other options select."""
    shown = json.loads(subprocess.run([*ctest, "--show-only=json-v1"], check=True, capture_output=True).stdout)
    graph, sources = shown["backtraceGraph"], {}
    for number, test in enumerate(shown["tests"], 1):
        binary, *arguments = test.get("command", [""])
        if "--gtest_also_run_disabled_tests" in arguments:  # only discovered cases have it
            if Path(binary).name not in targets:
                continue
            if binary not in sources:
                sources[binary] = sources_of_cases(binary)
            home = sources[binary][arguments[0].removeprefix("--gtest_filter=")]
        elif "backtrace" in test:
            home = graph["files"][graph["nodes"][test["backtrace"]]["file"]]
        else:
            continue  # stands for a binary that has not been built
        if is_inside(home, folders):
            yield number


def main():
    split = sys.argv.index("--")
    preset, *names = sys.argv[1:split]
    folders = [mirror_of(name) for name in names]
    build_dir = ROOT / "build" / preset
    build(preset, "build.ninja")  # only configures, which brings the list up to date
    rows = (line.rsplit(" ", 1) for line in (build_dir / "test_targets.txt").read_text().splitlines())
    targets = sorted({target for folder, target in rows if is_inside(folder, folders)})
    if targets:
        build(preset, *targets)
    ctest = [*sys.argv[split + 1:], "--test-dir", build_dir]
    numbers = ",".join(map(str, numbers_of_tests(ctest, folders, targets)))
    if not numbers:
        sys.exit(f"test: {' '.join(names)} has no tests in this tier; try the folder above it, or --interop")
    return subprocess.run([*ctest, "-I", f"0,0,0,{numbers}"]).returncode


if __name__ == "__main__":
    sys.exit(main())
