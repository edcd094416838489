"""Random expressions and aggregates for random_cases.py: the SQL of each, and a Python function that says what it means."""
import datetime
import decimal
import json
import re
import struct
import zoneinfo
from decimal import Decimal

BITS = {"TINYINT": 8, "SMALLINT": 16, "INT": 32, "BIGINT": 64}
NEVER = -(1 << 62)
DAY = 86400000
SUMMER, WINTER = 1711846780000, 1729990780000  # 20 s before Berlin's clocks are changed
decimal.getcontext().prec = 60


# ---------------------------------------------------------------- values

def wrap(v, kind):
    bits = BITS[kind]
    return (v + (1 << bits - 1)) % (1 << bits) - (1 << bits - 1)


def divide(a, b):
    return abs(a) // abs(b) * (1 if (a < 0) == (b < 0) else -1)


def java_double(v):
    if v != v:
        return "NaN"
    if v in (float("inf"), float("-inf")):
        return "Infinity" if v > 0 else "-Infinity"
    if v == 0 or 1e-3 <= abs(v) < 1e7:
        text = format(Decimal(repr(v)), "f")
        return text if "." in text else text + ".0"
    sign, digits, exponent = Decimal(repr(v)).as_tuple()
    text = "".join(map(str, digits)).rstrip("0")
    return f"{'-' if sign else ''}{text[0]}.{text[1:] or '0'}E{exponent + len(digits) - 1}"


def to_float(v):
    return struct.unpack("f", struct.pack("f", v))[0]


def java_float(v):
    """The fewest digits that give the same 32 bits."""
    return java_double(next(d for d in (float(f"{v:.{n}g}") for n in range(1, 18)) if to_float(d) == v))


def time_text(ms):
    t = datetime.datetime(1970, 1, 1) + datetime.timedelta(milliseconds=ms)
    fraction = f".{ms % 1000:03}".rstrip("0") if ms % 1000 else ""
    return t.strftime("%Y-%m-%d %H:%M:%S") + fraction


def to_json(v, kind):
    if v is None:
        return "null"
    if kind == "BOOLEAN":
        return "true" if v else "false"
    if kind == "DOUBLE":
        return java_double(v) if abs(v) < float("inf") else f'"{java_double(v)}"'
    if kind == "FLOAT":
        return java_float(v)
    if kind == "DATE":
        return f'"{time_text(v * DAY)[:10]}"'
    if kind == "TIMESTAMP(3)":
        return f'"{time_text(v)}"'
    if kind == "TIMESTAMP_LTZ(3)":
        return f'"{time_text(v)}Z"'
    if kind.startswith("DECIMAL"):
        v = v.normalize()  # as Jackson writes it
        return "0" if v == 0 else str(v)
    if kind == "STRING":
        return json.dumps(v, ensure_ascii=False)
    return str(v)


def scale_of(kind):
    return int(kind[:-1].split(",")[1])


