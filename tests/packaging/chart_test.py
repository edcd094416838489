#!/usr/bin/python3
"""The Helm chart, under Kubernetes' own API server, scheduler, controllers and kubelet, with the image in containerd."""
import base64
import contextlib
import json
import os
import signal
import ssl
import tempfile
import threading
from pathlib import Path

import podman
import yaml
from add_ons import PUBLIC_NAME, AddOns
from confluent_kafka import Producer
from control_plane import ZONE, ControlPlane, is_ready, request
from harness import ROOT, WEIR, main, run, say, wait_for
from kubelet import NEEDED, process_of, start_kubelet
from secured import Authority
from stopped_thread import stopped_thread

CHART = f"{ROOT}/packaging/helm/weir"
RELEASE_0_3_0 = "bc7db8b8"
PODS = ["weir-0", "weir-1", "weir-2"]


class Release:
    """The release `weir`, in a new namespace that admits only restricted pods and is kubectl's default."""

    def __init__(self, namespace):
        api("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        api.kubectl("config", "set-context", "--current", f"--namespace={namespace}")
        self.namespace, self.path = namespace, f"/api/v1/namespaces/{namespace}"
        self.service = f"weir.{namespace}.svc.cluster.local"
        self.values = {"image": {"tag": version, "pullPolicy": "Never"}, "nodeSelector": {"kubernetes.io/hostname": "real"},
                       "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}}}
        self.pods = {}
        self.ready = set()
        self.stops = []  # each stopped pod, with the others that were ready when that was first seen

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure:
            say(api.kubectl("get", "events")[-6000:])
            for name in self.pods:
                say(name, api.kubectl("logs", "--all-containers", "--tail=25", name, check=False))
        api.helm("uninstall", "--ignore-not-found", "-n", self.namespace, "weir")
        self.until("no pods", lambda: not self.pods)

    def step(self):
        add_ons.step(self.namespace)
        pods = {pod["metadata"]["name"]: pod for pod in api("GET", f"{self.path}/pods")["items"]}
        staying = {pod["metadata"]["uid"] for pod in pods.values() if "deletionTimestamp" not in pod["metadata"]}
        self.ready = {name for name, pod in pods.items() if is_ready(pod) and pod["metadata"]["uid"] in staying}
        self.stops += [(name, self.ready - {name}) for name, pod in self.pods.items()
                       if "deletionTimestamp" not in pod["metadata"] and pod["metadata"]["uid"] not in staying]
        self.pods = pods

    def apply(self, refusal=None, chart=CHART, **values):
        api.helm("upgrade", "--install", "-n", self.namespace, "weir", chart, values=self.values | values, refusal=refusal)
        if not refusal:
            self.values |= values

    def secret(self, name, texts, method="POST"):
        api(method, f"{self.path}/secrets/{name if method == 'PUT' else ''}", {"metadata": {"name": name}, "stringData": texts})

    def get(self, group, kind):
        return api("GET", f"/apis/{group}/v1/namespaces/{self.namespace}/{kind}/weir")

    def container(self, name, kind="containerStatuses"):
        return self.pods.get(name, {}).get("status", {}).get(kind, [{}])[0]

    def last_words(self, name, kind="containerStatuses"):
        """The end of the log of a container that has failed, as `kubectl describe` shows it."""
        return self.container(name, kind).get("lastState", {}).get("terminated", {}).get("message", "")

    def until(self, what, condition):
        wait_for(what, 300, lambda: self.step() or condition(), every=0.5)

    def roll_out(self):
        def done():
            live = self.get("apps", "statefulsets")
            counts = {live["status"].get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")} | {len(self.ready), len(self.pods)}
            return live["status"].get("observedGeneration") == live["metadata"]["generation"] and counts == {live["spec"]["replicas"]}
        self.until("the rollout", done)

    def evict(self, name):
        return api.send("POST", f"{self.path}/pods/{name}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})[0]


def in_pod(*command, **options):
    return api.kubectl("exec", "--stdin", "weir-0", "--container=weir", "--", *command, **{"input": "", **options})


def weir(*arguments, **options):
    return in_pod("weir", *arguments, **options)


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
    release.roll_out()
    assert release.stops == [(name, set(PODS) - {name}) for name in reversed(PODS)], release.stops


def test_values():
    """The chart passes the linter, renders the same each time, and refuses bad values by name."""
    api.helm("lint", "--strict", CHART)
    chart = yaml.safe_load(Path(CHART, "Chart.yaml").read_text())
    assert version == chart["version"] == chart["appVersion"]
    values = {"settings": {"log.retention.bytes": 10737418240, "auto.create.topics.enable": False, "weir.series.topics": ["a", "b"]}}
    text = api.helm("template", CHART, values=values)
    assert text == api.helm("template", CHART, values=values)
    for line in "log.retention.bytes=10737418240", "auto.create.topics.enable=false", "weir.series.topics=a,b":
        assert line + "\\n" in text, line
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
        "readable in the pod": {"settings": {"weir.http.token": "secret"}},
    }.items():
        api.helm("template", CHART, values=values, refusal=refusal)
    objects = list(yaml.safe_load_all(api.helm("template", "shop", CHART, values={"nameOverride": "log", "serviceAccount": {"create": True}})))
    assert {"shop-log", "shop-log-nodes", "shop-log-files"} == {item["metadata"]["name"] for item in objects if item}


def test_placement():
    """Pods with a long name and all extras spread over the zones. Their machines have no kubelet, so they never run."""
    for number, zone in enumerate("aabbcc"):
        api("POST", "/api/v1/nodes", {
            "metadata": {"name": f"idle-{number}", "labels": {"kubernetes.io/hostname": f"idle-{number}", ZONE: zone, "idle": "yes"}},
            "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "20"}}})
    api.helm("install", "1.long" + "g" * 47, CHART, values={
        "image": {"pullPolicy": "Never"}, "nodeSelector": {"idle": "yes"}, "spread": {"zones": "required", "machines": "required"},
        "external": {"type": "NodePort", "addresses": [f"[fd00::1]:3009{i}" for i in range(3)]}, "auth": {"allowAnonymous": True},
        "serviceAccount": {"create": True, "name": "own"},
        "tolerations": [{"operator": "Exists"}], "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "extraArgs": ["--safe-mode"],
        "extraEnv": [{"name": "A", "value": "b"}], "extraVolumes": [{"name": "a", "emptyDir": {}}], "extraVolumeMounts": [{"name": "a", "mountPath": "/a"}]})

    def placed():
        add_ons.provide_volumes("default")
        pods = api("GET", "/api/v1/namespaces/default/pods")["items"]
        return sum("nodeName" in pod["spec"] for pod in pods) == 3 and pods
    pods = wait_for("three placed pods", 120, placed, every=0.5)
    assert sorted(pod["metadata"]["labels"][ZONE] for pod in pods) == ["a", "b", "c"]
    assert {pod["spec"]["serviceAccountName"] for pod in pods} == {"own"}


def survive_a_typo(release):
    """The upgrade also drops a file that the old pods need. Then one of them restarts, and two nodes must still take writes."""
    good = {key: release.values[key] for key in ("settings", "files")}
    release.apply(settings={"num.partitons": 6}, files={})
    release.until("a refused setting", lambda: "num.partitons" in release.last_words("weir-2"))
    release.apply(podLabels={"second": "attempt"})
    release.until("the renewed files", lambda: release.pods.get("weir-2", {}).get("metadata", {}).get("labels", {}).get("second"))
    assert "scrapes.yml" in api("GET", f"{release.path}/configmaps/weir-files")["data"]
    for volume in release.pods["weir-0"]["spec"]["volumes"]:
        if "configMap" in volume:
            api("GET", f"{release.path}/configmaps/{volume['configMap']['name']}")
    old = release.pods["weir-0"]["metadata"]["uid"]
    os.kill(process_of(release.pods["weir-0"]), signal.SIGKILL)
    release.until("the old pod's restart", lambda: release.container("weir-0").get("restartCount") and release.container("weir-0").get("started"))
    weir("produce", "load", input=f"{len(records())}\n")
    assert release.pods["weir-0"]["metadata"]["uid"] == old
    release.apply(podLabels={}, **good)
    release.roll_out()


def test_revisions():
    """Old pods outlive an upgrade with a typo, both those of chart 0.3.0 and those of this one."""
    run(["git", "-C", ROOT, "archive", f"--output={api.folder}/chart.tar", f"{RELEASE_0_3_0}:packaging/helm"])
    run(["tar", "-xf", api.folder / "chart.tar", "-C", api.folder])
    with Release("revisions") as release:
        odd = "a$$b$(POD_NAME)"
        release.apply(chart=api.folder / "weir", minReadySeconds=0, files={"scrapes.yml": "scrape_configs: []\n"},
                      settings={"weir.scrape.config.file": "/etc/weir/files/scrapes.yml", "weir.sinks.dirs": f"/tmp/{odd}"})
        release.roll_out()
        weir("produce", "load", input="0\n")
        for _ in "from 0.3.0", "from this chart":
            survive_a_typo(release)
        assert records() == [0, 1, 2]
        assert f"weir.sinks.dirs=/tmp/{odd}\n" in in_pod("cat", "/etc/weir/pod/server.properties")
        assert api.send("GET", f"{release.path}/configmaps/weir")[0] == 404


def test_defaults():
    """The default cluster keeps its records through an upgrade, an eviction, scaling and a new installation."""
    with Release("plain") as release:
        release.apply()
        release.roll_out()
        assert racks() == ["zone-a"] * 3
        assert "container" not in "".join(line for line in api.kubectl("logs", "weir-0").splitlines() if " WARN " in line)
        with load(release, {"bootstrap.servers": release.service}):
            restart(release, settings={"weir.http.trust.network": True})
            api("PATCH", "/api/v1/nodes/real", {"spec": {"unschedulable": True}})
            release.until("an eviction", lambda: release.evict("weir-1") == 201)
            release.until("two ready pods", lambda: release.get("apps", "statefulsets")["status"].get("readyReplicas") == 2)
            assert release.evict("weir-0") == 429
            release.apply("would stop a second one", settings={})
            api("PATCH", "/api/v1/nodes/real", {"spec": {"unschedulable": False}})
            release.roll_out()
        written = records()
        assert (reply := request(f"http://{release.service}:8080/-/reload", method="POST"))[0] == 200, reply

        release.apply("cannot become", clusterId="A" * 22)
        release.apply("cannot become", replicas=1)
        release.apply("would start empty", nameOverride="log")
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
        release.until("no pods", lambda: not release.pods)
        release.apply("cannot become", controllers=1)
        release.apply()
        release.roll_out()
        assert records() == written
        weir("health", "--wait", "100s")


def test_secured():
    """TLS that is renewed, logins, a token, clients from outside, the ingress' path, and racks from a label."""
    with Release("secured") as release:
        authority = Authority(api.folder)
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
        assert racks() == ["room-a"] * 3
        weir("alert", "apply", "/etc/weir/files/rules.yml")
        assert in_pod("bash", "-c", "cat $WEIR_SECRETS_DIR/database") == "secret"
        assert "there is no token" in weir("zone", "a", check=False)

        client = {"bootstrap.servers": "weir-0.outside.test:9094", "security.protocol": "SASL_SSL", "ssl.ca.location": authority.pem,
                  "ssl.endpoint.identification.algorithm": "https", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin", "sasl.password": password}
        assert sorted(broker.host for broker in Producer(client).list_topics(timeout=60).brokers.values()) == [f"{name}.outside.test" for name in PODS]
        with load(release, client):
            renewed = issue("PUT")
            release.until("the new certificate on all ports", lambda: all(
                ssl.get_server_certificate((pod["status"]["podIP"], port)) == renewed for pod in release.pods.values() for port in (8080, *range(9092, 9096))))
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
    """A pod does not start without its rack. Then it serves under any user id, gives its files out, and is restarted when it is stuck."""
    assert "only in a pod" in run([WEIR, "zone", "a"], env={}, check=False).stdout
    with Release("single") as release:
        release.apply(replicas=1, rack={"nodeLabel": "shelf"}, podSecurityContext={"runAsUser": 54321, "runAsGroup": 0, "fsGroup": 54321})
        release.until("the advice", lambda: "kubectl label node real shelf=ZONE" in release.last_words("weir-0", "initContainerStatuses"))
        api("PATCH", "/api/v1/nodes/real", {"metadata": {"labels": {"shelf": "top"}}})
        release.roll_out()
        weir("produce", "load", input="7\n")
        assert (racks(), records()) == (["top"], [7])
        in_pod("bash", "-c", "echo rows >/var/lib/kafka/sinks/file")
        api.kubectl("cp", "weir-0:/var/lib/kafka/data/sinks", api.folder / "copied")
        assert (api.folder / "copied/file").read_text() == "rows\n"

        node = process_of(release.pods["weir-0"])
        with stopped_thread(node):
            release.until("the kubelet's kill", lambda: "zombie" in Path(f"/proc/{node}/status").read_text())
        release.until("the restart", lambda: release.container("weir-0").get("restartCount") == 1 and release.container("weir-0").get("ready"))
        assert "failed liveness probe" in api.kubectl("get", "events")
        assert records() == [7]


if __name__ == "__main__":
    podman.isolate(NEEDED)
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="weir-chart-")))
        api = ControlPlane(folder, stack)
        archive, version = podman.packaged_image(folder)
        add_ons = AddOns(api)
        start_kubelet(api, archive)
        main([test_values, test_placement, test_revisions, test_defaults, test_secured, test_one_node])
