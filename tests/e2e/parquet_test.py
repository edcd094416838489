"""pyarrow and DuckDB, and with --spark also Spark, read generated values of every type from the Parquet files of a job, with and without filters."""
import parquet_python  # noqa: F401

import base64
import datetime as dt
import decimal
import glob
import json
import math
import operator
import os
import random
import struct
import sys

import duckdb
import pyarrow.compute as pc
import pyarrow.parquet as pq

from harness import WEIR, Cluster, main, run, say

FULL = "--spark" in sys.argv
ROWS, GROUP_ROWS = (1500, 50) if FULL else (200, 10)
EPOCH, MICRO = dt.datetime(1970, 1, 1), dt.timedelta(microseconds=1)
rng = random.Random(1)
decimal.getcontext().prec = 80


# A generator gives a value in two forms: for the JSON of the input, and as plain() makes it of what a reader gives.
def between(low, high):
    return rng.choice([low, high, 0, max(low, -1)]) if rng.random() < 0.2 else rng.randint(low, high)


def integer(bits):
    return lambda: (between(-2 ** (bits - 1), 2 ** (bits - 1) - 1),) * 2


def real(code):
    def generate():
        value = struct.unpack_from(code, rng.randbytes(8))[0] if rng.random() < 0.7 else rng.choice([0.0, -0.0, math.nan, math.inf, -math.inf])
        return (value if math.isfinite(value) else json.dumps(value)), value
    return generate


def exact(digits, scale):
    def generate():
        value = decimal.Decimal(between(1 - 10 ** digits, 10 ** digits - 1)).scaleb(-scale)
        return str(value), value
    return generate


def text():
    return ("".join(rng.choices('az"\\,]}\n\0\x7fÿ水\ud7ff😀\U0010ffff' if rng.random() < 0.5 else "ab", k=rng.choice([0, 1, 5, 30, 200]))),) * 2


def binary():
    value = b"\xff" * rng.choice([0, 0, 0, 0, 70]) + rng.randbytes(rng.choice([0, 1, 6, 100]))
    return base64.b64encode(value).decode(), value


def date():
    value = EPOCH.date() + dt.timedelta(between(-719162, 2932896))
    return value.isoformat(), value


def time(digits):
    def generate():
        millis = between(0, 86400 * 10 ** digits - 1) * 10 ** (3 - digits)
        return (EPOCH + 1000 * millis * MICRO).time().isoformat("milliseconds"), millis
    return generate


def timestamp(digits, zone):
    def generate():
        micros, nanos = divmod(between(-62135596800 * 10 ** digits, 253402300800 * 10 ** digits - 1) * 10 ** (9 - digits), 1000)
        value = EPOCH + micros * MICRO
        return f"{value.isoformat(' ', 'microseconds')}{nanos:03}{zone}", value
    return generate


def or_null(generate):
    return (None, None) if rng.random() < 0.2 else generate()


def array(kind):
    def generate():
        items = [or_null(kind[1]) for _ in range(rng.choice([0, 1, 3]))]
        return [given for given, _ in items], [value for _, value in items]
    return f"ARRAY<{kind[0]}>", generate


def mapping(kind):
    def generate():
        items = {text()[0]: or_null(kind[1]) for _ in range(rng.choice([0, 1, 3]))}
        return {key: item[0] for key, item in items.items()}, [[key, item[1]] for key, item in items.items()]
    return f"MAP<STRING, {kind[0]}>", generate


def row(*kinds):
    def generate():
        items = [or_null(kind[1]) for kind in kinds]
        return tuple({f"c{i}": item[form] for i, item in enumerate(items)} for form in (0, 1))
    return f"ROW<{', '.join(f'c{i} {kind[0]}' for i, kind in enumerate(kinds))}>", generate


INT, STRING = ("INT", integer(32)), ("STRING", text)
SCALARS = [INT, STRING, ("BYTES", binary), ("BOOLEAN", lambda: (rng.random() < 0.9,) * 2), ("TINYINT", integer(8)), ("SMALLINT", integer(16)),
           ("BIGINT", integer(64)), ("FLOAT", real("f")), ("DOUBLE", real("d")), ("DATE", date), ("TIME(0)", time(0)), ("TIME(3)", time(3)),
           *((f"DECIMAL({p}, {s})", exact(p, s)) for p, s in ((2, 0), (7, 7), (9, 2), (18, 4), (19, 0), (38, 10))),
           *((f"TIMESTAMP{name}({p})", timestamp(p, zone)) for name, zone in (("", ""), ("_LTZ", "Z")) for p in (0, 3, 6, 9))]
