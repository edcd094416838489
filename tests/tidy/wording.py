"""Finds code that decides by the wording of a wait, a warning, an error or a message. rules.py applies it to the tree."""
import re

RULE = "decide by a kind or a code, never by the wording of a text (tests/tidy/wording.py)"

# A text for people is known by its name: `error`, `status.waiting_for`, `job.wait->text`, `warnings[0]`, `lastError`.
WORDS = "waiting_for|way_forward|warning|error|failure|refusal|problem|detail|message|reason|why|headline|sentence"
NAME = rf"(?:\w+_)?(?:{WORDS})_?|[a-z]\w*(?:Warning|Error|Failure|Message|Reason)|warnings(?=\[)|waits?(?=\??\.text|->text)|what(?=\(\))"
CALL = r"\((?:[^()]|\([^()]*\))*\)"
MEMBER = r"(?:[?!]?\.|->)"
# What still is the same text.
SAME = rf"(?:\(\)|\[\w+\]|{MEMBER}(?:text\b|(?:value_or|value|substr|c_str|slice|trim|toLowerCase){CALL})|\s*\?\?\s*''\))*"
TEXT = rf"\b(?P<name>{NAME})\b{SAME}"
OWNER = rf"\*?(?:\w+(?:{CALL}|\[\w+\])?{MEMBER})*"
SEARCHES = "starts_with|ends_with|r?find|find_first_of|contains|compare|startsWith|endsWith|includes|indexOf|match|matchAll|search"
MATCHERS = r"(?:RE2::(?:FullMatch|PartialMatch)|regex_(?:search|match)|\bstrstr|\bstrn?cmp|\.test|\.exec)"
# One word is a name, such as a kind; two are a sentence.
PHRASE = r"""(?:"[^"]*[ :][^"]*"|'[^']*[ :][^']*')"""
BRANCHES = [re.compile(pattern) for pattern in (
    rf"{TEXT}{MEMBER}(?:{SEARCHES})\(",
    rf"{MATCHERS}\(\s*{OWNER}{TEXT}\s*(?:\?\?\s*''\s*)?[,)]",
    rf"{TEXT}\s*[!=]==?\s*{PHRASE}",
    rf"{PHRASE}\s*[!=]==?\s*{OWNER}{TEXT}(?![\w.(-])",
    rf"\b(?:starts_with|ends_with|contains|ascii_\w+)\(\s*{OWNER}{TEXT}\s*,",
    rf"\btexts?_of\({OWNER}(?P<name>wait|warnings)\)(?:{MEMBER}(?:{SEARCHES})\(|\s*[!=]=\s*{PHRASE})",
)]
MAY_BRANCH = re.compile(rf"(?:{SEARCHES}|Match|strstr|cmp|test|exec|ascii_\w+)\(|[!=]= *[\"']|[\"'] *[!=]=")  # only saves time

NO_TEXT = "it is not a text for people"
FOREIGN = "another program gives no code for it"
REWRITES = "it only rewrites the text"
PLACE = "the one reader of the prefix LINE:COLUMN, which is a format and has no words"
# The only places that may look into such a text: (file, name) and the reason.
EXCEPTIONS = {
    ("base/auth/scram_messages.cc", "message"): NO_TEXT,
    ("broker/security/auth/mechanisms.cc", "message"): NO_TEXT,
    ("broker/context/topic_creator.cc", "next_warning_"): NO_TEXT,
    ("processor/monitor/yaml/yaml_documents.cc", "message"): FOREIGN,
    ("processor/sinks/postgres_connection.cc", "message"): FOREIGN,
    ("processor/sinks/postgres_connection.cc", "why"): FOREIGN,
    ("processor/sinks/postgres_dialect.cc", "error"): FOREIGN,
    ("processor/sinks/posting_target.cc", "detail"): FOREIGN,
    ("base/http/http_transfer.cc", "why"): REWRITES,
    ("tools/cli/topics/schema.cc", "why"): REWRITES,
    ("tools/admin/client/client.cc", "message"): REWRITES,
    ("base/views/sight.cc", "reason"): "a stored event has the effect as its first sentence, and all that follows is dropped",
    ("broker/api/screen.h", "message"): "Kafka's protocol has only the message for the name of a colliding topic",
    ("processor/state/checkpoint_version.h", "failure"): "older releases have stored only these words",
    ("processor/expr/diagnostic.cc", "detail"): PLACE,
    ("web/ui/src/strings/incidents.ts", "message"): REWRITES,
    ("web/ui/src/strings/incidents.ts", "reason"): REWRITES,
    ("web/ui/src/completion.ts", "error"): PLACE,
}


def branches(text: str) -> list[tuple[int, str]]:
    """The line of each branch on wording in a source, and the name of its text."""
    lines = [line.partition("// ")[0] for line in text.splitlines()]
    found = set()
    for index, line in enumerate(lines):
        if MAY_BRANCH.search(line):
            statement = line + "".join(lines[index + 1:index + 2])  # its arguments may be on the next line
            found |= {(index + 1, match["name"]) for branch in BRANCHES for match in branch.finditer(statement) if match.start() < len(line)}
    return sorted(found)
