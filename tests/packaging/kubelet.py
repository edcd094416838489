"""Stands in for the kubelet, the DNS server and the provisioner of volumes of one namespace, and knows nothing of Weir.

Each `step()` runs the scheduled pods in podman as the API server describes them, renews their files, and reports their probes."""
import base64
import os
import shutil
import ssl
import tempfile
import time
from pathlib import Path

import control_plane
from harness import run

UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # probes do not check certificates
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE
HOSTS = Path("/run/hosts")
PUBLIC_NAME = "external-dns.alpha.kubernetes.io/hostname"


def take_over_names():
    """From here on, the test and the containers resolve names only by HOSTS."""
    HOSTS.write_text("127.0.0.1 localhost\n")
    Path("/run/resolv.conf").write_text("nameserver 127.0.0.1\n")
    for name in ("hosts", "resolv.conf"):
        run(["mount", "--bind", f"/run/{name}", f"/etc/{name}"])


def project(folder, files, mode):
    """Replaces all files at once, by the same links as a kubelet."""
    if files == {file.name: file.read_text() for file in folder.glob("..data/*")}:
        return
    old, new = (folder / "..data").resolve(), Path(tempfile.mkdtemp(prefix="..", dir=folder))
    new.chmod(0o2755)
    for name, text in files.items():
        (new / name).write_text(text)
        (new / name).chmod(mode)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(new.name)
    (folder / "..next").replace(folder / "..data")
    if old.name != "..data":
        shutil.rmtree(old)


