"""alertmanager_oracle.py ALERTMANAGER TIMELINE [SEED]: plays 80 random timelines of alerts and silences to Debian's Alertmanager, in
real time and all at once, and to our notifier, in simulated time. Their receivers must get the same bodies in the same order, and at
the same time but for a second.

Alerts change at whole seconds and groups are flushed at half ones, so that small delays do not change the order. Timelines that
differ are played again, up to three times: a busy machine causes other differences each time."""
import collections
import http.server
import json
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

RUNS, SECONDS = 80, 22  # Alertmanager forgets empty groups after 30 s at the earliest, we do after 30 s exactly
CONFIG = """
route:
  receiver: plain
  group_by: [run, alertname]
  group_wait: 500ms
  group_interval: 2s
  repeat_interval: 5s
  routes:
  - matchers: [kind="all"]
    group_by: ['...']
  - matchers: [kind="quiet"]
    receiver: quiet
  - matchers: [kind="twice", severity=~"critical|warning"]
    receiver: other
    group_by: [run]
    continue: true
  - matchers: [kind="twice"]
    receiver: plain
    routes:
    - match: {severity: critical}
      receiver: quiet
      repeat_interval: 7s
  - matchers: [kind="night"]
    mute_time_intervals: [never]
    active_time_intervals: [always]
  - matchers: [kind="muted"]
    mute_time_intervals: [always]
  - matchers: [kind="twins"]
    active_time_intervals: [always]
    continue: true
  - matchers: [kind="twins"]
    mute_time_intervals: [always]
    group_wait: 0s
    group_interval: 1s
    repeat_interval: 1s
receivers:
- name: plain
  webhook_configs: [{url: "http://127.0.0.1:PORT/plain"}]
- name: quiet
  webhook_configs: [{url: "http://127.0.0.1:PORT/quiet", send_resolved: false}]
- name: other
  webhook_configs: [{url: "http://127.0.0.1:PORT/other", max_alerts: 2}]
inhibit_rules:
- source_matchers: [severity="critical"]
  target_matchers: [severity="warning"]
  equal: [run, host]
- source_match: {alertname: Down}
  target_match_re: {alertname: "Down|Slow", severity: info}
  equal: [run]
time_intervals:
- name: always
  time_intervals: [{years: ["2000:9999"]}]
- name: never
  time_intervals: [{years: ["2000:2001"]}]
"""


