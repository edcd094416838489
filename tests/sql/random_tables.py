"""Small random tables for the queries of random_shapes.py. Each has one partition, so that the order of its records is defined."""
import json
import random

from random_expressions import NEVER, time_text

BEGIN = 1704067200000
# The columns of a family have values in common, and values that only the wider types can hold.
VALUES = {
    "p INT": [0, 1, 2, 3, 4],
    "k STRING": ["a", "a", "b", "b", "c", "long", None],
    "g INT": [0, 1, 1, 2, 3, None],
    "v INT": [1, 2, 3, 5, 300, -7, None],
    "t SMALLINT": [1, 2, 300, None],
    "n BIGINT": [1, 2, 3, 1 << 33, None],
    "m DECIMAL(6, 2)": [1, 1.5, 2, -0.05, 9999.99, None],
    "w DECIMAL(12, 4)": [1, 1.5, 1.5004, 0.125, 123456.5, None],
    "x DOUBLE": [1.0, 1.5, 0.125, -2.25, None],
    "z TIMESTAMP(0)": ["2024-01-01 00:00:00", "2024-01-01 00:00:01", None],
    "u TIMESTAMP(3)": ["2024-01-01 00:00:00", "2024-01-01 00:00:01", "2024-01-01 00:00:01.250", None],
}
EVENTS = {"k STRING": ["a", "a", "a", "b", "b", None], "v INT": [1, 2, 3, 4, 5, 6]}
UPSERT = "'connector' = 'upsert-kafka', 'topic' = 'out', 'key.format' = 'json', 'value.format' = 'json'"
SINKS = [
    "CREATE TABLE appended (c STRING) WITH ('connector' = 'kafka', 'topic' = 'out', 'format' = 'json');",
    f"CREATE TABLE counted (c STRING, n BIGINT, PRIMARY KEY (c) NOT ENFORCED) WITH ({UPSERT});",
    f"CREATE TABLE by_id (id INT, c STRING, PRIMARY KEY (id) NOT ENFORCED) WITH ({UPSERT});",
    f"CREATE TABLE by_place (part INT, place BIGINT, c STRING, PRIMARY KEY (part, place) NOT ENFORCED) WITH ({UPSERT});",
]


class Tables:
    """`a` and `b` have many types and rising times. `l`, `r` and `s` have events with equal and late times."""

    def __init__(self, seed):
        r = random.Random(seed)
        self.logs, self.delays, self.sql = {}, {}, []
        for name, count in (("a", 12), ("b", 8)):
            self.add(r, name, VALUES, [BEGIN + 1000 * i for i in range(count)], 0)
        for name, count in (("l", 9), ("r", 9), ("s", 28)):
            at, times = BEGIN, []
            for _ in range(count):
                at += r.choice([0, 1000, 1000, 1000, 2000])
                times.append(at - r.choice([0] * 6 + [1000, 3000]))
            self.add(r, name, EVENTS, times, r.choice([0, 1000, 2000] if name == "s" else [0, 0, 1000]))

    def add(self, r, name, columns, times, delay):
        self.logs[name] = [[{"id": i, **{c.split()[0]: r.choice(values) for c, values in columns.items()}, "et": et} for i, et in enumerate(times)]]
        self.delays[name] = delay
        self.sql.append(f"CREATE TABLE {name} (id INT, {', '.join(columns)}, et TIMESTAMP(3), WATERMARK FOR et AS et - INTERVAL '{delay // 1000}' SECOND) "
                        f"WITH ('connector' = 'kafka', 'topic' = '{name}', 'format' = 'json');")

    def with_watermarks(self, name):
        """[(record, the watermark of its table before it)]"""
        out, watermark = [], NEVER
        for record in self.logs[name][0]:
            out.append((record, watermark))
            watermark = max(watermark, record["et"] - self.delays[name])
        return out

    def text(self):
        out = []
        for name, (log,) in self.logs.items():
            out.append(f"#input {name} 0")
            for record in log:
                fields = {n: time_text(v) if n == "et" else v for n, v in record.items() if v is not None}
                out.append(json.dumps(fields, separators=(",", ":")))
        return "\n".join(out + ["#tables"] + self.sql + SINKS)
