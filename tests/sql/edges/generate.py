#!/usr/bin/python3
"""Prints tables of edge values and the expressions to compute from them; see README.md. `generate.py OLD` keeps the results that the file OLD has."""
import itertools
import json
import random
import sys

import values as v

RECORDS_MAX = 400
BERLIN = "Europe/Berlin"
SCALARS = [name for name in v.BY_TYPE if "<" not in name]
NUMBERS = SCALARS[1:9]
TIMES = [name for name in SCALARS if name.startswith(("DATE", "TIME"))]


def of_rows(types, rows, expressions, zone="UTC"):
    """A table with the columns a, b, c and d. `expressions` is a list, or a text with `;` between them."""
    records = [json.dumps(dict(zip("abcd", row, strict=False)), ensure_ascii=False, separators=(",", ":")) for row in rows]
    columns = ", ".join(f"{name} {kind}" for name, kind in zip("abcd", types, strict=False))
    return ("json", zone, columns), records, [e.strip() for e in expressions.split(";")] if isinstance(expressions, str) else expressions


def table(columns, expressions, zone="UTC"):
    """Each column is a type, or a list of texts or integers. The rows combine their values and NULL; if they are too many, a seeded sample is taken."""
    types = [c if isinstance(c, str) else "STRING" if isinstance(c[0], str) else "INT" for c in columns]
    rows = list(itertools.product(*[(v.BY_TYPE[c] if isinstance(c, str) else c) + [None] for c in columns]))
    return of_rows(types, rows if len(rows) <= RECORDS_MAX else random.Random(1).sample(rows, RECORDS_MAX), expressions, zone)


def calls(names, arguments="a"):
    return [f"{name}({arguments})" for name in names.split()]


def casts_to(types):
    return [f"{cast}(a AS {to})" for to in types for cast in ("CAST", "TRY_CAST")]


def casts():
    for source in SCALARS:
        yield table([source], casts_to(SCALARS) + ["CAST(a AS CHAR(4))", "CAST(a AS VARCHAR(2))", "TYPEOF(a)", "JSON_STRING(a)"], BERLIN)
    for source in ("STRING", "BYTES"):
        yield table([source], casts_to(["BINARY(3)", "VARBINARY(2)", "CHAR"]))
    yield table([v.NUMBER_TEXTS], casts_to(["BOOLEAN"] + NUMBERS) + calls("IS_DECIMAL IS_DIGIT"))
    yield table([v.TIME_TEXTS], casts_to(TIMES), BERLIN)
    for source in ("ARRAY<INT>", "ARRAY<STRING>", "ARRAY<DOUBLE>"):
        yield table([source], casts_to(["STRING", "ARRAY<STRING>", "ARRAY<BIGINT>"]))
    yield table(["MAP<STRING, INT>"], casts_to(["STRING", "MAP<STRING, STRING>"]))
    yield table([["1", "x"]], "CAST(ROW(a, a) AS ROW<x INT, y STRING>); TRY_CAST(ROW(a, a) AS ROW<x INT, y STRING>)")


def formats():
    for kind in SCALARS:
        texts = v.TIME_TEXTS if kind in TIMES else v.ENCODED if kind == "BYTES" else v.NUMBER_TEXTS
        tokens = [json.dumps(text, ensure_ascii=False) for text in texts] + v.JSON_VALUES[:15] + ["128", "255", "-5.9", "1e19", "1e400", "99999999.995"]
        for name in ("json", "json-iso") if kind.startswith("TIMESTAMP") else ("json",):
            yield (name, "UTC", "a " + kind), ['{"a":' + token + "}" for token in tokens], ["a"]
        yield ("csv", "UTC", f"b INT, a {kind}"), ["0," + (f'"{text}"' if "," in text else text) for text in texts if text.isprintable()], ["a"]


