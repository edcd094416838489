#!/usr/bin/env python3
"""Checks every #include "…" of the tree against the table of who may use whom, and that no folders form a cycle. Exit 1 and one line per broken edge.

A new edge needs a commit that changes this table and says why."""
import graphlib
import os
import re
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))

# Each folder with sources: the folders that it may include, besides itself, base/util and base/text. "a/*" is a with all its subfolders.
BASE = "base/io base/wire/* base/config base/metrics base/auth base/tls"
SERVICE = f"{BASE} base/service base/views"
LOG = "base/io base/wire/* base/metrics log"
REPLICATION = f"{BASE} log replication"
BROKER = f"{SERVICE} log replication/* broker/admission broker/context broker/setup broker/security/auth broker/diagnosis/refusals"
SQL = "processor processor/expr processor/functions processor/plan"
HOST = f"base/schema {SERVICE} log {SQL} processor/aggregates processor/formats processor/sql processor/state processor/job processor/sinks/* processor/handover processor/host/*"
MONITOR = f"{SERVICE} base/http processor/monitor/series"
SERIES_HOST = f"{MONITOR} processor/monitor/alert processor/monitor/ingest processor/monitor/promql processor/monitor/host"
COMMAND = "base/* tools/cli tools/admin/client tools/admin/manage tools/cluster tools/command"
MAY_USE = {
    "base/util": "",
    "base/text": "",
    "base/io": "",
    "base/io/uring": "base/io",
    "base/io/posix": "base/io",
    "base/io/backends": "base/io/*",  # the probe that chooses between the two
    "base/wire": "",
    "base/wire/records": "base/wire",
    "base/config": "",
    "base/metrics": "",
    "base/http": "",
    "base/auth": "base/config base/http",
    "base/objects": "base/io base/objects/s3",
    "base/objects/s3": "base/auth base/http",
    "base/tls": "base/io base/config",
    "base/views": "base/auth",
    "base/service": f"{BASE} base/views",
    "base/schema": f"{SERVICE} base/http",
    "log": LOG,
    "log/journal": LOG,
    # One log and its set are single classes whose parts lie in these folders, so the folders include each other.
    "log/segment": f"{LOG} log/journal log/partition",
    "log/partition": f"{LOG} log/journal log/segment log/recovery log/upkeep",
    "log/recovery": f"{LOG} log/journal log/segment log/partition log/upkeep log/set",
    "log/upkeep": f"{LOG} log/segment log/partition log/set",
    "log/set": f"{LOG} log/journal log/segment log/partition log/recovery log/upkeep",
    "replication": BASE,
    "replication/decider": "",
    "replication/metadata": BASE,
    "replication/partition": f"{REPLICATION} replication/metadata",
    "replication/tier": f"{REPLICATION} base/objects log/segment log/upkeep replication/metadata replication/partition",  # pure rules of the log
    "replication/quorum": f"{REPLICATION} replication/metadata",
    "replication/controller": f"{REPLICATION} replication/*",
    "broker": f"{BROKER} base/objects broker/security broker/api broker/net broker/fetch broker/coordinators/group broker/coordinators/txn broker/coordinators/share",  # the node assembles them
    "broker/admission": BASE,
    "broker/context": f"{SERVICE} log replication/* broker/admission",
    "broker/setup": f"{SERVICE} log replication/*",
    "broker/security": f"{BROKER} broker/net",
    "broker/diagnosis/refusals": SERVICE,
    "broker/diagnosis/clients": f"{BROKER} broker/local",
    "broker/diagnosis/losses": f"{BROKER} broker/local broker/coordinators/group broker/coordinators/share broker/coordinators/txn",
    "broker/diagnosis/mutes": f"{SERVICE} broker/diagnosis/health broker/diagnosis/losses",
    "broker/net": f"{BASE} replication broker/admission broker/diagnosis/refusals",
    "broker/security/auth": f"{BASE} base/http",
    "broker/fetch": f"{BASE} replication replication/partition broker/net",
    "broker/coordinators": BROKER,
    "broker/coordinators/group": f"{BROKER} broker/coordinators broker/coordinators/txn broker/coordinators/share",
    "broker/coordinators/txn": f"{BROKER} broker/coordinators broker/coordinators/group broker/api",
    "broker/coordinators/share": f"{BROKER} broker/coordinators broker/coordinators/group broker/net",
    "broker/api": f"{BROKER} base/http broker/security broker/net broker/fetch broker/coordinators/group broker/coordinators/txn broker/coordinators/share",
    "broker/security/guard": f"{BROKER} broker/api",
    "broker/local": f"{BROKER} broker/coordinators broker/coordinators/group",
    "broker/services/registry": f"{BROKER} base/schema broker/local",
    "broker/services/mirror": f"{BROKER} broker/net",
    "broker/services/events": f"{BROKER} broker/coordinators",
    "broker/diagnosis/health": "base/service base/views",
    "broker/diagnosis/status": f"{BROKER} base/http broker broker/security broker/local broker/fetch broker/coordinators/group broker/diagnosis/health broker/coordinators/share broker/coordinators/txn",
    "processor": "base/views",
    "processor/state": "base/wire base/service",  # RocksDB's threads work in the name of their job
    "processor/expr": "processor/functions",
    "processor/functions": f"base/io {SQL} processor/formats/json processor/sql",
    "processor/aggregates": f"{SQL} processor/formats/json processor/ops processor/sql processor/state",
    "processor/plan": f"base/auth base/http {SQL} processor/aggregates",
    "processor/formats": f"base/schema {SQL} base/wire processor/formats/*",
    "processor/formats/json": f"base/schema {SQL} processor/formats",
    "processor/formats/csv": f"{SQL} processor/formats processor/formats/json",
    "processor/formats/avro": f"base/schema {SQL} processor/formats processor/formats/json",
    "processor/formats/protobuf": f"base/schema {SQL} processor/formats processor/formats/json",
    "processor/formats/parquet": f"base/wire {SQL} processor/formats processor/formats/json",
    "processor/formats/lines": f"{SQL} processor/formats processor/formats/json",
    "processor/formats/raw": f"{SQL} processor/formats",
    "processor/sql": f"base/schema base/http {SQL} processor/aggregates processor/formats/*",
    "processor/ops": f"{SQL} processor/aggregates processor/formats processor/state",
    "processor/job": f"{SERVICE} {SQL} processor/aggregates processor/formats processor/ops processor/sql processor/state",
    "processor/sinks/connectors": f"{SQL} processor/sql",  # part of the compiler, so it knows no target
    "processor/sinks": f"{SERVICE} base/http base/objects {SQL} processor/sinks/connectors processor/sinks/files processor/sql processor/formats/*",
    "processor/sinks/files": f"{SERVICE} base/objects {SQL} processor/formats/* processor/sinks",
    "processor/sinks/cassandra": f"{SERVICE} {SQL} processor/formats/* processor/sinks processor/sinks/connectors",
    "processor/handover": f"{SERVICE} {SQL} processor/aggregates processor/formats processor/job processor/ops processor/sql",
    "processor/host": "",
    "processor/host/jobs": HOST,
    "processor/host/homes": HOST,
    "processor/host/run": HOST,
    "processor/host/select": HOST,
    "processor/host/draft": f"{HOST} processor/formats/json processor/formats/lines",
    "processor/host/handover": HOST,
    "processor/monitor/series": "base/metrics",
    "processor/monitor/promql": MONITOR,
    "processor/monitor/ingest": f"{MONITOR} processor/monitor/alert",
    "processor/monitor/template": "processor/monitor/series",
    "processor/monitor/alert": f"{MONITOR} processor/monitor/notify processor/monitor/template",
    "processor/monitor/notify": f"{MONITOR} processor/monitor/alert processor/monitor/template",
    "processor/monitor/host": SERIES_HOST,
    "processor/monitor/alerting": f"{SERIES_HOST} processor/monitor/notify",
    "processor/monitor/results": f"{SERIES_HOST} processor processor/expr processor/plan processor/formats processor/sql processor/sinks/connectors processor/job processor/host/*",  # the only bridge to SQL
    "web/live": "base/io base/auth base/service base/views web/http",
    "web/http": "base/io base/auth base/tls base/metrics base/service base/views web/live",
    "web/api": "base/service",
    "web/ui_off": "web/http",
    "tools/command": "",
    "tools/admin/client": f"{BASE} base/schema",
    "tools/cluster": BASE,  # local processes, for the command line and the drills
    "tools/admin/manage": f"{BASE} base/http base/schema processor/formats/lines tools/admin/client tools/cluster",
    "tools/drill": f"{BASE} tools/admin/client tools/cluster tools/admin/manage",
    "tools/services/console": f"{SERVICE} base/schema tools/admin/client tools/cluster tools/drill tools/admin/manage",
    "tools/admin/copy": f"{SERVICE} base/http base/schema tools/admin/client tools/admin/manage",
    "tools/admin/backup": f"{SERVICE} base/objects base/schema tools/admin/client tools/admin/copy tools/admin/manage",
    "tools/services/mirror": f"{SERVICE} base/http base/schema broker/services/mirror tools/admin/client tools/admin/copy tools/admin/manage",
    "tools/loadgen": f"{BASE} tools/admin/client tools/command",
    "tools/cli": f"{COMMAND} processor/*",
    "tools/cli/access": COMMAND,
    "tools/cli/cluster": f"{COMMAND} tools/drill",
    "tools/cli/copy": f"{COMMAND} processor/* tools/admin/backup tools/admin/copy tools/services/mirror",
    "tools/cli/demo": f"{COMMAND} processor/monitor/alert tools/cli/cluster tools/loadgen",
    "tools/cli/follow": COMMAND,
    "tools/cli/health": COMMAND,
    "tools/cli/monitor": f"{COMMAND} processor/* tools/cli/follow tools/cli/sql",  # Commands check scripts and rules without a node.
    "tools/cli/records": f"{COMMAND} processor/* tools/cli/follow",
    "tools/cli/sql": f"{COMMAND} processor/* tools/cli/health",
    "tools/cli/topics": f"{COMMAND} tools/cli/health",
}
EXEMPT = ("tools/weir/", "tests/", "bench/")  # tools/weir assembles the process
# The cycles that are left. Each counts as one folder, so none can grow.
CYCLES = (
    "base/text base/util",
    "log/partition log/recovery log/segment log/set log/upkeep",
    "broker/api broker/coordinators/group broker/coordinators/share broker/coordinators/txn",
    "processor/aggregates processor/expr processor/formats/* processor/functions processor/ops processor/plan processor/sql",
    "processor/host/draft processor/host/handover processor/host/homes processor/host/jobs processor/host/run processor/host/select",
    "processor/monitor/alert processor/monitor/notify",
    "processor/sinks processor/sinks/files",
    "web/http web/live",
)

INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"')
SOURCES = (".h", ".cc", ".def")
TOP = sorted({t.split("/")[0] for t in MAY_USE})


def sources():
    for top in TOP:
        for folder, names, files in os.walk(os.path.join(ROOT, top)):
            names[:] = [n for n in names if n not in ("node_modules", "build", "__pycache__")]
            for f in files:
                if f.endswith(SOURCES):
                    yield os.path.relpath(os.path.join(folder, f), ROOT)


def is_among(folder, folders):
    return any(folder == f or (f.endswith("/*") and (folder + "/").startswith(f[:-1])) for f in folders)


def allowed(user, used):
    return is_among(used, [user, "base/util", "base/text", *MAY_USE[user].split()])


def new_cycle(edges):
    """The folders of a cycle that CYCLES lacks, or an empty list."""
    order = graphlib.TopologicalSorter()
    for edge in edges:
        user, used = (next((cycle for cycle in CYCLES if is_among(folder, cycle.split())), folder) for folder in edge)
        if user != used:
            order.add(used, user)
    try:
        order.prepare()
    except graphlib.CycleError as found:
        return found.args[1]
    return []


def main():
    broken = checked = 0
    edges = set()
    for source in sorted(s for s in sources() if not s.startswith(EXEMPT)):
        user = os.path.dirname(source)
        if user not in MAY_USE:
            print(f"{source}: its folder has no row in the table")
            broken += 1
            continue
        with open(os.path.join(ROOT, source), encoding="utf-8") as f:
            for number, line in enumerate(f, 1):
                m = INCLUDE.match(line)
                if not m or "/" not in m.group(1) or m.group(1).startswith("generated/"):
                    continue
                checked += 1
                edges.add((user, os.path.dirname(m.group(1))))
                if not allowed(user, os.path.dirname(m.group(1))):
                    print(f"{source}:{number}: {user} may not use {m.group(1)}")
                    broken += 1
    if cycle := new_cycle(sorted(edges)):
        print(f"these folders include each other: {' -> '.join(cycle)}; move what they share into the lowest one")
        broken += 1
    print(f"{checked} includes checked, {broken} against the table")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