KINDS = [*SCALARS, array(row(*SCALARS)), array(array(INT)), array(STRING), mapping(array(mapping(STRING))), row(INT, row(array(INT), STRING), mapping(INT)),
         ("MULTISET<STRING>", mapping(INT)[1]), ("STRING", lambda: (None, None))]
# Computed columns: the type, the expression, and the value in a row. The last is the same time in every row, and is checked to the nanosecond.
COMPUTED = {"broken": ("STRING", "CAST(x'61FF62' AS STRING)", lambda r: "a\ufffdb"),
            "twice": ("MAP<STRING, INT>", "MAP['k', id, 'k', id]", lambda r: [["k", r["id"]]]),
            "fine": ("TIMESTAMP(9)", "CAST('1969-12-31 23:59:59.999999001' AS TIMESTAMP(9))", lambda r: EPOCH - MICRO)}
OPTIONS = {"defaults": {},
           "groups": {"compression": "ZSTD", "block.row.count.limit": GROUP_ROWS},
           "pages": {"compression": "LZ4_RAW", "page.row.count.limit": 37, "page.size": 2000, "dictionary.page.size": 500, "write.int64.timestamp": "true"},
           "plain": {"compression": "GZIP", "enable.dictionary": "false", "block.size": 100_000, "write.int64.timestamp": "false"},
           "timeless": {"compression": "UNCOMPRESSED"}}  # without TIME, so Spark gets no schema of its own


def plain(value):
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [plain(item) for item in value]
    if isinstance(value, dt.time):  # Spark gives the milliseconds
        return (dt.datetime.combine(EPOCH, value) - EPOCH) // (1000 * MICRO)
    return value.replace(tzinfo=None) if isinstance(value, dt.datetime) else value


def write_files(cluster):
    """Returns the rows, and the columns of each table."""
    inputs, rows, (_, generate) = [], [], row(*KINDS)
    while len(rows) < ROWS:
        given, values = generate()
        for _ in range(30 if len(rows) % 100 == 3 else 1):
            inputs.append(json.dumps({"id": len(rows), **given}))
            rows.append({"id": len(rows), **values})
            rows[-1] |= {name: column[2](rows[-1]) for name, column in COMPUTED.items()}
    run([WEIR, "topic", "create", "values", "--partitions", 1, "-b", cluster.bootstrap])
    run(["kcat", "-P", "-b", cluster.bootstrap, "-t", "values", "-X", "enable.idempotence=true"], input="\n".join(inputs) + "\n")
    types = {"id": "INT"} | {f"c{i}": kind[0] for i, kind in enumerate(KINDS)}
    script = (f"CREATE TABLE i ({', '.join(map(' '.join, types.items()))}) WITH ('connector' = 'kafka', 'topic' = 'values', 'format' = 'json', "
              "'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset'); SET 'execution.checkpointing.interval' = '1 h';")
    types |= {name: column[0] for name, column in COMPUTED.items()}
    tables, inserts = {table: [c for c in types if table != "timeless" or "TIME(" not in types[c]] for table in OPTIONS}, ""
    for table, columns in tables.items():
        script += (f"CREATE TABLE `{table}` ({', '.join(f'{c} {types[c]}' for c in columns)}) WITH ('connector' = 'filesystem', 'format' = 'parquet', "
                   + "".join(f"'parquet.{key}' = '{value}', " for key, value in OPTIONS[table].items()) + f"'path' = '{cluster.dir}/out/{table}');")
        inserts += f"INSERT INTO `{table}` SELECT {', '.join(COMPUTED[c][1] if c in COMPUTED else c for c in columns)} FROM i;"
    run([WEIR, "sql", "-b", cluster.bootstrap, "--name", "values", "-e", f"{script} EXECUTE STATEMENT SET BEGIN {inserts} END;"])
    return rows, tables


# A reader gives all rows of a folder, or the ids of those that pass a comparison.
COMPARISONS = {"=": operator.eq, "<": operator.lt, ">": operator.gt}


