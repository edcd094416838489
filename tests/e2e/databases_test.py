"""Tables in MariaDB and PostgreSQL are written and read, and their passwords are never shown. With WEIR_MYSQLD=PATH, MySQL takes MariaDB's place.

  databases_test.py [-k values|casts|subqueries|parameters|refusals|outages|reading|logins|passwords]
"""
import base64
import json
import os
import socket
import subprocess
import threading
import urllib.parse
import urllib.request
from pathlib import Path

from harness import WEIR, Cluster, main, run, wait_for
from jobs_test import read_all
from outside_rules_test import Job, arrives
from outside_systems import MariaDb, Postgres

os.environ["MYSQL_PWD"] = "s3cret"  # The node inherits it; no table may get it.


def options(table, parameters="", url=None):
    return {"connector": "jdbc", "url": (url or mysql.url) + parameters, "table-name": table, "username": "weir", "password": "s3cret"}


def declared(columns, given):
    return f"CREATE TABLE d ({columns}) WITH (" + ", ".join(f"'{k}' = '{v}'" for k, v in given.items()) + ");"


def weir(*words, check=True):
    return run([WEIR, *words, "-b", cluster.bootstrap], check=check).stdout


def fetched(path):
    try:
        return urllib.request.urlopen(cluster.http(1) + path, timeout=60).read().decode()
    except urllib.error.HTTPError as e:
        return e.read().decode()


def select(script):
    """On the node: the rows, or the error's text."""
    reply = json.loads(fetched("/v1/query?" + urllib.parse.urlencode({"sql": script})))
    return reply["rows"] if "rows" in reply else reply["error"]["message"]


def has(text, part):
    assert part in text, text


def values():
    """Each type arrives, comes back, and finds its row as a key."""
    columns = ("Id BIGINT, s STRING, b BYTES, yes BOOLEAN, bits BOOLEAN, d DECIMAL(30, 0), f DOUBLE, `day` DATE, t TIME, dt TIMESTAMP(6), ts TIMESTAMP(3), "
               "z TIMESTAMP_LTZ(3), a ARRAY<STRING>")
    row = {"Id": 2**53 + 1, "s": "it's \\'); 米😀", "b": "AAEC/w==", "yes": True, "bits": True, "d": 10**25 + 1, "f": 0.1 + 0.2, "day": "2024-02-29",
           "t": "23:59:58", "dt": "2024-01-01 10:00:00.000001", "ts": "2024-01-01 10:00:00.5", "z": "2024-01-01 10:00:00Z", "a": ['x"y', None]}
    rows = [dict.fromkeys(row) | {"Id": 1}, row]
    mysql.execute("CREATE TABLE `a ``b` (ID bigint, s text, b blob, yes bool, bits bit, d decimal(30, 2), f double, day date, t time, dt datetime(6), "
                  "ts timestamp(3) NULL, z timestamp NULL, a json)")
    postgres.execute("CREATE TABLE things (id bigint, s text, b bytea, yes bool, bits bool, d numeric, f float8, day date, t time, dt timestamp, "
                     "ts timestamptz, z timestamptz, a text[])")
    zone = "SET 'table.local-time-zone' = 'Asia/Shanghai';"
    for name, given in (("my", options("a `b", "?useSSL=false&allowPublicKeyRetrieval=true&serverTimezone=GMT%2B8&characterEncoding=utf8")),
                        ("pg", options("things", url=postgres.url))):
        Job(cluster, name, columns, given, rows, before=zone)
        script = zone + declared(columns, given)
        arrives(name, lambda script=script: select(script + "SELECT * FROM d ORDER BY Id LIMIT 9"), rows)
        same = " AND ".join(f"d.`{c}` = k.`{c}`" for c in row if c != "a")
        keys = f"CREATE TABLE k ({columns}, p AS PROCTIME()) WITH ('connector' = 'kafka', 'topic' = '{name}', 'format' = 'json');"
        found = select(f"{script}{keys} SELECT d.* FROM k JOIN d FOR SYSTEM_TIME AS OF k.p ON {same}")
        assert found == [row], found
    assert mysql.execute("SELECT HEX(b), ts, z FROM `a ``b` WHERE id > 1") == ["000102FF 2024-01-01 10:00:00.500 2024-01-01 12:00:00"]

    mysql.execute("CREATE TABLE counts (n bigint AUTO_INCREMENT PRIMARY KEY, k text)")
    job = Job(cluster, "counts", "n BIGINT, k STRING", options("shop.counts"), [{"k": "a"}], key="n", query="SELECT COUNT(*) - 1, MAX(k) FROM s")
    arrives("the row", lambda: mysql.execute("SELECT * FROM counts"), ["0 a"])
    mysql.execute("INSERT INTO counts VALUES (1, 'old')")
    job.put({"k": "b"})
    arrives("one row deleted, one replaced", lambda: mysql.execute("SELECT * FROM counts"), ["1 b"])


