"""The jobs of a fixture, by name. They read the topic `events`, and write to topics whose names begin with `out-`."""

COLUMNS = "ts BIGINT, k STRING, u STRING, v INT, d DOUBLE, f FLOAT, ok BOOLEAN"
WINDOW = "window_start, window_end"
BY_KEY = "window_start TIMESTAMP(3), window_end TIMESTAMP(3), k STRING"
TUMBLE = "TUMBLE(TABLE events, DESCRIPTOR(et), INTERVAL '20' SECOND)"
HOP = "HOP(TABLE events, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '40' SECOND)"
CUMULATE = "CUMULATE(TABLE events, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '1' MINUTE, INTERVAL '3' SECOND)"

# Every aggregate of release 0.1.0 with every layout of its state, and the type of its result.
AGGREGATES = {
    "COUNT(*)": "BIGINT",
    "COUNT(v) FILTER (WHERE ok)": "BIGINT",
    "COUNT(DISTINCT u)": "BIGINT",
    "COUNT(DISTINCT d)": "BIGINT",
    "SUM(DISTINCT v)": "INT",
    "SUM(v)": "INT",
    "SUM(d * 1.5)": "DOUBLE",
    "SUM(f)": "FLOAT",
    "AVG(v)": "INT",
    "AVG(d)": "DOUBLE",
    "MIN(v)": "INT",
    "MAX(d)": "DOUBLE",
    "MIN(u)": "STRING",
    "MAX(et)": "TIMESTAMP_LTZ(3)",
    "PERCENTILE(v, 0.9)": "DOUBLE",
}
LATER_AGGREGATES = {
    "STDDEV_POP(d)": "DOUBLE",
    "SUM(CAST(d AS DECIMAL(10, 2)))": "DECIMAL(38, 2)",
    "FIRST_VALUE(u)": "STRING",
    "LAST_VALUE(v)": "INT",
    "LISTAGG(u)": "STRING",
    "ARRAY_AGG(v)": "ARRAY<INT>",
    "COLLECT(u)": "MULTISET<STRING>",
    "APPROX_COUNT_DISTINCT(u)": "BIGINT",
    "APPROX_PERCENTILE(d, 0.5)": "DOUBLE",
}


def source(name: str = "events", options: str = "", columns: str = COLUMNS) -> str:
    return (
        f"CREATE TABLE {name} ({columns}, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '2' SECOND)"
        f" WITH ('connector' = 'kafka', 'topic' = 'events', 'format' = 'json'{options});\n"
    )


def insert(name: str, columns: str, query: str, options: str = "", hint: str = "") -> str:
    """A table, which is an updating one if it has a PRIMARY KEY, and the query that fills it."""
    connector = "'upsert-kafka', 'key.format' = 'json'" if "PRIMARY KEY" in columns else "'kafka'"
    return (
        f"CREATE TABLE {name} ({columns})"
        f" WITH ('connector' = {connector}, 'topic' = 'out-{name}', 'value.format' = 'json'{options});\n"
        f"INSERT INTO {name} {hint} {query};\n"
    )


def windows(name: str, window: str, aggregates: dict[str, str], options: str = "", hint: str = "") -> str:
    columns = ", ".join(f"a{i} {kind}" for i, kind in enumerate(aggregates.values()))
    query = f"SELECT {WINDOW}, k, {', '.join(aggregates)} FROM TABLE({window}) GROUP BY {WINDOW}, k"
    return insert(name, f"{BY_KEY}, {columns}", query, options, hint)


FEW = {"COUNT(DISTINCT u)": "BIGINT", "SUM(v)": "INT"}

OF_ALL_RELEASES = {
    "tumble": source() + windows("tumble", TUMBLE, AGGREGATES),
    "hop": source() + windows("hop", HOP, AGGREGATES),
    "cumulate": source() + windows("cumulate", CUMULATE, AGGREGATES),
    # Two INSERTs have equal windows, with a third one between them that reads another table.
    "several": source()
    + source("again")
    + windows("first", HOP, FEW)
    + windows("second", TUMBLE.replace("events", "again"), FEW)
    + windows("third", HOP, FEW),
    "view": source()
    + "CREATE VIEW good AS SELECT et, UPPER(k) AS k, MOD(v, 2) AS odd, ok, d FROM events WHERE v > 1;\n"
    + insert(
        "filtered",
        "e TIMESTAMP(3), k STRING, odd INT, ok BOOLEAN, mean DOUBLE",
        f"SELECT window_end, k, odd, ok, SUM(d) / COUNT(*) FROM TABLE({HOP.replace('events', 'good')})"
        f" GROUP BY {WINDOW}, k, odd, ok HAVING MAX(d) > 2 AND COUNT(*) > 1",
    ),
    "rocksdb": "SET 'state.backend.type' = 'rocksdb'; SET 'weir.job.state.bytes.max' = '1 mb';\n"
    + source()
    + windows("rocksdb", HOP, AGGREGATES),
    "paused": source() + windows("paused", CUMULATE, FEW),
    "finished": source(options=", 'scan.bounded.mode' = 'latest-offset'") + windows("finished", TUMBLE, FEW),
    "failed": source(columns="ts BIGINT, k STRING, u INT, v INT") + windows("failed", TUMBLE, FEW),
}

