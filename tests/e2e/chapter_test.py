"""The five exercises of the textbook chapter that Weir implements, as a reader in the zone Asia/Shanghai does them.

The steps build on each other, and each follows the advice that Weir prints.
"""
import base64
import contextlib
import datetime
import hmac
import json
import os
import re
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request
from pathlib import Path

from harness import WEIR, free_base, main, run, wait_for
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer
from kafka.admin import NewTopic
from receivers_test import Receiver

ZONE = "Asia/Shanghai"
SET_ZONE = f"SET 'table.local-time-zone' = '{ZONE}';\n"

PROPERTIES = """\
broker.id={id}
listeners=PLAINTEXT://localhost:{port}
log.dirs={home}/data-{id}
num.network.threads=8  # 网络线程数
num.partitions=3  # 默认分区数
default.replication.factor=3  # 默认副本数
log.retention.hours=168  # 保留7天
zookeeper.connect=localhost:2181,localhost:2182,localhost:2183
"""

WINDOWS = SET_ZONE + """
SET 'pipeline.name' = 'pages';
CREATE TABLE events (event_type STRING, page STRING, `timestamp` TIMESTAMP(3), WATERMARK FOR `timestamp` AS `timestamp` - INTERVAL '5' SECOND)
  WITH ('connector' = 'kafka', 'topic' = 'user-events', 'format' = 'json', 'json.timestamp-format.standard' = 'ISO-8601');
CREATE TABLE tumbling (window_end TIMESTAMP(3), page STRING, hits BIGINT) WITH ('connector' = 'kafka', 'topic' = 'tumbling', 'format' = 'json');
CREATE TABLE sliding WITH ('topic' = 'sliding') LIKE tumbling;
EXECUTE STATEMENT SET BEGIN
INSERT INTO tumbling SELECT window_end, page, COUNT(*)
  FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(`timestamp`), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end, page;
INSERT INTO sliding SELECT window_end, page, COUNT(*)
  FROM TABLE(HOP(TABLE events, DESCRIPTOR(`timestamp`), INTERVAL '1' MINUTE, INTERVAL '2' MINUTE)) GROUP BY window_start, window_end, page;
END;
"""

# The name of each rule, its metric, its threshold, its severity, and the value of the service `pay`.
RULES = [("ManyErrors", "error_count", 10, "warning", 12), ("SlowOnAverage", "avg_response_time", 1000, "warning", 2500),
         ("ErrorRateHigh", "error_rate", 0.05, "critical", 0.3), ("SlowTail", "p95_response_time", 2000, "critical", 2500)]