def mathematics():
    for kind in NUMBERS:
        yield table([kind], calls("ABS SIGN FLOOR CEIL ROUND TRUNCATE SQRT -") + calls("ROUND TRUNCATE", "a, 1") + calls("ROUND TRUNCATE", "a, -1"))
        yield table([kind, [0, 2, -2, 20, -19]], calls("ROUND TRUNCATE", "a, b"))
        yield table([kind, kind], "a + b; a - b; a * b; a / b; a % b; MOD(a, b); a < b; a = b; GREATEST(a, b); LEAST(a, b)")
    yield table(["DOUBLE"], calls("CEILING EXP LN LOG LOG10 LOG2 SIN COS TAN COT ASIN ACOS ATAN SINH COSH TANH DEGREES RADIANS") + ["PI()", "E()"])
    yield table(["DOUBLE", "DOUBLE"], calls("POWER LOG ATAN2", "a, b"))
    for kind in ("INT", "BIGINT"):
        yield table([kind], calls("HEX BIN CHR"))
    for pair in (["BIGINT", "INT"], ["INT", "DECIMAL(10, 2)"], ["DECIMAL(10, 2)", "DOUBLE"], ["STRING", "STRING"], ["DATE", "DATE"]):
        yield table(pair, calls("COALESCE IFNULL NULLIF GREATEST LEAST MOD", "a, b") + ["IF(a > b, a, b)"])


def texts():
    yield table([v.TEXTS + v.LETTERS], calls("CHAR_LENGTH CHARACTER_LENGTH UPPER LOWER INITCAP TRIM BTRIM LTRIM RTRIM REVERSE ASCII IS_ALPHA HEX TO_BASE64"))
    yield table([["", "a😀"]], calls("MD5 SHA1 SHA224 SHA256 SHA384 SHA512") + ["SHA2(a, 384)"])
    yield table([v.TEXTS + v.ENCODED], calls("UNHEX FROM_BASE64 URL_ENCODE URL_DECODE"))
    yield table([v.TEXTS, v.PARTS], calls("CONCAT BTRIM LTRIM RTRIM INSTR STARTSWITH ENDSWITH SPLIT", "a, b"))
    yield table([v.TEXTS, v.PARTS], "a || b; POSITION(b IN a); LOCATE(b, a); TRIM(BOTH b FROM a); TRIM(LEADING b FROM a); TRIM(TRAILING b FROM a)")
    yield table([v.TEXTS, v.PARTS, ["", "x", "ü$1"]], calls("REPLACE TRANSLATE CONCAT_WS", "a, b, c"))
    yield table([v.TEXTS, v.PLACES], calls("SUBSTRING SUBSTR LEFT RIGHT REPEAT", "a, b") + ["ELT(b, a, 'x')", "SPLIT_INDEX(a, 44, b)"])
    yield table([v.TEXTS, v.PLACES, v.PLACES + [(1 << 31) - 1]], "SUBSTRING(a, b, c); OVERLAY(a PLACING 'xy' FROM b FOR c); INSTR(a, 'a', b, c)")
    yield table([v.TEXTS, v.PARTS, v.PLACES],
                "LPAD(a, c, b); RPAD(a, c, b); LOCATE(b, a, c); INSTR(a, b, c); SPLIT_INDEX(a, b, c); OVERLAY(a PLACING b FROM c)")
    yield table([v.TEXTS, v.LIKES], "a LIKE b; a LIKE b ESCAPE '!'; a SIMILAR TO b; a SIMILAR TO b ESCAPE '!'")
    yield table([v.TEXTS], [f"a LIKE '{pattern}'" for pattern in v.LIKES[:14]])  # Flink has other code for constant patterns
    yield table([v.TEXTS, v.PATTERNS], calls("REGEXP REGEXP_EXTRACT REGEXP_EXTRACT_ALL REGEXP_COUNT REGEXP_INSTR REGEXP_SUBSTR", "a, b"))
    yield table([v.TEXTS, v.PATTERNS[:12], [0, 1, 2, -1]], calls("REGEXP_EXTRACT REGEXP_EXTRACT_ALL", "a, b, c"))
    yield table([v.TEXTS, v.PATTERNS[:12], ["", "-", "$1\\"]], "REGEXP_REPLACE(a, b, c)")
    yield table([["", ",", "a", "a=", "=1", "a=1,b=2", "a=1,a=2", "a=1=2", "a=1,", ",a=1", "a:1|b:2"]], "STR_TO_MAP(a); STR_TO_MAP(a, '[|]', ':')")
    yield table([v.URLS, "HOST PATH QUERY REF PROTOCOL FILE AUTHORITY USERINFO host".split()], "PARSE_URL(a, b)")
    yield table([v.URLS, ["x", "y", "z", ""]], "PARSE_URL(a, 'QUERY', b)")


