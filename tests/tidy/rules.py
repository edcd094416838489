"""House rules on the text of the tree. A finding is "file:line: rule"; exit 1 when there is one. `--report` only prints."""
import os
import re
import sys

import wording

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CODE = ("base", "log", "replication", "broker", "processor", "web", "tools", "tests", "bench")

# One thread owns the partitions: locks belong where threads meet. The only other places, each with its reason:
MUTEX_HOMES = ("base/io/", "web/", "tests/", "bench/", "tools/")
MUTEX_EXCEPTIONS = {
    "base/text/diag.cc": "the log line of one thread must not be cut by another's",
    "base/text/private_files.h": "settings and secrets are read on several threads, and jobs ask on their own",
    "base/text/private_files.cc": "the same lock",
    "base/objects/s3/key_source.h": "the transfers of a node run on several threads, and share the renewed keys",
    "base/tls/context.cc": "handshakes on several threads use the certificates while another thread replaces them",
    "base/tls/engine.h": "a connection is closed while the pool works on its buffers",
    "base/util/huge_pages.cc": "buffers are released on other threads than the one that allocated them",
    "base/util/process_memory.cc": "several threads lower and restore one setting of malloc",
    "processor/outside_wait.h": "the event loop reads what the thread of a job waits for",
    "processor/host/link/registries.cc": "the workers of a job share what the registry has told them",
    "base/service/node_memory.h": "jobs and queries ask for memory on their own threads",
    "base/service/fault_scope.cc": "the watchdog reads what each thread works on",
    "broker/security/rights/node_authority.h": "jobs, queries and the web server ask for decisions on their own threads",
    "broker/security/throttles/throttles.h": "requests over HTTP draw on the same budgets as those on the event loop",
    "base/auth/scram_client.cc": "the connections of several threads share a salted password",
    "base/auth/token_client.cc": "the connections of several threads share a token",
    "broker/security/auth/login_checks.h": "the web server asks on its own thread whether a login still holds",
    "base/schema/registry_client.cc": "the workers of a job share the schemas that they have fetched",
    "base/http/http_pool.cc": "requests are handed to the thread that sends them",
    "processor/monitor/host/query_threads.cc": "queries have threads of their own, and wait there for their turn",
    "processor/sinks/target_thread.cc": "calls to a system outside the cluster block, so they have a thread beside the job's",
}
MUTEX = re.compile(r"\bstd::(recursive_|shared_|timed_)?mutex\b|\bstd::condition_variable\b|\bpthread_mutex")
SLEEP = re.compile(r"\bsleep_for\b|\bsleep_until\b|\busleep\s*\(|\bnanosleep\s*\(|(?<![\w.])sleep\s*\(\d")
NOT_FINISHED = re.compile(r"\b(TODO|FIXME|XXX|HACK)\b|\bGTEST_SKIP\(\)\s*;|\bDISABLED_")
# What may be written only in its home: (pattern, home, rule).
HOMES = (
    (re.compile(r'"__weir_(?!peer")'), ("base/cluster/own_topics", "tests/"), "Weir's own topics are named in base/cluster/own_topics.def only"),  # __weir_peer is a client id
    (re.compile(r"\balive_\b|_ptr<(const )?bool> \w*alive"), (), "guard callbacks with base/util/lifetime.h"),
    (re.compile(r"compiles_released_script"), (), "ask the binder for its dialect"),
    (re.compile(r"\b(posix_spawnp?|popen)\("), ("base/io/", "tests/"), "start programs with base/io/child_process.h"),
    (re.compile(r"__builtin_mul_overflow\(.*[Ii]nt128"), (), "compare with a bound: on arm64, Clang 16 calls __muloti4, which libgcc lacks"),
    (re.compile(r"\bfor \([^;]*; (?:const )?auto&? (\w+) = [^;]*;[^)]*\b\1\b"), (), "use `while`: GCC 14 destroys the condition's variable before the step"),
    (re.compile(r"^\s*(else )?if \(.*\) (EXPECT|ASSERT)_"), (), "use braces: GCC warns of the `else` inside the macro"),
)
# Every refusal is counted (broker/diagnosis/refusals/README.md), so in broker/ and web/ only these files respond or hang up: (pattern, homes).
RESPONDERS = ("broker/api/dispatch.", "broker/security/authenticator.", "broker/net/connection.")
EXITS = (
    (re.compile(r"\b(ReplyTicket|encode_response|close_when_sent)\b"), RESPONDERS),
    (re.compile(r"\bClosing::"), (*RESPONDERS, "broker/net/listener.cc")),
    (re.compile(r"\bmute_until\("), (*RESPONDERS, "broker/api/metering.cc")),
    (re.compile(r"\bnet\(\)\.close\("), ("broker/net/listener.cc", "broker/net/peer_client.cc", "broker/security/throttles/connection_gate.cc")),
    (re.compile(r'\bhttp::response<|"HTTP/1\.1 '), ("web/http/http_session.cc", "web/http/server.cc")),
)
# Commands read no number or time by themselves. The exceptions read what a node or the environment says.
OWN_PARSING = re.compile(r"\b(ato[ilf]+|sto(i|l|ll|ul|ull|d)|strto[a-z]+|from_chars|sscanf|parse_duration|parse_time)\(")
COMMANDS = ("tools/cli/", "tools/command/", "tools/loadgen/loadgen.cc")
PARSING_EXCEPTIONS = tuple(f"tools/cli/{name}.cc" for name in
                           ("cluster/cluster", "demo/loopback_http", "demo/settings", "health/info", "monitor/alert", "topics/topic_report"))
