"""The TLS parameters in the URL of a table mean what they mean to the JDBC drivers. With WEIR_MYSQLD=PATH, MySQL takes MariaDB's place.

  database_tls_test.py [-k postgres|mysql|public_key]
"""
import contextlib
import os
import re
import select
import shutil
import socket
import socketserver
import threading

from harness import WEIR, Cluster, main, run
from outside_systems import MariaDb, Postgres
from secured import Authority

TLS, CLEAR, REFUSED = "over TLS", "in the clear", "refused"
PASSWORD = "s3cret"


@contextlib.contextmanager
def server_for(serve):
    """Gives the port. When the block ends, `serve` has finished with each connection."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError):
                serve(self.request)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def query(url):
    return run([WEIR, "sql", "-b", cluster.bootstrap, "-e", f"CREATE TABLE t (v INT) WITH ('connector' = 'jdbc', 'url' = '{url}', 'table-name' = 't', "
                f"'username' = 'weir', 'password' = '{PASSWORD}'); SELECT v FROM t"], check=False)


def outcome(server, host, parameters, scheme=None):
    """How the login has travelled, as a relay sees it, and what the command has said."""
    sent = bytearray()

    def relay(client):
        with socket.create_connection(("127.0.0.1", server.port)) as peer:
            while data := (source := select.select([client, peer], [], [])[0][0]).recv(65536):
                if source is client:
                    sent.extend(data)
                (peer if source is client else client).sendall(data)

    with server_for(relay) as port:
        url = server.url.replace(f"127.0.0.1:{server.port}", f"{host}:{port}")
        done = query((url.replace("mysql", scheme) if scheme else url) + "?" + parameters)
    if b"weir\0" in sent:
        return CLEAR, done.stdout
    if done.returncode == 0 and "4711" in done.stdout:
        return TLS, done.stdout
    return REFUSED if re.search("SSL|certificate|sslMode", done.stdout) else "failed otherwise", done.stdout


def expect(server, rows, scheme=None):
    wrong = [(host, parameters, wanted, *got) for host, parameters, wanted in rows if (got := outcome(server, host, parameters, scheme))[0] != wanted]
    assert not wrong, wrong


def postgres():
    right, other = f"&sslrootcert={authority.pem}", f"&sslrootcert={stranger.pem}"
    with Postgres() as server:
        server.execute("CREATE TABLE t AS SELECT 4711 AS v")
        expect(server, [("localhost", "ssl=true" + right, REFUSED), ("localhost", "sslmode=require", REFUSED), ("localhost", "ssl=false", CLEAR)])
        for name, path in (("server.crt", certificate.crt), ("server.key", certificate.key)):
            copy = shutil.copy(path, os.path.join(server.data, name))
            os.chmod(copy, 0o600)
            os.chown(copy, server.user.get("user", -1), -1)
        server.execute("ALTER SYSTEM SET ssl = on")
        server.stop()
        server.start()
        expect(server, [
            ("localhost", "ssl=true" + right, TLS),
            ("localhost", "ssl=true" + other, REFUSED),
            ("localhost", "ssl" + other, REFUSED),
            ("127.0.0.1", "ssl=TRUE" + right, REFUSED),
            ("127.0.0.1", "sslmode=verify-full&ssl=true" + right, REFUSED),
            ("127.0.0.1", "sslmode=verify-full&ssl=false" + right, REFUSED),
            ("127.0.0.1", "sslmode=VERIFY-CA&ssl=true" + right, TLS),
            ("localhost", "sslmode=verify-ca" + other, REFUSED),
            ("127.0.0.1", "ssl=true&sslmode=require" + other, TLS),
            ("127.0.0.1", "ssl=false" + other, TLS),
            ("localhost", "sslmode=disable&ssl=true", CLEAR)])
        said = outcome(server, "localhost", "ssl=true")[1]
        assert "sslrootcert=FILE" in said and "sslmode=require" in said, said


def mysql():
    right, other = f"&serverSslCert={authority.pem}", f"&serverSslCert={stranger.pem}"
    with MariaDb() as server:
        server.execute("CREATE TABLE t AS SELECT 4711 AS v")
        plain = list(server.options)

        def restart(*options):
            server.stop()
            server.options = [*plain, *options]
            server.start()

        if server.mysqld:
            restart("--tls-version=")
        strict = ("sslMode=REQUIRED", "sslMode=VERIFY_CA", "sslMode=VERIFY_IDENTITY", "requireSSL=true")
        expect(server, [*(("localhost", mode + right, REFUSED) for mode in strict), ("localhost", "sslMode=PREFERRED", CLEAR)])
        restart(f"--ssl-cert={certificate.crt}", f"--ssl-key={certificate.key}", "--tls-version=TLSv1.2")
        expect(server, [
            ("127.0.0.1", "", TLS),
            ("127.0.0.1", "sslMode=REQUIRED" + other, TLS),
            ("127.0.0.1", "sslMode=VERIFY_CA" + right, TLS),
            ("127.0.0.1", "verifyServerCertificate=true" + right, TLS),
            ("localhost", "sslMode=VERIFY_CA" + other, REFUSED),
            ("localhost", "sslMode=VERIFY_CA", REFUSED),
            ("localhost", "sslMode=VERIFY_IDENTITY" + right, TLS),
            ("localhost", "sslMode=VERIFY_IDENTITY" + other, REFUSED),
            ("localhost", "sslMode=VERIFY_IDENTITY", REFUSED),
            ("127.0.0.1", "sslMode=VERIFY_IDENTITY" + right, REFUSED),
            ("localhost", "enabledTLSProtocols=TLSv1.2", TLS),
            ("localhost", "tlsVersions=TLSv1.3", REFUSED),
            ("localhost", "tlsCiphersuites=TLS_AES_256_GCM_SHA384", REFUSED),
            ("localhost", "sslMode=DISABLED", CLEAR)])
        expect(server, [("127.0.0.1", "useSsl=true" + right, REFUSED), ("127.0.0.1", "useSsl=true&disableSslHostnameVerification=true" + right, TLS),
                        ("127.0.0.1", "sslMode=trust", TLS)], "mariadb")


def public_key():
    """A server without TLS demands the whole password. It gets a request for its key, and only if the URL allows that."""
    def answer_to(parameters):
        received = []

        def demand_the_password(peer):
            hello = b"\n8.0.0\0" + bytes(4) + b"12345678\0\x8f\xa2\x2d\2\0\x08\0\x15" + bytes(10) + b"123456789012\0caching_sha2_password\0"
            for number, packet in ((0, hello), (2, b"\1\4")):
                peer.sendall(len(packet).to_bytes(3, "little") + bytes([number]) + packet)
                received.append(peer.recv(65536))

        with server_for(demand_the_password) as port:
            said = query(f"jdbc:mysql://127.0.0.1:{port}/shop?{parameters}").stdout
        assert PASSWORD.encode() not in b"".join(received), received
        return received[1][4:], said

    for parameters in ("", "useSSL=false"):
        answer, said = answer_to(parameters)
        assert answer == b"" and "allowPublicKeyRetrieval=true" in said, (answer, said)
    assert answer_to("allowPublicKeyRetrieval=true")[0] == b"\2"


if __name__ == "__main__":
    with Cluster(1) as cluster:
        authority, stranger = Authority(cluster.dir), Authority(cluster.dir, "stranger")
        certificate = authority.issue("database", hosts="DNS:localhost")
        main([postgres, mysql, public_key])
