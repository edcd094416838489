"""A node says at its start why it cannot use the store, and renews keys that expire."""
import contextlib
import http.server
import os
import pathlib
import re
import shutil
import tempfile
import threading
import urllib.parse

import load
from backup_s3_test import WEED, seaweed
from disk import skip
from harness import Cluster, main, say, wait_for
from s3_keys_test import Amazon
from sql_steps import weir
from tiers import EARLIEST_LOCAL, LATEST_TIERED, PROMPT, TIERED, offset_of, values_of


def complaint_of(cluster, node=1):
    line = wait_for("the error", 60, lambda: re.search("the store of tiered topics fails: .*", cluster.log_of(node)))[0]
    say(line)
    return line


def wrong_bucket_and_missing_rights():
    if not WEED.exists():
        skip("install micromamba, and run tools/setup --all")
    with seaweed():
        os.environ["AWS_ACCESS_KEY_ID"] = "writer"  # for an administrator, SeaweedFS creates the bucket
        with Cluster(1, settings={"weir.remote.storage": "s3://missing/tiers"}) as cluster:
            assert re.search("s3://missing/.*correct weir.remote.storage", complaint_of(cluster))
        os.environ["AWS_ACCESS_KEY_ID"] = "reader"
        with Cluster(1, settings={"weir.remote.storage": "s3://vault/tiers"}) as cluster:
            assert "s3:PutObject" in complaint_of(cluster)


def folder_that_is_not_shared():
    """No record leaves the disks until all nodes see the store."""
    with tempfile.TemporaryDirectory() as home, Cluster(2, settings={"weir.remote.storage": f"{home}/shared", **PROMPT}) as cluster:
        cluster.kill_all()
        for node in (1, 2):
            shutil.rmtree(f"{cluster.dir}/data-{node}")
        properties = pathlib.Path(cluster.dir, "node-2.properties")
        properties.write_text(properties.read_text().replace(f"{home}/shared", f"{home}/own"))
        cluster.start(1, 2)
        assert "a folder is shared" in complaint_of(cluster, 2)
        load.create_topic(cluster, "events", 1, **TIERED)
        weir(cluster, "bench", "produce", "-t", "events", "-n", 2000, "-s", 10_000, "--batch", 20)
        assert offset_of(cluster, "events", LATEST_TIERED) == -1
        shutil.rmtree(f"{home}/own", ignore_errors=True)
        os.symlink(f"{home}/shared", f"{home}/own")
        wait_for("the tier", 90, lambda: offset_of(cluster, "events", EARLIEST_LOCAL) > 0)


class Bucket(Amazon):
    """It keeps its objects, and takes only the keys of the newest token."""
    objects = {}

    def outcome(self, body):
        if self.path == "/sts" or self.headers["x-amz-security-token"] != f"for-{Amazon.token}":
            status, text = self.answer(body.decode("latin-1"))
            return status, text.encode()
        name = urllib.parse.urlsplit(self.path).path
        if "list-type" in self.path:
            return 200, b"<ListBucketResult/>"
        if self.command == "PUT":
            Bucket.objects[name] = body
        if self.command != "GET":
            return 200, b""
        if name not in Bucket.objects:
            return 404, b"<Error><Code>NoSuchKey</Code></Error>"
        first, last = map(int, re.findall(r"\d+", self.headers["range"]))
        return 206, Bucket.objects[name][first:last + 1]

    def serve(self):
        status, body = self.outcome(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = serve


@contextlib.contextmanager
def mock_amazon():
    """Yields a folder for the token or the keys."""
    with tempfile.TemporaryDirectory() as home, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        url = f"http://127.0.0.1:{server.server_port}"
        os.environ.update(AWS_ENDPOINT_URL_S3=url, AWS_ENDPOINT_URL_STS=f"{url}/sts", AWS_SHARED_CREDENTIALS_FILE=f"{home}/credentials", no_proxy="127.0.0.1")
        try:
            yield pathlib.Path(home)
        finally:
            server.shutdown()


def outlive_keys(file, text_for):
    """The keys expire before the file has new ones."""
    def renew():
        file.with_name("next").write_text(text_for(Amazon.token))
        file.with_name("next").replace(file)

    Amazon.token = "M4RK-first"
    renew()
    with Cluster(1, settings={"weir.remote.storage": "s3://vault/tiers", **PROMPT}) as cluster:
        load.create_topic(cluster, "events", 1, **TIERED)
        weir(cluster, "bench", "produce", "-t", "events", "-n", 2000, "-s", 10_000, "--batch", 20)
        wait_for("the tier", 90, lambda: offset_of(cluster, "events", EARLIEST_LOCAL) > 1000)
        Amazon.token = "M4RK-second"
        weir(cluster, "bench", "produce", "-t", "events", "-n", 2000, "-s", 10_000, "--batch", 20)
        assert str(file) in complaint_of(cluster)
        assert offset_of(cluster, "events", LATEST_TIERED) < 2000
        renew()
        wait_for("uploads with the new keys", 90, lambda: offset_of(cluster, "events", EARLIEST_LOCAL) > 3000)
        assert len(values_of(cluster, "events")[0]) == 4000
        assert "M4RK" not in cluster.log_of(1)


def web_identity():
    with mock_amazon() as home:
        os.environ.update(AWS_WEB_IDENTITY_TOKEN_FILE=str(home / "token"), AWS_ROLE_ARN="arn:aws:iam::1:role/weir")
        outlive_keys(home / "token", str)


def profile_file():
    with mock_amazon() as home:
        outlive_keys(home / "credentials", "[default]\naws_access_key_id = id\naws_secret_access_key = secret\naws_session_token = for-{}\n".format)


if __name__ == "__main__":
    main([folder_that_is_not_shared, web_identity, profile_file, wrong_bucket_and_missing_rights])