# The labels of metrics. `error` is the name of a code, `subject` that of a problem, and `waiting_for` is JobWait::summary().
LABELS = {"api", "backend", "error", "group", "job", "kind", "mirror", "outcome", "partition", "phase", "quota", "receiver", "replica", "resource",
          "part", "severity", "state", "subject", "topic", "version", "voter", "waiting_for"}
# The newer state machines that guard records or rights: (the file with check_invariants(), a file that calls it, on what).
INVARIANTS = (
    ("broker/services/mirror/partition_copy.cc", "broker/services/mirror/copier.cc", "copy->"),
    ("broker/services/mirror/source_fetcher.cc", "broker/services/mirror/copier.cc", "fetcher."),
    ("broker/services/mirror/copier.cc", "tests/sim/workload/mirror_cluster.cc", "copier_->"),
    ("broker/services/registry/schema_table.cc", "broker/services/registry/schema_registry.h", "table_->"),
    ("broker/diagnosis/losses/loss_account.cc", "broker/diagnosis/losses/loss_book.cc", "account."),
    ("broker/diagnosis/losses/loss_book.cc", "broker/diagnosis/losses/loss_ledger.h", "book_."),
    ("processor/host/table/job_table.cc", "processor/host/job_host.h", "table_."),
    ("processor/sinks/files/part_writer.cc", "processor/sinks/files/part_target.cc", "writer_->"),
    ("processor/sinks/files/part_target.cc", "tests/processor/sinks/files/part_target_test.cc", "host->"),
    ("tools/admin/copy/access_plan.cc", "tools/admin/copy/catalog_access.cc", "plan."),
    ("tools/services/mirror/state/state_store.cc", "tools/services/mirror/mirror_service.cc", "store_."),
    ("tools/services/mirror/desk.cc", "tools/services/mirror/mirror_service.cc", "desk_->"),
    ("tools/services/mirror/mirror_service.cc", "tests/sim/sim_cluster.cc", "service->"),
)
# Names that are a symptom: nobody can say what does not belong there.
NO_NAMES = re.compile(r"(^|/)(utils?|helpers?|common|misc|manager2)(\.|/|_)")
SKIP = {"node_modules", "build", "__pycache__", ".git", ".cache", "dist"}


def walk(suffixes):
    for top in CODE:
        for folder, names, files in os.walk(os.path.join(ROOT, top)):
            names[:] = sorted(n for n in names if n not in SKIP)
            for f in sorted(files):
                if f.endswith(suffixes):
                    yield os.path.relpath(os.path.join(folder, f), ROOT)


