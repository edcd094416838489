"""Monitors of a real nginx and a real HAProxy, in front of a server that begins to hang.

  incident_test.py
"""
import contextlib
import http.server
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from pathlib import Path

from harness import WEIR, Cluster, free_base, get, main, port_open, run, say, wait_for

WINDOW_S = 15
# HAProxy dates a line by the start of its request, so the first timeout is logged after its window has closed.
TIMEOUT_S = 32
PROGRAMS = {name: shutil.which(name, path=os.defpath + ":/usr/sbin") for name in ("nginx", "haproxy")}

NGINX = """
daemon off; master_process off; pid {folder}/nginx.pid; error_log {folder}/nginx.err;
events {{}}
http {{
  client_body_temp_path {folder}/t; proxy_temp_path {folder}/t; fastcgi_temp_path {folder}/t; uwsgi_temp_path {folder}/t; scgi_temp_path {folder}/t;
  log_format json escape=json '{{"time":"$time_iso8601","status":"$status","took":"$request_time"}}';
  access_log {folder}/nginx.log json;
  server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://127.0.0.1:{server}; proxy_read_timeout {timeout}s; }} }}
}}
"""
HAPROXY = """
global
  log stdout format raw local0
  maxconn 400
  nbthread 1  # threads drop lines that they cannot write at once
listen shop
  mode http
  bind 127.0.0.1:{port}
  log global
  option dontlognull
  log-format '{{"time":"%trg","status":%ST,"took":%Ta}}'
  timeout connect 5s
  timeout client 60s
  timeout server {timeout}s
  server one 127.0.0.1:{server}
"""


class Site(http.server.ThreadingHTTPServer):
    """The server behind the proxies, and the receiver of the notifications."""
    request_queue_size = 128

    def __init__(self, port):
        self.is_up, self.told = threading.Event(), {}
        self.is_up.set()
        super().__init__(("127.0.0.1", port), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.is_up.wait()
        self.respond()

    def do_POST(self):
        for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]:
            self.server.told.setdefault(alert["labels"]["alertname"], (time.monotonic(), alert))
        self.respond()

    def respond(self):
        with contextlib.suppress(OSError):  # the proxy may have given up
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def log_message(self, *_):
        pass


class Proxy:
    """A running proxy, and the pipe that ships its log to a topic of its name."""

    def __init__(self, name, port, server, folder, cluster, stack):
        self.name, self.port, self.log = name, port, Path(folder, f"{name}.log")
        self.requests, self.first_failure = [], None
        config = Path(folder, f"{name}.conf")
        config.write_text((NGINX if name == "nginx" else HAPROXY).format(folder=folder, port=port, server=server, timeout=TIMEOUT_S))

        def start(command, **options):
            process = stack.enter_context(subprocess.Popen([str(word) for word in command], **options))
            stack.callback(process.kill)
            return process

        words = ["-e", "stderr", "-c", config] if name == "nginx" else ["-db", "-f", config]
        start([PROGRAMS[name], *words], stdout=stack.enter_context(self.log.open("a")))
        tail = start(["tail", "-n", "+1", "-F", "-s", "0.1", self.log], stdout=subprocess.PIPE)
        start([WEIR, "produce", name, "-b", cluster.bootstrap], stdin=tail.stdout)
        wait_for(name, 20, lambda: port_open(port))

    def request(self):
        """Leaves the connection open, so that the request ends by the proxy's timeout."""
        self.requests.append(socket.create_connection(("127.0.0.1", self.port)))
        self.requests[-1].sendall(b"GET /pay HTTP/1.0\r\n\r\n")
        if self.first_failure is None and self.failures():
            self.first_failure = time.monotonic()

    def lines(self):
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1]]

    def failures(self):
        return sum(int(line["status"]) >= 500 for line in self.lines())


def on_the_wall(cluster, job, column):
    now_ms = int(time.time() * 1000)
    reply = json.loads(get(cluster, 1, f"/v1/jobs/{job}/results?from_ms={now_ms - 600_000}&to_ms={now_ms}&step_ms={WINDOW_S * 1000}"))
    return round(sum(row["mean"][reply["metrics"].index(column)] * row["windows"] for row in reply["rows"]))


def hanging_server():
    """The alert comes within two windows of the first failure's line, and the wall has every failure of the files."""
    base = free_base()
    with Cluster(1) as cluster, tempfile.TemporaryDirectory() as folder, Site(base) as site, contextlib.ExitStack() as stack:
        stack.callback(site.is_up.set)

        def weir(*words):
            return run([WEIR, *words, "-b", cluster.bootstrap]).stdout

        def traffic(what, seconds, until):
            wait_for(what, seconds, lambda: [proxy.request() for proxy in proxies] and until(), every=0.25)

        notify = Path(folder, "notify.yml")
        notify.write_text(json.dumps({"route": {"receiver": "mock", "group_by": ["alertname"], "group_wait": "1s"},
                                      "receivers": [{"name": "mock", "webhook_configs": [{"url": f"http://127.0.0.1:{base}/"}]}]}))
        weir("alert", "apply", notify)
        for name in PROGRAMS:
            weir("topic", "create", name)
        proxies = [Proxy(name, base + 1 + i, base, folder, cluster, stack) for i, name in enumerate(PROGRAMS)]
        traffic("healthy lines", 30, lambda: all(len(weir("consume", name, "--exit").splitlines()) >= 10 for name in PROGRAMS))
        for name in PROGRAMS:
            weir("monitor", "add", name, "--to", folder, "--value", "took", "--error", "status >= 500", "--alert", "error_rate > 5%",
                 "--window", f"{WINDOW_S}s")
        traffic("the middle of a window", 30, lambda: WINDOW_S // 2 <= time.time() % WINDOW_S < WINDOW_S // 2 + 2)
        assert not site.told, site.told

        site.is_up.clear()
        traffic("the alerts", 120, lambda: len(site.told) == len(proxies))
        site.is_up.set()
        for proxy in proxies:
            told_at, alert = site.told[f"{proxy.name}_monitor_error_rate_high"]
            say(f"{proxy.name}: {told_at - proxy.first_failure:.1f} s after the first failure's line: {alert['annotations']['summary']}")
            assert told_at - proxy.first_failure <= 2 * WINDOW_S
            link = urllib.parse.parse_qs(urllib.parse.urlsplit(alert["generatorURL"]).query)
            assert f"at {link['start'][0][11:19]} UTC" in alert["annotations"]["summary"] and link["column"] == ["error_rate"], alert
        for proxy in proxies:
            job = f"{proxy.name}_monitor"
            wait_for(f"all lines of {proxy.name}", 60, lambda p=proxy, job=job: on_the_wall(cluster, job, "records") == len(p.requests), every=1)
            assert on_the_wall(cluster, job, "errors") == proxy.failures() > 0
        assert on_the_wall(cluster, "haproxy_monitor", "late") > 0
        assert len(site.told) == len(proxies), site.told


if __name__ == "__main__":
    if not all(PROGRAMS.values()):
        say("skipped: nginx or haproxy is missing; tools/setup --interop installs them")
        sys.exit(77)
    main([hanging_server])