def casts():
    """A value arrives in PostgreSQL as in an INSERT with the type that the JDBC driver gives it."""
    numbers = ["smallint", "int", "bigint", "real", "float8", "numeric", "numeric(9, 1)", "text", "varchar(30)", "char(30)", "whole"]
    cases = [(kind, value, f"'{value}'::{sent}", to) for to in numbers for kind, sent, values in (
        ("DOUBLE", "float8", (2.0, 2.5, 0.1 + 0.2)), ("FLOAT", "real", (0.1, -3.5)), ("DECIMAL(9, 2)", "numeric(9, 2)", (2.5, 100)), ("INT", "int", (7,)))
        for value in values]
    cases += [("STRING", text, f"'{text}'", to) for to, text in (
        ("jsonb", '{"a": [1]}'), ("json", '{"b":1,  "a":2}'), ("jsonb", "null"), ("document", "[1]"), ("uuid", "0" * 32), ("mood", "calm"), ("int[]", "{1,2}"),
        ("jsonb[]", '{1,"{}"}'), ("inet", "127.0.0.1"), ("int", "5"), ("bool", "yes"), ("interval", "1 day"), ("bytea", "\\x00"), ("text", '{"a":1}'),
        ("timestamptz", "2024-07-01 10:00"), ("timestamptz", "2024-07-01T10:00:00.5"), ("timestamptz", "2024-07-01 10:00:00+01"))]
    cases += [("STRING", None, "NULL", "jsonb"), ("DOUBLE", None, "NULL", "int"), ("BOOLEAN", True, "true", "text"), ("DECIMAL(9, 2)", 2.5, "2.50", "money"),
              ("DATE", "2024-07-01", "'2024-07-01'", "timestamptz"), ("TIME", "10:00:00", "'10:00:00'", "timetz"),
              *(("TIMESTAMP(3)", "2024-07-01 23:00:00.5", "'2024-07-01 23:00:00.5'", to) for to in ("date", "time", "timestamptz"))]
    kinds, values, literals, targets = zip(*cases, strict=True)
    names = [f"c{c}" for c in range(len(cases))]
    postgres.execute("CREATE DOMAIN whole AS int NOT NULL; CREATE DOMAIN tree AS jsonb; CREATE DOMAIN document AS tree; CREATE TYPE mood AS ENUM ('calm');"
                     f"CREATE TABLE inserted ({', '.join(map('{} {}'.format, names, targets))}, other whole DEFAULT 1);"
                     "CREATE TABLE written (LIKE inserted INCLUDING DEFAULTS); CREATE TABLE rounded (n int PRIMARY KEY, j jsonb);"
                     f"SET TimeZone = 'Asia/Tokyo'; INSERT INTO inserted VALUES ({', '.join(literals)})")
    Job(cluster, "casts", ", ".join(map("{} {}".format, names, kinds)), options("written", "?stringtype=unspecified", postgres.url),
        [dict(zip(names, values, strict=True))], before="SET 'table.local-time-zone' = 'Asia/Tokyo';")
    texts = "SELECT " + ", ".join(f"{name}::text" for name in names) + " FROM "
    written, inserted = wait_for("the row", 60, lambda: postgres.ask(texts + "written"))[0], postgres.ask(texts + "inserted")[0]
    wrong = [(case, written[name], inserted[name]) for name, case in zip(names, cases, strict=True) if written[name] != inserted[name]]
    assert not wrong, wrong

    job = Job(cluster, "rounded", "n DOUBLE, j STRING", options("rounded", url=postgres.url), [{"j": "[]"}], key="n",
              query="SELECT COUNT(*) + 0.4e0, MAX(j) FROM s")
    arrives("a JSON string", lambda: postgres.ask("SELECT * FROM rounded"), [{"n": 1, "j": "[]"}])
    job.put({})
    arrives("the row in its place", lambda: postgres.ask("SELECT n FROM rounded"), [{"n": 2}])
    wait_for("the warning", 60, lambda: "stringtype=unspecified" in json.dumps(job.status()))


