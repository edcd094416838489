"""Random change events, and queries whose rows follow from the final tables. An update may change any part of a key."""
import json
import random

from random_tables import UPSERT

COLUMNS = ["p", "q", "r", "g", "v"]


def event(form, before, after):
    if form == "debezium-json":
        return {"op": "u" if before and after else "d" if before else "c", "before": before, "after": after}
    if before and after:
        return {"type": "UPDATE", "data": [after], "old": [{c: before[c] for c in COLUMNS if before[c] != after[c]}]}
    return {"type": "DELETE" if before else "INSERT", "data": [before or after]}


class Events:
    """The tables a and b. Their topics begin in the middle of their histories, so that some deleted rows were never inserted."""

    def __init__(self, seed):
        r = random.Random(seed)
        self.key = COLUMNS[:1 + seed % 3]
        self.form = r.choice(["debezium-json", "canal-json"])
        self.declares_key = seed % 4 != 0
        self.logs = {name: [self.history(r)[10:]] for name in "ab"}

    def key_of(self, row):
        return tuple(row[c] for c in self.key)

    def history(self, r):
        """Pairs of the old and the new row; either may be None."""
        table, out = {}, []
        while len(out) < 40:
            before = r.choice(list(table.values())) if table and r.random() < 0.6 else None
            after = (before or {}) | {c: r.randrange(4) for c in (r.sample(COLUMNS, 2) if before else COLUMNS)}
            if before:
                del table[self.key_of(before)]
            if self.key_of(after) in table or r.random() < 0.15:
                after = None
            else:
                table[self.key_of(after)] = after
            if before or after:
                out.append((before, after))
        return out

    def rows(self, name):
        table = {}
        for before, after in self.logs[name][0]:
            if before:
                table.pop(self.key_of(before), None)
            if after:
                table[self.key_of(after)] = after
        return list(table.values())

    def text(self):
        out = []
        for name, (log,) in self.logs.items():
            out += [f"#input {name} 0"] + [json.dumps(event(self.form, *change)) for change in log]
        columns = [f"{c} INT" for c in COLUMNS] + [f"PRIMARY KEY ({', '.join(self.key)}) NOT ENFORCED"] * self.declares_key
        tables = [f"CREATE TABLE {name} ({', '.join(columns)}) WITH ('connector' = 'kafka', 'topic' = '{name}', 'format' = '{self.form}');"
                  for name in self.logs]
        return "\n".join([*out, "#tables", *tables])


def query(seed, data):
    """The name, the statements, and a function that gives the rows. All columns of the result but the last one are its key."""
    r = random.Random(seed)
    column, least = r.choice(COLUMNS), r.randrange(1, 3)
    key, width, key_of = ", ".join(f"a.{c}" for c in data.key), len(data.key), data.key_of
    on = " AND ".join(f"a.{c} = b.{c}" for c in data.key)
    shapes = [
        (width, f"{key}, v FROM a", lambda a, _: [(*key_of(x), x["v"]) for x in a]),
        (width, f"{key}, v + g FROM a WHERE {column} >= {least}", lambda a, _: [(*key_of(x), x["v"] + x["g"]) for x in a if x[column] >= least]),
        # Without a key, rows are told apart by the columns that the job reads, so this reads them all.
        (1, f"{column}, SUM({' + '.join(COLUMNS)}) FROM a GROUP BY {column}",
         lambda a, _: [(k, sum(sum(x.values()) for x in a if x[column] == k)) for k in {x[column] for x in a}]),
        (width, f"{key}, b.v FROM a LEFT JOIN b ON {on}",
         lambda a, b: [(*key_of(x), next((y["v"] for y in b if key_of(x) == key_of(y)), None)) for x in a]),
        (2 * width, f"{key}, {key.replace('a.', 'b.')}, a.v FROM a JOIN b ON a.{column} = b.g",
         lambda a, b: [(*key_of(x), *key_of(y), x["v"]) for x in a for y in b if x[column] == y["g"]]),
        (width, f"{key}, v FROM a WHERE NOT EXISTS (SELECT * FROM b WHERE {on})",
         lambda a, b: [(*key_of(x), x["v"]) for x in a if key_of(x) not in map(key_of, b)]),
        (width, f"{key}, v FROM a WHERE g < {least} UNION ALL SELECT {key}, -v FROM a WHERE g >= {least}",
         lambda a, _: [(*key_of(x), x["v"] if x["g"] < least else -x["v"]) for x in a]),
    ]
    keys, select, model = shapes[seed % len(shapes)]
    names = [f"c{i}" for i in range(keys + 1)]
    statements = [f"SET 'table.exec.state.ttl' = '{r.choice(['0', '1 h'])}';",
                  f"CREATE TABLE o ({', '.join(n + ' INT' for n in names)}, PRIMARY KEY ({', '.join(names[:-1])}) NOT ENFORCED) WITH ({UPSERT});",
                  f"INSERT INTO o SELECT {select};"]

    def rows():
        return sorted(json.dumps(dict(zip(names, row, strict=True)), separators=(",", ":")) for row in model(data.rows("a"), data.rows("b")))

    return str(seed), statements, rows
