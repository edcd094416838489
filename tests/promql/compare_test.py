#!/usr/bin/env python3
"""Runs generated queries on the same samples in Prometheus and in processor/monitor/promql, and compares the results.

    compare_test.py RUN_QUERIES [--seed N] [--count N] [--query TEXT]

RUN_QUERIES is the program of run_queries.cc. The samples reach Prometheus by remote-write, the only way that also carries stale markers."""
import argparse
import http.client
import json
import math
import os
import random
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.parse

import snappy

START = 1_700_000_000  # seconds; the samples cover SPAN from here
SPAN = 7200
STALE = struct.unpack("<d", struct.pack("<Q", 0x7FF0000000000002))[0]


# ---- samples ----

def make_series(rng):
    """[(labels, [(ms, value)])]: counters with resets, gaps, stale markers, NaN, infinities, histograms, uneven times."""
    out = []

    def add(name, labels, values, interval=15):
        first = START * 1000 + rng.randrange(interval * 1000)
        samples = []
        for i, value in enumerate(values):
            if value is not None:
                samples.append((first + i * interval * 1000 + rng.choice((0, 0, 0, rng.randrange(-400, 400))), value))
        out.append((dict(labels, __name__=name), samples))

    def counter(count, scale, resets=0.003, gaps=0.002):
        total, gap, values = rng.random() * scale * 50, 0, []
        for _ in range(count):
            total = 0.0 if rng.random() < resets else total + rng.random() * scale
            if rng.random() < gaps:
                gap = rng.randrange(2, 40)
            gap -= 1
            values.append(None if gap > 0 else total)
        return values

    n = SPAN // 15
    for job in ("api", "web"):
        for instance in ("a:1", "b:1"):
            for code in ("200", "404", "500"):
                add("requests_total", {"job": job, "instance": instance, "code": code}, counter(n, 10))
            add("load", {"job": job, "instance": instance}, [rng.uniform(-5, 20) for _ in range(n)])
            add("up", {"job": job, "instance": instance}, [float(rng.random() < 0.9) for _ in range(n)])
            add("build_info", {"job": job, "instance": instance, "version": f"v{rng.randrange(3)}"}, [1.0] * n)
        counts = [[0.0] * n for _ in range(6)]
        total = [0.0] * 6
        for i in range(n):
            if rng.random() < 0.003:
                total = [0.0] * 6
            for _ in range(rng.randrange(8)):
                seen = rng.expovariate(3)
                for b, bound in enumerate((0.1, 0.2, 0.5, 1, 2, math.inf)):
                    total[b] += seen <= bound
            for b in range(6):
                counts[b][i] = total[b]
        for b, le in enumerate(("0.1", "0.2", "0.5", "1", "2", "+Inf")):
            add("duration_seconds_bucket", {"job": job, "le": le}, counts[b])
        add("duration_seconds_count", {"job": job}, counts[5])
        add("duration_seconds_sum", {"job": job}, [c * 0.3 for c in counts[5]])
    ends = [rng.uniform(0, 9) for _ in range(n)]
    for i in range(0, n - 1, 60):
        ends[i + rng.randrange(20, 40)] = STALE
    add("session", {"user": "anna"}, ends)
    add("session", {"user": "bert"}, [rng.uniform(0, 9) if i % 200 < 90 else STALE if i % 200 == 90 else None for i in range(n)])
    odd = [math.nan, math.inf, -math.inf, 0.0, 1.5, -2.5]
    add("odd", {"kind": "mixed"}, [rng.choice(odd) for _ in range(n)])
    add("odd", {"kind": "nan"}, [math.nan] * n)
    add("odd", {"kind": "constant"}, [7.0] * n)
    add("odd", {"kind": "infinite"}, [math.inf if i % 7 else 1e300 for i in range(n)])
    add("rare", {}, [rng.uniform(0, 1) for _ in range(SPAN // 400)], interval=400)
    for series in out:
        series[1].sort()
    return sorted(out, key=lambda s: sorted(s[0].items()))


# ---- Prometheus ----

def varint(n):
    out = b""
    while n > 127:
        out, n = out + bytes([n & 127 | 128]), n >> 7
    return out + bytes([n])


def field(number, payload):
    return varint(number << 3 | 2) + varint(len(payload)) + payload


def write_request(series):
    """prometheus.WriteRequest of remote-write 1.0."""
    out = b""
    for labels, samples in series:
        body = b"".join(field(1, field(1, k.encode()) + field(2, v.encode())) for k, v in sorted(labels.items()))
        for ms, value in samples:
            body += field(2, b"\x09" + struct.pack("<d", value) + b"\x10" + varint(ms))
        out += field(1, body)
    return out


class Prometheus:
    def __init__(self, folder, flags=()):
        with socket.socket() as s:
            s.bind(("127.0.0.1", 0))
            self.port = s.getsockname()[1]
        config = os.path.join(folder, "prometheus.yml")
        open(config, "w").close()
        self.log = open(os.path.join(folder, "log"), "w+")
        self.process = subprocess.Popen(
            ["prometheus", f"--config.file={config}", f"--storage.tsdb.path={folder}/data", f"--web.listen-address=127.0.0.1:{self.port}",
             "--storage.tsdb.retention.time=100y", "--web.enable-remote-write-receiver", *flags], stdout=self.log, stderr=self.log)
        deadline = time.monotonic() + 60
        while True:
            try:
                self.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
                if self.request("GET", "/-/ready")[0] == 200:
                    return
            except OSError:
                pass
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.log.seek(0)
                sys.exit("prometheus does not start:\n" + self.log.read())
            time.sleep(0.05)

    def request(self, method, path, body=None, headers={}):
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        return response.status, response.read()

    def write(self, series):
        """In order of time, as the head block accepts only samples that are not much older than the newest."""
        for start in range((START - 60) * 1000, (START + SPAN + 60) * 1000, 600_000):
            part = [(labels, [s for s in samples if start <= s[0] < start + 600_000]) for labels, samples in series]
            body = snappy.compress(write_request([p for p in part if p[1]]))
            status, text = self.request("POST", "/api/v1/write", body, {"Content-Encoding": "snappy", "X-Prometheus-Remote-Write-Version": "0.1.0"})
            assert status == 204, text

    def query(self, q):
        text, start, end, step = q
        args = {"query": text, "time": start} if step == 0 else {"query": text, "start": start, "end": end, "step": step}
        path = "/api/v1/query" if step == 0 else "/api/v1/query_range"
        return json.loads(self.request("POST", path, urllib.parse.urlencode(args), {"Content-Type": "application/x-www-form-urlencoded"})[1])


# ---- queries ----

METRICS = {
    "requests_total": {"job": ("api", "web"), "instance": ("a:1", "b:1"), "code": ("200", "404", "500")},
    "load": {"job": ("api", "web"), "instance": ("a:1", "b:1")},
    "up": {"job": ("api", "web"), "instance": ("a:1", "b:1")},
    "build_info": {"job": ("api", "web"), "version": ("v0", "v1")},
    "duration_seconds_bucket": {"job": ("api", "web"), "le": ("0.5", "+Inf")},
    "duration_seconds_count": {"job": ("api", "web")},
    "duration_seconds_sum": {"job": ("api", "web")},
    "session": {"user": ("anna", "bert")},
    "odd": {"kind": ("mixed", "nan", "constant", "infinite")},
    "rare": {},
    "missing": {"job": ("api",)},
}
OVER_RANGE = ["rate", "increase", "delta", "irate", "idelta", "deriv", "resets", "changes", "avg_over_time", "min_over_time", "max_over_time",
              "sum_over_time", "count_over_time", "last_over_time", "present_over_time", "absent_over_time", "stddev_over_time", "stdvar_over_time"]
OF_VECTOR = ["abs", "ceil", "floor", "exp", "ln", "log2", "log10", "sqrt", "sgn", "round", "timestamp", "absent", "sort", "sort_desc", "atan", "deg",
             "rad", "tanh"]
OF_TIME = ["minute", "hour", "day_of_week", "day_of_month", "day_of_year", "days_in_month", "month", "year"]
AGGREGATIONS = ["sum", "avg", "min", "max", "count", "group"]
LABELS = ["job", "instance", "code", "le", "user", "kind", "version"]


def only_theirs(text):
    """A part of a query that only Prometheus gets, to make 2.42 compute what later versions have corrected."""
    return f"«{text}»"


def without_duplicates(text):
    """Has Prometheus refuse two series with the same labels, which label_join() of 2.53 lets through. Prometheus 3 has corrected that."""
    return only_theirs("label_replace(") + text + only_theirs(', "none", "", "none", "never")')


class Generator:
    def __init__(self, rng, version):
        self.rng = rng
        # In a range query, 2.53 takes an aggregation's parameter from the first step alone. Prometheus 3 has corrected that.
        self.changing_parameter = "scalar(rare)" if version == "2.42" else "0.3"

    def pick(self, *makers):
        return self.rng.choice(makers)()

    def duration(self):
        return self.rng.choice(["30s", "1m", "2m", "5m", "5m", "10m", "1h", "1h30m", "17s"])

    def shift(self, at=True):
        r = self.rng.random()
        if r < 0.08:
            return " offset " + self.rng.choice(["", "-"]) + self.duration()
        if r < 0.12 and at:
            return " @ " + self.rng.choice([str(START + 3000), "end()", "start()", f"{START + 1234}.567"]) + self.rng.choice(["", " offset 3m"])
        return ""

    def selector(self, metric=None):
        if not metric and self.rng.random() < 0.05:
            return '{__name__=~"' + self.rng.choice(["up|load", "duration_seconds_(sum|count)", "rare"]) + '"}'
        metric = metric or self.rng.choice(list(METRICS))
        matchers = []
        for label, values in METRICS[metric].items():
            if self.rng.random() < 0.25:
                value = self.rng.choice(values)
                matchers.append(label + self.rng.choice([f'="{value}"', f'!="{value}"', f'=~"{value}|x.*"', f'!~"{value[:1]}.*"', '=~".+"', '!=""']))
        return metric + ("{" + ",".join(matchers) + "}" if matchers else "")

    def range(self, depth, at=True):
        """Without `at`, for functions whose other argument changes from step to step: there, Prometheus 2.42 moves the range, too, in spite of @."""
        if depth > 0 and self.rng.random() < 0.2:
            return f"({self.vector(depth - 1)})[{self.rng.choice(['5m', '10m', '7m'])}:{self.rng.choice(['', '1m', '30s', '45s'])}]{self.shift(at)}"
        return f"{self.selector()}[{self.duration()}]{self.shift(at)}"

    def number(self):
        return self.rng.choice(["0", "1", "2", "0.5", "-1", "3.7", "10", "1e3", "Inf", "NaN", "0x10", "100"])

    def scalar(self, depth):
        if depth <= 0 or self.rng.random() < 0.6:
            return self.number()
        return self.pick(lambda: "time()", lambda: f"scalar({self.vector(depth - 1)})", lambda: f"({self.scalar(depth - 1)} {self.rng.choice('+-*/%^')} {self.number()})",
                         lambda: f"({self.scalar(depth - 1)} {self.comparison()} bool {self.number()})", lambda: "pi()")

    def comparison(self):
        return self.rng.choice(["==", "!=", ">", "<", ">=", "<="])

    def labels(self):
        return ", ".join(self.rng.sample(LABELS, self.rng.randrange(4)))

    def grouping(self):
        return self.rng.choice(["", f" by ({self.labels()}) ", f" without ({self.labels()}) "])

    def matching(self):
        return self.rng.choice(["", "", f" on ({self.labels()})", f" ignoring ({self.labels()})", " on (job, instance)", " on (job)", " ignoring (code)",
                                " on (job, instance) group_left ()", " on (job, instance) group_right (version)", " ignoring (code) group_left ()"])

    def deviation(self):
        """That of a single NaN or infinity is NaN; 2.42 gives 0."""
        of = f"{self.grouping()}({self.selector()})"
        return f"({self.rng.choice(['stddev', 'stdvar'])}{of}{only_theirs(f' + 0 * sum{of}')})"

    def vector(self, depth):
        if depth <= 0:
            return self.selector() + self.shift()
        below = depth - 1
        return self.pick(
            lambda: self.selector() + self.shift(),
            lambda: f"{self.rng.choice(OVER_RANGE)}({self.range(below)})",
            lambda: f"{self.rng.choice(OVER_RANGE)}({self.range(below)})",
            lambda: f"{self.rng.choice(OVER_RANGE)}({self.range(below)})",
            lambda: f"quantile_over_time({self.rng.choice(['0.5', '0.9', '0', '1', '-1', '2', self.scalar(below)])}, {self.range(below, at=False)})",
            lambda: f"predict_linear({self.range(below, at=False)}, {self.rng.choice(['60', '3600', '-30'])})",
            lambda: f"holt_winters({self.range(below, at=False)}, {self.rng.choice(['0.1', '0.5', '0.9', '1'])}, {self.rng.choice(['0.1', '0.7'])})",
            lambda: f"{self.rng.choice(OF_VECTOR)}({self.vector(below)})",
            lambda: f"{self.rng.choice(AGGREGATIONS)}{self.grouping()}({self.vector(below)})",
            lambda: f"{self.rng.choice(AGGREGATIONS)}{self.grouping()}({self.vector(below)})",
            # Not of any value: the dates of infinities are undefined in Go.
            lambda: f"{self.rng.choice(OF_TIME)}({self.rng.choice(['', 'load * 1e6', 'vector(time())', 'timestamp(up)', 'requests_total ^ 2'])})",
            # The variance of large values depends much on the order of additions, which in Prometheus is random.
            self.deviation,
            # Prometheus 2.42 ignores @ in the first argument, and changes of it if the second one does not change.
            lambda: f"quantile{self.grouping()}({self.rng.choice(['0.5', '0.95', '0.1', '2', 'NaN'])}, {self.vector(below)})",
            lambda: f"quantile{self.grouping()}({self.changing_parameter}, {self.selector()})",
            lambda: f"{self.rng.choice(['topk', 'bottomk'])}{self.grouping()}({self.rng.choice('0123')}, {self.selector('load')})",
            lambda: f"{self.rng.choice(['topk', 'bottomk'])}{self.grouping()}({self.rng.choice('123')}, rate({self.selector('requests_total')}[5m]))",
            # With three labels or more, Prometheus 2.42 loses some of them after the first step.
            lambda: f"count_values{self.rng.choice(['', ' by (job) ', ' by (kind, job) ', ' without (instance, version) '])}(\"{self.rng.choice(['value', 'job'])}\", {self.rng.choice(['up', 'round(load)', 'build_info', 'odd', 'load', 'session'])})",
            lambda: f"histogram_quantile({self.rng.choice(['0.5', '0.9', '0.99', '0', '1', '1.5', self.scalar(below)])}, {self.buckets()})",
            lambda: f"{self.vector(below)} {self.rng.choice('+-*/^')}{self.matching()} {self.vector(below)}",
            lambda: f"{self.vector(below)} {self.comparison()}{self.rng.choice(['', ' bool'])}{self.matching()} {self.vector(below)}",
            lambda: f"{self.vector(below)} {self.rng.choice('+-*/^')} {self.scalar(below)}",
            # Like all arithmetic, atan2 drops the metric's name; 2.42 keeps it.
            lambda: f"({self.vector(below)} atan2 {self.scalar(below)}{only_theirs(' * 1')})",
            lambda: f"{self.scalar(below)} {self.rng.choice('+-*/^')} {self.vector(below)}",
            lambda: f"{self.selector()} % {self.rng.choice(['', 'ignoring (code)', 'on (job)'])} {self.rng.choice([self.selector(), self.number()])}",
            lambda: f"{self.vector(below)} {self.comparison()}{self.rng.choice(['', ' bool'])} {self.scalar(below)}",
            lambda: f"{self.scalar(below)} {self.comparison()}{self.rng.choice(['', ' bool'])} {self.vector(below)}",
            lambda: f"{self.vector(below)} {self.rng.choice(['and', 'or', 'unless'])}{self.rng.choice(['', ' on (job)', ' ignoring (code)', ' on (job, instance)', ' on ()'])} {self.vector(below)}",
            lambda: f"clamp({self.vector(below)}, {self.number()}, {self.scalar(below)})",
            lambda: f"{self.rng.choice(['clamp_min', 'clamp_max', 'round'])}({self.vector(below)}, {self.rng.choice(['2', '0.5', '5', '-3'])})",
            lambda: f"vector({self.scalar(below)})",
            lambda: f"label_replace({self.vector(below)}, \"{self.rng.choice(['new', 'job', '__name__', ''])}\", \"{self.rng.choice(['$1', 'x-$1-${1}', '', '$$', '$2'])}\", "
                    f"\"{self.rng.choice(['instance', 'job', 'code', '__name__'])}\", \"{self.rng.choice(['(.*):.*', '(.).*', '4(..)', '(.*)', '('])}\")",
            lambda: without_duplicates(f"label_join({self.vector(below)}, \"{self.rng.choice(['new', 'code'])}\", \"-\", \"job\", \"instance\")"),
            lambda: f"-{self.vector(below)}",
            lambda: f"({self.vector(below)})",
        )

    def buckets(self):
        return self.rng.choice(["duration_seconds_bucket", "rate(duration_seconds_bucket[5m])", "sum by (le) (rate(duration_seconds_bucket[10m]))",
                                'increase(duration_seconds_bucket{le!="+Inf"}[5m])', "requests_total"])

    def query(self):
        """(text, start, end, step); step 0: an instant query."""
        text = self.rng.choice([self.vector, self.vector, self.vector, self.vector, self.vector, self.vector, self.scalar, self.range])(self.rng.randrange(4))
        start = START + self.rng.randrange(-400, SPAN + 400)
        if self.rng.random() < 0.4:
            return text, start, start, 0
        return text, start, start + self.rng.randrange(1800), self.rng.choice([7, 15, 30, 60, 300])


# ---- comparison ----

def close(a, b):
    a, b = float(a), float(b)
    if math.isnan(a) or math.isnan(b):
        return math.isnan(a) and math.isnan(b)
    return a == b or abs(a - b) <= 1e-9 * max(1, abs(a), abs(b))


def same_samples(a, b):
    return len(a) == len(b) and all(x[0] == y[0] and close(x[1], y[1]) for x, y in zip(a, b))


def difference(ours, theirs, ordered):
    """None, or what differs."""
    if ours["status"] != theirs["status"]:
        return "one is an error"
    if ours["status"] == "error":
        return None if ours["errorType"] == theirs["errorType"] else "other type of error"
    ours, theirs = ours["data"], theirs["data"]
    if ours["resultType"] != theirs["resultType"]:
        return "other type of result"
    a, b = ours["result"], theirs["result"]
    if ours["resultType"] in ("scalar", "string"):
        return None if same_samples([a], [b]) else "other value"
    if not ordered:
        a, b = (sorted(x, key=lambda s: sorted(s["metric"].items())) for x in (a, b))
    if [s["metric"] for s in a] != [s["metric"] for s in b]:
        return "other series"
    for x, y in zip(a, b):
        if not same_samples(*((s["values"] if "values" in s else [s["value"]]) for s in (x, y))):
            return f"other values of {x['metric']}"
    return None


def is_ambiguous(prometheus, q):
    """Whether a comparison in the query matches several series where only one may. 2.42 notices that only if the comparison holds for
    two of them, or has `bool`."""
    text = q[0]
    with_bool = (text[:found.end()] + " bool" + text[found.end():] for found in re.finditer(r" (==|!=|[<>]=?)(?= )(?! bool)", text))
    return any("multiple matches for labels" in prometheus.query((variant, *q[1:])).get("error", "") for variant in with_bool)


def run_ours(program, series, queries):
    lines = []
    for labels, samples in series:
        lines.append("\t".join(["series", *(f"{k}={v}" for k, v in labels.items())]))
        lines += [f"{ms}\t{'stale' if struct.pack('<d', v) == struct.pack('<d', STALE) else repr(v)}" for ms, v in samples]
    lines += [f"query\t{start * 1000}\t{end * 1000}\t{step * 1000}\t{re.sub('«.*?»', '', text)}" for text, start, end, step in queries]
    out = subprocess.run([program, "2.42"], input="\n".join(lines) + "\n", text=True, stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in out.splitlines()]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=1500)
    parser.add_argument("--query", help="compare only this one, at several times")
    parser.add_argument("-v", action="store_true", help="print the results of queries that differ")
    args = parser.parse_args()
    if not shutil.which("prometheus"):
        sys.exit("prometheus is missing; tools/setup installs it")
    rng = random.Random(args.seed)
    series = make_series(rng)
    shown = subprocess.run(["prometheus", "--version"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
    generator = Generator(rng, re.search(r"version (\d+\.\d+)", shown)[1])
    queries = [generator.query() for _ in range(args.count)]
    if args.query:
        queries = [(args.query, START + 3600, START + 3600, 0), (args.query, START, START + SPAN, 60), (args.query, START + 100, START + 1000, 7)]
    folder = tempfile.mkdtemp(prefix="weir-promql-")
    prometheus = Prometheus(folder)
    try:
        prometheus.write(series)
        wrong = errors = empty = 0
        for q, ours in zip(queries, run_ours(args.program, series, queries)):
            q = (re.sub("[«»]", "", q[0]), *q[1:])
            theirs = prometheus.query(q)
            if theirs["status"] == "success" and ours.get("error", "").startswith("several series") and is_ambiguous(prometheus, q):
                theirs = {"status": "error", "errorType": "execution"}
            errors += theirs["status"] == "error"
            empty += theirs["status"] == "success" and not theirs["data"]["result"]
            ordered = q[3] == 0 and q[0].startswith(("sort(load)", "sort_desc(load)"))
            what = difference(ours, theirs, ordered)
            if what:
                wrong += 1
                print(f"{what}: {q[0]}\n    at {q[1:]}")
                if args.v or "error" in what:
                    print(f"    ours:   {json.dumps(ours)[:1500]}\n    theirs: {json.dumps(theirs)[:1500]}")
        print(f"{len(queries)} queries, {errors} of them errors, {empty} without results, {wrong} differ")
        return 1 if wrong else 0
    finally:
        prometheus.process.terminate()
        prometheus.process.wait()
        shutil.rmtree(folder)


if __name__ == "__main__":
    sys.exit(main())