class Zone:
    """The session's time zone: local times are milliseconds, too."""

    def __init__(self, name):
        self.name = name
        self.info = zoneinfo.ZoneInfo(name)

    def local(self, ms):
        at = datetime.datetime.fromtimestamp(ms // 1000, self.info)
        return ms + int(at.utcoffset().total_seconds()) * 1000

    def utc(self, local):
        at = (datetime.datetime(1970, 1, 1) + datetime.timedelta(seconds=local // 1000)).replace(tzinfo=self.info)
        return local - int(at.utcoffset().total_seconds()) * 1000

    def passed_at(self, local):
        """When a timer for a local time goes off: skipped times are one instant, repeated ones have passed the second time."""
        first, second = self.utc(local), self.utc(local + 3600000)
        return first - first % 3600000 if first == second else first + 3600000 if second - first > 3600000 else first


# ---------------------------------------------------------------- expressions

class Expr:
    """SQL, its type, and its value for a row (a dict by column name)."""

    def __init__(self, sql, kind, value):
        self.sql, self.kind, self.value = sql, kind, value


def column(name, kind):
    return Expr(name, kind, lambda row: row[name])


def strict(kind, sql, function, *arguments):
    """NULL if an argument is."""

    def value(row):
        values = [a.value(row) for a in arguments]
        return None if None in values else function(*values)

    return Expr(sql.format(*(a.sql for a in arguments)), kind, value)


def literal(r, kind):
    if kind == "STRING":
        v = r.choice(["", "a", "b", "-", "it's", "é", "xyz"])
        return Expr("'" + v.replace("'", "''") + "'", kind, lambda row: v)
    if kind == "BOOLEAN":
        v = r.random() < 0.5
        return Expr(str(v).upper(), kind, lambda row: v)
    if kind == "DOUBLE":
        v = r.choice([0.5, 1.0, 2.25, 100.0])
        return Expr(f"{v}E0", kind, lambda row: v)
    if kind == "TIMESTAMP(3)":
        v = 1704067200000 + r.choice([0, 1500, DAY])
        return Expr(f"TIMESTAMP '{time_text(v)}'", kind, lambda row: v)
    if kind == "DATE":
        v = 19723 + r.choice([0, 1, 40])
        return Expr(f"DATE '{time_text(v * DAY)[:10]}'", kind, lambda row: v)
    v = r.choice([1, 2, 3, 7, 10, 100])
    if kind.startswith("DECIMAL"):
        return Expr(f"CAST({v} AS {kind})", kind, lambda row: Decimal(v))
    return Expr(str(v) if kind == "INT" else f"CAST({v} AS {kind})", kind, lambda row: v)


UNITS = {"SECOND": 1000, "MINUTE": 60000, "HOUR": 3600000, "DAY": DAY}


def extract(unit, ms):
    t = datetime.datetime(1970, 1, 1) + datetime.timedelta(milliseconds=ms)
    return {"DOW": t.isoweekday() % 7 + 1, "DOY": t.timetuple().tm_yday, "WEEK": t.isocalendar()[1], "QUARTER": (t.month + 2) // 3}.get(
        unit) or getattr(t, unit.lower(), None)


def both(a, b):
    return False if a is False or b is False else None if a is None or b is None else True


def either(a, b):
    return True if a is True or b is True else None if a is None or b is None else False


def like(text, pattern):
    return re.fullmatch("".join(".*" if c == "%" else "." if c == "_" else re.escape(c) for c in pattern), text, re.S) is not None


def less(a, b):
    return a.encode() < b.encode() if isinstance(a, str) else a < b


def expression(r, columns, kind, depth=2):
    """A random expression of the type over the columns [(name, type)]."""
    usable = [column(n, k) for n, k in columns if k == kind]
    if depth == 0 or r.random() < 0.35:
        return r.choice(usable) if usable and r.random() < 0.85 else literal(r, kind)

    def sub(k):
        return expression(r, columns, k, depth - 1)

    choice = r.randrange(10)
    if choice == 0:
        condition, a, b = sub("BOOLEAN"), sub(kind), sub(kind)
        return Expr(f"CASE WHEN {condition.sql} THEN {a.sql} ELSE {b.sql} END", kind,
                    lambda row: a.value(row) if condition.value(row) is True else b.value(row))
    if choice == 1:
        a, b = sub(kind), sub(kind)
        return Expr(f"COALESCE({a.sql}, {b.sql})", kind, lambda row: b.value(row) if a.value(row) is None else a.value(row))
    if choice == 2 and kind != "BOOLEAN":
        a, b = sub(kind), literal(r, kind)
        return Expr(f"NULLIF({a.sql}, {b.sql})", kind, lambda row: None if a.value(row) == b.value(row) else a.value(row))
    if kind == "BIGINT" and choice in (6, 7):
        if choice == 6:
            unit = r.choice(["YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "DOW", "DOY", "WEEK", "QUARTER"])
            return strict(kind, f"EXTRACT({unit} FROM {{0}})", lambda t: extract(unit, t), sub("TIMESTAMP(3)"))
        unit = r.choice(list(UNITS))
        return strict(kind, f"CAST(TIMESTAMPDIFF({unit}, {{0}}, {{1}}) AS BIGINT)", lambda a, b: divide(b - a, UNITS[unit]),
                      sub("TIMESTAMP(3)"), sub("TIMESTAMP(3)"))
    if kind in ("INT", "BIGINT"):
        if choice == 3:
            return strict(kind, "({0} / {1})", divide, sub(kind), literal(r, kind))
        if choice == 4:
            return strict(kind, "MOD({0}, {1})", lambda a, b: a - b * divide(a, b), sub(kind), literal(r, kind))
        if choice == 5 and kind == "INT":
            return strict(kind, "CHAR_LENGTH({0})", len, sub("STRING"))
        if choice == 5:
            return strict(kind, "CAST({0} AS BIGINT)", int, sub("INT"))
        sign = r.choice("+-*")
        apply = {"+": lambda a, b: a + b, "-": lambda a, b: a - b, "*": lambda a, b: a * b}[sign]
        return strict(kind, f"({{0}} {sign} {{1}})", lambda a, b: wrap(apply(a, b), kind), sub(kind), sub(kind))
    if kind == "DOUBLE":
        if choice in (3, 4):
            return strict(kind, "CAST({0} AS DOUBLE)", float, sub(r.choice(["INT", "BIGINT"])))
        sign = r.choice("+-")
        return strict(kind, f"({{0}} {sign} {{1}})", (lambda a, b: a + b) if sign == "+" else lambda a, b: a - b, sub(kind), sub(kind))
    if kind == "STRING":
        if choice in (3, 4):
            return strict(kind, "CAST({0} AS STRING)", str, sub(r.choice(["INT", "BIGINT"])))
        if choice == 7:
            return strict(kind, "DATE_FORMAT({0}, 'yyyy-MM-dd HH:mm')", lambda t: time_text(t)[:16], sub("TIMESTAMP(3)"))
        if choice in (5, 6):
            n = r.choice([1, 2, 3])
            return strict(kind, f"SUBSTRING({{0}}, {n}, 2)", lambda a: a[n - 1:n + 1], sub(kind))
        return strict(kind, "({0} || {1})", lambda a, b: a + b, sub(kind), sub(kind))
    if kind == "TIMESTAMP(3)":
        unit = r.choice(list(UNITS))
        if choice in (3, 4, 5):
            return strict(kind, f"FLOOR({{0}} TO {unit})", lambda t: t - t % UNITS[unit], sub(kind))
        n, sign = r.choice([1, 7]), r.choice([1, -1])
        return strict(kind, f"({{0}} {'+' if sign > 0 else '-'} INTERVAL '{n}' {unit})", lambda t: t + sign * n * UNITS[unit], sub(kind))
    if kind != "BOOLEAN":
        return r.choice(usable) if usable else literal(r, kind)
    if choice in (3, 4):
        word, join = r.choice([("AND", both), ("OR", either)])
        a, b = sub(kind), sub(kind)
        return Expr(f"({a.sql} {word} {b.sql})", kind, lambda row: join(a.value(row), b.value(row)))
    of = r.choice(["INT", "BIGINT", "DOUBLE", "STRING", "TIMESTAMP(3)", "DATE"])
    a = sub(of)
    if choice == 5:
        return Expr(f"({a.sql} IS NULL)", kind, lambda row: a.value(row) is None)
    if choice == 6:
        return strict(kind, "(NOT {0})", lambda v: not v, sub(kind))
    if choice == 7 and of == "STRING":
        pattern = r.choice(["a%", "%b", "_", "%é%", "%"])
        return strict(kind, f"({{0}} LIKE '{pattern}')", lambda v: like(v, pattern), a)
    b = sub(of)
    if choice == 8:
        return Expr(f"({a.sql} IS NOT DISTINCT FROM {b.sql})", kind, lambda row: a.value(row) == b.value(row))
    word, test = r.choice([("<", less), (">", lambda x, y: less(y, x)), ("=", lambda x, y: x == y), ("<>", lambda x, y: x != y),
                           (">=", lambda x, y: not less(x, y))])
    return strict(kind, f"({{0}} {word} {{1}})", test, a, b)


# ---------------------------------------------------------------- aggregates

def average(kind):
    def value(values):
        if not values:
            return None
        if kind == "DOUBLE":
            return sum(values) / len(values)
        if kind.startswith("DECIMAL"):
            return (sum(values) / len(values)).quantize(Decimal("0.000001"), decimal.ROUND_HALF_UP)
        return divide(wrap(sum(values), "BIGINT"), len(values))
    return value


def total(kind):
    return lambda values: None if not values else wrap(sum(values), kind) if kind in BITS else sum(values)


def percentile(fraction):
    def value(values):
        if not values:
            return None
        values = sorted(map(float, values))
        at = (len(values) - 1) * fraction
        low = int(at)
        return values[low] if low + 1 >= len(values) else values[low] + (at - low) * (values[low + 1] - values[low])
    return value


def extreme(largest):
    def value(values):
        return (max if largest else min)(values, key=lambda v: v.encode() if isinstance(v, str) else v) if values else None
    return value


def deviation(sample, root):
    def value(values):
        n = len(values)
        if n < (2 if sample else 1):
            return None
        mean = sum(values) / n
        variance = sum((v - mean) ** 2 for v in values) / (n - 1 if sample else n)
        return variance ** 0.5 if root else variance
    return value


class Aggregate:
    """SQL, type, and the value for the rows of a group in the order of their arrival."""

    def __init__(self, sql, kind, value):
        self.sql, self.kind, self.value = sql, kind, value


def aggregate(r, columns, ordered=False, running=False, filters=True):
    """`ordered`: first and last values may be asked for. `running`: rows come one by one, without windows."""
    if r.random() < 0.2:
        name, of, kind, function = "COUNT(*)", None, "BIGINT", len
    else:
        name = r.choice(["COUNT", "COUNT", "SUM", "SUM", "AVG", "MIN", "MAX"] + ([] if running else ["PERCENTILE", "STD"]) +
                        (["FIRST_VALUE", "LAST_VALUE", "LISTAGG"] if ordered else []))
        types = [k for _, k in columns if not k.startswith("TIMESTAMP_LTZ")]
        if name in ("SUM", "AVG", "PERCENTILE"):
            types = [k for k in types if k in BITS or k == "DOUBLE" or k.startswith("DECIMAL")] or ["INT"]
        kind = r.choice(types or ["INT"])
        if name in ("MIN", "MAX") and kind == "BOOLEAN" or name == "PERCENTILE" and kind.startswith("DECIMAL"):
            kind = "INT"
        if name in ("STD", "LISTAGG"):
            kind = {"STD": "DOUBLE", "LISTAGG": "STRING"}[name]
        of = expression(r, columns, kind, r.choice([0, 0, 1]))
        if name == "STD":  # Flink's variance of a constant is -1
            doubles = [column(n, k) for n, k in columns if k == "DOUBLE"]
            name, of = (name, r.choice(doubles)) if doubles else ("COUNT", of)
        if name == "COUNT":
            kind, function = "BIGINT", len
        elif name == "SUM":
            if kind.startswith("DECIMAL"):
                kind = f"DECIMAL(38, {scale_of(kind)})"
            function = total(kind)
        elif name == "AVG":
            function = average(kind)
            if kind.startswith("DECIMAL"):
                kind = "DECIMAL(38, 6)"
        elif name in ("MIN", "MAX"):
            function = extreme(name == "MAX")
        elif name == "PERCENTILE":
            fraction = r.choice([0.0, 0.25, 0.5, 0.9, 1.0])
            kind, function = "DOUBLE", percentile(fraction)
        elif name == "STD":
            sample, root = r.random() < 0.5, r.random() < 0.5
            name = ("STDDEV" if root else "VAR") + ("_SAMP" if sample else "_POP")
            function = deviation(sample, root)
        elif name == "LISTAGG":
            function = lambda values: ",".join(values) if values else None
        else:
            function = lambda values, at=0 if name == "FIRST_VALUE" else -1: values[at] if values else None
    distinct = of is not None and name not in ("FIRST_VALUE", "LAST_VALUE", "MIN", "MAX") and r.random() < 0.25
    condition = expression(r, columns, "BOOLEAN", 1) if filters and r.random() < 0.2 else None

    def value(rows):
        if condition:
            rows = [row for row in rows if condition.value(row) is True]
        if of is None:
            return len(rows)
        values = [v for v in (of.value(row) for row in rows) if v is not None]
        return function(list(dict.fromkeys(values)) if distinct else values)

    sql = name
    if of is not None:
        extra = f", {fraction}" if name == "PERCENTILE" else ""
        sql = f"{name}({'DISTINCT ' if distinct else ''}{of.sql}{extra})"
    return Aggregate(sql + (f" FILTER (WHERE {condition.sql})" if condition else ""), kind, value)
