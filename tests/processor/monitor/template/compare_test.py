"""compare_test.py RUN_TEMPLATES [FOLDER…]: expands templates with ours and with Debian's promtool and amtool. The texts must be the same.

The templates are those of rule_texts.txt and message_texts.txt, Alertmanager's default templates, and the labels and annotations of all
rule files (*.yml, *.yaml) under the folders. Each of those files has to load."""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).parent
DEBIAN_FILES = ["/usr/share/prometheus/alertmanager/default.tmpl", "/usr/share/prometheus/alertmanager/email.tmpl"]
URL = "https://example.org/weir"
VALUES = ["0", "1", "0.00012345", "-0.5", "99.995", "1234.5", "93784", "1720000000.25", "1e21", "NaN", "Inf", "-Inf"]
WORKERS = [{"labels": {"__name__": "workers", "queue": queue, "zone": zone}, "value": value}
           for queue, zone, value in [("mail", "b", "3"), ("print", "a", "0.5")]]
failures = []


def run(*command, text=None):
    return subprocess.run(command, input=text, capture_output=True, text=True, env={**os.environ, "TZ": "Asia/Kolkata"}, check=False)


def as_json(value):
    return json.dumps(value, ensure_ascii=False)


def ours(request):
    done = run(sys.argv[1], text=as_json(request))
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def sections(name, heading):
    """The texts of a file before the heading, and those after it."""
    parts = (HERE / name).read_text().split(f"\n{heading}\n")
    return [[line.replace("↵", "\n") for line in part.splitlines() if not line.startswith("#")] for part in parts]


def saved(path, value):
    path.write_text(as_json(value))
    return str(path)


def rule_file(path, rules):
    return saved(path, {"groups": [{"name": "g", "rules": rules}]})


def compare_rules(folder, files):
    """Gives every alert rule the expression `sample`, and has promtool expect our texts."""
    names = {name for file in files for name in re.findall(r"\$labels\.(\w+)", pathlib.Path(file).read_text())}
    labels = {name: f"the {name}" for name in names - {"none", "alertname"}}
    labels |= {"__name__": "sample", "host": "db1.example.org:9100", "note": "größer als erlaubt"}
    samples = [{"labels": labels | {"n": str(1000 + i)}, "value": value} for i, value in enumerate(VALUES)]
    rules, expected, loaded, texts = [], {}, 0, 0
    for file, result in zip(files, ours({"files": files, "series": samples + WORKERS, "url": URL}), strict=True):
        if "error" in result:
            failures.append(f"{file}: {result['error']}")
        loaded += len(result.get("rules", []))
        for rule in (r for r in result.get("rules", []) if "alert" in r):
            # As annotations, labels keep their texts and cannot make two alerts equal.
            parts = {f"{part}_{name}": t for part in ("labels", "annotations") for name, t in rule[part].items()}
            number = {"rule_number": str(len(rules))}
            rules.append({"alert": rule["alert"], "expr": "sample", "labels": number, "annotations": {name: t["source"] for name, t in parts.items()}})
            texts += len(parts) * len(samples)
            for i, sample in enumerate(samples):
                own = {name: value for name, value in sample["labels"].items() if name != "__name__"} | number
                expected.setdefault(rule["alert"], []).append({"exp_labels": own, "exp_annotations": {name: t["texts"][i] for name, t in parts.items()}})
    series = [{"series": "{" + ",".join(f"{name}={as_json(value)}" for name, value in s["labels"].items()) + "}", "values": s["value"]}
              for s in samples + WORKERS]
    if "version 2.42" not in run("promtool", "--version").stdout:  # an error names Go's type of `.Value`, which later versions have changed
        expected = json.loads(as_json(expected).replace("Value float64 }", "Value interface {} }"))
    test = {"interval": "1m", "input_series": series, "external_labels": {"site": "north"}, "external_url": URL,
            "alert_rule_test": [{"eval_time": "0s", "alertname": name, "exp_alerts": alerts} for name, alerts in expected.items()]}
    done = run("promtool", "test", "rules", saved(folder / "test.json", {"rule_files": [rule_file(folder / "rules.json", rules)], "tests": [test]}))
    if done.returncode != 0 or not texts:
        failures.append(f"promtool (`exp` is ours):\n{done.stdout}{done.stderr}")
    return f"{loaded} rules in {len(files)} files, {texts} texts of {len(rules)} alert rules"


