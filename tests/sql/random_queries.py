"""Random queries for random_cases.py: the SQL of each, and the rows that follow from the definitions."""
import random

from random_expressions import NEVER, aggregate, expression, to_json


class Relation:
    """A table or view. `rows(data)`: dicts; those of a source also have "#watermark", the one before the record.
    `time`: the column that windows go by; `window`: whether window_start and window_end are among the columns."""

    def __init__(self, name, columns, rows, time=None, window=None, source=False):
        self.name, self.columns, self.rows, self.time, self.window, self.source = name, columns, rows, time, window, source

    def plain(self):
        return [(n, k) for n, k in self.columns if n not in ("window_start", "window_end", "window_time", self.time)]


class Window:
    SIZES = [5, 10, 20, 60]

    def __init__(self, r, kinds=("TUMBLE", "HOP", "CUMULATE", "SESSION")):
        self.kind = r.choice(kinds)
        self.size = r.choice(self.SIZES) * 1000
        self.step = self.size // r.choice([1, 5]) if self.kind in ("HOP", "CUMULATE") else self.size
        self.offset = r.choice([1000, 3000]) if self.kind != "SESSION" and r.random() < 0.2 else 0
        if self.kind == "SESSION":
            self.size = r.choice([1, 2, 4, 10]) * 1000

    def sql(self, table, time, partition_by=()):
        def seconds(ms):
            return f"INTERVAL '{ms // 1000}' SECOND"
        by = f" PARTITION BY ({', '.join(partition_by)})" if partition_by else ""
        sizes = [self.size] if self.kind in ("TUMBLE", "SESSION") else [self.step, self.size]
        sizes += [self.offset] if self.offset else []
        return f"TABLE({self.kind}(TABLE {table}{by}, DESCRIPTOR({time}), {', '.join(map(seconds, sizes))}))"

    def of(self, t):
        """The windows of a time, for all but sessions."""
        if self.kind == "CUMULATE":
            start = (t - self.offset) // self.size * self.size + self.offset
            return [(start, start + end) for end in range(self.step, self.size + 1, self.step) if t < start + end]
        last = (t - self.offset) // self.step * self.step + self.offset
        return [(s, s + self.size) for s in range(last, t - self.size, -self.step)]


def assign(window, zone, rows, time, partition_by, local):
    """[(start, end, row)] of the rows that are not late."""
    to_local, passed_at = (zone.local, zone.passed_at) if local else (lambda t: t, lambda t: t)
    out = []
    if window.kind != "SESSION":
        for row in rows:
            for start, end in window.of(to_local(row[time])):
                if passed_at(end - 1) > row.get("#watermark", NEVER):
                    out.append((start, end, row))
        return out
    sessions = {}  # by key: [start, end, rows]
    for row in rows:
        watermark = row.get("#watermark", NEVER)
        of_key = sessions.setdefault(tuple(row[c] for c in partition_by), [])
        start = to_local(row[time])
        merged = [start, start + window.size, [row]]
        near = [s for s in of_key if passed_at(s[1] - 1) > watermark and s[0] <= merged[1] and merged[0] <= s[1]]
        if not near and passed_at(merged[1] - 1) <= watermark:
            continue
        for s in near:
            of_key.remove(s)
            merged = [min(merged[0], s[0]), max(merged[1], s[1]), s[2] + merged[2]]
        merged[2].sort(key=lambda r: r["#order"])
        of_key.append(merged)
    for of_key in sessions.values():
        for start, end, members in of_key:
            out += [(start, end, row) for row in members]
    return out


