"""Runs the image in podman, with a store in a temporary folder and in namespaces of the test's own.

    podman.isolate()                          # first of all
    with podman.Engine() as engine:
        engine.start("a", {"KAFKA_NODE_ID": 1}, "-v", "data:/var/lib/kafka/data")
        engine.wait_ready("a")

Containers share a bridge, on which they find each other by name and by --network-alias. The test is their host.
WEIR_IMAGE names an archive to use; otherwise the build of WEIR_BIN is packaged."""
import os
import shutil
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "e2e"))
from harness import ROOT, WEIR, run, wait_for  # noqa: E402

RUNNING = "Transitioning from RECOVERY to RUNNING"
# The default limits of podman are above what a test in a container may set.
SETTINGS = """
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[network]
network_backend = "netavark"
network_config_dir = "{folder}/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
tmp_dir = "{folder}/tmp"
[engine.runtimes]
runc = ["/usr/sbin/runc", "/usr/bin/runc"]
"""


def skip(reason):
    print(f"skipped: {reason}")
    sys.exit(77)


def isolate(programs=("podman", "runc", "iptables", "catatonit")):
    """Starts this program again with its own network, mounts and processes, so that no container outlives it."""
    if "WEIR_ISOLATED" in os.environ:
        return
    if missing := [name for name in programs if not shutil.which(name)]:
        skip(f"{', '.join(missing)} not found; tools/test --all installs what is needed")
    unshare = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
    if (tried := run([*unshare, "true"], check=False)).returncode:
        skip(f"containers need root and namespaces: {tried.stdout}")
    os.environ["WEIR_ISOLATED"] = "1"
    prepare = 'ip link set lo up && mount -t tmpfs run /run && exec catatonit -- "$@"'
    os.execvp("unshare", [*unshare, "sh", "-c", prepare, "sh", sys.executable, *sys.orig_argv[1:]])


def packaged_image(folder):
    """Returns the archive and its version."""
    if not (archive := os.environ.get("WEIR_IMAGE")):
        run([f"{ROOT}/tools/package", Path(WEIR).parent, folder / "package"], timeout=600)
        [archive] = folder.glob("package/*.oci.tar")
    return archive, Path(archive).name.removeprefix("weir-").rpartition("-")[0]


class Engine:
    """`folder` is for the test's files, too. `image` is weir:VERSION."""

    def __enter__(self):
        assert "WEIR_ISOLATED" in os.environ, "call isolate() first"
        self.folder = Path(tempfile.mkdtemp(prefix="weir-podman-"))
        (self.folder / "containers.conf").write_text(SETTINGS.format(folder=self.folder))
        self.command = ["env", f"CONTAINERS_CONF={self.folder}/containers.conf", "podman", "--log-level=error",
                        f"--root={self.folder}/store", "--runroot=/run/store", "--storage-driver=overlay"]
        try:
            self.load()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self("rm", "--all", "--force", "--time=0", check=False)
        run(["umount", "--recursive", self.folder / "store/overlay"], check=False)
        shutil.rmtree(self.folder)

    def __call__(self, *arguments, **options):
        """Runs podman, and returns its output."""
        return run([*self.command, *arguments], **options).stdout

    def load(self):
        # The trial runs this system's own programs, so that a broken image fails the test and does not skip it.
        root = self.folder / "trial"
        root.mkdir()
        system = [f"--volume={path}:{path}:ro" for path in ("/usr", "/lib", "/lib64") if os.path.exists(path)]
        try:
            self("network", "create", "test")
            self("run", "--rm", "--network=test", *system, "--rootfs", root, "/usr/bin/true")
        except RuntimeError as error:
            skip(f"no container can start here: {error}")
        archive, version = packaged_image(self.folder)
        self("load", "--input", archive)
        self.image = f"weir:{version}"

    def start(self, name, variables, *options, command=()):
        """Starts a container in the background, in place of an earlier one of that name."""
        self("rm", "--force", "--ignore", "--time=0", name)
        self("run", "--detach", "--pull=never", "--network=test", "--name", name,
             *(f"--env={key}={value}" for key, value in variables.items()), *options, self.image, *command)

    def once(self, *command, options=(), **more):
        """Runs a command in a container of its own."""
        return self("run", "--rm", "--pull=never", "--network=test", *options, self.image, *command, **more)

    def inspect(self, name, field):
        return self("container", "inspect", "--format={{" + field + "}}", name).strip()

    def address(self, name):
        return self.inspect(name, ".NetworkSettings.Networks.test.IPAddress")

    def wait_ready(self, name):
        wait_for(f"{name} is ready", 120,
                 lambda: RUNNING in self("logs", name) or self.inspect(name, ".State.Running") != "true", every=0.5)
        assert RUNNING in (log := self("logs", name)), log
