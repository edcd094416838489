#!/usr/bin/python3
"""Writes *.test files (README.md) with random input and queries, and the rows that follow from the definitions.

    random_cases.py --seeds 1-40 DIRECTORY                        # writes them
    random_cases.py --seeds 1-300 --run weir_sql_cases            # and runs them
    random_cases.py --shrink 17003 --run weir_sql_cases DIRECTORY # the smallest input for which a query is wrong
    random_cases.py --shapes --fresh 10 --run weir_sql_cases      # queries without a model (random_shapes.py), from new seeds
    random_cases.py --changes --seeds 1-10 --run weir_sql_cases   # change events with keys of several columns (random_changes.py)
    random_cases.py --sift DIRECTORY                              # after flink/run: leaves the queries for which Flink is an oracle

Every part of a query is made of its SQL and of a Python function that says what it means, straight from the definition: no state is
carried from record to record, except for sessions. Numbers, texts and times behave as in Flink, which is checked by
giving the same files to Flink (flink/run).
"""
import argparse
import os
import random
import subprocess
import sys
import tempfile
from decimal import Decimal

import random_changes
import random_shapes
from random_expressions import NEVER, SUMMER, WINTER, Zone, time_text, to_float, to_json
from random_queries import Relation, query
from random_tables import Tables


