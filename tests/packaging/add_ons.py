"""What a cluster gets from add-ons: names in DNS, and volumes for claims. There is no proxy, so a service's name leads straight to its ready pods."""
import signal
from pathlib import Path

from control_plane import ADDRESS
from harness import run

HOSTS = Path("/run/hosts")
PUBLIC_NAME = "external-dns.alpha.kubernetes.io/hostname"


class AddOns:
    def __init__(self, api):
        """From here on, the test resolves names as the pods do. The server forwards no query."""
        self.api = api
        HOSTS.touch()
        self.server = api.start("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--no-resolv", "--no-hosts", "--local=/#/",
                                f"--addn-hosts={HOSTS}", "--log-facility=-")
        Path("/run/resolv.conf").write_text(f"nameserver {ADDRESS}\n")
        run(["mount", "--bind", "/run/resolv.conf", "/etc/resolv.conf"])

    def step(self, namespace):
        self.provide_volumes(namespace)
        self.publish_names(namespace)

    def provide_volumes(self, namespace):
        for claim in self.api("GET", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims")["items"]:
            name = claim["metadata"]["name"]
            folder = self.api.folder / namespace / name
            if folder.exists():
                continue
            (folder / "lost+found").mkdir(0o700, parents=True)
            machines = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
            self.api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": claim["metadata"]["uid"]}, "spec": {
                "claimRef": {"namespace": namespace, "name": name}, "capacity": claim["spec"]["resources"]["requests"],
                "accessModes": claim["spec"]["accessModes"], "local": {"path": str(folder)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [machines]}}}})

    def publish_names(self, namespace):
        services = {service["metadata"]["name"]: service["metadata"] for service in self.api("GET", f"/api/v1/namespaces/{namespace}/services")["items"]}
        text = ""
        for endpoints in self.api("GET", f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices")["items"]:
            service = endpoints["metadata"]["labels"]["kubernetes.io/service-name"]
            public = services.get(service, {}).get("annotations", {}).get(PUBLIC_NAME, "")
            for endpoint in endpoints["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    host = f"{endpoint['hostname']}." if "hostname" in endpoint else ""
                    text += f"{endpoint['addresses'][0]} {host}{service}.{namespace}.svc.cluster.local {public}\n"
        if text != HOSTS.read_text():
            HOSTS.write_text(text)
            self.server.send_signal(signal.SIGHUP)
