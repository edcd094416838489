"""The container image: Weir, a shell and the basic commands of this system, in one layer. It needs no container engine."""
import gzip
import hashlib
import json
import shutil
import tarfile
from datetime import UTC, datetime
from pathlib import Path

from host import SOURCE, copy, files_of, loaded_with, owners, run, write
from programs import Programs

COMMANDS_OF = ("bash", "dash", "coreutils", "grep", "sed", "tar")  # `kubectl cp` runs tar in the container
USER_ID = 1000  # as in Apache Kafka's image
# The group root may write here too, for platforms that run containers with an arbitrary user id.
WRITABLE = ("home/weir", "var/lib/kafka", "var/lib/kafka/data", "mnt/sinks")
LINKS = {  # README.md explains those for sinks
    "var/lib/kafka/sinks": "data/sinks",
    "var/lib/kafka/data/sinks": "/mnt/sinks",
    "home/weir/.weir_history": "/var/lib/kafka/data/.weir_history",
}
TEXTS = {
    "etc/passwd": f"root:x:0:0::/:/bin/bash\nweir:x:{USER_ID}:{USER_ID}::/home/weir:/bin/bash\n",
    "etc/group": f"root:x:0:\nweir:x:{USER_ID}:\n",
    "etc/hosts": "127.0.0.1 localhost\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
}
MEDIA_TYPE = "application/vnd.oci.image."
OCI_ARCHITECTURES = {"i386": "386", "ppc64el": "ppc64le"}  # where Debian's name differs


def add_system(programs: Programs, root: Path) -> None:
    for directory in ("bin", "lib", "lib64", "sbin"):
        (root / "usr" / directory).mkdir(parents=True)
        (root / directory).symlink_to(f"usr/{directory}")
    commands = [file for file in files_of(*COMMANDS_OF) if file.parent.name == "bin" and not file.is_symlink()]
    commands = [file for file in commands if file.read_bytes().startswith(b"\x7fELF")]
    c_library = {file for file, package in owners(loaded_with(programs.libraries)).items() if package == "libc6"}
    # The C library loads libgcc_s by itself, when a thread is cancelled.
    system = {*commands, *loaded_with(commands), *c_library, *(file for file in files_of("libgcc-s1") if file.name == "libgcc_s.so.1")}
    for file in system:
        copy(file, root / file.relative_to("/"))
    (root / "usr/bin/sh").symlink_to("dash")

    shutil.copytree("/usr/share/zoneinfo", root / "usr/share/zoneinfo", symlinks=True,
                    ignore=shutil.ignore_patterns("right", "posix", "localtime"))
    # Not this system's bundle, which may include authorities that only its owner trusts.
    authorities = sorted(file for file in files_of("ca-certificates") if file.suffix == ".crt" and "mozilla" in file.parts)
    write(root / "etc/ssl/certs/ca-certificates.crt", "".join(file.read_text() for file in authorities))
    others = {*system, authorities[0], Path("/usr/share/zoneinfo/Etc/UTC")}
    programs.copy_to(root / "usr", programs.libraries, frozenset(others))


def write_layer(programs: Programs, root: Path, layer: Path) -> None:
    add_system(programs, root)
    for name, text in TEXTS.items():
        write(root / name, text)
    for name in ("run", "server.properties"):
        copy(SOURCE / "packaging/image" / name, root / "etc/kafka/docker" / name)
    for directory in (*WRITABLE, "etc/kafka/secrets", "mnt/shared/config", "tmp", "dev", "proc", "sys"):
        (root / directory).mkdir(parents=True, exist_ok=True)
    for name, target in LINKS.items():
        (root / name).symlink_to(target)

    def set_owner_and_mode(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        entry.mode = 0o755 if entry.mode & 0o100 else 0o644
        if entry.name in WRITABLE:
            entry.uid, entry.mode = USER_ID, 0o775
        elif entry.name == "tmp":
            entry.mode = 0o1777
        return entry

    with tarfile.open(layer, "w", format=tarfile.GNU_FORMAT) as archive:
        for top in sorted(root.iterdir()):
            archive.add(top, top.name, filter=set_owner_and_mode)


def runtime_settings() -> dict[str, object]:
    """What the last stage of the Dockerfile sets, in the form of the OCI image specification (config.md)."""
    stage = (SOURCE / "Dockerfile").read_text().rpartition("\nFROM ")[2]
    instructions = [line.partition(" ") for line in stage.splitlines()]
    argument = {name: text for name, _, text in instructions}
    return {
        "Env": [text for name, _, text in instructions if name == "ENV"],
        "User": argument["USER"],
        "WorkingDir": argument["WORKDIR"],
        "ExposedPorts": {f"{port}/tcp": {} for port in argument["EXPOSE"].split()},
        "Volumes": {path: {} for path in json.loads(argument["VOLUME"])},
        "Cmd": json.loads(argument["CMD"]),
    }


def make(programs: Programs, stage: Path, output: Path) -> Path:
    """Leaves the layer in `stage`/layer.tar, where the Dockerfile takes it from."""
    write_layer(programs, stage / "image", stage / "layer.tar")
    layout = stage / "oci"
    (layout / "blobs/sha256").mkdir(parents=True)

    def add_blob(kind: str, content: bytes) -> tuple[dict[str, object], str]:
        """Returns its descriptor and its path."""
        digest = hashlib.sha256(content).hexdigest()
        (layout / "blobs/sha256" / digest).write_bytes(content)
        return {"mediaType": MEDIA_TYPE + kind, "digest": f"sha256:{digest}", "size": len(content)}, f"blobs/sha256/{digest}"

    architecture = run("dpkg", "--print-architecture").strip()
    platform = {"os": "linux", "architecture": OCI_ARCHITECTURES.get(architecture, architecture)}
    files = (stage / "layer.tar").read_bytes()
    layer, layer_path = add_blob("layer.v1.tar+gzip", gzip.compress(files, compresslevel=6))
    config, config_path = add_blob("config.v1+json", json.dumps({
        **platform, "created": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"), "config": runtime_settings(),
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(files).hexdigest()}"]}}).encode())
    manifest, _ = add_blob("manifest.v1+json", json.dumps({
        "schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json", "config": config, "layers": [layer]}).encode())
    # podman and containerd read the second name, umoci and skopeo the first. containerd stores its name as it is, but the
    # kubelet and Docker look up the full form of `weir`.
    names = {"org.opencontainers.image.ref.name": programs.version, "io.containerd.image.name": f"docker.io/library/weir:{programs.version}"}
    manifest |= {"platform": platform, "annotations": names}
    write(layout / "index.json", json.dumps({"schemaVersion": 2, "manifests": [manifest]}))
    write(layout / "oci-layout", json.dumps({"imageLayoutVersion": "1.0.0"}))
    # `docker load` reads this file instead of index.json, unless it stores its images in containerd.
    write(layout / "manifest.json",
          json.dumps([{"Config": config_path, "RepoTags": [f"weir:{programs.version}"], "Layers": [layer_path]}]))
    image = output / f"weir-{programs.version}-{architecture}.oci.tar"
    run("tar", "--owner=0", "--group=0", "-cf", image, "-C", layout, *sorted(file.name for file in layout.iterdir()))
    return image
