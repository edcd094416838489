"""Two instances of the schema registry Karapace elect a primary through a group, and keep their schemas in a compacted topic. A node is killed, then
the primary, and then the other instance, whose successor has to find every schema in the topic.

Karapace is in no package registry, so tools/setup cannot install it. Set WEIR_KARAPACE to a Python that has it; otherwise the test skips itself."""
import contextlib
import json
import os
import subprocess
import sys
import urllib.request

from harness import Cluster, free_base, main, say, wait_for

PYTHON = os.environ.get("WEIR_KARAPACE")


class Registry:
    """One instance, which is killed with SIGKILL at the end."""

    def __init__(self, cluster):
        self.port = free_base()
        settings = {"bootstrap_uri": cluster.bootstrap, "port": self.port, "client_id": f"registry-{self.port}", "karapace_registry": True,
                    "replication_factor": cluster.n, "log_level": "WARNING", "waiting_time_before_acting_as_master_ms": 500,
                    "session_timeout_ms": 6000}
        with open(os.path.join(cluster.dir, f"registry-{self.port}.log"), "w") as log:
            self.process = subprocess.Popen([PYTHON, "-m", "karapace"], stdout=log, stderr=log, cwd=cluster.dir,
                                            env={**os.environ, **{"KARAPACE_" + key.upper(): str(value) for key, value in settings.items()}})

    def close(self):
        self.process.kill()
        self.process.wait()

    def call(self, path, body=None):
        """Repeats the request while the instance starts or has no primary."""
        def attempt():
            assert self.process.poll() is None, f"Karapace ended with exit {self.process.returncode}"
            request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode(),
                                             {"Content-Type": "application/vnd.schemaregistry.v1+json"})
            with contextlib.suppress(OSError):
                return json.load(urllib.request.urlopen(request, timeout=30))
        return wait_for(path, 120, attempt, 0.2)

    def register(self, schemas):
        """Adds a version with one more field to `schemas`, which are by id."""
        fields = [{"name": f"f{n}", "type": "int", "default": 0} for n in range(len(schemas) + 1)]
        schema = {"type": "record", "name": "Order", "fields": fields}
        number = self.call("/subjects/orders/versions", {"schema": json.dumps(schema)})["id"]
        assert number not in schemas, f"id {number} was given twice"
        schemas[number] = schema

    def expect(self, schemas):
        assert {number: json.loads(self.call(f"/schemas/ids/{number}")["schema"]) for number in schemas} == schemas


def register_on(nodes):
    with Cluster(nodes, settings={"group.initial.rebalance.delay.ms": 0}) as cluster, contextlib.ExitStack() as stack:
        def start():
            return stack.enter_context(contextlib.closing(Registry(cluster)))

        schemas = {}
        primary, other = sorted((start(), start()), key=lambda registry: registry.port)  # the lowest URL wins the election
        for registry in primary, other:
            registry.register(schemas)
        cluster.lose_one()
        other.register(schemas)
        primary.expect(schemas)
        primary.close()
        other.register(schemas)
        other.close()
        successor = start()
        successor.expect(schemas)
        successor.register(schemas)
        say(f"{len(schemas)} schemas, each with an id of its own")


def one_node_test():
    register_on(1)


def three_nodes_test():
    register_on(3)


if __name__ == "__main__":
    if not PYTHON:
        say("skipped: WEIR_KARAPACE does not name a Python with Karapace")
        sys.exit(77)
    main([one_node_test, three_nodes_test])
