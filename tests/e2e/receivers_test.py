"""Receivers in their bad cases, and what users of Alertmanager bring along. All receivers are servers on loopback.

receivers_test.py [-k refusals|http_config|certificates|mail_logins|prometheus_files|slow_receiver|topic_from_variable|alertmanager_files|amtool]
"""

import base64
import email
import email.policy
import http.server
import json
import logging
import os
import re
import ssl
import tempfile
import threading
import urllib.error
import urllib.request
from pathlib import Path
from types import SimpleNamespace

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from harness import WEIR, Cluster, free_base, get, main, run, wait_for

logging.getLogger("mail.log").disabled = True  # it prints the handshakes that are meant to fail


class Receiver:
    """An HTTP server. `answer(request)` gives the status, the body and the headers."""

    def __init__(self, answer=lambda _: (200, "", {}), tls=None):
        requests = self.requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                request = SimpleNamespace(path=self.path, headers=self.headers, body=body)
                requests.append(request)
                self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")  # nobody asked for it, but clients have to take it
                status, text, headers = answer(request)
                self.send_response(status)
                for name, value in {"Content-Length": len(text), **headers}.items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"

    def at(self, path):
        return [r for r in self.requests if r.path == path]


class Mailbox:
    """An SMTP server. `mails` has the recipients and the message of each."""

    def __init__(self, **options):
        self.mails, port = [], free_base()
        self.address = f"127.0.0.1:{port}"
        Controller(self, "127.0.0.1", port, **options).start()

    async def handle_DATA(self, _server, _session, envelope):
        self.mails.append((envelope.rcpt_tos, email.message_from_bytes(envelope.content, policy=email.policy.default)))
        return "250 OK"


def call(cluster, path, body=None):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(cluster.http(1) + path, data, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as reply:
        return json.load(reply)


def configure(cluster, receivers):
    """An alert goes to the receiver that its label `to` names, in a group of its own."""
    routes = [{"receiver": name, "matchers": [f"to={name}"]} for name in receivers]
    config = {
        "route": {"receiver": "none", "group_by": ["..."], "group_wait": "0s", "routes": routes},
        "receivers": [{"name": "none"}] + [{"name": name, **channels} for name, channels in receivers.items()],
    }
    call(cluster, "/v1/alerts/rules?file=notifications", config)


def fire(cluster, *receivers, **labels):
    call(cluster, "/api/v2/alerts", [{"labels": {"alertname": "Down", "to": to, **labels}} for to in receivers])


def wait_until_it_says(cluster, receiver, pattern):
    def why():
        return "".join(a["why"] for a in call(cluster, "/v1/alerts")["alerts"] if a["labels"]["to"] == receiver)

    try:
        wait_for(pattern, 30, lambda: re.search(pattern, why()))
    except TimeoutError as e:
        raise AssertionError(f"{receiver}: `{pattern}` is not in `{why()}`") from e


def refusals():
    """Refusals are shown with their reasons, Retry-After is obeyed, and only redirects that keep the body are followed."""
    answers = {
        "/ding": (200, '{"errcode":310000,"errmsg":"sign not match: hunter2"}', {}),
        "/paused": (429, "", {"Retry-After": 200}),
        "/moved": (308, "", {"Location": "/here"}),
        "/found": (302, "", {"Location": "/lost"}),
        "/here": (200, "", {}),
    }
    server = Receiver(lambda r: answers[r.path.split("?")[0]])
    os.environ.update(WEIR_SECRET_DING=server.url + "/ding", WEIR_SECRET_SIGN="hunter2")
    with Cluster(1) as cluster:
        hooks = {name: {"webhook_configs": [{"url": f"{server.url}/{name}"}]} for name in ("paused", "moved", "found")}
        ding = {"dingtalk_configs": [{"url_env": "WEIR_SECRET_DING", "secret_env": "WEIR_SECRET_SIGN"}]}
        configure(cluster, {"ding": ding, **hooks})
        fire(cluster, "ding", *hooks)
        wait_until_it_says(cluster, "ding", re.escape("it answered 200: sign not match: *** (code 310000); next attempt in"))
        wait_until_it_says(cluster, "moved", "^sent to")
        wait_until_it_says(cluster, "found", "a redirect that is not followed")
        wait_until_it_says(cluster, "paused", "it answered 429 and asked for a pause of 200 s")
        fire(cluster, "paused", host="second")
        wait_for("the second group", 30, lambda: json.dumps(call(cluster, "/v1/alerts")).count("pause of 200 s") == 2)
        metrics = get(cluster, 1, "/metrics")
        assert not re.search(r'receiver="paused",outcome="failed"} [^0]', metrics), "it has not been given up"
        assert [len(server.at(path)) for path in ("/paused", "/here", "/lost")] == [1, 1, 0], server.requests


def http_config():
    """Logins come from the secrets' folder, and a proxy gets only what it may read."""
    server, proxy = Receiver(), Receiver()
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "password").write_text("open sesame\n")
        os.environ.update(WEIR_SECRETS_DIR=folder, WEIR_SECRET_SLACK=server.url + "/slack")
        basic = {"basic_auth": {"username": "weir", "password_file": "password"}}
        by_proxy = {"proxy_url": proxy.url}
        with Cluster(1) as cluster:
            receivers = {
                "basic": {"webhook_configs": [{"url": server.url + "/basic", "http_config": basic}]},
                "proxied": {"webhook_configs": [{"url": server.url + "/proxied", "http_config": by_proxy}]},
                "secret": {"slack_configs": [{"api_url_env": "WEIR_SECRET_SLACK", "http_config": by_proxy}]},
            }
            configure(cluster, receivers)
            fire(cluster, *receivers)
            wait_until_it_says(cluster, "secret", "its proxy could read its secret")
            wait_for("the others", 30, lambda: server.requests and proxy.requests)
            assert [r.path for r in proxy.requests] == [server.url + "/proxied"], proxy.requests
            login = server.at("/basic")[0].headers["Authorization"]
            assert login == "Basic " + base64.b64encode(b"weir:open sesame").decode(), login
            try:
                configure(cluster, {"wrong": {"webhook_configs": [{"url": "127.0.0.1:1/"}]}})
                raise AssertionError("a URL without a scheme was taken")
            except urllib.error.HTTPError as e:
                assert e.code == 400 and "`url` has to have the form" in e.read().decode()