def pyarrow_reader(folder, column=None, sign=None, value=None):
    where = column and COMPARISONS[sign](pc.field(column), value)
    return pq.read_table(folder, columns=column and ["id"], filters=where, coerce_int96_timestamp_unit="us")  # or it knows only 1678 to 2261


def duckdb_reader(folder, column=None, sign=None, value=None):
    query = f"SELECT id FROM read_parquet(?) WHERE {column} {sign} ?" if column else "FROM read_parquet(?)"
    return duckdb.sql(query, params=[f"{folder}/part-*", value][:query.count("?")]).to_arrow_table()


def spark_reader(folder, column=None, sign=None, value=None):
    from pyspark.sql import SparkSession, functions
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    settings = {"spark.ui.enabled": False, "spark.ui.showConsoleProgress": False, "spark.sql.session.timeZone": "UTC",
                "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
    frame = SparkSession.builder.master("local[1]").config(map=settings).getOrCreate().read.parquet(folder)
    if column:
        literal = functions.lit(value if isinstance(value, bytes) else str(value)).cast(frame.schema[column].dataType)
        frame = frame.where(COMPARISONS[sign](frame[column], literal)).select("id")
    return frame.toArrow()


def check_filters(reader, folder, rows):
    """The row groups are so small that the statistics rule many of them out."""
    for i, (kind, _) in enumerate(SCALARS):
        if kind.startswith("TIME") and kind not in ("TIMESTAMP(3)", "TIMESTAMP(6)"):
            continue
        values = {r["id"]: r[f"c{i}"] for r in rows if r[f"c{i}"] is not None}
        ordered = sorted({v for v in values.values() if v == v})
        for sign, value in ("<", ordered[1]), (">", ordered[-2]), ("=", 0.0 if kind in ("FLOAT", "DOUBLE") else ordered[len(ordered) // 2]):
            takes_nan = sign == ">" and reader != pyarrow_reader
            wanted = [n for n, v in values.items() if COMPARISONS[sign](v, value) or (v != v and takes_nan)]
            assert sorted(reader(folder, f"c{i}", sign, value)["id"].to_pylist()) == wanted, (reader.__name__, kind, sign, value)


def check_statistics(folder):
    for file in map(pq.ParquetFile, glob.glob(f"{folder}/part-*")):
        for g in range(file.num_row_groups):
            group = file.read_row_group(g, file.schema_arrow.names[:1 + len(SCALARS)])
            for c, column in enumerate(group.columns):
                chunk = file.metadata.row_group(g).column(c)
                if chunk.physical_type == "INT96":
                    continue
                stats, values = chunk.statistics, column.drop_null().to_pylist()
                assert stats.null_count == column.null_count, chunk
                if not values or any(v != v for v in values):
                    assert not stats.has_min_max, chunk
                elif chunk.physical_type != "BYTE_ARRAY":
                    assert (stats.min, stats.max) == (min(values), max(values)), chunk
                elif not isinstance(values[0], bytes) or stats.has_min_max:
                    assert stats.min <= min(values) and max(values) <= stats.max and len(stats.max) <= 64, chunk


def readers_agree_test():
    duckdb.execute("SET autoinstall_known_extensions = false; SET TimeZone = 'UTC'")
    with Cluster(1) as cluster:
        rows, tables = write_files(cluster)
        out = f"{cluster.dir}/out"
        for table in "groups", "pages":
            check_statistics(f"{out}/{table}")
        first = pq.read_metadata(min(glob.glob(f"{out}/pages/part-*"))).row_group(0)
        assert [first.column(c).has_dictionary_page for c in (0, 1)] == [False, True], "no id repeats"
        assert pq.read_table(f"{out}/defaults", columns=["fine"])["fine"][0].value == -999
        for reader in [pyarrow_reader, duckdb_reader] + FULL * [spark_reader]:
            for table, columns in tables.items():
                for got, wanted in zip(reader(f"{out}/{table}").sort_by("id").to_pylist(), rows, strict=True):
                    for c in columns:  # repr() tells -0 from 0, and makes NaN equal to itself
                        assert repr(plain(got[c])) == repr(wanted[c]), (reader.__name__, table, c, got[c], wanted[c])
            check_filters(reader, f"{out}/groups", rows)
            say(reader.__name__, "has read the right rows")


if __name__ == "__main__":
    main([readers_agree_test])
