"""What real nodes allow the clients of a proxy. tests/web/proxy_test.mjs has the real proxy and the browser."""
import json
import urllib.error
import urllib.request

import harness

PROXIED = {"X-Forwarded-For": "192.0.2.1", "X-Forwarded-Host": "ops.example"}


def call(method, url, body=None, headers=None):
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {"Content-Type": "application/json", **(headers or {})}, method=method)
    try:
        reply = urllib.request.urlopen(request, timeout=60)
    except urllib.error.HTTPError as error:
        reply = error
    with reply:
        return reply


def a_local_proxy_does_not_make_its_clients_local():
    with harness.Cluster(1) as cluster:
        for method, path, body in (("POST", "/v1/topics", {"name": "proxied"}), ("PUT", "/config", {"compatibility": "FULL"})):
            assert call(method, cluster.http(1) + path, body, PROXIED).status == 403, path
            assert call(method, cluster.http(1) + path, body, {"X-Forwarded-For": "127.0.0.1"}).status < 300, path


def writes_under_a_prefix_need_a_trusted_network():
    """Kafka's port is on loopback, so the setting has no effect on an HTTP port that is open to more."""
    for trusts, host, allowed in (("false", "127.0.0.1", False), ("true", "127.0.0.1", True), ("true", "0.0.0.0", False)):
        cluster = harness.Cluster(1, settings={"weir.http.trust.network": trusts, "weir.http.advertised.url": "https://ops.example/weir"})
        url = cluster.http(1)
        cluster.settings["weir.http.listeners"] = url.replace("127.0.0.1", host)
        with cluster:
            assert call("POST", url + "/v1/topics", {"name": "local"}).status < 300
            assert call("GET", url + "/v1/topics", headers=PROXIED).status == 200
            for method, path, body in (("POST", "/v1/topics", {"name": "proxied"}), ("PUT", "/config", {"compatibility": "FULL"})):
                status = call(method, url + "/weir" + path, body, PROXIED).status
                assert status < 300 if allowed else status == 403, (trusts, host, path, status)


def a_session_begins_and_ends_on_all_nodes():
    token = "7Qm2xVb9Lr4Tz8Kc"
    with harness.Cluster(3, settings={"weir.http.login": "required", "weir.http.token": token}) as cluster:
        cookie = call("POST", cluster.http(1) + "/v1/login", {"token": token}, PROXIED).headers["Set-Cookie"].split(";")[0]

        def statuses(sent):
            return {call("GET", cluster.http(node) + "/v1/topics", headers={**PROXIED, "Cookie": sent}).status for node in (1, 2, 3)}

        harness.wait_for("the session on all nodes", 30, lambda: statuses(cookie) == {200})
        for wrong in (cookie + "0", cookie.replace("=1.", "=2."), cookie.replace("=1.", "=9.")):
            assert statuses(wrong) == {401}, wrong
        assert call("DELETE", cluster.http(2) + "/v1/login", headers={**PROXIED, "Cookie": cookie}).status == 200
        assert statuses(cookie) == {401}


if __name__ == "__main__":
    harness.main([a_local_proxy_does_not_make_its_clients_local, writes_under_a_prefix_need_a_trusted_network, a_session_begins_and_ends_on_all_nodes])