def compare_own_rules(folder):
    valid, refused = sections("rule_texts.txt", "refused:")
    rules = [{"alert": f"A{i}", "expr": "sample", "annotations": {"t": text}} for i, text in enumerate(valid + refused)]
    files = [rule_file(folder / f"{rule['alert']}.json", [rule]) for rule in rules]
    bad = files[len(valid):]
    accepted = run("promtool", "check", "rules", *bad).stdout.count("SUCCESS")
    if accepted:
        failures.append(f"promtool accepts {accepted} of the texts that should be refused")
    results = ours({"files": bad, "series": [], "url": URL})
    failures.extend(f"we accept {text}" for text, result in zip(refused, results, strict=True) if "error" not in result)
    return f"{compare_rules(folder, files[:len(valid)])}, {len(refused)} refused"


def fingerprint(labels):
    state = 14695981039346656037
    for byte in b"".join(text.encode() + b"\xff" for pair in sorted(labels.items()) for text in pair):
        state = (state ^ byte) * 1099511628211 % 2**64
    return f"{state:016x}"


def notification(statuses):
    """Alertmanager's Data for alerts with these statuses."""
    alerts = []
    for i, status in enumerate(statuses):
        labels = {"alertname": "Disk<Full>", "Zone": "süd & west", "host": f"db{i}"}
        alerts.append({"status": status, "labels": labels, "annotations": {"summary": "\"a\" + 'b'", "detail": f"{90 + i} %"},
                       "fingerprint": fingerprint(labels), "generatorURL": "http://weir/graph?g0.expr=a+%3E+1&b=<c>",
                       "startsAt": ["2024-03-05T00:04:09.12Z", "2023-11-26T17:45:00Z"][i % 2],
                       "endsAt": "2024-03-06T01:02:03.5Z" if status == "resolved" else "0001-01-01T00:00:00Z"})

    def common(part):
        return {name: value for name, value in alerts[0][part].items() if all(a[part][name] == value for a in alerts)}
    return {"receiver": "team ö/1", "status": "firing" if "firing" in statuses else "resolved", "alerts": alerts, "externalURL": URL,
            "groupLabels": common("labels") if len(alerts) == 1 else {"alertname": "Disk<Full>"},
            "commonLabels": common("labels"), "commonAnnotations": common("annotations")}


def compare_messages(folder, data, texts):
    """amtool always has Debian's default templates; we have them where a text names them as its files."""
    path = saved(folder / "data.json", data)
    same_version = "version 0.25" in run("amtool", "--version").stdout
    for text, result in zip(texts, ours({"data": data, "texts": texts}), strict=True):
        if not same_version and "map[" in result.get("text", ""):
            print(f"not compared, because only amtool 0.25 prints a whole set of labels as we do: {text['text']}")
            continue
        done = run("amtool", "template", "render", *(f"--template.glob={file}" for file in DEBIAN_FILES), f"--template.data={path}",
                   f"--template.type={'html' if text['html'] else 'text'}", f"--template.text={text['text']}")
        theirs = done.stdout if done.returncode == 0 else None
        if result.get("text") != theirs:
            failures.append(f"{text}\n  ours:   {result}\n  amtool: {theirs!r} {done.stderr}")


def compare_all_messages(folder):
    plain, html = sections("message_texts.txt", "html:")
    own = [{"text": text, "html": text in html, "files": []} for text in plain + html]
    compare_messages(folder, notification(["firing", "resolved", "firing"]), own)
    names = [name for file in DEBIAN_FILES for name in re.findall(r'define "([^"]+)"', pathlib.Path(file).read_text())]
    lists = ("__text_alert_list", "pagerduty.default.instances")
    short = "".join(f'\n{name}: {{{{ template "{name}" {".Alerts" if name in lists else "."} }}}}' for name in names if name != "email.default.html")
    defaults = [{"text": short, "html": False, "files": []}, {"text": short, "html": False, "files": DEBIAN_FILES},
                {"text": '{{ template "email.default.html" . }}', "html": True, "files": DEBIAN_FILES}]
    for statuses in (["firing"], ["resolved", "resolved"], ["firing", "resolved", "firing"]):
        compare_messages(folder, notification(statuses), defaults)
    return f"{len(own)} texts, {len(names)} default templates"


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        print("rules:", compare_own_rules(folder))
        print("notifications:", compare_all_messages(folder))
        for more in sys.argv[2:]:
            files = sorted(str(path) for path in pathlib.Path(more).rglob("*") if path.suffix in (".yml", ".yaml"))
            print(f"{more}:", compare_rules(folder, files))
    print("\n".join(failures) or "All are equal.")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