class Kubelet:
    def __init__(self, api, engine, namespace):
        self.api, self.engine, self.namespace = api, engine, namespace
        self.path = f"/api/v1/namespaces/{namespace}"
        self.addresses = {}  # Only running pods have one.
        self.ready = set()
        self.held = set()  # pods that are not started, as if their machine were down
        self.stops = []  # each stopped pod, with the others that were ready then
        self.network = engine("network", "inspect", "test", "--format={{(index .Subnets 0).Gateway}}").strip().rpartition(".")[0]
        self.last_host = 99

    def step(self):
        for claim in self.api("GET", f"{self.path}/persistentvolumeclaims")["items"]:
            if claim["status"]["phase"] == "Pending":
                self.api.send("POST", "/api/v1/persistentvolumes", {"metadata": {"name": claim["metadata"]["uid"]}, "spec": {
                    "claimRef": {"namespace": self.namespace, "name": claim["metadata"]["name"]},
                    "capacity": claim["spec"]["resources"]["requests"], "accessModes": claim["spec"]["accessModes"], "hostPath": {"path": "/unused"}}})
        for pod in self.api("GET", f"{self.path}/pods")["items"]:
            name = pod["metadata"]["name"]
            if "deletionTimestamp" in pod["metadata"]:
                self.stop(name, pod)
            elif "nodeName" in pod["spec"] and name not in self.held:
                volumes = {volume["name"]: self.volume(pod, volume) for volume in pod["spec"]["volumes"]}
                if name not in self.addresses:
                    self.start(name, pod, volumes)
                self.report(name, pod)
        self.publish_names()

    def files(self, pod, source):
        if "configMap" in source:
            return self.api("GET", f"{self.path}/configmaps/{source['configMap']['name']}").get("data", {})
        if secret := source.get("secret"):
            data = self.api("GET", f"{self.path}/secrets/{secret['secretName']}")["data"]
            keys = {item["path"]: item["key"] for item in secret.get("items", [])} or {key: key for key in data}
            return {path: base64.b64decode(data[key]).decode() for path, key in keys.items()}
        if token := source.get("serviceAccountToken"):
            return {token["path"]: self.api("POST", f"{self.path}/serviceaccounts/{pod['spec']['serviceAccountName']}/token", {"spec": {}})["status"]["token"]}
        return {name: text for part in source["projected"]["sources"] for name, text in self.files(pod, part).items()}

    def volume(self, pod, volume):
        [source] = (value for key, value in volume.items() if key != "name")
        folder = self.engine.folder / self.namespace / source.get("claimName", f"{pod['metadata']['uid']}/{volume['name']}")
        if not folder.exists():
            folder.mkdir(parents=True)
            os.chown(folder, 0, pod["spec"]["securityContext"]["fsGroup"])
            folder.chmod(0o2775)
            if "claimName" in source:
                (folder / "lost+found").mkdir(0o700)
        if "defaultMode" in source:
            project(folder, self.files(pod, volume), source["defaultMode"])
        return folder

    def value(self, pod, variable):
        if "valueFrom" not in variable:
            return variable.get("value", "")
        if secret := variable["valueFrom"].get("secretKeyRef"):
            return self.files(pod, {"secret": {"secretName": secret["name"]}})[secret["key"]]
        part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".", 1)
        return pod[part]["labels"].get(field.split("'")[1], "") if field.startswith("labels[") else pod[part][field]

    def run_container(self, pod, container, volumes, *options):
        user, rights = pod["spec"]["securityContext"], container["securityContext"]
        self.engine("run", *options, "--pull=never", "--network=test", f"--ip={pod['status']['podIP']}", f"--hostname={pod['spec']['hostname']}",
                    "--no-hosts", "--dns=none", f"--volume={HOSTS}:/etc/hosts:ro", "--image-volume=ignore", "--http-proxy=false",
                    f"--user={user['runAsUser']}:{user['runAsGroup']}", f"--group-add={user['fsGroup']}", "--security-opt=no-new-privileges",
                    f"--read-only={rights['readOnlyRootFilesystem']}", "--read-only-tmpfs=false", f"--cap-drop={','.join(rights['capabilities']['drop'])}",
                    f"--env=KUBERNETES_SERVICE_HOST={control_plane.ADDRESS}", f"--env=KUBERNETES_SERVICE_PORT={control_plane.PORT}",
                    *(f"--env={variable['name']}={self.value(pod, variable)}" for variable in container["env"]),
                    *(f"--volume={volumes[m['name']] / m.get('subPath', '')}:{m['mountPath']}:{'ro' if m.get('readOnly') else 'rw'}"
                      for m in container["volumeMounts"]),
                    container["image"], *container["command"], *container.get("args", []))

    def start(self, name, pod, volumes):
        self.last_host += 1  # a new pod has a new address
        pod["status"]["podIP"] = f"{self.network}.{self.last_host}"
        for container in pod["spec"].get("initContainers", []):
            self.run_container(pod, container, volumes, "--rm")
        [container] = pod["spec"]["containers"]
        self.run_container(pod, container, volumes, "--detach", "--replace", f"--name={name}")
        self.addresses[name] = pod["status"]["podIP"]

    def stop(self, name, pod):
        if self.addresses.pop(name, None):
            self.ready.discard(name)
            self.stops.append((name, set(self.ready)))
            self.engine("stop", f"--time={pod['spec']['terminationGracePeriodSeconds']}", name, timeout=300)
            assert self.engine.inspect(name, ".State.ExitCode") == "0", self.engine("logs", name)
        self.api("DELETE", f"{self.path}/pods/{name}", {"gracePeriodSeconds": 0})

    def probe(self, name, container, kind):
        get = container[kind]["httpGet"]
        [port] = (port["containerPort"] for port in container["ports"] if port["name"] == get["port"])
        url = f"{get['scheme'].lower()}://{self.addresses[name]}:{port}{get['path']}"
        status, _ = control_plane.request(url, UNVERIFIED, timeout=container[kind]["timeoutSeconds"])
        assert status or self.engine.inspect(name, ".State.Running") == "true", self.engine("logs", name)
        return 200 <= status < 400

    def report(self, name, pod):
        ready = all(self.probe(name, pod["spec"]["containers"][0], kind) for kind in ("startupProbe", "livenessProbe", "readinessProbe"))
        if ready != (name in self.ready) or pod["status"]["phase"] != "Running":
            (self.ready.add if ready else self.ready.discard)(name)
            condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
            self.api("PATCH", f"{self.path}/pods/{name}/status", {"status": {"phase": "Running", "podIP": self.addresses[name], "conditions": [condition]}})

    def publish_names(self):
        """There is no proxy, so the names of a service lead straight to its ready endpoints."""
        services = {service["metadata"]["name"]: service["metadata"] for service in self.api("GET", f"{self.path}/services")["items"]}
        text = "127.0.0.1 localhost\n"
        for endpoints in self.api("GET", f"/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices")["items"]:
            service = endpoints["metadata"]["labels"]["kubernetes.io/service-name"]
            public = services.get(service, {}).get("annotations", {}).get(PUBLIC_NAME, "")
            for endpoint in endpoints["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    host = f"{endpoint['hostname']}." if "hostname" in endpoint else ""
                    text += f"{endpoint['addresses'][0]} {host}{service}.{self.namespace}.svc.cluster.local {public}\n"
        with HOSTS.open("r+") as file:  # in place, because it is mounted
            file.write(text.ljust(4000, "\n"))