def server_tls(folder):
    """The files of a certificate for localhost and of its key, and a context with them."""
    certificate, key = Path(folder, "cert.pem"), Path(folder, "key.pem")
    run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", certificate])
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=certificate)
    tls.load_cert_chain(certificate, key)
    return certificate, key, tls


def certificates():
    """`tls_config` decides whom webhooks and mails trust, and a token reaches only a server that is trusted."""
    with tempfile.TemporaryDirectory() as folder:
        certificate, key, tls = server_tls(folder)
        tls.verify_mode = ssl.CERT_REQUIRED
        server, mailbox = Receiver(tls=tls), Mailbox(tls_context=tls, require_starttls=True)
        os.environ.update(WEIR_SECRETS_DIR=folder, WEIR_SECRET_TOKEN="token")
        own = {"cert_file": certificate.name, "key_file": key.name}
        trust = {**own, "ca_file": certificate.name, "server_name": "localhost"}

        def hook(path, config):
            login = {"authorization": {"credentials_env": "WEIR_SECRET_TOKEN"}, "tls_config": config}
            return {"webhook_configs": [{"url": server.url + path, "http_config": login}]}

        def mail(config):
            return {"email_configs": [{"to": "a@example.org", "from": "b@example.org", "smarthost": mailbox.address, "tls_config": config}]}

        receivers = {"hook": hook("/trusted", trust), "mail": mail(trust), "other_hook": hook("/other", own), "other_mail": mail(own)}
        with Cluster(1) as cluster:
            configure(cluster, receivers)
            fire(cluster, *receivers)
            for name in ("hook", "mail"):
                wait_until_it_says(cluster, name, "^sent to")
                wait_until_it_says(cluster, "other_" + name, "^not delivered.*certificate")
    assert [(r.path, r.headers["Authorization"]) for r in server.requests] == [("/trusted", "Bearer token")], server.requests
    assert len(mailbox.mails) == 1, mailbox.mails


