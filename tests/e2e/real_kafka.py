"""One node of Apache Kafka, from the jars that `tools/setup --interop` brings."""
import os
import shutil
import subprocess
import tempfile

from clients_test import JARS, java
from harness import Cluster, free_base, port_open, run, wait_for


class RealKafka:
    """A context manager, with `bootstrap` like a Cluster."""

    def __init__(self, settings=None, plugins=None):
        self.settings, self.process = settings or {}, None
        self.jars = f"{plugins}/*:{JARS}" if plugins else JARS

    def __enter__(self):
        self.dir, port = tempfile.mkdtemp(prefix="weir-kafka-"), free_base()
        self.bootstrap, self.log = f"127.0.0.1:{port}", os.path.join(self.dir, "kafka.log")
        settings = {"node.id": 1, "process.roles": "broker,controller", "log.dirs": os.path.join(self.dir, "data"),
                    "listeners": f"PLAINTEXT://{self.bootstrap},CONTROLLER://127.0.0.1:{port + 1}",
                    "controller.listener.names": "CONTROLLER", "controller.quorum.voters": f"1@127.0.0.1:{port + 1}",
                    "offsets.topic.replication.factor": 1, "log.cleaner.dedupe.buffer.size": 1 << 22,
                    "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
                    "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
                    **self.settings}
        properties = os.path.join(self.dir, "server.properties")
        with open(properties, "w") as f:
            f.writelines(f"{key}={value}\n" for key, value in settings.items())
        try:
            run(java("kafka.tools.StorageTool", "format", "-t", "d2Vpci1yZWFsLWthZmthMQ", "-c", properties))
            with open(self.log, "w") as log:
                self.process = subprocess.Popen(java("kafka.Kafka", properties, jars=self.jars), stdout=log, stderr=log)
            wait_for("Kafka", 120, lambda: port_open(port) or self.process.poll() is not None)
            assert self.process.poll() is None, Cluster.tail(self.log)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.dir)
