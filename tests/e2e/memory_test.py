"""A node stays within weir.memory.bytes: what does not fit fails alone, says what to set, and loses nothing."""
import contextlib
import json
import os
import re
import subprocess
import tempfile
import urllib.error
import urllib.parse
import urllib.request

import wire
from disk import keep_mounts_private
from harness import WEIR, Cluster, get, main, memory_mib, say, wait_for

FIGURE_MIB = 128
KEYS = 140_000
SOURCE = f"""CREATE TABLE ids (id BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000000',
  'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '{KEYS}');"""
WIDE_KEYS = "SELECT k, COUNT(*) AS n FROM (SELECT CONCAT(CAST(id AS STRING), REPEAT('x', 1000)) AS k FROM ids) GROUP BY k"


def weir(cluster, *args):
    return subprocess.run([WEIR, *args, "-b", cluster.bootstrap], capture_output=True, text=True, timeout=60, check=False).stdout


def call(cluster, path, body=None):
    """The text of the response, also if it is an error. A request with a body is a POST."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(cluster.http(1) + path, data, {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as reply:
            return reply.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.read().decode()


def select(cluster, sql):
    return call(cluster, "/v1/query?" + urllib.parse.urlencode({"sql": sql}))


def submit(cluster, name, query):
    sink = f"""CREATE TABLE result (k INT, n BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
      'topic' = '{name}', 'key.format' = 'json', 'value.format' = 'json');"""
    said = call(cluster, "/v1/jobs", {"name": name, "sql": f"{SOURCE} {sink} INSERT INTO result {query}"})
    assert name in said, said


def status(cluster, name):
    return next(job for job in json.loads(get(cluster, 1, "/v1/jobs"))["jobs"] if job["name"] == name)


def too_large():
    """A job and a query that do not fit fail, another job finishes, and more memory lets the first one continue."""
    with Cluster(1, settings={"weir.memory.bytes": FIGURE_MIB << 20}) as cluster:
        submit(cluster, "large", f"SELECT 1, COUNT(*) FROM ({WIDE_KEYS}) WHERE n = 1")
        submit(cluster, "small", "SELECT 1, COUNT(*) FROM ids")
        wait_for("the failure", 60, lambda: status(cluster, "large")["state"] == "failed")
        assert "weir.memory.bytes" in status(cluster, "large")["error"]
        wait_for("the other job", 60, lambda: status(cluster, "small")["state"] == "finished")
        said = select(cluster, f"{SOURCE} SELECT COUNT(*) FROM ({WIDE_KEYS}) WHERE n = 1")
        assert "weir.memory.bytes" in said, said
        metrics = get(cluster, 1, "/metrics")
        assert 'weir_memory_stops_total{kind="job"} 1' in metrics
        assert 'weir_memory_stops_total{kind="query"} 1' in metrics
        peak = memory_mib(cluster.known[1], "VmHWM")
        say(f"the node reached {peak:.0f} of {FIGURE_MIB} MiB")
        assert peak <= FIGURE_MIB

        cluster.kill(1)
        with open(f"{cluster.dir}/node-1.properties", "a", encoding="utf-8") as settings:
            settings.write(f"\nweir.memory.bytes={1 << 30}\n")
        cluster.start(1)
        wait_for("the job to be resumed", 60, lambda: "error" not in json.loads(call(cluster, "/v1/jobs/large/resume", {})))
        wait_for("its end", 60, lambda: status(cluster, "large")["state"] == "finished")
        rows = weir(cluster, "consume", "large", "--exit").splitlines()
        assert f'"n":{KEYS}' in rows[-1], rows[-1:]


def metric(cluster, name):
    return float(re.search(rf"^{name} (\S+)", get(cluster, 1, "/metrics"), re.MULTILINE)[1])


def queued_mib(cluster):
    """The bytes in the node's sockets for Kafka, in both directions (proc_net(5))."""
    with open("/proc/net/tcp", encoding="ascii") as table:
        rows = [line.split() for line in table]
    return sum(int(queue, 16) for row in rows if row[1].endswith(f":{cluster.port(1):04X}") for queue in row[4].split(":")) / 2**20


def clients_that_do_not_read():
    """Each asks for 8 MB. What waits in the kernel has a limit, and counts as used."""
    clients = 60
    with Cluster(1, settings={"weir.memory.bytes": FIGURE_MIB << 20}) as cluster, contextlib.ExitStack() as stack:
        subprocess.run([WEIR, "produce", "large", "-b", cluster.bootstrap], input=(b"x" * 500_000 + b"\n") * 16, check=True)
        for _ in range(clients):
            c = stack.enter_context(wire.Conn(cluster.address(1)))
            for _ in range(16):
                c.send(wire.FETCH, 11, wire.fetch_body([("large", 0, 0)]))
        wait_for("the sockets to count", 30, lambda: metric(cluster, "weir_memory_used_bytes") / 2**20 > memory_mib(cluster.known[1]) + 8)
        say(f"{queued_mib(cluster):.0f} MiB wait in the sockets")
        assert queued_mib(cluster) < FIGURE_MIB / 16 + clients / 4


