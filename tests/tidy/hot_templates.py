"""hot_templates.py PROGRAM LISTS: the program has the most optimized copy of each template and inline function.

Every object that uses one has a copy, and the linker keeps the first that it meets. LISTS has a line for each level: its name, and then its objects.
A copy is known by its size.
"""
import subprocess
import sys
from collections import defaultdict
from pathlib import Path


def sizes_of_copies(*files):
    sizes = defaultdict(set)
    for line in subprocess.run(["nm", "--defined-only", "--print-size", *files], capture_output=True, text=True, check=True).stdout.splitlines():
        match line.split():
            case [_, size, "W" | "t" | "T", name]:
                sizes[name].add(int(size, 16))
    return sizes


def main():
    program, lists = sys.argv[1:]
    linked = sizes_of_copies(program)
    best, contested = {}, set()
    for line in Path(lists).read_text().splitlines():
        level, *objects = line.split(";")
        for name, sizes in sizes_of_copies(*objects).items():
            if best.setdefault(name, (level, sizes))[0] != level and not sizes & best[name][1] and name in linked:
                contested.add(name)
    wrong = sorted(name for name in contested if not linked[name] & best[name][1])
    for name in wrong[:20]:
        print(f"{name} is not the copy of the {best[name][0]} objects; see weir_link_all() in cmake/weir.cmake")
    print(f"{len(contested)} functions have different copies at several levels; {len(wrong)} are linked from the wrong one")
    return 1 if wrong or not contested else 0


if __name__ == "__main__":
    sys.exit(main())
