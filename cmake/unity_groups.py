"""Which sources a unity build may compile as one: unity_groups.py PREFIX FILE… writes CMake that gives the files their UNITY_GROUP.

Two files that define the same name in their unnamed namespaces never share a group, and a file that defines macros or opens a whole namespace stays alone, so
no source has to know about the others. Definitions are found by the layout that clang-format gives them: at the first column, between `namespace {` and its closing line.
"""
import re
import sys

GROUP_SIZE = 12
TYPE = re.compile(r"(?:struct|class|enum class|enum|using) (\w+)")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")


def local_names(path):
    """{name: definition} for the first column of the file's unnamed namespaces; None when the file must stay alone.

    An alias may be repeated, so its definition is its text. Any other definition is the file's own.
    """
    names, local = {}, False
    with open(path, encoding="utf-8") as source:
        for line in source:
            if line.startswith(("#define", "using namespace")) and not line.endswith("_literals;\n"):
                return None
            if line.startswith(("namespace {", "}  // namespace\n")):
                local = line.startswith("namespace {")
            elif (local or line.startswith("static ")) and re.match(r"[A-Za-z\[]", line):
                found = TYPE.match(line)
                if found:
                    names[found[1]] = line if line.startswith("using ") and line.endswith(";\n") else path
                    continue
                while TEMPLATE_ARGUMENTS.search(line):
                    line = TEMPLATE_ARGUMENTS.sub("", line)
                found = re.search(r"(\w+)(?:\(| =\s|\{|;|\[)", line)
                if found and not re.match(r"TEST(_F|_P)?$|namespace$", found[1]):
                    names[found[1]] = path
                if "(" not in line:
                    names.update(dict.fromkeys(re.findall(r", (\w+) = ", line), path))
    return names


def main():
    prefix, *files = sys.argv[1:]
    groups = []  # (files, names)
    for path in files:
        names = local_names(path)
        if names is None:
            continue
        home = next((g for g in groups if len(g[0]) < GROUP_SIZE and all(g[1].get(n, d) == d for n, d in names.items())), None)
        if home is None:
            groups.append(home := ([], {}))
        home[0].append(path)
        home[1].update(names)
    for number, (members, _) in enumerate(groups):
        quoted = " ".join(f'"{m}"' for m in members)
        print(f"set_source_files_properties({quoted} PROPERTIES UNITY_GROUP {prefix}_{number})")


if __name__ == "__main__":
    main()
