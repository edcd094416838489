"""Stands in for Flink's SQL Gateway, or stands before a real one, and fails at a chosen step.

A step is "info", "session", "close", or a statement's first word, followed by " again" once a SHOW has run, and by " result" for the fetch of its
result. A request has its effect before it fails. The mock's jobs fetch their input and write nothing."""
import contextlib
import http.server
import json
import re
import threading
import urllib.error
import urllib.request

import wire

WAYS = "error", "garbage", "closed", "silence"
TRACE = ("<Exception on server side:\norg.example.OuterException: it failed\n\tat org.example.A.b(A.java:1)\n"
         "Caused by: org.example.InnerException: the root cause in {}\n\tat org.example.C.d(C.java:2)\n\nEnd of exception on server side>")


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        gateway = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if gateway.stays_away and gateway.reached.is_set():
            return
        if self.headers["Authorization"] != gateway.login:
            self.send(401, b"")
            return
        path, request = self.path.removeprefix(gateway.prefix), json.loads(body or "{}")
        step = gateway.step_of(self.command, path, request)
        status, document = gateway.forward(self.command, path, body) if gateway.upstream else gateway.imitate(step, request)
        way = None
        if step == gateway.step and not gateway.reached.is_set():
            way = gateway.way
            gateway.reached.set()
        if way == "silence":
            gateway.released.wait()
        if way == "error":
            status, document = 500, {"errors": ["Internal server error.", TRACE.format(gateway.statements[-1:])]}
        if way != "closed":
            self.send(status, b"<html>\xff\x1b[2J" if way == "garbage" else json.dumps(document).encode())

    do_GET = do_POST = do_DELETE = respond

    def send(self, status, body):
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class MockGateway(http.server.ThreadingHTTPServer):
    """A new job is in `state`, and fetches the partitions in `reads`. Silence lasts until `released` is set."""

    def __init__(self, step=None, way=None, *, stays_away=False, upstream=None, state="RUNNING", reads=(), tls=None, login=None, prefix=""):
        super().__init__(("127.0.0.1", 0), Handler)
        self.step, self.way, self.stays_away, self.upstream = step, way, stays_away, upstream
        self.state, self.reads, self.login, self.prefix = state, reads, login, prefix
        self.reached, self.released = threading.Event(), threading.Event()
        self.statements, self.settings, self.jobs, self.rows, self.last_step = [], {}, {}, [], None
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}{prefix}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.released.set()
        self.shutdown()
        self.server_close()

    def option(self, key):
        """Its last value in the statements."""
        return re.findall(rf"'{re.escape(key)}' = '([^']*)'", " ".join(self.statements))[-1]

    def step_of(self, method, path, request):
        if "statement" in request:
            word = request["statement"].split()[0]
            self.last_step = word + (" again" if "SHOW JOBS" in self.statements and word not in ("INSERT", "STOP") else "")
            self.statements.append(request["statement"])
            return self.last_step
        if "/result/" in path:
            return f"{self.last_step} result"
        return "close" if method == "DELETE" else {"/v1/info": "info", "/v1/sessions": "session"}.get(path, "unknown")

    def forward(self, method, path, body):
        try:
            reply = urllib.request.urlopen(urllib.request.Request(self.upstream + path, body or None, {"Content-Type": "application/json"}, method=method))
        except urllib.error.HTTPError as error:
            reply = error
        with reply:
            return reply.status, json.load(reply)

    def imitate(self, step, request):
        self.settings |= request.get("properties", {})
        if "statement" in request:
            self.rows = self.execute(request["statement"])
            return 200, {"operationHandle": "operation"}
        if step.endswith("result"):
            return 200, {"resultType": "PAYLOAD", "results": {"data": [{"kind": "INSERT", "fields": row} for row in self.rows]}}
        known = {"info": {"productName": "Apache Flink", "version": "2.3.0"}, "session": {"sessionHandle": "session"}, "close": {"status": "CLOSED"}}
        return (200, known[step]) if step in known else (404, {"errors": ["Not found"]})

    def execute(self, statement):
        if statement.startswith("INSERT"):
            job = self.settings["$internal.pipeline.job-id"]
            self.jobs[job] = self.state
            return [[job]]
        if statement.startswith("STOP"):
            self.jobs[statement.split("'")[1]] = "CANCELED"
        if statement != "SHOW JOBS":
            return [["parallelism.default", "2"] if statement == "SET" else ["OK"]]
        if self.reads and "RUNNING" in self.jobs.values():
            with self.client("properties.client.id.prefix") as client:
                wire.fetch(client, [(*partition, 0) for partition in self.reads], max_wait=0)
        return [[job, "name", state, "2026-01-01T00:00:00Z"] for job, state in self.jobs.items()]

    def client(self, id_option="properties.client.id"):
        return wire.Conn(self.option("properties.bootstrap.servers"), client_id=self.option(id_option))
