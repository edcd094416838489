"""Random queries without a model, over the tables of random_tables.py. Their rows are compared with Flink's, and between runs.

Results are written as text, which shows the scale of a number and the precision of a time. No query has a result that depends on how fast its tables are read.
"""
import random

from random_patterns import match_recognize

NUMBERS = ["t", "g", "v", "n", "m", "w", "x", "1.5", "m * 2", "CAST(g AS DECIMAL(3, 1))"]
TIMES = ["z", "u", "CAST(u AS TIMESTAMP(6))"]
TEXTS = ["k", "UPPER(k)", "CAST(g AS STRING)"]
FRACTIONS = ["0.57", "0.1", "1.10", "0.125", "100.0", "2.5", "0.07", "19.99"]
COMPARISONS = ["=", "<>", "<", "<=", ">", ">="]
UNLIKE_FLINK = "-- Flink leaves rows in the table that have dropped out.\n"


def text(columns):
    return "CONCAT_WS('|', " + ", ".join(f"COALESCE(CAST({c} AS STRING), '-')" for c in columns) + ")"


def appended(columns, rest):
    return f"INSERT INTO appended SELECT {text(columns)} FROM {rest};"


def counted(columns, rest):
    """For rows that change and have no key: how often each is there in the end."""
    return f"INSERT INTO counted SELECT c, COUNT(*) FROM (SELECT {text(columns)} AS c FROM {rest}) GROUP BY c;"


def by_id(key, columns, rest):
    return f"INSERT INTO by_id SELECT {key}, {text(columns)} FROM {rest} ON CONFLICT DO DEDUPLICATE;"


def where(r, table):
    return r.choice([f"{table}.v > 1", f"{table}.g <> 1", f"{table}.k IS NOT NULL", f"{table}.id < 5", f"{table}.v > 1000"])


def set_operation(r, _tables):
    families = [r.choice([NUMBERS, NUMBERS, TIMES])] + r.sample([NUMBERS, TEXTS], r.choice([0, 0, 1]))

    def branch():
        table = r.choice("ab")
        columns = ", ".join(f"{r.choice(family)} AS c{i}" for i, family in enumerate(families))
        return f"SELECT {columns} FROM {table}" + (f" WHERE {where(r, table)}" if r.random() < 0.25 else "")

    sql = branch()
    for more in range(r.choice([1, 1, 2])):
        operator = r.choice(["UNION ALL", "UNION ALL", "UNION", "UNION", "INTERSECT", "EXCEPT"])
        sql = f"({sql})" if more and r.random() < 0.5 else sql
        sql += f" {operator} {branch()}"
    return counted([f"c{i}" for i in range(len(families))], f"({sql})")


def subquery(r, _tables):
    place = r.choice(["SELECT", "SELECT", "WHERE", "WHERE", "HAVING"])
    link = r.choice(["b.k = a.k"] if place == "HAVING" else ["b.k = a.k", "b.g = a.g", "b.p = a.p", "b.k = a.k AND b.g = a.g", "b.n = a.p"])
    conditions = [link] * (r.random() < (0.5 if place == "HAVING" else 0.85)) + [where(r, "b")] * (r.random() < 0.4)
    rows = "FROM b" + (" WHERE " + " AND ".join(conditions) if conditions else "")
    number = r.choice(["COUNT(*)", "COUNT(*) + 1", "COUNT(b.v)", "COUNT(DISTINCT b.g)", "COALESCE(SUM(b.v), 0)", "SUM(b.v)", "MAX(b.v)",
                       "COALESCE(MIN(b.g), -1)", "CASE WHEN COUNT(*) = 0 THEN -1 ELSE MAX(b.p) END", "COUNT(*) * 10 + COUNT(b.g)"])
    value = r.choice(["COUNT(*)", "SUM(a.v)"]) if place == "HAVING" else r.choice(["a.g", "a.v", "a.p"])
    negated = r.choice(["", "NOT "])
    test = r.choice([
        f"{value} {r.choice(COMPARISONS)} (SELECT {number} {rows})",
        f"{value} {r.choice(COMPARISONS)} (SELECT {number} {rows})",
        f"(SELECT {r.choice(['COUNT(*) > 0', 'COUNT(*) = 0', 'SUM(b.v) IS NULL'])} {rows})",
        f"{negated}EXISTS (SELECT 1 {rows})",
        f"{negated}EXISTS (SELECT {number} {rows}{r.choice(['', ' HAVING COUNT(*) > 1', ' GROUP BY b.p'])})",
        f"{value} {negated}IN (SELECT {r.choice(['b.g', 'b.p', 'b.v'])} {rows})",
        f"{value} {negated}IN (SELECT {number} {rows})",
    ])
    if place == "HAVING":
        return counted(["k", "n"], f"(SELECT a.k, COUNT(*) AS n FROM a GROUP BY a.k HAVING {test})")
    if place == "SELECT":
        rest = f"(SELECT a.id, {r.choice([test, f'(SELECT {number} {rows})'])} AS y FROM a)"
    else:
        rest = f"(SELECT a.id, a.v AS y FROM a WHERE {test}{r.choice(['', '', ' AND a.id > 2', ' OR a.id = 3'])})"
    return by_id("id", ["y"], rest) if r.random() < 0.5 else counted(["id", "y"], rest)