def subqueries():
    postgres.execute("CREATE TABLE people AS SELECT n AS id, now() AS seen FROM generate_series(1, 3) n; CREATE SEQUENCE numbers")

    def people(table, query="SELECT id FROM d ORDER BY id LIMIT 9", url=postgres.url):
        return select(declared("id INT, seen TIMESTAMP_LTZ(6)", options(table, url=url)) + query)

    assert people("(SELECT * FROM people WHERE id > 1) p") == people("people WHERE id > 1 -- adults") == [{"id": 2}, {"id": 3}]
    assert people("(SELECT * FROM people WHERE id > 1) p -- adults", "SELECT d.id FROM (SELECT x, PROCTIME() AS p FROM (VALUES (1), (2)) AS v(x)) k "
                  "JOIN d FOR SYSTEM_TIME AS OF k.p ON d.id = k.x") == [{"id": 2}]
    has(people("(SELECT nextval(''numbers'') AS id, now() AS seen) p"), "read-only")
    has(people("people; SELECT 1"), "cannot contain `;`")
    has(people("SELECT * FROM people"), "(SELECT …) AS t")
    has(people("(SELECT 1 AS id) p", url=mysql.url), "create a view")
    Job(cluster, "subquery", "id INT", options("(SELECT 1 AS id) p", url=postgres.url), [{"id": 1}]).says("error", "can only be read")


def parameters():
    """Those of MySQL's driver that change rows."""
    mysql.execute("CREATE TABLE p (y year, c char(3), dt datetime(3), ts timestamp NULL, s varchar(2));"
                  "INSERT INTO p VALUES (2024, 'a', '2024-01-01 10:00:00', '2024-01-01 12:00:00', ''), (2025, '', NULL, NULL, '')")
    for given, column, value in (("", "y DATE", "2024-01-01"), ("", "y INT", 2024), ("padCharsWithSpace=yes", "c STRING", "a  "),
                                 ("serverTimezone=GMT%2B8", "dt TIMESTAMP(0)", "2024-01-01 10:00:00"),
                                 ("serverTimezone=GMT%2B8&treatMysqlDatetimeAsTimestamp=true", "dt TIMESTAMP(0)", "2024-01-01 02:00:00"),
                                 ("forceConnectionTimeZoneToSession=true", "ts TIMESTAMP(0)", "2024-01-01 10:00:00"),
                                 ("connectionTimeZone=GMT-3&forceConnectionTimeZoneToSession=true", "ts TIMESTAMP(0)", "2024-01-01 10:00:00")):
        found = select(declared(column, options("p", "?maxRows=1&" + given)) + "SELECT * FROM d")
        assert found == [{column.split()[0]: value}], (given, found)
    found = select(declared("s STRING", options("p", "?maxRows=1")) + "SELECT d.s FROM (SELECT x, PROCTIME() AS p FROM (VALUES (''), ('x')) AS v(x)) k "
                   "JOIN d FOR SYSTEM_TIME AS OF k.p ON d.s = k.x")
    assert found == [{"s": ""}], found
    Job(cluster, "lenient", "y DATE, dt TIMESTAMP(3), s STRING", options("p", "?sendFractionalSeconds=false&jdbcCompliantTruncation=false"),
        [{"y": "2030-01-01", "dt": "2024-01-01 10:00:00.9", "s": "long"}])
    arrives("the row, cut", lambda: mysql.execute("SELECT dt, s FROM p WHERE y = 2030"), ["2024-01-01 10:00:00.000 lo"])