def timeline(run, rng):
    """Events of one run: (second, event). Nothing in a run changes twice in one second."""
    kind = ["plain", "all", "quiet", "twice", "night", "muted", "twins"][run % 7]
    active, silences = {}, []
    for second in sorted(rng.sample(range(0, SECONDS - 4), rng.randint(4, 11))):
        choice = rng.random()
        if choice < 0.15 and second > 0:
            name = f"{run}-{second}"
            silences.append(name)
            by = rng.choice([{"host": rng.choice("ab")}, {"severity": "critical"}, {"alertname": "Slow"}])
            yield second, {"silence": name, "by": {"run": str(run), **by}}
        elif choice < 0.25 and silences:
            yield second, {"silence": silences.pop()}
        elif choice < 0.5 and active:
            key = rng.choice(sorted(active))
            yield second, {**active.pop(key), "resolved": True}
        else:
            labels = {"run": str(run), "kind": kind, "alertname": rng.choice(["Down", "Slow"]), "host": rng.choice("ab"),
                      "severity": rng.choice(["critical", "warning", "info"])}
            event = {"labels": labels, "annotations": {"summary": f"<{labels['host']}> & \"{labels['severity']}\""}}
            active[json.dumps(labels)] = event
            yield second, event


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def call(method, url, body=None):
    request = urllib.request.Request(url, method=method, data=None if body is None else json.dumps(body).encode(),
                                     headers={"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=10) as r:
        return r.read()


def iso(t):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(t)) + f".{int(t % 1 * 1000):03}Z"


def play(url, events, ids):
    """Sends the events of one second to Alertmanager."""
    alerts = []
    for e in events:
        if "silence" not in e:
            alerts.append({"labels": e["labels"], "annotations": e["annotations"], **({"endsAt": iso(time.time())} if e.get("resolved") else {})})
        elif "by" in e:
            matchers = [{"name": n, "value": v, "isRegex": False, "isEqual": True} for n, v in e["by"].items()]
            made = call("POST", url + "/api/v2/silences", {"matchers": matchers, "startsAt": iso(time.time()),
                                                          "endsAt": iso(time.time() + 3600), "createdBy": "test", "comment": "test"})
            ids[e["silence"]] = json.loads(made)["silenceID"]
        else:
            call("DELETE", url + "/api/v2/silence/" + ids[e["silence"]])
    if alerts:
        call("POST", url + "/api/v2/alerts", alerts)


def of_alertmanager(binary, config, port, seconds):
    got = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            got.append((time.time(), self.path[1:], body.decode()))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 256  # Alertmanager sends many notifications at once

    server = Server(("127.0.0.1", port), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "config.yml")
        with open(path, "w") as f:
            f.write(config)
        api = free_port()
        process = subprocess.Popen([binary, f"--config.file={path}", f"--storage.path={folder}", f"--web.listen-address=127.0.0.1:{api}",
                                    "--cluster.listen-address=", "--web.external-url=http://alerts.example", "--web.route-prefix=/",
                                    "--log.level=error"])
        try:
            url = f"http://127.0.0.1:{api}"
            for _ in range(200):
                try:
                    call("GET", url + "/-/ready")
                    break
                except OSError:
                    time.sleep(0.05)
            start, ids = time.time() + 0.2, {}
            for second, events in sorted(seconds.items()):
                time.sleep(max(0, start + second - time.time()))
                play(url, events, ids)
            time.sleep(max(0, start + SECONDS - time.time()))
        finally:
            process.terminate()
            process.wait()
    server.shutdown()
    return [(t - start, receiver, body) for t, receiver, body in got if t < start + SECONDS]


def of_weir(binary, config, seconds):
    start = 1_700_000_000_000
    lines = []
    for second, events in sorted(seconds.items()):
        for e in events:
            matchers = ",".join(f'{n}="{v}"' for n, v in e.get("by", {}).items())
            event = {k: v for k, v in e.items() if k != "by"}
            lines.append(json.dumps({**event, "matchers": matchers, "at_ms": start + second * 1000}))
    lines.append(json.dumps({"at_ms": start + SECONDS * 1000, "silence": "none"}))
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as f:
        f.write(config + "flapping: {starts: 0}\n")
        f.flush()
        out = subprocess.run([binary, f.name], input="\n".join(lines), capture_output=True, text=True)
    if out.returncode != 0:
        sys.exit(f"{binary}: {out.stderr}")
    split = [line.split(" ", 2) for line in out.stdout.splitlines(keepends=True)]
    return [((int(t) - start) / 1000, receiver, body) for t, receiver, body in split]


def by_run(notifications):
    """{run: {(receiver, group): [(second, body), …]}}"""
    runs = collections.defaultdict(lambda: collections.defaultdict(list))
    for second, receiver, body in sorted(notifications):
        run = int(re.search(r'"run":"(\d+)"', body).group(1))
        body = re.sub(r'"(startsAt|endsAt)":"2[^"]*"', r'"\1":"T"', body)
        runs[run][receiver, json.loads(body)["groupKey"]].append((second, body))
    return runs


def same(a, b):
    """What one of them sent within the last second may have been too late for the other."""
    for group in a.keys() | b.keys():
        x, y = a.get(group, []), b.get(group, [])
        if any(second < SECONDS - 1 for second, _ in x[len(y):] + y[len(x):]):
            return False
        if any(left[1] != right[1] or abs(left[0] - right[0]) > 1 for left, right in zip(x, y)):
            return False
    return True


def compare(runs, seconds):
    """Returns which of the runs differ, and both sides."""
    port = free_port()
    config = CONFIG.replace("PORT", str(port))
    ours = by_run(of_weir(sys.argv[2], config, seconds))
    theirs = by_run(of_alertmanager(sys.argv[1], config, port, seconds))
    different = [run for run in runs if not same(ours[run], theirs[run])]
    total = sum(len(sent) for run in theirs.values() for sent in run.values())
    print(f"{len(runs)} timelines, {total} notifications, {len(different)} timelines differ", flush=True)
    if not total:
        sys.exit("Alertmanager sent nothing")
    return different, ours, theirs


def main():
    seed = int(sys.argv[3]) if len(sys.argv) > 3 else 1
    rng = random.Random(seed)
    timelines = {run: list(timeline(run, rng)) for run in range(RUNS)}
    different = list(timelines)
    for _ in range(3):
        seconds = collections.defaultdict(list)
        for run in different:
            for second, event in timelines[run]:
                seconds[second].append(event)
        different, ours, theirs = compare(different, seconds)
        if not different:
            return
    for run in different[:3]:
        print(f"\ntimeline {run} of seed {seed}:")
        for second, event in timelines[run]:
            print(f"  {second}: {json.dumps(event)}")
        for name, runs in ("Alertmanager", theirs), ("Weir", ours):
            print(f"  {name}:")
            for second, receiver, body in sorted((t, r, b) for (r, _), sent in runs[run].items() for t, b in sent):
                told = [(a["status"], a["labels"]["alertname"], a["labels"]["host"], a["labels"]["severity"]) for a in json.loads(body)["alerts"]]
                print(f"    {second:.2f} {receiver}: {told}")
    sys.exit(1)


if __name__ == "__main__":
    main()