def join(r, _tables):
    kind = r.choice(["JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"])
    # A computed column is NULL, too, where an outer join has found no row.
    left = "(SELECT id, k, g, m, " + r.choice(["v AS y FROM a", "COALESCE(v, 0) AS y FROM a", f"1 AS y FROM a WHERE {where(r, 'a')}"]) + ") AS a"
    right = "(SELECT " + r.choice([
        "k, g, w, v AS e FROM b", "k, g, w, 7 AS e FROM b", f"k, g, w, COALESCE(v, 0) AS e FROM b WHERE {where(r, 'b')}",
        "k, MAX(g) AS g, MIN(w) AS w, COUNT(*) AS e FROM b GROUP BY k", "DISTINCT k, g, w, 2 AS e FROM b"]) + ") AS b"
    equal = r.choice(["a.k = b.k", "a.g = b.g", "a.k = b.k AND b.g = a.g", "a.m = b.w", "a.g + 1 = b.g", "a.k IS NOT DISTINCT FROM b.k"])
    more = r.choice(["", "", " AND a.y > 1", " AND b.e > 1", " AND a.y < b.e", " AND (a.y = 1 OR b.e = 2)"])
    behind = r.choice(["", "", "", " WHERE b.e IS NULL", " WHERE a.y > 1", " WHERE COALESCE(b.e, 0) < 3"])
    form = r.choice(["ON", "ON", "ON", "USING", "NATURAL", "comma", "three"])
    if form == "USING":
        return counted(["a.k", "b.k", "id", "y", "e"], f"{left} {kind} {right} USING ({r.choice(['k', 'k, g'])}){behind}")
    if form == "NATURAL":
        return counted(["a.k", "b.g", "id", "e"], f"{left} NATURAL {kind} {right}{behind}")
    if form == "comma":
        return counted(["id", "y", "e"], f"{left}{r.choice([',', ' CROSS JOIN'])} {right} WHERE {equal}{more}")
    third = f" {r.choice(['JOIN', 'LEFT JOIN', 'FULL JOIN'])} l ON l.id = {r.choice(['a.id', 'b.e'])}" if form == "three" else ""
    return counted(["a.id", "y", "b.k", "e"] + ["l.v"] * bool(third), f"{left} {kind} {right} ON {equal}{more}{third}{behind}")


def top_rows(r, _tables):
    """Rows that change their place and their partition. The id breaks ties."""
    rows = "(SELECT p AS id, " + r.choice([
        "CAST(MOD(COUNT(*), 2) AS INT) AS part, COALESCE(SUM(v), 0) AS score FROM a GROUP BY p",
        "COALESCE(MAX(g), 0) AS part, COUNT(*) AS score FROM a GROUP BY p",
        "MOD(p, 2) AS part, MIN(m) AS score FROM a GROUP BY p HAVING COUNT(*) <> 2",
        "COALESCE(g, 0) AS part, v AS score FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY p ORDER BY et DESC) AS nth FROM a) WHERE nth = 1"]) + ")"
    order, count = f"ORDER BY score{r.choice(['', ' DESC'])}, id", r.choice([1, 2, 3])
    form = r.choice(["id", "id", "id and place", "place", "counted", "LIMIT", "LIMIT"])
    if form == "LIMIT":
        offset = r.choice(["", "", " OFFSET 1", " OFFSET 2"])
        rest = f"(SELECT * FROM {rows} {order} LIMIT {count}{offset})"
        insert = counted(["id", "score"], rest) if offset and r.random() < 0.6 else by_id("id", ["part", "score"], rest)
        return UNLIKE_FLINK * bool(offset) + insert
    parts = form == "place" or r.random() < 0.7
    rest = (f"(SELECT *, ROW_NUMBER() OVER ({'PARTITION BY part ' * parts}{order}) AS place FROM {rows}) "
            f"WHERE {r.choice([f'place <= {count}', f'place < {count + 1}', 'place = 1'])}")
    if form == "place":
        return f"INSERT INTO by_place SELECT part, place, {text(['id', 'score'])} FROM {rest} ON CONFLICT DO DEDUPLICATE;"
    if form == "id and place":
        return UNLIKE_FLINK + by_id("id", ["place", "score"], rest)
    return by_id("id", ["part", "score"], rest) if form == "id" else counted(["id", "score", "place"], rest)