def bounded_frames(rows, time, by_rows, preceding):
    """[(row, rows of its frame)] for one key. Whether a row is late depends on the timers of its key that have gone off, and RANGE forgets
    a silent key: Flink's RowTimeRowsBoundedPrecedingFunction and RowTimeRangeBoundedPrecedingFunction."""
    out, state, timers, last, clears, before = [], [], set(), NEVER, None, NEVER
    for row in rows + [{"#watermark": 1 << 62}]:
        watermark = row.get("#watermark", NEVER)
        for timer in sorted(t for t in timers if t <= watermark) if watermark > before else ():
            timers.remove(timer)
            if clears is not None and clears <= timer:
                state, last, clears = [], NEVER, None
                continue
            last = timer
            current = [r for r in state if r[time] == timer]
            older = sorted((r for r in state if r[time] < timer), key=lambda r: r[time])
            if by_rows:
                out += [(r, (older + current[:i + 1])[-preceding - 1:]) for i, r in enumerate(current)]
            else:
                out += [(r, [o for o in older if o[time] >= timer - preceding] + current) for r in current]
        before = max(before, watermark)
        if time not in row or row[time] <= last:
            continue
        state.append(row)
        timers.add(row[time])
        if not by_rows and (clears is None or clears < row[time] + preceding + 1):
            clears = row[time] + preceding * 3 // 2 + 1
            timers.add(clears)
    return out


def grouped(rows, key):
    groups = {}
    for row in rows:
        groups.setdefault(key(row), []).append(row)
    return groups


