"""Finds comments that begin with "Of" or "Who", and words that the project has retired."""
import re
from collections.abc import Iterator

import joined

OPENING_RULE = 'begin a comment with its subject or its verb, not with "Of" or "Who"'

QUOTED = r""""(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'"""
# Literals are matched, too, so that nothing in them counts as a comment.
CXX = re.compile(rf"(?=[R\"'\d/])(?:{joined.LITERAL}|(?P<comment>{joined.COMMENT}))")
SCRIPT = re.compile(rf"{QUOTED}|`(?:\\.|[^`\\])*`|(?P<comment>{joined.COMMENT})")
PYTHON = re.compile(rf'''(?P<comment>#.*|^ *"""(?s:.*?)""")|"""(?s:.*?)"""|\'\'\'(?s:.*?)\'\'\'|{QUOTED}''', re.MULTILINE)
SYNTAXES = {".cc": CXX, ".h": CXX, ".def": CXX, ".py": PYTHON, ".ts": SCRIPT, ".tsx": SCRIPT, ".js": SCRIPT, ".mjs": SCRIPT, ".cjs": SCRIPT}
OPENING = re.compile(r'[/*#"<!\s]*([Oo]f|[Ww]ho)\s')

# Each row has a pattern, the folders in which it is refused, and what to write instead.
EVERYWHERE = ("",)
RETIRED = (
    # The setting weir.shards is promised. Older files declare start_shard(), shard() and ShardThread for the simulator.
    (r"shard(?<!weir\.shard)(?<!start_shard)(?!\(|thread)", EVERYWHERE, 'a node has no shards; write "event loop"'),
    (r"go(?<![a-z]go)(?:es)?_on(?![a-z])", EVERYWHERE, 'write "resume" or "continue"'),
    (r"let(?<![a-z]let)s?_go(?![a-z])", EVERYWHERE, 'write "release"'),
    (r"hand_over(?![a-z])", EVERYWHERE, "only a job is handed over, to Flink; name what happens here"),
    (r"hand-?over", ("log/", "replication/", "base/io/", "tools/services/", "tools/admin/copy/", "broker/services/", "broker/coordinators/"),
     "a handover passes a job to Flink; name what happens here"),
    (r"(?:class|struct) \w*subject", ("base/service/", "base/views/", "broker/diagnosis/", "processor/host/", "processor/monitor/", "tools/services/"),
     "only a schema's subject is a type; work for a user runs in a FaultScope"),
)


def bad_openings(source: str, suffix: str) -> Iterator[int]:
    """Yields line numbers. A line that continues a comment may begin with "of" or "who" in the middle of a sentence."""
    previous_end = None
    for match in SYNTAXES[suffix].finditer(source):
        if not match["comment"]:
            continue
        for index, line in enumerate(match[0].split("\n")):
            if opening := OPENING.match(line):
                follows_comment = previous_end is not None and not source[previous_end + 1:match.start()].strip(" ")
                if opening[1].istitle() or not (index or follows_comment):
                    yield source.count("\n", 0, match.start()) + index + 1
        previous_end = match.end()


def retired_words(source: str, path: str) -> Iterator[tuple[int, str]]:
    """Yields the line and the rule of each finding."""
    lower = source.lower()
    for pattern, folders, rule in RETIRED:
        if path.removeprefix("tests/").startswith(folders):
            for match in re.finditer(pattern, lower):
                yield lower.count("\n", 0, match.start()) + 1, rule