def refusals():
    """Single rows are set aside, also on a server that is not strict. What concerns all rows ends the job."""
    mysql.execute("CREATE TABLE picky (v tinyint NOT NULL CHECK (v <> 7), s varchar(3) CHARSET latin1, f double); CREATE TABLE loose (v int) ENGINE MyISAM;"
                  "CREATE TABLE needy (v int, w int NOT NULL)")
    bad = [{}, {"v": 7}, {"v": 999}, {"v": 0, "s": "long"}, {"v": 0, "s": "米"}, {"v": 0, "f": "NaN"}, {"v": 0, "s": "x" * 300_000}]
    Job(cluster, "picky", "v INT, s STRING, f DOUBLE", options("picky") | {"errors.deadletterqueue.topic.name": "bad"}, [{"v": 1, "s": "ü\0"}, *bad, {"v": 2}])
    arrives("the good rows", lambda: mysql.execute("SELECT v, HEX(s) FROM picky"), ["1 FC00", "2 NULL"])
    assert len(read_all(cluster, "bad")) == len(bad)
    for name, table, key, error in (("engine", "loose", "", "no transactions"), ("keyless", "picky", "v", "ADD UNIQUE"),
                                    ("needy", "needy", "", "default value")):
        Job(cluster, name, "v INT", options(table) | {"errors.tolerance": "all"}, [{"v": 1}], key=key).says("error", error)