def times():
    steps = "SECOND MINUTE HOUR DAY WEEK MONTH QUARTER YEAR".split()
    roundings = steps + "MILLISECOND DECADE CENTURY MILLENNIUM".split()
    parts = roundings + "MICROSECOND NANOSECOND DOW ISODOW DOY ISOYEAR EPOCH".split()
    for kind in ("DATE", "TIME(3)", "TIMESTAMP(3)", "TIMESTAMP(9)", "TIMESTAMP_LTZ(3)"):
        yield table([kind], [f"EXTRACT({unit} FROM a)" for unit in parts] + [f"{f}(a TO {unit})" for f in ("FLOOR", "CEIL") for unit in roundings], BERLIN)
        yield table([kind, [1, -1, 25]], [f"TIMESTAMPADD({unit}, b, a)" for unit in steps] + ["a + INTERVAL '25' HOUR", "a - INTERVAL '1' MONTH"], BERLIN)
        yield table([kind, kind], [f"TIMESTAMPDIFF({unit}, a, b)" for unit in steps], BERLIN)
    yield table(["TIMESTAMP(3)"], calls("YEAR QUARTER MONTH WEEK DAYOFYEAR DAYOFMONTH DAYOFWEEK HOUR MINUTE SECOND"))
    for column in ("TIMESTAMP(3)", "TIMESTAMP(9)", "TIMESTAMP_LTZ(3)", v.MILLIS):
        yield table([column, v.WRITE_FORMATS], "DATE_FORMAT(a, b)", BERLIN)
    yield table([[0, -1, 1700000000, 1720000000], v.WRITE_FORMATS], "FROM_UNIXTIME(a, b)", BERLIN)
    readers = "TO_DATE TO_TIMESTAMP TO_TIMESTAMP_LTZ UNIX_TIMESTAMP"
    yield table([v.TIME_TEXTS], calls(readers) + ["DATE_FORMAT(a, 'yyyy-MM-dd HH:mm:ss.SSS')", "CONVERT_TZ(a, 'UTC', 'GMT+01:00')"], BERLIN)
    yield table([v.TIME_TEXTS], "a < DATE '2024-03-06'; a < TIMESTAMP '2024-03-05 10:11:12.1'")
    for form, samples in v.FORMATTED.items():
        yield table([samples + v.mutations(samples, "019 -:", 15)], calls(readers, "a, '" + form.replace("'", "''") + "'"), BERLIN)
    yield table([v.SECONDS[-7:], v.ZONES], "CONVERT_TZ(a, b, 'UTC'); CONVERT_TZ(a, 'UTC', b); TO_TIMESTAMP_LTZ(a, 'yyyy-MM-dd HH:mm:ss', b)")
    for kind in ("INT", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL(38, 18)"):
        yield table([kind], "TO_TIMESTAMP_LTZ(a); TO_TIMESTAMP_LTZ(a, 0); TO_TIMESTAMP_LTZ(a, 3); FROM_UNIXTIME(a)")


def collections():
    for element, column in (("INT", [1, 2, 0]), ("STRING", ["a", "b", ""]), ("DOUBLE", "DOUBLE")):
        array = f"ARRAY<{element}>"
        yield table([array], calls("CARDINALITY ELEMENT ARRAY_DISTINCT ARRAY_REVERSE ARRAY_SORT ARRAY_MAX ARRAY_MIN JSON_STRING"))
        yield table([array, column], calls("ARRAY_CONTAINS ARRAY_POSITION ARRAY_APPEND ARRAY_PREPEND ARRAY_REMOVE", "a, b") + ["ARRAY[b, b]"])
        yield table([array, array], calls("ARRAY_CONCAT ARRAY_UNION ARRAY_INTERSECT ARRAY_EXCEPT", "a, b"))
    yield table(["ARRAY<INT>", v.PLACES, v.PLACES], "ARRAY_SLICE(a, b); ARRAY_SLICE(a, b, c); a[b]")
    yield table(["ARRAY<INT>", "BOOLEAN", "BOOLEAN"], "ARRAY_SORT(a, b); ARRAY_SORT(a, b, c)")
    yield table(["ARRAY<STRING>", ["", "-"], ["", "?"]], "ARRAY_JOIN(a, b); ARRAY_JOIN(a, b, c)")
    yield table(["ARRAY<STRING>", "ARRAY<INT>"], "MAP_FROM_ARRAYS(a, b)")
    yield table(["MAP<STRING, INT>", "MAP<STRING, INT>", ["a", ""]], "CARDINALITY(a); MAP_KEYS(a); MAP_VALUES(a); MAP_UNION(a, b); a[c]; MAP[c, 1, 'a', 2]")


def documents():
    paths = ["$", "$.a", "lax $.a", "$.a[0]", "$.a[-1]", "$.a[*]", "lax $.a[*].b", "$.a.b", "$.*", "$[''a b'']"]
    yield table([v.DOCUMENTS], [call for path in paths for call in calls("JSON_VALUE JSON_QUERY JSON_EXISTS", f"a, '{path}'")])
    yield table([v.DOCUMENTS], [f"JSON_VALUE(a, '$.a' RETURNING {kind})" for kind in ("INT", "DOUBLE", "BOOLEAN")])
    yield table([v.DOCUMENTS], [f"a IS JSON {kind}" for kind in ("VALUE", "SCALAR", "ARRAY", "OBJECT")] + ["a IS NOT JSON"])
    for path in ("'lax $.a'", "'strict $.a'"):
        yield table([v.DOCUMENTS], f"""JSON_VALUE(a, {path} DEFAULT 'empty' ON EMPTY DEFAULT 'error' ON ERROR); JSON_EXISTS(a, {path} UNKNOWN ON ERROR);
            JSON_QUERY(a, {path} EMPTY ARRAY ON EMPTY EMPTY OBJECT ON ERROR); JSON_QUERY(a, {path} WITH UNCONDITIONAL ARRAY WRAPPER);
            JSON_QUERY(a, {path} WITH CONDITIONAL ARRAY WRAPPER)""")
    for kind in ("STRING", "DOUBLE", "DECIMAL(10, 2)", "TIMESTAMP(3)"):
        yield table([kind], "JSON_OBJECT('b' VALUE a, 'a' VALUE 1); JSON_OBJECT('a' VALUE a ABSENT ON NULL); JSON_ARRAY(a); JSON_ARRAY(a NULL ON NULL)")


def recorded(path):
    """The lines with results, by their table with its records, and their expression."""
    results, head = {}, ""
    with open(path, encoding="utf-8") as lines:
        for line in lines:
            if line.startswith("select"):
                results[head, line.split("\t")[1]] = line
            else:
                head = line if line.startswith("table") else head + line
    return results


def main():
    known = recorded(sys.argv[1]) if len(sys.argv) > 1 else {}
    for declaration, records, expressions in itertools.chain(casts(), formats(), mathematics(), texts(), times(), collections(), documents()):
        head = "\t".join(("table", *declaration)) + "\n" + "".join(f"record\t{record}\n" for record in records)
        sys.stdout.write(head + "".join(known.get((head, e), f"select\t{e}\n") for e in expressions))


if __name__ == "__main__":
    main()
