"""Which sources a unity build may compile as one: unity_groups.py PREFIX FILE… writes CMake that gives the files their UNITY_GROUP.

Two files that define the same name in their unnamed namespaces never share a group, and a file that leaves macros defined or opens a whole namespace
shares one only with files that do the same. So no source has to know about the others. Definitions are found by the layout that clang-format
gives them: at the first column, between `namespace {` and its closing line.
"""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GROUP_SIZE = 100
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


def group(files, size=GROUP_SIZE):
    """The files as lists that may each be compiled as one."""
    groups = []  # (files, names, leftovers)
    for path in files:
        names, left = local_names(path), leftovers(path)
        home = next((g for g in groups if len(g[0]) < size and g[2] == left and all(g[1].get(n, d) == d for n, d in names.items())), None)
        if home is None:
            groups.append(home := ([], {}, left))
        home[0].append(path)
        home[1].update(names)
    return [members for members, _, _ in groups]


def main():
    prefix, *files = sys.argv[1:]
    for number, members in enumerate(group(files)):
        quoted = " ".join(f'"{m}"' for m in members)
        print(f"set_source_files_properties({quoted} PROPERTIES UNITY_GROUP {prefix}_{number})")


if __name__ == "__main__":
    main()