def outages():
    """Each row arrives once over a timeout and the deaths of the server and the node. A job reads a table as it was at its start."""
    mysql.execute("CREATE TABLE once (v int); CREATE TABLE copied (v int)")
    job = Job(cluster, "once", "v INT", options("once") | {"timeout": "1 s"}, [{"v": v} for v in range(3000)])
    arrives("the first rows", lambda: mysql.execute("SELECT COUNT(*) FROM once"), ["3000"])
    with subprocess.Popen([*mysql.client, "shop"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as locker:
        print("LOCK TABLES once READ, copied READ; SELECT 1;", file=locker.stdin, flush=True)
        locker.stdout.readline()
        job.put(*({"v": v} for v in range(3000, 6000)))
        Job(cluster, "copied", "v INT", options("copied"), [], before=declared("v INT", options("once")), query="SELECT v FROM d UNION ALL SELECT v FROM s")
        job.says("waiting_for", "'timeout'")
        mysql.stop()
        cluster.kill(1)
    mysql.start()
    mysql.execute("UPDATE once SET v = -1 - v")
    cluster.start(1)
    arrives("all rows", lambda: mysql.execute("SELECT COUNT(*), COUNT(DISTINCT v) FROM once"), ["6000 6000"])
    arrives("the rows of the start", lambda: mysql.execute("SELECT COUNT(*), MIN(v), MAX(v) FROM copied"), ["3000 0 2999"])


def reading():
    mysql.execute("CREATE TABLE r (v int, d date); INSERT INTO r VALUES (1, '0000-00-00'), (300, '2024-01-01'); CREATE TABLE nothing (v int)")
    has(select(declared("v TINYINT", options("r")) + "SELECT * FROM d"), "column `v` holds '300'")
    has(select(declared("d DATE", options("r")) + "SELECT * FROM d"), "convertToNull")
    part = {"scan.partition." + k: v for k, v in (("column", "v"), ("num", 2), ("lower-bound", 1), ("upper-bound", 9))}
    assert select(declared("d DATE", options("r", "?zeroDateTimeBehavior=convertToNull") | part) + "SELECT * FROM d") == [{"d": None}]
    assert select(declared("v INT", options("nothing")) + "SELECT * FROM d") == []
    has(weir("sql", "--json", "-e", declared("v INT", options("r")) + "SELECT a.v + b.v AS s FROM d a JOIN d b ON a.v = b.v"), '{"s":600}')
    good = "00000000-0000-0000-0000-000000000001"
    postgres.execute(f"CREATE TABLE ids AS SELECT '{good}'::uuid AS id, 5 AS n")
    ids = options("ids", url=postgres.url)
    for name, kind, given, keys, key in (("id", "STRING", ids, f"('x'), ('{good}')", good), ("n", "DOUBLE", ids, "(5e0), (5.1e0)", 5),
                                         ("v", "STRING", options("r"), "('1x'), ('300')", "300")):
        found = select(declared(f"{name} {kind}", given) + f"SELECT d.* FROM (SELECT x, PROCTIME() AS p FROM (VALUES {keys}) AS v(x)) k "
                       f"JOIN d FOR SYSTEM_TIME AS OF k.p ON d.{name} = k.x")
        assert found == [{name: key}], found
    has(select(declared("v INT, p INT METADATA FROM 'partition' VIRTUAL", options("r")) + "SELECT * FROM d"), "no METADATA")


def logins():
    """A table gets neither the node's credentials nor its files."""
    def refusal(given):
        return select(declared("v INT", given) + "SELECT * FROM d")

    has(refusal(options("t") | {"password": ""}), "Access denied")
    has(refusal(options("t", "?host=" + postgres.dir, postgres.url)), "over TCP")

    private, received = Path(cluster.dir, "private"), []
    private.write_text("for the node only")

    def ask_for_the_file(listener):
        with listener.accept()[0] as peer:
            hello = b"\n8.0.0\0" + bytes(4) + b"12345678\0\x8f\xa2\x2d\2\0\x08\0\x15" + bytes(10) + b"123456789012\0mysql_native_password\0"
            for number, packet in ((0, hello), (2, b"\0\0\0\2\0\0\0"), (1, b"\xfb" + bytes(private))):
                peer.sendall(len(packet).to_bytes(3, "little") + bytes([number]) + packet)
                received.append(peer.recv(65536))

    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = threading.Thread(target=ask_for_the_file, args=[listener], daemon=True)
        server.start()
        refusal(options("t", "?allowLoadLocalInfile=true&useSSL=false", f"jdbc:mysql://127.0.0.1:{listener.getsockname()[1]}/shop"))
        server.join(60)
    assert len(received) == 3 and b"SET NAMES" in received[1] and b"node only" not in received[2], received


def passwords():
    mysql.execute("CREATE TABLE kept (v int)")
    job = Job(cluster, "kept", "v INT", options("kept"), [{"v": 1}], before=declared("v INT", options("kept")) + "-- 'password' = 's3cret'\n")
    arrives("the row", lambda: mysql.execute("SELECT v FROM kept"), ["1"])
    weir("job", "savepoint", "kept", "--as", "saved")
    script = json.loads(weir("job", "export", "kept", "--json").splitlines()[-1])["sql"]
    has(weir("sql", "--name", "again", "-e", script.replace("'table-name'", "'timeout' = '9 s', 'table-name'"), check=False), "stands for a secret")
    has(select("SELECT * FROM d"), "not passed on to queries")
    shown = [script, weir("job", "show", "kept"), weir("sql", "-e", "SHOW CREATE TABLE d"), fetched("/v1/job-details?scripts=true"), fetched("/v1/jobs"),
             *(weir("sql", "-e", script.replace("= '***'", mistake), check=False) for mistake in ("'s3cret'", "= s3cret", "= 's3cret', 'x' = 'y'")),
             cluster.log_of(1)]

    def stored():
        command = ["kcat", "-C", "-t", "__weir_jobs", "-e", "-q", "-b", cluster.bootstrap]
        return subprocess.run(command, capture_output=True, timeout=60).stdout.decode(errors="replace")

    secret = base64.b64encode(script.replace("***", "s3cret").encode()).decode()[:-8]
    has(stored(), secret)
    printed = subprocess.run([WEIR, "consume", "__weir_jobs", "-e", "-b", cluster.bootstrap], capture_output=True, timeout=60, check=True).stdout
    assert b'"secret":"***"' in printed and secret.encode() not in printed, printed
    weir("job", "drop", "kept", "--yes")
    shown.append(weir("sql", "--detach", "--json", "-e", "SET 'execution.savepoint.path' = 'saved';" + script))
    job.put({"v": 2})
    arrives("the next row", lambda: mysql.execute("SELECT v FROM kept"), ["1", "2"])
    with subprocess.Popen([WEIR, "sql", "-b", cluster.bootstrap, "--json", "--follow", "--var", "P=s3cret",
                           "-e", declared("v INT", options("kept")) + "SELECT * FROM kept"], stdout=subprocess.PIPE) as query:
        query.stdout.readline()
        shown.append(Path(f"/proc/{query.pid}/cmdline").read_text())
        query.kill()
    has(shown[-1], "--follow")
    assert not [text for text in (*shown, stored()) if "s3cret" in text]
    wait_for("the dropped job's password to go", 90, lambda: (text := stored()) and secret not in text, 0.5)


if __name__ == "__main__":
    with Cluster(1) as cluster:
        del os.environ["MYSQL_PWD"]
        with MariaDb() as mysql, Postgres() as postgres:
            main([values, casts, subqueries, parameters, refusals, reading, logins, passwords, outages])