class Data:
    """Two tables with disordered records. Late ones only where a single partition decides what is late."""

    COLUMNS = [("id", "INT"), ("k", "STRING"), ("g", "INT"), ("n", "BIGINT"), ("x", "DOUBLE"), ("s", "STRING"), ("b", "BOOLEAN"),
               ("m", "DECIMAL(10, 2)"), ("u", "TIMESTAMP(3)"), ("d", "DATE"), ("f", "FLOAT"), ("t", "SMALLINT")]

    def __init__(self, seed, rows=40):
        r = random.Random(seed)
        self.partitions = r.choice([1, 1, 2, 3])
        self.late = self.partitions == 1 and r.random() < 0.6
        self.local = r.random() < 0.4
        self.zone = Zone(r.choice(["UTC", "Europe/Berlin", "Asia/Kolkata", "America/New_York"]) if self.local else "UTC")
        self.logs, self.tables, self.sql = {}, {}, []
        begin = r.choice([1704067200000, 1700000000000, SUMMER, WINTER])
        for name in "ab":
            delay = r.choice([0, 1, 5]) * 1000
            self.logs[name] = [self.records(r, begin, delay, rows // self.partitions) for _ in range(self.partitions)]
            if self.partitions > 1 and r.random() < 0.2:
                self.logs[name][r.randrange(self.partitions)] = []
            kind = "TIMESTAMP_LTZ(3)" if self.local else "TIMESTAMP(3)"
            time = "ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3)" if self.local else "et TIMESTAMP(3)"
            declared = ", ".join(f"{n} {k}" for n, k in self.COLUMNS)
            self.sql.append(f"CREATE TABLE {name} ({declared}, {time}, WATERMARK FOR et AS et - INTERVAL '{delay // 1000}' SECOND) "
                            f"WITH ('connector' = 'kafka', 'topic' = '{name}', 'format' = 'json');")
            columns = self.COLUMNS + ([("ts", "BIGINT")] if self.local else []) + [("et", kind)]
            self.tables[name] = Relation(name, columns, lambda name=name, delay=delay: self.rows(name, delay), time="et", source=True)
        if self.local:
            self.sql.insert(0, f"SET 'table.local-time-zone' = '{self.zone.name}';")

    def records(self, r, begin, delay, count):
        out, latest, at = [], NEVER, begin + r.choice([0, 0, 30000])
        for _ in range(count):
            at += r.choice([0, 1, 500, 1000, 1000, 2500, 4000, 12000 if r.random() < 0.2 else 999])
            et = at - r.choice([0, 0, 0, 1, 1000, 3000, 4999])
            if self.late and r.random() < 0.1:
                et -= r.choice([5000, 10000, 30000])
            if not self.late:
                et = max(et, latest - delay + 2)  # also in time for a session that it only touches
            latest = max(latest, et)
            et -= et % r.choice([1, 1, 100, 1000]) if self.late else 0
            out.append({
                "id": r.randrange(1 << 30), "k": r.choice(["a", "a", "b", "b", "c", "é", "", None]), "g": r.choice([0, 1, 2, -5, None]),
                "n": r.choice([0, 1, 5, 17, -3, 250, 1 << 40, None] + [(1 << 63) - 1, -(1 << 63)] * (r.random() < 0.1)),
                "x": r.choice([0.0, 0.5, -1.25, 3.1, 4096.5, 0.001, None]), "s": r.choice(["x", "X", "12", "日本", "a,b", "q\"uote", "𝄞", None]),
                "b": r.choice([True, False, None]), "m": r.choice([Decimal("1.50"), Decimal("-0.05"), Decimal("99999999.99"), Decimal("3.00"), None]),
                "u": r.choice([et, et - 90061001, 1704067200000, 951782400000, None]), "d": r.choice([19723, 0, 11016, None]),
                "f": r.choice([0.5, to_float(0.1), to_float(16777.77), None]), "t": r.choice([1, -1, 300, 32767, None]), "et": et})
        return out

    def rows(self, name, delay):
        """Of all partitions, in the order of offsets."""
        out = []
        for log in self.logs[name]:
            watermark = NEVER
            for record in log:
                row = dict(record, **{"#watermark": watermark, "#order": len(out)})
                if self.local:
                    row["ts"] = row["et"]
                out.append(row)
                if self.partitions == 1:
                    watermark = max(watermark, record["et"] - delay)
        return out

    def text(self):
        out = []
        for name, logs in self.logs.items():
            for p, log in enumerate(logs):
                out.append(f"#input {name} {p}")
                for record in log:
                    fields = [f'"{n}":{to_json(record[n], k)}' for n, k in self.COLUMNS if record[n] is not None or record["id"] % 2]
                    fields.append(f'"ts":{record["et"]}' if self.local else f'"et":"{time_text(record["et"])}"')
                    out.append("{" + ",".join(fields) + "}")
        return "\n".join(out + ["#tables"] + self.sql)


def case(data, queries):
    """The text of a file."""
    out = [data.text()]
    for name, statements, rows in queries:
        out += [f"#query {name}"] + statements + ["#rows out"] + rows()
    return "\n".join(out) + "\n"


def write(directory, name, text):
    path = os.path.join(directory, name + ".test")
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
    return path


def shrink(command, directory, seed, make_data, make_query):
    """Writes a file with the query of this seed and as few records as it takes to be wrong."""
    data = make_data(seed // 1000)
    found = make_query(seed, data)

    def wrong():
        path = write(directory, f"small-{seed}", case(data, [found]))
        return subprocess.run(command + [path], stdout=subprocess.DEVNULL, check=False).returncode != 0

    if not wrong():
        return f"{seed} is right"
    for logs in data.logs.values():
        for p, log in enumerate(logs):
            size = len(log)
            while size > 0:
                at = 0
                while at < len(logs[p]):
                    kept = logs[p]
                    logs[p] = kept[:at] + kept[at + size:]
                    if not wrong():
                        logs[p] = kept
                        at += size
                size //= 2
    wrong()
    return os.path.join(directory, f"small-{seed}.test")


def sift(directory):
    """Removes the queries that Flink refuses, or for which its rows are known to be wrong."""
    for name in os.listdir(directory):
        with open(os.path.join(directory, name), encoding="utf-8") as f:
            parts = f.read().split("#query ")
        write(directory, name.removesuffix(".test"), "#query ".join(p for p in parts if "\n#error" not in p and random_shapes.UNLIKE_FLINK not in p))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", default="1-10", help="of the input: FIRST-LAST")
    parser.add_argument("--fresh", type=int, metavar="COUNT", help="so many seeds from a random one on, instead of --seeds")
    parser.add_argument("--shapes", action="store_true", help="the queries of random_shapes.py; --run checks the properties only")
    parser.add_argument("--changes", action="store_true", help="the tables and queries of random_changes.py")
    parser.add_argument("--queries", type=int, default=10, help="for each input")
    parser.add_argument("--run", metavar="BINARY", help="weir_sql_cases, to run the files")
    parser.add_argument("--shrink", type=int, metavar="SEED", help="of a query that --run found to be wrong")
    parser.add_argument("--sift", metavar="DIRECTORY", help="of files with Flink's rows")
    parser.add_argument("directory", nargs="?", help="where the files stay")
    o = parser.parse_args()
    if o.sift:
        sift(o.sift)
        return 0
    make_data, make_query = (Tables, random_shapes.query) if o.shapes else (Data, query)
    if o.changes:
        make_data, make_query = random_changes.Events, random_changes.query
    command = [o.run] + ["--properties"] * o.shapes
    with tempfile.TemporaryDirectory() as scratch:
        directory = o.directory or scratch
        if o.shrink:
            print(shrink(command, directory, o.shrink, make_data, make_query))
            return 0
        first, last = (o.seeds + "-" + o.seeds).split("-")[:2]
        if o.fresh:
            first = random.randrange(10**4, 10**6)
            last = first + o.fresh - 1
        print(f"seeds {first}-{last}", flush=True)
        paths = []
        for seed in range(int(first), int(last) + 1):
            data = make_data(seed)
            queries = [make_query(seed * 1000 + i, data) for i in range(o.queries)]
            paths.append(write(directory, f"{'shapes' if o.shapes else 'random'}-{seed}", case(data, queries)))
        return subprocess.run(command + paths, check=False).returncode if o.run else 0


if __name__ == "__main__":
    sys.exit(main())