def exact_number(r, depth):
    """An expression with a decimal literal in it."""
    literal, column = r.choice(FRACTIONS), r.choice(["v", "v", "g", "t", "n", "m", "w"])
    if depth == 0:
        return r.choice([f"{column} {r.choice('**+-/')} {literal}", f"{literal} {r.choice('*+-')} {column}", f"{literal} {r.choice('*+/')} 3",
                         f"COALESCE({column}, {literal})", f"CASE WHEN g = 1 THEN {literal} ELSE {column} END", "12345678901234567.89 + g"])
    inner = exact_number(r, depth - 1)
    return r.choice([f"({inner}) {r.choice('*+-/')} {literal}", f"CAST({inner} AS BIGINT)", f"CAST({inner} AS DECIMAL(24, 1))", f"ROUND({inner}, 1)",
                     f"FLOOR({inner})", f"-({inner})", f"ABS({inner})", f"MOD({inner}, {literal})"])


def decimals(r, _tables):
    first, second = exact_number(r, r.choice([0, 1])), exact_number(r, r.choice([0, 1, 2]))
    if r.random() < 0.25:
        return counted(["y", "e"], f"(SELECT SUM({first}) AS y, {r.choice(['AVG', 'MIN', 'MAX'])}({second}) AS e FROM b GROUP BY k)")
    test = r.choice([f"v * 0.1 {r.choice(COMPARISONS)} 0.3", "v * 0.57 = 171", "m IN (1.5, -0.05)", "w BETWEEN 0.125 AND 1.5", "x * 0.5",
                     "g + 0.1 + 0.2 = 1.3"])
    return appended(["id", first, second, test], "b")


def is_defined(tables, lower, upper):
    """Whether Flink finds every pair with lower <= r.et - l.et <= upper, however its inputs interleave: neither record can have been forgotten."""
    return all(right["et"] - lower > left_watermark and left["et"] + upper > right_watermark
               for left, left_watermark in tables.with_watermarks("l") for right, right_watermark in tables.with_watermarks("r")
               if left["k"] == right["k"] and lower <= right["et"] - left["et"] <= upper)


def interval_join(r, tables):
    intervals = [(lower, upper) for lower in range(-6000, 2000, 500) for upper in range(lower + 500, 6500, 500)]
    lower, upper = r.choice([i for i in intervals if is_defined(tables, *i)] or [(-59000, 59000)])

    def bound(ms):
        return f"l.et {'-' if ms < 0 else '+'} INTERVAL '{abs(ms) / 1000:g}' SECOND" if ms else "l.et"

    times = r.choice([f"r.et BETWEEN {bound(lower)} AND {bound(upper)}", f"{bound(upper)} >= r.et AND r.et >= {bound(lower)}"])
    kind = r.choice(["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"])
    more = r.choice(["", " AND l.v <= r.v"]) if kind == "JOIN" else ""
    return appended(["l.id", "r.id"], f"l {kind} r ON l.k = r.k AND {times}{more}")


def pattern(r, _tables):
    rest, columns = match_recognize(r)
    return appended(columns, rest)


SHAPES = [set_operation, subquery, join, top_rows, decimals, interval_join, pattern, subquery, pattern]


def query(seed, tables):
    """(name, statements, rows) as in random_queries.py, but the rows are not known."""
    shape = SHAPES[seed % 1000 % len(SHAPES)]
    return f"{seed} {shape.__name__}", [shape(random.Random(seed), tables)], list