def mail_logins():
    """A password is used although the server also offers Kerberos, and a login that is put off is tried again soon."""

    class WithKerberos(Mailbox):
        async def auth_GSSAPI(self, *_):
            return AuthResult(success=False, handled=False)

    class WithCram(WithKerberos):
        async def auth_CRAM__MD5(self, server, _):
            return AuthResult(success=(await server.challenge_auth("<1@localhost>")).startswith(b"a@example.org "))

    verdicts = [AuthResult(success=False, handled=False, message="454 4.7.0 Try again later"), AuthResult(success=True)]
    with tempfile.TemporaryDirectory() as folder:
        options = {"tls_context": server_tls(folder)[2], "auth_required": True}
        servers = {
            "busy": WithKerberos(authenticator=lambda *_: verdicts.pop(0), **options),
            "cram": WithCram(auth_exclude_mechanism=["PLAIN", "LOGIN"], **options),
            "kerberos": WithKerberos(auth_exclude_mechanism=["PLAIN", "LOGIN"], **options),
        }
        os.environ.update(WEIR_SECRETS_DIR=folder, WEIR_SECRET_MAIL="hunter2")
        mail = dict.fromkeys(("to", "from", "auth_username"), "a@example.org")
        mail.update(auth_password_env="WEIR_SECRET_MAIL", tls_config={"ca_file": "cert.pem", "server_name": "localhost"})
        with Cluster(1) as cluster:
            configure(cluster, {name: {"email_configs": [{**mail, "smarthost": s.address}]} for name, s in servers.items()})
            fire(cluster, *servers)
            for name in servers:
                wait_until_it_says(cluster, name, "no login with a password" if name == "kerberos" else "^sent to")
    assert not verdicts


def prometheus_files():
    """Rules follow `global` of a prometheus.yml, and a file that is too large for HTTP is told the limit."""
    server = Receiver()
    with tempfile.TemporaryDirectory() as folder:
        config, files = Path(folder, "prometheus.yml"), [Path(folder, "a.yml"), Path(folder, "b.yml")]
        config.write_text("global: {evaluation_interval: 1s, external_labels: {to: hook}}")
        files[0].write_text("groups: [{name: a, rules: [{alert: A, expr: vector(1)}]}]")
        files[1].write_text("groups: [{name: b, interval: 7s, rules: [{alert: B, expr: b}]}]")
        with Cluster(1, settings={"weir.scrape.config.file": config}) as cluster:
            configure(cluster, {"hook": {"webhook_configs": [{"url": server.url}]}})
            run([WEIR, "alert", "apply", *files, "-b", cluster.bootstrap])
            wait_until_it_says(cluster, "hook", "^sent to")
            assert re.fullmatch(r"http://[^/]+/query\?expr=vector%281%29", call(cluster, "/api/v2/alerts")[0]["generatorURL"])
            config.write_text("global: {evaluation_interval: 3s}")
            wait_for("the new interval", 20, lambda: [g["interval"] for g in call(cluster, "/api/v1/rules")["data"]["groups"]] == [3, 7])
            try:
                refusal = call(cluster, "/v1/alerts/rules?file=large", "x" * 20_000_000)
            except urllib.error.HTTPError as e:
                refusal = e.code, json.load(e)["error"]["message"]
            assert refusal == (413, "the request body is larger than 262144 bytes; split it"), refusal


def slow_receiver():
    """While all programs of one receiver hang, that of another one runs."""
    with tempfile.TemporaryDirectory() as folder:
        program = Path(folder, "program")
        program.write_text(f"#!/bin/sh\ngrep -q slow && touch {folder}/slow.$$ && sleep 60\nulimit -v > {folder}/quick\n")
        program.chmod(0o755)
        with Cluster(1, settings={"weir.alert.command": program}) as cluster:
            configure(cluster, {name: {"command_configs": [{}]} for name in ("slow", "quick")})
            for host in range(8):
                fire(cluster, "slow", host=str(host))
            wait_for("four programs", 20, lambda: len(list(Path(folder).glob("slow.*"))) == 4)
            fire(cluster, "quick")
            wait_for("the other receiver", 20, lambda: Path(folder, "quick").exists() and Path(folder, "quick").read_text())
            assert len(list(Path(folder).glob("slow.*"))) == 4
            assert Path(folder, "quick").read_text() == run(["sh", "-c", "ulimit -v"]).stdout


def topic_from_variable():
    """A topic's name may come from the nodes' environment, but cannot be that of an internal topic."""
    os.environ.update(WEIR_SECRET_TOPIC="pages", WEIR_SECRET_INTERNAL="__weir_alerts")
    with Cluster(1) as cluster:
        configure(cluster, {name: {"topic_configs": [{"topic_env": f"WEIR_SECRET_{name.upper()}"}]} for name in ("topic", "internal")})
        fire(cluster, "topic", "internal")
        wait_until_it_says(cluster, "topic", "^sent to")
        wait_until_it_says(cluster, "internal", "such topics are internal")
        assert json.loads(run([WEIR, "consume", "pages", "-e", "-b", cluster.bootstrap]).stdout)["receiver"] == "topic"


