#!/usr/bin/python3
"""The Helm chart, under Kubernetes' own API server, scheduler and controllers. kubelet.py runs the pods in podman."""
import base64
import contextlib
import json
import ssl
import threading
from pathlib import Path

import podman
import yaml
from confluent_kafka import Producer
from control_plane import ControlPlane, request
from harness import ROOT, WEIR, main, run, say, wait_for
from kubelet import PUBLIC_NAME, Kubelet, take_over_names
from secured import Authority

CHART = f"{ROOT}/packaging/helm/weir"
PODS = ["weir-0", "weir-1", "weir-2"]


class Release(Kubelet):
    """The release `weir`, in a new namespace that admits only restricted pods."""

    def __init__(self, namespace):
        super().__init__(api, engine, namespace)
        api("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.service = f"weir.{namespace}.svc.cluster.local"
        self.values = {}
        self.rolling = False

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for name in self.addresses if failure else ():
            say(name, engine("logs", "--tail=25", name))
        engine("rm", "--all", "--force", "--time=0")

    def stop(self, name, pod):
        if self.rolling and name in self.addresses:
            [topic] = json.loads(weir("topic", "describe", "load", "--json"))
            assert all(len(partition["isr"]) == 3 for partition in topic["partitions"]), (name, topic)
        super().stop(name, pod)

    def apply(self, refusal=None, **values):
        api.helm("upgrade", "--install", "-n", self.namespace, "weir", CHART, values=self.values | values, refusal=refusal)
        if not refusal:
            self.values |= values

    def secret(self, name, texts, method="POST"):
        api(method, f"{self.path}/secrets/{name if method == 'PUT' else ''}", {"metadata": {"name": name}, "stringData": texts})

    def get(self, group, kind):
        return api("GET", f"/apis/{group}/v1/namespaces/{self.namespace}/{kind}/weir")

    def until(self, what, condition):
        wait_for(what, 240, lambda: self.step() or condition(), every=0.3)

    def roll_out(self):
        def done():
            live = self.get("apps", "statefulsets")
            counts = {live["status"].get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")} | {len(self.ready)}
            return live["status"].get("observedGeneration") == live["metadata"]["generation"] and counts == {live["spec"]["replicas"]}
        self.until("the rollout", done)

    def evict(self, name):
        return api.send("POST", f"{self.path}/pods/{name}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})[0]


def weir(*arguments, **options):
    """As `kubectl exec` runs it."""
    return engine("exec", "--interactive", "weir-0", "weir", *arguments, **{"input": "", **options})


def racks():
    return sorted(broker["rack"] for broker in json.loads(weir("info", "--json"))["brokers"])


def records():
    return sorted(int(line) for line in weir("consume", "load", "-e").splitlines() if line.isdigit())


@contextlib.contextmanager
def load(release, settings):
    """Writes numbers during the block. All must be acknowledged, and be in the topic once."""
    weir("topic", "create", "load", "-p", 6)
    producer = Producer({**settings, "enable.idempotence": True, "log_level": 0})
    outcomes, ended = [], threading.Event()

    def write():
        sent = 0
        while not ended.wait(0.02):
            for number in range(sent, sent := sent + 24):
                producer.produce("load", str(number), partition=number % 6, on_delivery=lambda error, _: outcomes.append(error))
            producer.poll(0)

    thread = threading.Thread(target=write)
    thread.start()
    try:
        release.until("the first records", lambda: outcomes)
        yield
        assert thread.is_alive()
    finally:
        ended.set()
        thread.join()
    release.until("the last records", lambda: producer.flush(1) == 0)
    assert set(outcomes) == {None}, set(outcomes)
    assert records() == list(range(len(outcomes)))
    say(len(outcomes), "records, each once")


def restart(release, **values):
    """Without a pause between the pods, so that only the probes hold Kubernetes back."""
    release.stops.clear()
    release.apply(minReadySeconds=0, **values)
    release.rolling = True
    release.roll_out()
    release.rolling = False
    assert release.stops == [(name, set(PODS) - {name}) for name in reversed(PODS)], release.stops


def test_values():
    """The chart passes the linter, renders the same each time, and refuses bad values by name."""
    api.helm("lint", "--strict", CHART)
    chart = yaml.safe_load(Path(CHART, "Chart.yaml").read_text())
    assert engine.image == f"weir:{chart['version']}" == f"weir:{chart['appVersion']}"
    values = {"settings": {"log.retention.bytes": 10737418240, "auto.create.topics.enable": False, "weir.series.topics": ["a", "b"]}}
    text = api.helm("template", CHART, values=values)
    assert text == api.helm("template", CHART, values=values)
    assert {"log.retention.bytes=10737418240", "auto.create.topics.enable=false", "weir.series.topics=a,b"} <= set(text.split()), text
    for refusal, values in {
        "replicaCount": {"replicaCount": 3},
        "size": {"storage": {"size": "20GB"}},
        "at least 5": {"controllers": 5},
        "each of the 3 pods": {"external": {"addresses": ["a.test:9094"]}},
        "its own port": {"external": {"type": "NodePort", "addresses": ["a:30094", "b:30094", "c:30095"]}},
        "move that to image.tag": {"image": {"repository": "a.test:5000/weir:1"}},
        "needs http.url": {"ingress": {"enabled": True}},
        "the chart sets log.dirs": {"settings": {"log.dirs": "/tmp"}},
        "escape their dots": {"settings": {"num": {"partitions": 6}}},
        "in quotes": {"settings": {"log.retention.ms": 2**63 - 1}},
        "readable in a ConfigMap": {"settings": {"weir.http.token": "secret"}},
    }.items():
        api.helm("template", CHART, values=values, refusal=refusal)
    api.helm("install", "1.long" + "g" * 47, CHART, values={
        "replicas": 1, "external": {"type": "NodePort", "addresses": ["[fd00::1]:30094"]}, "spread": {"zones": "required", "machines": "required"},
        "tolerations": [{"operator": "Exists"}], "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "extraArgs": ["--safe-mode"],
        "extraEnv": [{"name": "A", "value": "b"}], "extraVolumes": [{"name": "a", "emptyDir": {}}], "extraVolumeMounts": [{"name": "a", "mountPath": "/a"}]})
    wait_for("a pod with a long name", 120, lambda: api("GET", "/api/v1/namespaces/default/pods")["items"], every=0.5)


def test_defaults():
    """The default cluster keeps its records through an upgrade, an eviction, scaling and a new installation."""
    with Release("plain") as release:
        release.apply()
        release.roll_out()
        assert racks() == ["zone-a", "zone-b", "zone-c"]
        with load(release, {"bootstrap.servers": release.service}):
            restart(release, settings={"weir.http.trust.network": True})
            release.held = {"weir-1"}
            release.until("an eviction", lambda: release.evict("weir-1") == 201)
            release.until("two ready pods", lambda: release.get("apps", "statefulsets")["status"].get("readyReplicas") == 2)
            assert release.evict("weir-0") == 429
            release.apply("would stop a second one", settings={})
            release.held = set()
            release.roll_out()
        written = records()
        assert (reply := request(f"http://{release.service}:8080/-/reload", method="POST"))[0] == 200, reply

        release.apply("cannot become", clusterId="A" * 22)
        release.apply("cannot become", replicas=1)
        release.apply("delete all pods at once", tls={"secretName": "tls"})
        release.stops.clear()
        release.apply(replicas=4)
        release.roll_out()
        weir("balance", "--yes")
        release.apply("weir node drain 3", replicas=3)
        weir("node", "drain", 3, "--yes")
        release.apply(replicas=3, drained=[3])
        release.roll_out()
        weir("node", "remove", 3)
        release.apply("take it out of the value `drained`", replicas=4, drained=[3])
        assert release.stops == [("weir-3", set(PODS))], release.stops

        release.secret("auth", {"admin-password": "not-used-later", "node-password": "between-the-nodes"})
        release.apply(auth={"secretName": "auth"}, updateStrategy="OnDelete")
        api("DELETE", f"{release.path}/pods")
        release.roll_out()
        weir("user", "add", "admin", "--generate")
        release.apply(updateStrategy="RollingUpdate")

        api.helm("uninstall", "-n", release.namespace, "weir")
        release.until("no pods", lambda: not release.addresses)
        release.apply("cannot become", controllers=1)
        release.apply()
        release.roll_out()
        assert records() == written
        weir("health", "--wait", "100s")


def test_secured():
    """TLS that is renewed, logins, a token, clients from outside, the ingress' path, and racks from a label."""
    with Release("secured") as release:
        authority = Authority(engine.folder)
        context = ssl.create_default_context(cafile=authority.pem)

        def issue(method):
            new = authority.issue("weir", hosts=f"DNS:{release.service},DNS:*.weir-nodes.secured.svc.cluster.local,DNS:*.outside.test")
            files = {name: Path(path).read_text() for name, path in {"tls.crt": new.crt, "tls.key": new.key, "ca.crt": authority.pem}.items()}
            release.secret("tls", files, method)
            return files["tls.crt"]

        password = "an=admin's$[pass]"
        issue("POST")
        release.secret("auth", {"admin-password": password + "\n", "node-password": "the;node's${pass}\r\n", "token": "the-token-of-the-test\n"})
        release.secret("jobs", {"database": "secret"})
        release.apply(tls={"secretName": "tls"}, auth={"secretName": "auth"}, secretFiles={"secretName": "jobs"}, rack={"nodeLabel": "example.com/room"},
                      http={"tokenSecretName": "auth", "url": "https://ops.test/tools/weir/"}, ingress={"enabled": True, "tlsSecretName": "tls"},
                      external={"addresses": [f"{name}.outside.test:9094" for name in PODS], "annotations": {PUBLIC_NAME: "{host}"}},
                      files={"rules.yml": "groups:\n- name: a\n  rules:\n  - {alert: Down, expr: up == 0}\n"})
        release.roll_out()
        assert racks() == ["room-a", "room-b", "room-c"]
        weir("alert", "apply", "/etc/weir/files/rules.yml")
        assert engine("exec", "weir-0", "bash", "-c", "cat $WEIR_SECRETS_DIR/database") == "secret"
        assert "there is no token" in weir("zone", "a", check=False)

        client = {"bootstrap.servers": "weir-0.outside.test:9094", "security.protocol": "SASL_SSL", "ssl.ca.location": authority.pem,
                  "ssl.endpoint.identification.algorithm": "https", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin", "sasl.password": password}
        assert sorted(broker.host for broker in Producer(client).list_topics(timeout=60).brokers.values()) == [f"{name}.outside.test" for name in PODS]
        with load(release, client):
            renewed = issue("PUT")
            release.until("the new certificate on all ports", lambda: all(
                ssl.get_server_certificate((address, port)) == renewed for address in release.addresses.values() for port in (8080, 9092, 9093, 9094, 9095)))
            assert not release.stops
            restart(release, settings={"num.partitions": 2})

        [rule] = release.get("networking.k8s.io", "ingresses")["spec"]["rules"]
        [route] = rule["http"]["paths"]
        url = f"https://{release.service}:{route['backend']['service']['port']['number']}{route['path']}"
        admin = "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()
        for login, status in (({}, 401), ({"Authorization": "Bearer the-token-of-the-test"}, 200), ({"Authorization": admin}, 200)):
            assert (reply := request(f"{url}/v1/alerts", context, headers={"Host": rule["host"], **login}))[0] == status, reply
        assert '"/tools/weir/' in (page := request(f"{url}/", context, headers={"Host": rule["host"]})[1]), page
        weir("health", "--wait", "100s")


def test_one_node():
    """A pod does not start without its rack. Once the machine has the label, a single node serves, under any user id."""
    assert "only in a pod" in run([WEIR, "zone", "a"], env={}, check=False).stdout
    with Release("single") as release:
        release.apply(replicas=1, rack={"nodeLabel": "shelf"}, nodeSelector={"kubernetes.io/hostname": "a"},
                      podSecurityContext={"runAsUser": 54321, "runAsGroup": 0, "fsGroup": 54321})
        failure = ""
        try:
            release.roll_out()
        except RuntimeError as error:
            failure = str(error)
        assert "kubectl label node a shelf=ZONE" in failure, failure
        api("PATCH", "/api/v1/nodes/a", {"metadata": {"labels": {"shelf": "top"}}})
        release.roll_out()
        weir("produce", "load", input="7\n")
        assert (racks(), records()) == (["top"], [7])
        engine("exec", "weir-0", "touch", "/var/lib/kafka/sinks/file")
        assert (engine.folder / "single/data-weir-0/sinks/file").exists()


if __name__ == "__main__":
    podman.isolate()
    take_over_names()
    with podman.Engine() as engine, contextlib.ExitStack() as stack:
        api = ControlPlane(engine.folder, stack)
        main([test_values, test_defaults, test_secured, test_one_node])
