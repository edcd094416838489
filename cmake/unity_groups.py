"""Which sources a unity build may compile as one: unity_groups.py PREFIX LINES FILE… writes CMake that gives the files their UNITY_GROUP.

The groups have about equal numbers of lines, and at most LINES. Neighbours stay together, because they share the most templates.

Two files that define the same name in their unnamed namespaces never share a group, and a file that leaves macros defined or opens a whole namespace
shares one only with files that do the same. So no source has to know about the others. Definitions are found by the layout that clang-format
gives them: at the first column, between `namespace {` and its closing line.
"""
import math
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TYPE = re.compile(r"(?:struct|class|enum class|enum|using|namespace) (?:\w*::)*(\w+)")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")


def leftovers(path):
    """The macros and `using namespace` lines that would stay in force for the sources after this one."""
    with open(path, encoding="utf-8") as source:
        text = source.read()
    tables = "".join((ROOT / table).read_text("utf-8") for table in re.findall(r'^#include "(.*/.*\.def)"', text, re.M))
    undefined = set(re.findall(r"^#undef (\w+)", text + tables, re.M))
    macros = {line for line, name in re.findall(r"^(#define (\w+).*)", text, re.M) if name not in undefined}
    return macros | set(re.findall(r"^using namespace .*(?<!_literals;)$", text, re.M))


def local_names(path):
    """{name: definition} for the first column of the file's unnamed namespaces.

    An alias may be repeated, so its definition is its text. Any other definition is the file's own.
    """
    names, local = {}, False
    with open(path, encoding="utf-8") as source:
        for line in source:
            if line.startswith(("namespace {", "}  // namespace\n")):
                local = line.startswith("namespace {")
            elif (local or line.startswith("static ")) and re.match(r"[A-Za-z\[]", line):
                found = TYPE.match(line)
                if found:
                    names[found[1]] = line if line.startswith(("using ", "namespace ")) and line.endswith(";\n") else path
                    continue
                while TEMPLATE_ARGUMENTS.search(line):
                    line = TEMPLATE_ARGUMENTS.sub("", line)
                found = re.search(r"(\w+)(?:\(| =\s|\{|;|\[)", line)
                if found and not re.match(r"([A-Z_]{4,}|namespace|static_assert)$", found[1]):
                    names[found[1]] = path
                if "(" not in line.split(" = ")[0]:
                    names.update(dict.fromkeys(re.findall(r", (\w+) = ", line), path))
    return names


def group(files, lines_max):
    """The files as lists that may each be compiled as one."""
    # Sizes are rounded, so that an edit seldom moves a file into another group.
    sizes = {path: max(1, round(Path(path).read_bytes().count(b"\n") / 50)) * 50 for path in files}
    total = sum(sizes.values())
    count = math.ceil(total / (lines_max * 0.9))
    groups = [([], {}, set()) for _ in range(count)]  # (files, names, leftovers)
    before = 0
    for path in files:
        names, left = local_names(path), leftovers(path)
        wanted = before * count // total
        before += sizes[path]
        nearest_first = sorted(range(len(groups)), key=lambda number: abs(number - wanted))
        home = next((groups[n] for n in nearest_first if fits(groups[n], names, left) and
                     sum(map(sizes.get, groups[n][0])) + sizes[path] <= lines_max), None)
        if home is None:
            groups.append(home := ([], {}, left))
        home[0].append(path)
        home[1].update(names)
    return [members for members, _, _ in groups if members]


def fits(unit, names, left):
    _, its_names, its_leftovers = unit
    return its_leftovers == left and all(its_names.get(name, definition) == definition for name, definition in names.items())


def main():
    prefix, lines_max, *files = sys.argv[1:]
    for number, members in enumerate(group(files, int(lines_max))):
        quoted = " ".join(f'"{m}"' for m in members)
        print(f"set_source_files_properties({quoted} PROPERTIES UNITY_GROUP {prefix}_{number})")


if __name__ == "__main__":
    main()