FILES = {
    "alertmanager.yml": """
global: {smtp_smarthost: 'SMARTHOST', smtp_from: 'Überwachung <weir@example.org>', smtp_require_tls: False, pagerduty_url: 'URL/v2/enqueue'}
templates: ['templates/*.tmpl']
"route": {receiver: team, group_wait: 0s}
receivers:
- name: team
  email_configs:
  - to: '"Doe, Jo" <{{ .CommonLabels.to }}@example.org>'
    headers: {Subject: '{{ template "shop.subject" . }}', Reply-To: ops@example.org}
    html: '<b>{{ .CommonLabels.host }}</b>'
  pagerduty_configs:
  - service_key_env: WEIR_SECRET_PAGER
""",
    "templates/shop.tmpl": """
{{ define "shop.subject" }}{{ .Alerts.Firing | len }} on {{ .CommonLabels.host }}{{ end }}
{{ define "pagerduty.default.description" }}{{ template "shop.subject" . }}!{{ end }}
""",
}


def alertmanager_files():
    """A configuration with template files: the nodes have them when the files are gone, and after a restart."""
    mailbox, pager = Mailbox(), Receiver()
    os.environ.update(WEIR_SECRET_PAGER="key")
    with Cluster(1) as cluster:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "templates").mkdir()
            for name, text in FILES.items():
                Path(folder, name).write_text(text.replace("SMARTHOST", mailbox.address).replace("URL", pager.url))
            run([WEIR, "alert", "apply", Path(folder, "alertmanager.yml"), "-b", cluster.bootstrap])
        cluster.kill(1)
        cluster.start(1)
        run([WEIR, "alert", "raise", 'alertname=Down, to=jo, host="<a>\\nBcc: x@example.org"', "-b", cluster.bootstrap])
        wait_for("the mail and the page", 60, lambda: mailbox.mails and pager.requests)
    recipients, mail = mailbox.mails[0]
    assert recipients == ["jo@example.org"] and mail["Subject"] == r"1 on <a>\x0aBcc: x@example.org" and not mail["Bcc"], mail
    assert [mail[name].addresses[0].display_name for name in ("From", "To")] == ["Überwachung", "Doe, Jo"], mail
    assert mail.get_body(["html"]).get_content().startswith("<b>&lt;a&gt;") and mail.get_body(["plain"]), mail
    page = pager.at("/generic/2010-04-15/create_event.json")[0].body
    assert (page["service_key"], page["description"]) == ("key", r"1 on <a>\x0aBcc: x@example.org!"), page


def amtool():
    """Debian's amtool adds and lists alerts, and adds, lists, updates and expires silences."""
    with Cluster(1) as cluster:

        def tool(*words, check=True):
            return run(["amtool", f"--alertmanager.url={cluster.http(1)}", *words], check=check).stdout

        def listed(*words):
            return json.loads(tool("--output=json", *words))

        configure(cluster, {"ops": {}})
        for host in "ab":
            tool("alert", "add", "alertname=Down", "to=ops", f"host={host}", "--annotation=summary=gone")
        assert tool("alert").count("gone") == 2
        assert [a["labels"]["host"] for a in listed("alert", "query", "host=~b|c", "--receiver=ops")] == ["b"]
        silence = tool("silence", "add", "host=a", "to!~x.*", "--comment=moving", "--author=test").strip()
        assert [a["labels"]["host"] for a in listed("alert")] == ["b"]
        assert [a["status"]["silencedBy"] for a in listed("alert", "--silenced")] == [[silence]]
        assert 'to!~"x.*"' in tool("silence", "query", "host=a")
        tool("silence", "update", silence, "--end=2100-01-01T00:00:00Z", "--comment=moved")
        assert [(s["id"], s["comment"], s["endsAt"][:4]) for s in listed("silence")] == [(silence, "moved", "2100")]
        assert silence in run([WEIR, "alert", "silence", "ls", "-b", cluster.bootstrap]).stdout
        tool("silence", "expire", silence)
        assert not listed("silence") and len(listed("silence", "query", "--expired")) == 1 and len(listed("alert")) == 2
        assert "would match every alert" in tool("silence", "add", "host=~.*", "--comment=all", "--author=test", check=False)
        assert "receiver: ops" in tool("config", "routes")


if __name__ == "__main__":
    main([refusals, http_config, certificates, mail_logins, prometheus_files, slow_receiver, topic_from_variable, alertmanager_files, amtool])