def lines(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as f:
        return f.read().splitlines()


def text_rules():
    for path in walk((".h", ".cc")):
        text = lines(path)
        unit_test = path.startswith("tests/") and path.endswith("_test.cc")
        if path.endswith(".h") and not any(line.strip() == "#pragma once" for line in text[:60]):
            yield path, 1, "a header begins with #pragma once"
        if NO_NAMES.search(path.replace("base/util/", "")):
            yield path, 1, "a file is named after what it decides, not after a drawer"
        if os.path.dirname(path) == "broker" and not path.startswith("broker/node."):
            yield path, 1, "only the node lies at the top of broker/"
        for number, line in enumerate(text, 1):
            code = line.split("//")[0]
            if MUTEX.search(code) and not path.startswith(MUTEX_HOMES) and path not in MUTEX_EXCEPTIONS:
                yield path, number, "a lock outside base/io and web (one thread owns the partitions)"
            if unit_test and SLEEP.search(code):
                yield path, number, "a unit test does not sleep: drive the clock"
            for pattern, home, rule in HOMES:
                if pattern.search(code) and not path.startswith(home):
                    yield path, number, rule
            if path.startswith(("broker/", "web/")) and any(p.search(code) and not path.startswith(homes) for p, homes in EXITS):
                yield path, number, "respond through the handler's reply, or close with Connection::refuse(), so that it is counted"
            if OWN_PARSING.search(code) and path.startswith(COMMANDS) and path not in PARSING_EXCEPTIONS:
                yield path, number, "read the times and numbers of the command line with base/text/typed_values.h"
            if NOT_FINISHED.search(line):
                yield path, number, "finish it: no note of work left to do stays in the code"


def branches_on_wording():
    for path in walk((".h", ".cc", ".ts", ".tsx")):
        if not path.startswith(("tests/", "bench/")):
            for number, name in wording.branches("\n".join(lines(path))):
                if (path, name) not in wording.EXCEPTIONS:
                    yield path, number, wording.RULE


def metric_labels():
    path = "base/metrics/metrics.def"
    for number, line in enumerate(lines(path), 1):
        row = re.match(r'WEIR_METRIC\([^"]*"([^"]+)"', line)
        if row and not LABELS.issuperset(row[1].split(",")):
            yield path, number, "a label holds a name or a fixed word, never an error's text; if this one does so, add it to LABELS"


def invariants():
    """Each listed check exists and is called, and each check in the same folders is listed."""
    defined = {path for path in walk((".cc",)) if any(os.path.dirname(path) == os.path.dirname(row[0]) for row in INVARIANTS)
               and any("check_invariants() const" in line for line in lines(path))}
    for path, caller, receiver in INVARIANTS:
        if path not in defined:
            yield path, 1, "a state machine that guards records or rights has check_invariants()"
        if not any(f"{receiver}check_invariants();" in line.split("//")[0] for line in lines(caller)):
            yield caller, 1, f"call check_invariants() of {path}"
    for path in sorted(defined - {row[0] for row in INVARIANTS}):
        yield path, 1, "name the caller of this check_invariants() in INVARIANTS of tests/tidy/rules.py"


def long_lines():
    """One note per file; a long line is no broken promise."""
    for path in walk((".h", ".cc")):
        count = sum(len(line) > 120 for line in lines(path))
        if count:
            yield path, 1, f"{count} lines over 120 columns"


def test_names():
    """tests/log/segment/offset_index_test.cc belongs to log/offset_index.{h,cc}."""
    for path in walk(("_test.cc",)):
        inside = path[len("tests/"):]
        if not path.startswith("tests/") or inside.split("/")[0] in ("sim", "golden", "sql", "e2e", "fuzz", "tidy"):
            continue
        stem = inside[:-len("_test.cc")]
        if not any(os.path.exists(os.path.join(ROOT, stem + s)) for s in (".h", ".cc", ".def", "")):
            yield path, 1, f"no {stem}.h or .cc: a test is named after its source"


def readmes():
    """Every folder with sources has a README.md of at most 60 lines that names every subfolder."""
    for top in CODE + ("examples",):
        base = os.path.join(ROOT, top)
        if not os.path.isdir(base):
            continue
        readme = os.path.join(base, "README.md")
        if not os.path.exists(readme):
            yield top + "/", 1, "no README.md"
            continue
        text = open(readme, encoding="utf-8").read()
        count = len(text.splitlines())
        if count > 60:
            yield f"{top}/README.md", 1, f"{count} lines, 60 at most"
        for sub in sorted(os.listdir(base)):
            if os.path.isdir(os.path.join(base, sub)) and sub not in SKIP and not sub.startswith("."):
                if not re.search(rf"\b{re.escape(sub)}\b", text):
                    yield f"{top}/README.md", 1, f"does not name the subfolder {sub}/"


def main():
    found = 0
    hard = [*text_rules(), *branches_on_wording(), *metric_labels(), *invariants()]
    soft = [*test_names(), *readmes(), *long_lines()]  # printed only, until every folder is written
    for path, number, rule in hard:
        print(f"{path}:{number}: {rule}")
        found += 1
    for path, number, rule in soft:
        print(f"note: {path}:{number}: {rule}")
    print(f"{found} findings, {len(soft)} notes")
    return 1 if found and "--report" not in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