class Script:
    """The statements of one query."""

    def __init__(self, r, data):
        self.r, self.data, self.views, self.depth = r, data, [], 0

    def view(self, sql, columns, rows, **more):
        name = f"v{len(self.views) + 1}"
        self.views.append(f"CREATE TEMPORARY VIEW {name} AS {sql};")
        return Relation(name, columns, rows, **more)

    # ---- steps

    def source(self, name="a"):
        table = self.data.tables[name]
        if self.r.random() < 0.7:
            return table
        condition = expression(self.r, table.plain(), "BOOLEAN")
        return self.view(f"SELECT * FROM {table.name} WHERE {condition.sql}", table.columns,
                         lambda: [row for row in table.rows() if condition.value(row) is True], time=table.time, source=True)

    def window_aggregate(self, of, window=None, keys=None, count=None):
        r = self.r
        window = window or Window(r)
        plain = of.plain()
        if keys is None:
            names = [n for n, k in plain if k in ("STRING", "INT", "BOOLEAN")]
            keys = [(c, dict(plain)[c]) for c in r.sample(names, min(len(names), r.choice([0, 1, 1, 1, 2])))]
        partition_by = [n for n, _ in keys if r.random() < 0.7] if window.kind == "SESSION" else []
        ordered = window.kind == "TUMBLE" and of.source and self.data.partitions == 1
        aggregates = [aggregate(r, plain, ordered) for _ in range(count or r.choice([1, 2, 3, 6]))]
        local = dict(of.columns)[of.time] == "TIMESTAMP_LTZ(3)"
        names = [f"{'fgh'[self.depth]}{i}" for i in range(len(aggregates))]
        self.depth += 1
        having = None
        if r.random() < 0.25:
            having = expression(r, [(a.sql, a.kind) for a in aggregates], "BOOLEAN", 1)
        columns = [("window_start", "TIMESTAMP(3)"), ("window_end", "TIMESTAMP(3)"),
                   ("window_time", "TIMESTAMP_LTZ(3)" if local else "TIMESTAMP(3)")] + keys + [
                       (n, a.kind) for n, a in zip(names, aggregates)]

        def rows():
            out = []
            assigned = assign(window, self.data.zone, of.rows(), of.time, partition_by, local)
            groups = grouped(assigned, lambda x: (x[0], x[1], tuple(x[2][c] for c, _ in keys)))
            for (start, end, key), members in groups.items():
                values = [a.value([m[2] for m in members]) for a in aggregates]
                if having and having.value(dict(zip((a.sql for a in aggregates), values))) is not True:
                    continue
                time = self.data.zone.utc(end - 1) if local else end - 1
                out.append({"window_start": start, "window_end": end, "window_time": time,
                            **{c: v for (c, _), v in zip(keys, key)}, **dict(zip(names, values))})
            return out

        group_by = ", ".join(["window_start", "window_end", "window_time"] + [n for n, _ in keys])
        select = ", ".join([group_by] + [f"{a.sql} AS {n}" for n, a in zip(names, aggregates)])
        sql = f"SELECT {select} FROM {window.sql(of.name, of.time, partition_by)} GROUP BY {group_by}"
        relation = self.view(sql + (f" HAVING {having.sql}" if having else ""), columns, rows, time="window_time", window=window)
        relation.keys = keys
        return relation

    def without_window(self, of):
        """Windows over windows: the old ones must not have the names of the new ones."""
        columns = [("wt", dict(of.columns)["window_time"])] + of.plain()
        select = ", ".join(["window_time AS wt"] + [n for n, _ in of.plain()])
        return self.view(f"SELECT {select} FROM {of.name}", columns, lambda: [dict(row, wt=row["window_time"]) for row in of.rows()], time="wt")

    def second_aggregate(self, of):
        """More figures of the same window."""
        r = self.r
        prefix = f"h{len(self.views)}_"
        keys = [c for c in of.plain() if c[1] in ("STRING", "INT", "BOOLEAN") and r.random() < 0.3]
        aggregates = [aggregate(r, of.plain()) for _ in range(r.choice([1, 2]))]
        by = ["window_start", "window_end"] + [n for n, _ in keys]

        def rows():
            groups = grouped(of.rows(), lambda row: tuple(row[c] for c in by))
            return [{**dict(zip(by, key)), **{f"{prefix}{i}": a.value(members) for i, a in enumerate(aggregates)}}
                    for key, members in groups.items()]

        select = ", ".join(by + [f"{a.sql} AS {prefix}{i}" for i, a in enumerate(aggregates)])
        columns = [("window_start", "TIMESTAMP(3)"), ("window_end", "TIMESTAMP(3)")] + keys + [
            (f"{prefix}{i}", a.kind) for i, a in enumerate(aggregates)]
        return self.view(f"SELECT {select} FROM {of.name} GROUP BY {', '.join(by)}", columns, rows, window=of.window)

    def top(self, of, unique):
        """The first rows of each window; `unique` columns settle ties."""
        r = self.r
        keys = [n for n, k in of.plain() if k in ("STRING", "INT", "BOOLEAN") and r.random() < 0.25]
        order = r.choice([n for n, k in of.plain() if k != "BOOLEAN"] or unique)
        descending, limit = r.random() < 0.5, r.choice([1, 1, 2, 3])
        by = ["window_start", "window_end"] + keys

        def place(row):
            def text(v):
                return v.encode() if isinstance(v, str) else v
            # NULL is the lowest value.
            first = (row[order] is not None, text(row[order]) if row[order] is not None else 0)
            return first, tuple((row[c] is not None, text(row[c]) if row[c] is not None else 0) for c in unique)

        def rows():
            out = []
            for members in grouped(of.rows(), lambda row: tuple(row[c] for c in by)).values():
                members = sorted(members, key=lambda row: place(row)[1])
                members.sort(key=lambda row: place(row)[0], reverse=descending)
                out += [{**row, "place": i + 1} for i, row in enumerate(members[:limit])]
            return out

        sort = ", ".join([order + (" DESC" if descending else "")] + [c for c in unique if c != order])
        sql = (f"SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY {', '.join(by)} ORDER BY {sort}) AS place "
               f"FROM {of.name}) WHERE place <= {limit}")
        return self.view(sql, of.columns + [("place", "BIGINT")], rows, window=of.window)

    def deduplicate(self, of):
        """The first or last row of each key and window. Of several last ones, the one that came last."""
        r = self.r
        window = Window(r, ("TUMBLE", "HOP", "CUMULATE"))
        local = dict(of.columns)[of.time] == "TIMESTAMP_LTZ(3)"
        keys = r.sample([n for n, k in of.plain() if k in ("STRING", "INT", "BOOLEAN") and n != "id"], r.choice([0, 1, 2]))
        last = r.random() < 0.6
        plain = [n for n, _ in of.plain()]

        def rows():
            out = []
            assigned = assign(window, self.data.zone, of.rows(), of.time, (), local)
            for (start, end, _), members in grouped(assigned, lambda x: (x[0], x[1], tuple(x[2][k] for k in keys))).items():
                found = members[0][2]
                for _, _, row in members[1:]:
                    if row[of.time] >= found[of.time] if last else row[of.time] < found[of.time]:
                        found = row
                out.append({**{n: found[n] for n in plain}, "window_start": start, "window_end": end})
            return out

        by = ", ".join(["window_start", "window_end"] + keys)
        names = ", ".join(plain + ["window_start", "window_end"])
        sql = (f"SELECT {names} FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY {by} ORDER BY {of.time}{' DESC' if last else ''}) AS place "
               f"FROM {window.sql(of.name, of.time)}) WHERE place = 1")
        columns = of.plain() + [("window_start", "TIMESTAMP(3)"), ("window_end", "TIMESTAMP(3)")]
        return self.view(sql, columns, rows, window=window)

    def window_rows(self, of):
        """Each record with its windows."""
        window = Window(self.r, ("TUMBLE", "HOP", "CUMULATE"))
        local = dict(of.columns)[of.time] == "TIMESTAMP_LTZ(3)"
        columns = [c for c in of.columns if c[0] != of.time] + [("window_start", "TIMESTAMP(3)"), ("window_end", "TIMESTAMP(3)")]
        names = ", ".join(n for n, _ in columns)

        def rows():
            return [{**row, "window_start": start, "window_end": end}
                    for start, end, row in assign(window, self.data.zone, of.rows(), of.time, (), local)]

        return self.view(f"SELECT {names} FROM {window.sql(of.name, of.time)}", columns, rows, window=window)

    def join(self, left, right, on, kind, extra=None):
        """Columns of the left side are named l_…, those of the right side r_…."""
        prefixed = [("l_" + n, k) for n, k in left.columns if n != left.time] + [("r_" + n, k) for n, k in right.columns if n != right.time]
        select = ", ".join(f"{n[0]}.{n[2:]} AS {n}" for n, _ in prefixed)
        conditions = [f"l.{a} = r.{b}" for a, b in on] + ([extra[0]] if extra else [])

        def name(side, row, relation):
            return {side + n: row[n] if row else None for n, _ in relation.columns}

        def rows():
            out, right_rows = [], right.rows()
            matched = set()
            for l in left.rows():
                found = False
                for i, r in enumerate(right_rows):
                    if all(l[a] is not None and l[a] == r[b] for a, b in on) and (not extra or extra[1](l, r)):
                        found = True
                        matched.add(i)
                        out.append({**name("l_", l, left), **name("r_", r, right)})
                if not found and kind in ("LEFT", "FULL"):
                    out.append({**name("l_", l, left), **name("r_", None, right)})
            if kind in ("RIGHT", "FULL"):
                out += [{**name("l_", None, left), **name("r_", r, right)} for i, r in enumerate(right_rows) if i not in matched]
            return out

        sql = f"SELECT {select} FROM {left.name} AS l {kind} JOIN {right.name} AS r ON {' AND '.join(conditions)}"
        return self.view(sql, prefixed, rows)

    def over(self, of):
        r = self.r
        keys = [n for n, k in of.plain() if k in ("STRING", "INT") and r.random() < 0.4]
        by_rows = r.random() < 0.5
        preceding = r.choice([None, 1, 3] if by_rows else [None, 2, 10])
        aggregates = [aggregate(r, of.plain(), running=True, filters=False) for _ in range(r.choice([1, 2]))]
        unit = "ROWS" if by_rows else "RANGE"
        start = "UNBOUNDED" if preceding is None else str(preceding) if by_rows else f"INTERVAL '{preceding}' SECOND"
        by = f"PARTITION BY {', '.join(keys)} " if keys else ""
        frame = f"OVER ({by}ORDER BY {of.time} {unit} BETWEEN {start} PRECEDING AND CURRENT ROW)"

        def rows():
            out = []
            for members in grouped(of.rows(), lambda row: tuple(row[c] for c in keys)).values():
                if preceding is None:
                    members = [row for row in members if row[of.time] > row.get("#watermark", NEVER)]
                    members.sort(key=lambda row: row[of.time])  # stable: equal times in their order of arrival
                    frames = [(row, members[:i + 1] if by_rows else [m for m in members if m[of.time] <= row[of.time]])
                              for i, row in enumerate(members)]
                else:
                    frames = bounded_frames(members, of.time, by_rows, preceding if by_rows else preceding * 1000)
                out += [{**row, **{f"o{j}": a.value(frame) for j, a in enumerate(aggregates)}} for row, frame in frames]
            return out

        plain = of.plain()
        select = ", ".join([n for n, _ in plain] + [f"{a.sql} {frame} AS o{j}" for j, a in enumerate(aggregates)])
        return self.view(f"SELECT {select} FROM {of.name}", plain + [(f"o{j}", a.kind) for j, a in enumerate(aggregates)], rows)

    def running(self, of):
        """GROUP BY without a window, for a table with a primary key."""
        r = self.r
        keys = r.sample([c for c in of.plain() if c[1] in ("STRING", "INT")], r.choice([1, 1, 2]))
        aggregates = [aggregate(r, of.plain(), running=True) for _ in range(r.choice([1, 2, 3]))]
        condition = " AND ".join(f"{n} IS NOT NULL" for n, _ in keys)

        def rows():
            members = [row for row in of.rows() if all(row[n] is not None for n, _ in keys)]
            return [{**dict(zip((n for n, _ in keys), key)), **{f"g{i}": a.value(rows) for i, a in enumerate(aggregates)}}
                    for key, rows in grouped(members, lambda row: tuple(row[n] for n, _ in keys)).items()]

        names = ", ".join(n for n, _ in keys)
        select = ", ".join([names] + [f"{a.sql} AS g{i}" for i, a in enumerate(aggregates)])
        relation = self.view(f"SELECT {select} FROM {of.name} WHERE {condition} GROUP BY {names}",
                             keys + [(f"g{i}", a.kind) for i, a in enumerate(aggregates)], rows)
        relation.primary_key = [n for n, _ in keys]
        return relation

    def union(self, a, b):
        """Of two relations: the columns that have the same type at the same place."""
        pairs = [(x, y) for x, y in zip([c for c in a.columns if c[0] != a.time], [c for c in b.columns if c[0] != b.time]) if x[1] == y[1]]
        columns = [(f"u{i}", x[1]) for i, (x, _) in enumerate(pairs)]
        sides = [(a, [x[0] for x, _ in pairs]), (b, [y[0] for _, y in pairs])]
        sql = " UNION ALL ".join("SELECT " + ", ".join(f"{n} AS u{i}" for i, n in enumerate(names)) + f" FROM {side.name}" for side, names in sides)
        return self.view(sql, columns, lambda: [{f"u{i}": row[n] for i, n in enumerate(names)} for side, names in sides for row in side.rows()])

    def distinct(self, of):
        names = ["window_start", "window_end"] + [n for n, k in of.plain() if self.r.random() < 0.5]

        def rows():
            return [dict(zip(names, key)) for key in grouped(of.rows(), lambda row: tuple(row[c] for c in names))]

        return self.view(f"SELECT DISTINCT {', '.join(names)} FROM {of.name}", [(n, dict(of.columns)[n]) for n in names], rows, window=of.window)

    # ---- the whole query

    def build(self):
        r = self.r
        kinds = ["plain", "window", "window", "window", "window", "second", "again", "top", "top_rows", "distinct", "over", "running", "union", "steps", "last"]
        if not self.data.late:
            kinds += ["join", "join", "interval", "interval", "join_rows"]
        kind = r.choice(kinds)
        if kind == "plain":
            of = self.source()
            return kind, of
        if kind == "over":
            return kind, self.over(self.source())
        if kind == "last":
            return kind, self.deduplicate(self.source())
        if kind == "running":
            return kind, self.running(self.source())
        if kind == "interval":
            a, b = self.source("a"), self.source("b")
            low, high = sorted([r.choice([-10, -3, 0]), r.choice([0, 2, 10])])
            extra = (f"l.{a.time} BETWEEN r.{b.time} + INTERVAL '{low}' SECOND AND r.{b.time} + INTERVAL '{high}' SECOND",
                     lambda x, y: y[b.time] + low * 1000 <= x[a.time] <= y[b.time] + high * 1000)
            return kind, self.join(a, b, [("k", "k")], r.choice(["INNER", "LEFT", "RIGHT", "FULL"]), extra)
        if kind in ("top_rows", "join_rows"):
            rows = self.window_rows(self.source())
            if kind == "top_rows":
                return kind, self.top(rows, ["id"])
            other = self.window_aggregate(self.source("b"), rows.window, [("k", "STRING")])
            return kind, self.join(rows, other, [("window_start", "window_start"), ("window_end", "window_end"), ("k", "k")],
                                   r.choice(["INNER", "LEFT", "RIGHT", "FULL"]))
        if kind == "join":
            window = Window(r, ("TUMBLE", "HOP", "CUMULATE"))
            sides = [self.window_aggregate(self.source(s), window, [("k", "STRING")]) for s in ("a", r.choice("ab"))]
            return kind, self.join(*sides, [("window_start", "window_start"), ("window_end", "window_end"), ("k", "k")],
                                   r.choice(["INNER", "LEFT", "RIGHT", "FULL"]))
        # Flink cannot group the rows of a session again by its window.
        kinds = ("TUMBLE", "HOP", "CUMULATE") if kind in ("second", "steps", "distinct") else ("TUMBLE", "HOP", "CUMULATE", "SESSION")
        inner = self.window_aggregate(self.source(), Window(r, kinds))
        if kind == "window":
            return kind, inner
        if kind == "steps":
            unique = [n for n, _ in inner.keys]
            for _ in range(r.choice([2, 3])):
                kind += "_" + (step := r.choice(["second", "top", "distinct"]))
                if step == "second":
                    inner = self.second_aggregate(inner)
                    unique = [n for n, _ in inner.columns]
                elif step == "top" and "place" not in dict(inner.columns):
                    inner = self.top(inner, unique or ["window_end"])
                else:
                    inner = self.distinct(inner)
                    unique = [n for n, _ in inner.columns]
            return kind, inner
        if kind == "second":
            return kind, self.second_aggregate(inner)
        if kind == "again":
            return kind, self.window_aggregate(self.without_window(inner), Window(r, ("TUMBLE", "HOP", "CUMULATE")))
        if kind == "top":
            return kind, self.top(inner, [n for n, _ in inner.keys] or ["window_end"])
        if kind == "distinct":
            return kind, self.distinct(inner)
        return kind, self.union(inner, self.window_aggregate(self.source()))


