"""A real control plane of Kubernetes with Helm and kubectl. Call podman.isolate() first."""
import json
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

import podman
from harness import CACHE, port_open, run, wait_for
from secured import Authority

PROGRAMS = Path(CACHE) / "kubernetes/bin"
ADDRESS, PORT = "10.201.0.1", 443  # those of the service `kubernetes`, so that pods reach it without a proxy
ZONE = "topology.kubernetes.io/zone"
CONTROLLERS = "statefulset,disruption,endpointslice,garbagecollector,persistentvolume-binder,root-ca-cert-publisher,serviceaccount"


def request(url, context=None, body=None, headers=None, method=None, timeout=30):
    """Returns the status and the body; the status is 0 without a response."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        with opener.open(urllib.request.Request(url, body and body.encode(), headers or {}, method=method), timeout=timeout) as response:
            return response.status, response.read().decode(errors="replace")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def is_ready(machine_or_pod):
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in machine_or_pod["status"].get("conditions", []))


class ControlPlane:
    def __init__(self, folder, stack):
        """Its processes end with the ExitStack."""
        if not (PROGRAMS / "kubelet").exists():
            podman.skip("Kubernetes and Helm not found; with micromamba, tools/test --all installs them")
        self.folder, self.stack = folder, stack
        config = folder / "kubeconfig"
        # Nothing here leads to a cluster of the developer.
        self.environment = {"HOME": str(folder), "KUBECONFIG": str(config), "PATH": f"{PROGRAMS}:/usr/sbin:/usr/bin"}
        run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"])
        authority = Authority(folder, "kubernetes")
        own = authority.issue("master", "/O=system:masters/CN=test", f"IP:{ADDRESS}")
        self.context = ssl.create_default_context(cafile=authority.pem)
        self.context.load_cert_chain(own.pem)
        config.touch(0o600)
        config.write_text(json.dumps({
            "current-context": "test", "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://{ADDRESS}:{PORT}", "certificate-authority": authority.pem}}],
            "users": [{"name": "test", "user": {"client-certificate": own.crt, "client-key": own.key}}]}))
        self.start("etcd", "--data-dir=/run/etcd")
        wait_for("etcd", 120, lambda: port_open(2379))
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={ADDRESS}", f"--advertise-address={ADDRESS}",
                   f"--tls-cert-file={own.crt}", f"--tls-private-key-file={own.key}", f"--client-ca-file={authority.pem}", "--authorization-mode=RBAC",
                   f"--service-account-key-file={own.crt}", f"--service-account-signing-key-file={own.key}", f"--service-account-issuer=https://{ADDRESS}",
                   f"--secure-port={PORT}", "--service-cluster-ip-range=10.201.0.0/24", "--disable-admission-plugins=TaintNodesByCondition",
                   "--feature-gates=PodTopologyLabelsAdmission=true", "--kubelet-preferred-address-types=InternalIP")
        wait_for("the API server", 240, lambda: self.send("GET", "/readyz")[0] == 200, every=0.5)
        common = (f"--kubeconfig={config}", "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *common, f"--controllers={CONTROLLERS}", f"--root-ca-file={authority.pem}", "--pvclaimbinder-sync-period=1s")
        self.start("kube-scheduler", *common)

    def start(self, program, *arguments):
        with (self.folder / f"{program}.log").open("w") as log:
            process = subprocess.Popen([program, *arguments], stdout=log, stderr=log, env=self.environment)
        self.stack.callback(self.stack.enter_context(process).kill)
        return process

    def send(self, method, path, body=None):
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        return request(f"https://{ADDRESS}:{PORT}{path}", self.context, body and json.dumps(body), {"Content-Type": kind}, method)

    def __call__(self, method, path, body=None):
        status, text = self.send(method, path, body)
        assert 200 <= status < 300, (method, path, status, text)
        return json.loads(text)

    def kubectl(self, *arguments, **options):
        return run([PROGRAMS / "kubectl", *arguments], env=self.environment, **options).stdout

    def helm(self, *arguments, values=None, refusal=None):
        """With `refusal`, Helm must fail with these words."""
        done = run([PROGRAMS / "helm", *arguments, *(["--values=-"] if values else [])], input=json.dumps(values), env=self.environment, check=not refusal)
        assert not refusal or (done.returncode and refusal in done.stdout), (refusal, done.stdout[-2000:])
        return done.stdout
