"""One node of Apache Cassandra, and a session of DataStax's driver with it. Both come with `tools/setup --all`."""
import shutil
import ssl
import subprocess
import tempfile
from pathlib import Path

from cassandra import ReadFailure, ReadTimeout, cluster
from cassandra.auth import PlainTextAuthProvider
from harness import HERE, Cluster, free_base, port_open, wait_for


class Cassandra:
    """A context manager. It has the keyspace `shop`. With a secured.Authority, it requires TLS, a certificate and a login."""

    def __init__(self, authority=None):
        self.port, self.dir = free_base(), tempfile.mkdtemp(prefix="weir-cassandra-")
        self.address, self.security, self.session = f"127.0.0.1:{self.port}", {}, None
        if not authority:
            return
        own = authority.issue("cassandra")
        Path(self.dir, "more.yaml").write_text(f"""
authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
client_encryption_options:
  enabled: true
  require_client_auth: true
  ssl_context_factory: {{class_name: org.apache.cassandra.security.PEMBasedSslContextFactory}}
  keystore: {own.pem}
  truststore: {authority.pem}
""")
        context = ssl.create_default_context(cafile=authority.pem)
        context.check_hostname = False
        context.load_cert_chain(own.pem)
        self.security = {"ssl_context": context, "auth_provider": PlainTextAuthProvider("cassandra", "cassandra")}

    def __enter__(self):
        try:
            self.start()
            self.ask("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.dir, ignore_errors=True)

    def start(self):
        with open(f"{self.dir}/log", "ab") as log:
            self.process = subprocess.Popen([f"{HERE}/cassandra_server/start", self.dir, str(self.port)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.session = wait_for("Cassandra", 240, self.connect, 0.5)

    def connect(self):
        assert self.process.poll() is None, Cluster.tail(f"{self.dir}/log")
        if not port_open(self.port):
            return None
        try:
            return cluster.Cluster(["127.0.0.1"], self.port, protocol_version=4, schema_metadata_enabled=False, **self.security).connect()
        except cluster.NoHostAvailable:
            return None

    def kill(self):
        self.process.kill()
        self.process.wait()
        if self.session:
            self.session.cluster.shutdown()

    def ask(self, statement, attempts=3):
        """The rows as tuples."""
        try:
            return [tuple(row) for row in self.session.execute(statement, timeout=60)]
        except (ReadFailure, ReadTimeout):  # on a busy machine
            if attempts == 1:
                raise
            return self.ask(statement, attempts - 1)