def query(seed, data):
    r = random.Random(seed)
    script = Script(r, data)
    kind, relation = script.build()
    columns = list(relation.columns)
    key = getattr(relation, "primary_key", None)
    if key is None and len(columns) > 3 and r.random() < 0.3:
        columns = r.sample(columns, len(columns) - 1)
    # The sink takes one column of event time at most.
    select = [f"CAST({n} AS {k})" if n == relation.time else n for n, k in columns]
    expressions = []
    if key is None and r.random() < 0.3:
        plain = [c for c in relation.plain()]
        expressions = [expression(r, plain, r.choice(["INT", "STRING", "DOUBLE", "BIGINT"]))]
    names = [n for n, _ in columns] + [f"e{i}" for i in range(len(expressions))]
    types = [k for _, k in columns] + [e.kind for e in expressions]
    declared = ", ".join(f"{n} {k}" for n, k in zip(names, types))
    where = expression(r, relation.plain(), "BOOLEAN") if key is None and r.random() < 0.15 else None
    if key:
        table = (f"CREATE TABLE o ({declared}, PRIMARY KEY ({', '.join(key)}) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', "
                 "'topic' = 'out', 'key.format' = 'json', 'value.format' = 'json');")
    else:
        table = f"CREATE TABLE o ({declared}) WITH ('connector' = 'kafka', 'topic' = 'out', 'format' = 'json');"
    insert = f"INSERT INTO o SELECT {', '.join(select + [e.sql for e in expressions])} FROM {relation.name}"
    statements = script.views + [table, insert + (f" WHERE {where.sql}" if where else "") + ";"]

    def rows():
        out = []
        for row in relation.rows():
            if where and where.value(row) is not True:
                continue
            values = [row[n] for n, _ in columns] + [e.value(row) for e in expressions]
            out.append("{" + ",".join(f'"{n}":{to_json(v, k)}' for n, k, v in zip(names, types, values)) + "}")
        return sorted(out, key=str.encode)

    return f"{seed} {kind}", statements, rows
