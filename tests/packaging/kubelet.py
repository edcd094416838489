"""A real kubelet with containerd, as the machine `real` of a ControlPlane. Call podman.isolate() first.

It changes nothing on this machine: the kernel's settings and the cgroups are read-only in the test's namespaces, and the test's network has no route out."""
import hashlib
import io
import json
import tarfile
from pathlib import Path

from control_plane import ADDRESS, ZONE, is_ready
from harness import run, wait_for

NEEDED = ("containerd", "ctr", "runc", "catatonit", "dnsmasq", "/usr/lib/cni/bridge")
LABELS = {ZONE: "zone-a", "example.com/room": "room-a"}
SOCKET = "/run/containerd/containerd.sock"
PAUSE = "localhost/pause:1"
# The kubelet sets these unless it finds them so. It is shown files with the values instead.
KERNEL_SETTINGS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1_000_000, "kernel/keys/root_maxbytes": 25_000_000}
CONTAINERD = f"""version = 2
root = "{{folder}}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.monitor.v1.cgroups"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {{{{bin_dir = "/usr/lib/cni", conf_dir = "/run/networks"}}}}
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = {{{{BinaryName = "{{folder}}/runc"}}}}
"""
NETWORK = {"cniVersion": "0.4.0", "name": "pods", "plugins": [{
    "type": "bridge", "bridge": "pods", "isDefaultGateway": True, "ipam": {"type": "host-local", "subnet": "10.202.0.0/24"}}]}


def shield_machine():
    for folder in "/var/lib", "/var/log":  # both programs have fixed paths there
        run(["mount", "-t", "tmpfs", "empty", folder])
    for part in "vm", "kernel", "fs":
        run(["mount", "--bind", "-o", "ro", f"/proc/sys/{part}", f"/proc/sys/{part}"])
    for name, value in KERNEL_SETTINGS.items():
        file = Path("/run", name.replace("/", "."))
        file.write_text(f"{value}\n")
        run(["mount", "--bind", file, f"/proc/sys/{name}"])
    for path in run(["findmnt", "--types=cgroup,cgroup2", "--list", "--noheadings", "--output=TARGET"]).stdout.split():
        run(["mount", "-o", "remount,bind,ro", path])


def tar_of(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def pause_image():
    """The image of the process that holds a pod's namespaces, in the format of `docker save`."""
    layer = tar_of({"pause": Path("/usr/bin/catatonit").read_bytes()})
    config = {"os": "linux", "architecture": run(["dpkg", "--print-architecture"]).stdout.strip(), "config": {"Entrypoint": ["/pause", "-P"]},
              "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = [{"Config": "config.json", "RepoTags": [PAUSE], "Layers": ["layer.tar"]}]
    return tar_of({"layer.tar": layer, "config.json": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()})


def ctr(*arguments, **options):
    return run(["ctr", f"--address={SOCKET}", "--namespace=k8s.io", *arguments], **options)


def process_of(pod):
    """The id of the first process in the pod's container."""
    container = pod["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
    [process] = (line.split()[1] for line in ctr("tasks", "list").stdout.splitlines() if line.startswith(container))
    return int(process)


def start_kubelet(api, archive):
    """Imports the archive as the manual says. `api` ends the processes."""
    folder = api.folder
    shield_machine()
    # In this mode, runc does without the cgroups that it cannot create.
    (folder / "runc").write_text('#!/bin/sh\nexec runc --rootless=true "$@"\n')
    (folder / "runc").chmod(0o755)
    (folder / "containerd.toml").write_text(CONTAINERD.format(folder=folder))
    Path("/run/networks").mkdir()
    Path("/run/networks/pods.conflist").write_text(json.dumps(NETWORK))
    api.start("containerd", f"--config={folder}/containerd.toml")
    wait_for("containerd", 120, lambda: ctr("version", check=False).returncode == 0, every=0.5)
    (folder / "pause.tar").write_bytes(pause_image())
    for image in folder / "pause.tar", archive:
        ctr("images", "import", image, timeout=600)

    (folder / "kubelet.json").write_text(json.dumps({
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "containerRuntimeEndpoint": f"unix://{SOCKET}",
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"},
        "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "protectKernelDefaults": True, "failSwapOn": False, "failCgroupV1": False, "oomScoreAdj": 0,
        "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False, "evictionHard": {"memory.available": "0%"}, "imageGCHighThresholdPercent": 100,
        "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "", "syncFrequency": "5s", "volumePluginDir": "/run/volume-plugins"}))
    api.start("kubelet", f"--config={folder}/kubelet.json", f"--kubeconfig={folder}/kubeconfig", "--hostname-override=real", f"--node-ip={ADDRESS}")

    def has_joined():
        status, text = api.send("GET", "/api/v1/nodes/real")
        return status == 200 and is_ready(json.loads(text))
    wait_for("the kubelet", 240, has_joined, every=0.5)
    api("PATCH", "/api/v1/nodes/real", {"metadata": {"labels": LABELS}})
