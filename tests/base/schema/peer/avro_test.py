#!/usr/bin/python3
"""Compares base/schema with other implementations of Avro.

    avro_test.py PROBE verdicts        with the verdicts and texts of Java's Avro in avro_verdicts.txt
    avro_test.py PROBE java [PAIRS]    with Java's Avro itself, from Maven; without PAIRS, it rewrites that file
    avro_test.py PROBE fastavro        values both ways

PROBE is the program weir_avro_probe. A verdict is y if the reader can read the writer's data, n if not, and - if a schema is invalid."""
import base64
import collections
import decimal
import hashlib
import io
import json
import pathlib
import subprocess
import sys
import tempfile

from avro_schemas import Generator

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "avro_verdicts.txt"
PAIRS, VALUES = 2400, 1000


def lines_of(command, lines):
    return subprocess.run(command, input="\n".join(lines) + "\n", stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout.splitlines()


def probe(requests):
    return [json.loads(line) for line in lines_of([sys.argv[1]], map(json.dumps, requests))]


def summary(answers):
    """The verdicts of each 100 pairs, and a hash of their texts."""
    return ["".join(a[0] for a in answers[i:i + 100]) + " " + hashlib.sha256("".join(answers[i:i + 100]).encode()).hexdigest()[:12]
            for i in range(0, len(answers), 100)]


def verdict(obstacles):
    """Without the obstacles that Java's SchemaCompatibility overlooks. tests/e2e/evolution_test.py judges those."""
    overlooked = ("has a default that does not fit", "has no default, and an alias lets another field", "needs the alias")
    return "y" if all(any(words in line for words in overlooked) for line in obstacles.splitlines()) else "n"


def compare_verdicts(with_java, count):
    pairs = [[json.dumps(s) for s in Generator(seed).pair()] for seed in range(count)]
    ours = [verdict(v["result"]) + t["result"] if "result" in v else "-"
            for v, t in zip(probe(["reads", *p] for p in pairs), probe(["text", p[0], ""] for p in pairs), strict=True)]
    if with_java:
        with tempfile.TemporaryDirectory() as jars:
            subprocess.run(["mvn", "-B", "-q", "-f", HERE / "pom.xml", "dependency:copy-dependencies", f"-DoutputDirectory={jars}"], check=True)
            theirs = lines_of(["java", "-cp", f"{jars}/*", HERE / "AvroJudge.java"], map("\t".join, pairs))
        if count == PAIRS:
            RECORDED.write_text("\n".join(summary(theirs)) + "\n")
        wrong = [f"reader {p[0]}\nwriter {p[1]}\nWeir {a}\nJava {b}\n" for p, a, b in zip(pairs, ours, theirs, strict=True) if a != b]
        assert not wrong, f"{len(wrong)} pairs differ:\n" + "\n".join(sorted(wrong, key=len)[:5])
    else:
        assert summary(ours) == RECORDED.read_text().splitlines(), "a verdict or a text differs from Java's; the mode `java` shows which"
    print(collections.Counter(a[0] for a in ours))


def with_base64(value):
    if isinstance(value, dict):
        return {k: with_base64(v) for k, v in value.items()}
    if isinstance(value, list):
        return [with_base64(v) for v in value]
    return base64.b64encode(value).decode() if isinstance(value, bytes) else value


def compare_values():
    sys.path.append(str(HERE.parents[2] / "e2e"))
    import harness

    sys.path += map(str, pathlib.Path(harness.CACHE).glob("venv-kafka-python/lib/*/site-packages"))  # tools/setup makes this environment.
    import fastavro

    cases = []
    for seed in range(VALUES):
        generator, payload = Generator(seed), io.BytesIO()
        schema = {"type": "record", "name": "Top", "fields": [{"name": "v", "type": generator.schema()}]}
        value, shown = generator.value(schema)
        fastavro.schemaless_writer(payload, schema, value)
        cases.append((json.dumps(schema), with_base64(payload.getvalue()), with_base64(shown)))
    texts = probe(["to_json", schema, payload] for schema, payload, _ in cases)
    payloads = probe(["from_json", case[0], text.get("result", "")] for case, text in zip(cases, texts, strict=True))
    for (schema, payload, shown), text, back in zip(cases, texts, payloads, strict=True):
        assert json.loads(text.get("result", "0"), parse_float=decimal.Decimal) == shown, (schema, text, shown)
        # The bytes may differ: fastavro gives some decimals a spare byte.
        read = [fastavro.schemaless_reader(io.BytesIO(base64.b64decode(p)), json.loads(schema), return_named_type=True)
                for p in (payload, back.get("result", ""))]
        assert read[0] == read[1], (schema, text, back)
    print(len(cases), "values")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    if sys.argv[2] == "fastavro":
        compare_values()
    else:
        compare_verdicts(sys.argv[2] == "java", int(sys.argv[3]) if sys.argv[3:] else PAIRS)