# Later releases refuse these options in a new job.
OF_THE_FIRST_RELEASE = {
    "ignored": "SET 'state.backend.type' = 'forst'; SET 'parallelism.default' = '128';\n"
    "SET 'table.exec.emit.early-fire.enabled' = 'true';\n"
    + source(
        options=", 'properties.auto.offset.reset' = 'earliest', 'scan.parallelism' = '4',"
        " 'scan.startup.mode' = 'timestamp', 'json.ignore-parse-errors' = 'true', 'json.fail-on-missing-field' = 'true'",
        columns="ts BIGINT, k STRING, u STRING",
    )
    + windows("ignored", HOP, {"COUNT(*)": "BIGINT", "MAX(u)": "STRING"}, ", 'sink.partitioner' = 'fixed'", "/*+ OPTIONS('sink.parallelism' = '2') */"),
}

COUNTS = f"(SELECT {WINDOW}, k, COUNT(*) AS n FROM TABLE({TUMBLE}) GROUP BY {WINDOW}, k)"
PAIR = "ts BIGINT, other BIGINT"
OF_LATER_RELEASES = {
    "aggregates": source() + windows("aggregates", HOP, LATER_AGGREGATES),
    "session": source()
    + windows("sessions", "SESSION(TABLE events PARTITION BY k, DESCRIPTOR(et), INTERVAL '4' SECOND)", FEW),
    "rows": source()
    + insert(
        "counted",
        "k STRING, total INT",
        "SELECT k, SUM(v) FROM TABLE(TUMBLE_ROWS(TABLE events PARTITION BY k, DESCRIPTOR(et), 7))"
        f" GROUP BY {WINDOW}, k",
    ),
    "over_windows": source()
    + insert("most", "e TIMESTAMP(3), n BIGINT", f"SELECT window_end, MAX(n) FROM {COUNTS} GROUP BY {WINDOW}")
    + insert(
        "ranked",
        "e TIMESTAMP(3), ts BIGINT",
        f"SELECT window_end, ts FROM TABLE({HOP}) QUALIFY ROW_NUMBER() OVER (PARTITION BY {WINDOW} ORDER BY v, ts) <= 2",
    )
    + insert(
        "window_join",
        "ts BIGINT, n BIGINT",
        f"SELECT l.ts, r.n FROM (SELECT * FROM TABLE({TUMBLE})) AS l JOIN {COUNTS} AS r"
        " ON l.k = r.k AND l.window_start = r.window_start AND l.window_end = r.window_end",
    ),
    "over": source()
    + insert(
        "framed",
        "ts BIGINT, total INT",
        "SELECT ts, SUM(v) OVER (PARTITION BY k ORDER BY et RANGE INTERVAL '30' SECOND PRECEDING) FROM events",
    )
    + insert("lagged", PAIR, "SELECT ts, LAG(ts) OVER (PARTITION BY u ORDER BY et) FROM events"),
    "joins": source()
    + source("again")
    + insert(
        "interval_join",
        PAIR,
        "SELECT l.ts, r.ts FROM events AS l LEFT JOIN again AS r"
        " ON l.u = r.u AND l.k = r.k AND r.et BETWEEN l.et + INTERVAL '1' SECOND AND l.et + INTERVAL '30' SECOND",
    )
    + insert("table_join", PAIR, "SELECT l.ts, r.ts FROM events AS l JOIN again AS r ON l.u = r.u AND l.v = r.v"),
    "versions": source()
    + source("again")
    + "CREATE VIEW latest AS SELECT k, ts, et FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) AS n"
    " FROM again) WHERE n = 1;\n"
    + insert(
        "versions",
        PAIR,
        "SELECT l.ts, r.ts FROM events AS l JOIN latest FOR SYSTEM_TIME AS OF l.et AS r ON l.k = r.k",
    ),
    "unwindowed": source()
    + insert("plain", "ts BIGINT", "SELECT ts FROM events WHERE ok")
    + insert("dedup", "ts BIGINT", "SELECT ts FROM events QUALIFY ROW_NUMBER() OVER (PARTITION BY u, k ORDER BY et) = 1")
    + insert(
        "totals",
        "u STRING PRIMARY KEY NOT ENFORCED, n BIGINT, keys BIGINT",
        "SELECT u, COUNT(*), COUNT(DISTINCT k) FROM events WHERE u IS NOT NULL GROUP BY u",
    )
    + insert("top", "ts BIGINT PRIMARY KEY NOT ENFORCED, v INT", "SELECT ts, v FROM events ORDER BY v DESC, ts LIMIT 9"),
}

SINCE_0_2 = {
    "pattern": source()
    + insert(
        "matched",
        PAIR,
        "SELECT began, ended FROM events MATCH_RECOGNIZE (PARTITION BY k ORDER BY et MEASURES FIRST(A.ts) AS began, B.ts AS ended"
        " AFTER MATCH SKIP PAST LAST ROW PATTERN (A{2,} B) WITHIN INTERVAL '1' MINUTE DEFINE A AS A.v >= 2, B AS B.v < 2)",
    ),
    # Dialect 1 would sum a DOUBLE here.
    "exact": source() + windows("exact", HOP, {"SUM(v * 0.57)": "DECIMAL(38, 2)"}),
}
