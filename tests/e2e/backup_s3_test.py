"""Backups in SeaweedFS, a real S3 server that checks signatures. Debian does not have it: `tools/setup --all` installs it with micromamba."""
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.parse
from pathlib import Path

from harness import CACHE, Cluster, free_base, main, run, wait_for
from load import create_topic, read_all
from sql_steps import weir

WEED = Path(CACHE, "seaweedfs/bin/weed")
PREFIX = "day=1/ü +&"
TARGET = f"s3://vault/{PREFIX}"


def s3(method, path, *options):
    """Asks the server without Weir's code. The reply's body, or None if it is an error."""
    done = run(["curl", "-sf", "-X", method, "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", "key:secret", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                *options, f"{os.environ['AWS_ENDPOINT_URL']}/vault{path}"], check=False, timeout=300)
    return None if done.returncode else done.stdout


def path_of(name):
    return urllib.parse.quote(f"/{PREFIX}/{name}")


@contextlib.contextmanager
def seaweed(volume_mb=64):
    """The server has 32 volumes. The keys "reader" and "writer" have fewer rights than the default one."""
    base = free_base()
    names = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    with tempfile.TemporaryDirectory() as home:
        user = {"name": "test", "credentials": [{"accessKey": "key", "secretKey": "secret"}], "actions": ["Admin"]}
        others = [{"name": name, "credentials": [{"accessKey": name, "secretKey": "secret"}], "actions": ["Read", "List", *more]}
                  for name, more in (("reader", []), ("writer", ["Write"]))]
        Path(home, "s3.json").write_text(json.dumps({"identities": [user, *others]}))
        server = subprocess.Popen([WEED, "server", "-s3", "-dir=.", "-ip=127.0.0.1", "-s3.config=s3.json", "-s3.port.iceberg=0", "-master.telemetry=false",
                                   f"-master.volumeSizeLimitMB={volume_mb}", "-volume.max=32", *(f"-{name}={base + i}" for i, name in enumerate(names))],
                                  cwd=home, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.environ.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{base}", AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret", no_proxy="127.0.0.1")
        try:
            wait_for("the bucket", 120, lambda: s3("PUT", "") is not None, every=0.5)
            # After its first object, a new server takes none for 15 seconds, and then creates more volumes.
            wait_for("an object", 120, lambda: s3("PUT", "/ready", "-d", "yes") is not None, every=0.5)
            wait_for("more volumes", 120, lambda: len(list(Path(home).glob("vault_*.dat"))) > 1)
            yield server
        finally:
            server.kill()
            server.wait()


def refused(cluster, *command, **variables):
    done = weir(cluster, *command, check=False, env={**os.environ, **variables})
    assert done.returncode != 0, done.stdout
    return done.stdout


def backups_in_s3_test():
    with seaweed(), Cluster(1) as old, Cluster(1) as new:
        assert "AWS_SECRET_ACCESS_KEY" in refused(old, "backup", "create", TARGET, AWS_SECRET_ACCESS_KEY="wrong")
        assert "Create the bucket" in refused(old, "backup", "ls", "s3://missing")
        # Somebody else's objects fill the first page of a listing.
        assert s3("PUT", path_of("data/-") + "[1-1001]") is not None
        create_topic(old, "orders", 3)
        for _ in range(2):
            weir(old, "bench", "produce", "-t", "orders", "-n", "20000", "-s", "1000")
            weir(old, "backup", "create", TARGET)
        weir(old, "backup", "prune", TARGET, "--keep", "1")
        weir(old, "backup", "verify", TARGET)
        assert s3("GET", path_of("data/-1001")) is not None
        weir(new, "restore", TARGET)
        assert read_all(new, "orders", 3) == read_all(old, "orders", 3)

        listing = s3("GET", "?list-type=2&start-after=" + urllib.parse.quote(f"{PREFIX}/data/.", safe=""))
        name = re.search(r"/(data/[^<]+)</Key>", listing)[1]
        for method, *body in ("PUT", "-d", "damaged"), ("DELETE",):
            assert s3(method, path_of(name), *body) is not None
            assert name in refused(old, "backup", "verify", TARGET)


if __name__ == "__main__":
    if not WEED.exists():
        print("SKIPPED: install micromamba, and run tools/setup --all")
        sys.exit(77)
    main([backups_in_s3_test])
