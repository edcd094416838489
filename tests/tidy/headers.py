"""Compiles the headers without their users: each must bring what it uses. A header that its own source includes first is proven by the build and left
out; the rest is compiled. What compiled before with the same text of all headers is not compiled again
(a stamp per header in the cache folder, keyed by its own text and that of every header of the tree)."""
import argparse
import collections
import concurrent.futures
import hashlib
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
GENERATED = os.path.join(ROOT, "build/generated")
FOLDERS = ("base", "log", "replication", "broker", "processor", "web", "tools", "tests")
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.M)


def headers():
    for top in FOLDERS:
        for folder, names, files in os.walk(os.path.join(ROOT, top)):
            names[:] = [n for n in names if n not in ("node_modules", "build", "__pycache__")]
            for f in files:
                if f.endswith(".h"):
                    yield os.path.relpath(os.path.join(folder, f), ROOT)


def proven_by_build(path):
    """foo.cc begins with #include "foo.h"."""
    first = INCLUDE.search(text_of(path[:-2] + ".cc").decode(errors="replace"))
    return first is not None and first.group(1) == path


def text_of(path, cache={}):
    if path not in cache:
        folder = ROOT if os.path.exists(os.path.join(ROOT, path)) else GENERATED
        try:
            with open(os.path.join(folder, path), "rb") as f:
                cache[path] = f.read()
        except OSError:
            cache[path] = b""
    return cache[path]


def closure(path):
    """The header and every file of ours that it includes, directly or not."""
    seen, todo = set(), [path]
    while todo:
        p = todo.pop()
        if p not in seen:
            seen.add(p)
            todo += INCLUDE.findall(text_of(p).decode(errors="replace"))
    return sorted(seen)


def key_of(path, compiler):
    h = hashlib.sha256(compiler.encode())
    for p in closure(path):
        h.update(p.encode() + b"\0" + text_of(p))
    return h.hexdigest()[:32]


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--compiler", default="g++")
    p.add_argument("--jobs", type=int, default=2)
    a = p.parse_args()
    stamps = os.path.join(os.environ.get("WEIR_CACHE", os.path.join(os.environ.get("XDG_CACHE_HOME", os.path.expanduser("~/.cache")), "weir")),
                          "headers")
    os.makedirs(stamps, exist_ok=True)
    subprocess.run([sys.executable, "-B", os.path.join(ROOT, "base/wire/tables/generate.py"), GENERATED], check=True)
    flags = ["-std=c++23", "-fsyntax-only", "-I" + ROOT, "-I" + GENERATED, "-Wall", "-Wextra", "-Wno-missing-field-initializers", "-DFMT_HEADER_ONLY=0",
             "-x", "c++"]

    def stamp_of(path):
        return os.path.join(stamps, key_of(path, a.compiler))

    def errors_of(paths):
        includes = [word for path in paths for word in ("-include", os.path.join(ROOT, path))]
        r = subprocess.run([a.compiler, *flags, *includes, "/dev/null"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return (r.stdout or f"exit code {r.returncode}") if r.returncode else None

    def check(paths):
        """{header: errors} for headers with the same includes. To save time they are compiled together, in both orders: one that relies on another fails in one of them."""
        paths = [path for path in paths if not os.path.exists(stamp_of(path))]
        together = len(paths) > 2 and not errors_of(paths) and not errors_of(paths[::-1])
        errors = {path: None if together else errors_of([path]) for path in paths}
        for path in paths:
            if not errors[path]:
                open(stamp_of(path), "w").close()
        return {path: text for path, text in errors.items() if text}

    groups = collections.defaultdict(list)
    for path in sorted(h for h in headers() if not proven_by_build(h)):
        groups[tuple(re.findall(rb"^#include .*", text_of(path), re.M))].append(path)
    bad, total = 0, sum(map(len, groups.values()))
    with concurrent.futures.ThreadPoolExecutor(a.jobs) as pool:
        for errors in pool.map(check, groups.values()):
            for path, text in errors.items():
                bad += 1
                print(f"{path}: does not compile alone\n{text[:1500]}")
    print(f"{total} headers compiled, {bad} not self-contained")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