def fill(cluster, topic, mib):
    subprocess.run([WEIR, "produce", topic, "-b", cluster.bootstrap], input=(b"x" * (2**19 - 1) + b"\n") * 2 * mib, check=True)


def read_mib(cluster):
    with open(f"/proc/{cluster.known[1]}/io", encoding="ascii") as counters:
        return int(re.search(r"^read_bytes: (\d+)", counters.read(), re.MULTILINE)[1]) / 2**20


def spare_records():
    """The newest records fill what the node does not use, and give way to a job that needs most of its memory."""
    figure_mib = 384
    with Cluster(1, settings={"weir.memory.bytes": figure_mib << 20}) as cluster:
        fill(cluster, "old", figure_mib)
        fill(cluster, "new", 80)
        assert figure_mib / 4 < metric(cluster, "weir_spare_records_bytes") / 2**20 <= figure_mib / 2
        before = read_mib(cluster)
        assert len(weir(cluster, "consume", "new", "--exit")) >= 80 << 20
        assert read_mib(cluster) - before < 40  # The program itself may be paged in.
        submit(cluster, "large", f"SELECT 1, COUNT(*) FROM ({WIDE_KEYS}) WHERE n = 1")
        wait_for("the job's end", 60, lambda: status(cluster, "large")["state"] in ("finished", "failed"))
        assert status(cluster, "large")["state"] == "finished"
        assert metric(cluster, "weir_spare_records_bytes") / 2**20 < figure_mib / 3
        assert memory_mib(cluster.known[1], "VmHWM") <= figure_mib

        def has_filled_again():
            fill(cluster, "old", 32)
            return metric(cluster, "weir_spare_records_bytes") / 2**20 > figure_mib / 3

        wait_for("the memory to be used again", 60, has_filled_again)


@contextlib.contextmanager
def pretended_meminfo():
    """Yields a function that sets MemAvailable, in KiB, for the nodes that start meanwhile. It needs a mount namespace."""
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["mount", "--bind", file.name, "/proc/meminfo"], check=True)
        try:
            yield lambda kib: os.pwrite(file.fileno(), f"MemAvailable: {kib:12} kB\n".encode(), 0)
        finally:
            subprocess.run(["umount", "--lazy", "/proc/meminfo"], check=True)


def other_programs_need_memory():
    """Spare records give way, and the system gets their memory while most of them are still there."""
    try:
        keep_mounts_private()
    except OSError:
        say("not checked: this user may not create a mount namespace")
        return
    figure_kib, kept_mib = 1 << 20, 192
    with pretended_meminfo() as set_available, Cluster(1, settings={"weir.memory.bytes": figure_kib << 10}) as cluster:
        def spare_mib():
            return metric(cluster, "weir_spare_records_bytes") / 2**20

        def has_filled():
            fill(cluster, "records", 64)
            return spare_mib() >= kept_mib

        def gives_back_early():
            """A busy machine may make it miss the moment, so it can be repeated."""
            set_available(figure_kib)
            wait_for("spare records", 60, has_filled)
            spare, resident = spare_mib(), memory_mib(cluster.known[1])
            set_available(figure_kib // 4 - 1)  # So little is missing that they leave block by block.
            wait_for("less memory", 30, lambda: memory_mib(cluster.known[1]) < resident - 32)
            return spare_mib() > spare / 2

        assert any(gives_back_early() for _ in range(4)), "the node keeps the memory that it has freed"
        set_available(0)
        wait_for("all of them to leave", 30, lambda: spare_mib() == 0)


def no_spare_records_without_a_figure():
    with Cluster(1) as cluster:
        if metric(cluster, "weir_memory_limit_bytes") < os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE"):
            say("not checked: a cgroup gives the node a figure here")
            return
        fill(cluster, "records", 64)
        assert metric(cluster, "weir_spare_records_bytes") == 0


def local_nodes_share_the_machine():
    with Cluster(1) as cluster:
        alone = metric(cluster, "weir_memory_limit_bytes")
        with open(f"{cluster.dir}/node-2.properties", "w", encoding="utf-8"):
            wait_for("half of the memory", 30, lambda: metric(cluster, "weir_memory_limit_bytes") < alone * 0.51)
        assert metric(cluster, "weir_memory_limit_bytes") > alone * 0.49


if __name__ == "__main__":
    main([too_large, clients_that_do_not_read, spare_records, other_programs_need_memory, no_spare_records_without_a_figure,
          local_nodes_share_the_machine])