class DingTalk(Receiver):
    """A custom robot with a signing secret. Like the real one, it refuses with the status 200."""

    TOKEN, SECRET = "0123abcd", "SEC9f+/="

    def __init__(self):
        super().__init__(lambda request: (200, json.dumps(self.verdict(request)), {}))
        self.webhook = f"{self.url}/robot/send?access_token={self.TOKEN}"
        self.texts, self.refused = [], []

    def verdict(self, request):
        url = urllib.parse.urlsplit(request.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        stamp, markdown = query.get("timestamp", "0"), request.body.get("markdown", {})
        signature = base64.b64encode(hmac.digest(self.SECRET.encode(), f"{stamp}\n{self.SECRET}".encode(), "sha256")).decode()
        demands = {
            "token is not exist": url.path == "/robot/send" and query.get("access_token") == self.TOKEN,
            "invalid timestamp": abs(int(stamp) - time.time() * 1000) < 3_600_000,
            "sign not match": query.get("sign") == signature,
            "not json": request.headers["Content-Type"].startswith("application/json"),
            "bad message": request.body.get("msgtype") == "markdown" and markdown.get("title") and markdown.get("text"),
            "message too long": int(request.headers["Content-Length"]) <= 20_000,
            "send too fast": len(self.requests) <= 20,
        }
        for problem, met in demands.items():
            if not met:
                self.refused.append(problem)
                return {"errcode": 310000, "errmsg": problem}
        self.texts.append(markdown["text"])
        return {"errcode": 0, "errmsg": "ok"}


class Reader:
    def __init__(self, home, stack):
        self.home, self.stack, self.base = Path(home), stack, free_base()
        self.servers = [f"localhost:{self.base + i}" for i in range(3)]
        self.minute = int(time.time()) // 60 * 60 - 180  # the first one with events

    def weir(self, *args, check=True):
        return run([WEIR, *args, "-b", ",".join(self.servers)], check=check, cwd=self.home).stdout

    def apply(self, name, content, check=True):
        (self.home / name).write_text(json.dumps(content))
        return self.weir("alert", "apply", name, check=check)

    def get(self, path, node=0):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.base + 20 + node}{path}", timeout=10) as reply:
            return json.load(reply)

    def rows(self, topic):
        return [json.loads(line) for line in self.weir("consume", topic, "-e").splitlines() if line.startswith("{")]

    def start_cluster(self):
        """Exercise 1: the chapter's file is refused, and works with the lines that the refusal names."""
        (self.home / "secrets").mkdir()
        cluster_id = run([WEIR, "uuid"]).stdout.strip()
        for i in range(3):
            file = self.home / f"server-{i + 1}.properties"
            text = PROPERTIES.format(id=i + 1, port=self.base + i, home=self.home)
            file.write_text(text)
            refusal = run([WEIR, "format", "-c", file, "-t", cluster_id], check=False)
            lines = re.findall(r"^  (\S+=\S+)$", refusal.stdout, re.M)
            assert refusal.returncode == 1 and len(lines) == 2, refusal.stdout
            advised = re.sub(r":919([123])\b", lambda port: f":{self.base + 10 + int(port[1])}", "\n".join(lines))  # tests run side by side
            kept = re.sub(r"^(zookeeper\.connect|listeners)=.*\n", "", text, flags=re.M)
            file.write_text(f"{kept}{advised}\nweir.http.listeners=127.0.0.1:{self.base + 20 + i}\n")
            run([WEIR, "format", "-c", file, "-t", cluster_id])
            with open(self.home / f"node-{i + 1}.log", "w") as log:
                node = subprocess.Popen([WEIR, "server", file], stdout=log, stderr=log, env={**os.environ, "WEIR_SECRETS_DIR": f"{self.home}/secrets"})
            self.stack.callback(node.wait)
            self.stack.callback(node.kill)
        wait_for("the nodes", 60, lambda: all('"ready"' in log.read_text() for log in self.home.glob("node-*.log")))
        wait_for("one cluster", 30, lambda: len(json.loads(self.weir("info", "--json"))["brokers"]) == 3)
        with contextlib.closing(KafkaAdminClient(bootstrap_servers=self.servers)) as admin:
            admin.create_topics([NewTopic("user-events", 6, 3)])
        self.producer = KafkaProducer(bootstrap_servers=self.servers, acks="all", retries=3, batch_size=16384, linger_ms=10,
                                      key_serializer=lambda k: k and k.encode(), value_serializer=lambda v: json.dumps(v).encode())
        self.stack.callback(self.producer.close, 1)

    def visit(self, page, second, **where):
        local = datetime.datetime.fromtimestamp(self.minute + second).isoformat()  # without a zone, as in the chapter
        event = {"event_type": "view", "page": page, "timestamp": local}
        return self.producer.send("user-events", key=f"user-{second}", value=event, **where)

    def produce_and_consume(self):
        """Exercise 2: a group that commits by hand gets each event."""
        for sent in [self.visit("/home", second + 0.25) for second in (1, 2, 3, 61, 62)]:
            sent.get(30)
        consumer = KafkaConsumer("user-events", bootstrap_servers=self.servers, group_id="analytics", auto_offset_reset="earliest",
                                 enable_auto_commit=False, value_deserializer=json.loads, consumer_timeout_ms=30_000)
        with contextlib.closing(consumer):
            assert [next(consumer).value["page"] for _ in range(5)] == ["/home"] * 5
            consumer.commit()
            assert sum(consumer.committed(partition) or 0 for partition in consumer.assignment()) == 5

    def count_in_windows(self):
        """Exercise 3: open windows outlast a stop of their job."""
        (self.home / "pages.sql").write_text(WINDOWS)
        self.weir("sql", "-f", "pages.sql")
        self.weir("job", "pause", "pages")
        self.weir("job", "resume", "pages")
        for partition in range(6):
            self.visit("/later", 190, partition=partition).get(30)

        def hits(topic):
            return {row["window_end"]: row["hits"] for row in self.rows(topic) if row["page"] == "/home"}
        ends = [str(datetime.datetime.fromtimestamp(self.minute + 60 * m)) for m in (1, 2, 3)]
        wait_for("the windows", 30, lambda: len(hits("sliding")) == 3 and len(hits("tumbling")) == 2, 0.3)
        assert hits("tumbling") == {ends[0]: 3, ends[1]: 2}, hits("tumbling")
        assert hits("sliding") == {ends[0]: 3, ends[1]: 5, ends[2]: 2}, hits("sliding")

    def start_monitoring(self):
        """Exercise 5, first part: the ready job, in the reader's zone."""
        self.weir("monitor", "init")
        script = self.home / "monitoring/requests.sql"
        script.write_text(SET_ZONE + script.read_text())
        self.weir("monitor", "init")

    def apply_rules(self):
        """Exercise 4, first part: the chapter's names are corrected before the job has written a window."""
        def rules(prefix):
            return {"groups": [{"name": "chapter", "rules": [
                {"alert": name, "expr": f"{prefix}{metric} > {limit}", "labels": {"severity": severity},
                 "annotations": {"summary": name + " {{ $labels.service }} 当前值 {{ $value }}"}} for name, metric, limit, severity, _ in RULES]}]}

        def obstacles(node):
            return [rule["cannot_fire"] for rule in self.get("/v1/alerts/rules", node)["files"][0]["rules"]]
        said = self.apply("rules.yml", rules(""))
        for node in range(3):
            for (_, metric, *_), sentence in zip(RULES, obstacles(node), strict=True):
                hint = f"did you mean `metrics_1m_{metric}` or `metrics_5m_{metric}`?"
                assert hint in said and hint in sentence, (said, sentence)
        assert self.apply("rules.yml", rules("metrics_5m_")) == "The rules `rules` are in force.\n"
        assert obstacles(0) == [""] * 4

    def add_robot(self):
        """Exercise 4, second part: one refusal says where both secrets go. The second is copied wrongly."""
        def notifications(**robot):
            return {"route": {"receiver": "ding", "group_wait": "2s"}, "receivers": [{"name": "ding", "dingtalk_configs": [robot]}]}
        self.robot = DingTalk()
        refusal = self.apply("notify.yml", notifications(url=self.robot.webhook, secret=DingTalk.SECRET), check=False)
        steps = re.findall(r"save it as (\S+) on each node, and write `(\w+): (\S+)`", refusal)
        assert [field for _, field, _ in steps] == ["url_file", "secret_file"], refusal
        self.notifications = notifications(**{field: name for _, field, name in steps})
        assert self.apply("notify.yml", self.notifications).count("cannot be notified yet") == 2
        Path(steps[0][0]).write_text(self.robot.webhook + "\n")
        self.secret_file = Path(steps[1][0])
        self.secret_file.write_text("SECwrong\n")

    def send_requests(self):
        """Exercise 5, second part: both of the chapter's shapes count, and wrong clocks stop nothing."""
        then = (int(time.time()) // 60 - 2) * 60_000
        send = self.producer.send
        send("metrics", {"service": "clock", "response_time": 1, "timestamp": then + 86_400_000}, timestamp_ms=then, partition=0)
        send("metrics", {"service": "clock", "response_time": 1, "timestamp": then * 1e6}, timestamp_ms=then, partition=1)
        for i in range(40):
            event = {"service": "pay", "status": "error" if i < 12 else "success", "response_time": 2500}
            send("metrics", event, timestamp_ms=then + i, partition=i % 3)
            send("metrics", {"timestamp": then / 1000 + i, "service": "web", "metric": "response_time", "value": 100}, partition=i % 3)
        for partition in range(3):
            send("metrics", {"service": "later", "status": "success", "response_time": 1}, partition=partition)
        self.producer.flush(30)
        rows = wait_for("the figures", 30, lambda: self.rows("metrics_5m"), 0.3)
        assert {row["service"]: row["request_count"] for row in rows} == {"clock": 2, "pay": 40, "web": 40}, rows

        def figures():
            shown = self.get("/v1/dashboard")["current_metrics"]
            return {name.split(".")[-1]: value for name, value in shown.items() if name.startswith("metrics_5m.pay.")}
        pay = wait_for("the wall", 30, figures)
        assert abs(pay.pop("p95_response_time") / 2500 - 1) < 0.011
        assert pay == {"request_count": 40, "success_count": 28, "error_count": 12, "avg_response_time": 2500, "throughput": 40 / 300, "error_rate": 0.3}, pay

    def get_message(self):
        """The robot's refusal is shown, and once the secret is right, the message does not wait for five minutes."""
        wait_for("the refusal", 30, lambda: self.weir("alert", "ls").count("sign not match") == 4, 0.3)
        self.secret_file.write_text(DingTalk.SECRET + "\n")
        assert self.apply("notify.yml", self.notifications) == "The notifications are configured.\n"
        [text] = wait_for("the message", 20, lambda: self.robot.texts)
        assert set(self.robot.refused) == {"sign not match"}, self.robot.refused
        for name, *_, value in RULES:
            told = re.search(name + r" pay 当前值 ([\d.]+)", text)
            assert told and abs(float(told[1]) / value - 1) < 0.011, (name, text)
        wall = self.get("/v1/dashboard")
        assert {alert["metric"]: alert["severity"] for alert in wall["alerts"]} == {rule[0]: rule[3] for rule in RULES}, wall["alerts"]
        assert "samples_lost" not in self.weir("health", "--json", check=False)
        assert wall["trends"]["metrics_5m.pay.requests.error_rate"][-1]["value"] == 0.3


def exercises():
    """From the chapter's server.properties to a message at DingTalk."""
    os.environ["TZ"] = ZONE
    time.tzset()
    with tempfile.TemporaryDirectory(prefix="weir-e2e-") as home, contextlib.ExitStack() as stack:
        reader = Reader(home, stack)
        try:
            reader.start_cluster()
            reader.produce_and_consume()
            reader.count_in_windows()
            reader.start_monitoring()
            reader.apply_rules()
            reader.add_robot()
            reader.send_requests()
            reader.get_message()
        except Exception:
            for log in sorted(Path(home).glob("node-*.log")):
                print(f"---- end of {log}\n{log.read_text()[-3000:]}")
            raise


if __name__ == "__main__":
    main([exercises])
