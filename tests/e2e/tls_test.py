"""TLS on a real node: versions, refused certificates, replaced files, and connections that never authenticate."""
import json
import os
import re
import resource
import shutil
import socket
import ssl
import subprocess
import tempfile
import time

import wire
from harness import WEIR, main, memory_mib, run, say, wait_for
from secured import STORE_PASSWORD, Authority, SecuredCluster

INCREMENTAL_ALTER_CONFIGS, BROKER = 44, 4
PENDING_MAX, LOGIN_SECONDS = 1024, 15


def address_of(cluster, listener):
    host, port = cluster.listener(listener).split(":")
    return host, int(port)


def certified(cluster, context):
    """Makes a request on the listener that demands a certificate. Returns the common name of the node's, or the refusal."""
    try:
        with wire.Conn(cluster.listener("CERTIFIED")) as c:
            c.s = context.wrap_socket(c.s, server_hostname="localhost")
            wire.api_versions(c)
            return dict(part[0] for part in c.s.getpeercert()["subject"])["commonName"]
    except (OSError, wire.Closed) as error:
        return f"refused: {error}"


def presenting(cluster, certificate):
    context = cluster.tls()
    context.load_cert_chain(certificate.pem)
    return context


def logs(cluster, words):
    wait_for(f"'{words}' in the log", 30, lambda: words in cluster.log_of(1))


def problems(cluster):
    health = run([WEIR, "health", "--json", "-b", cluster.bootstrap, "--command-config", cluster.command_config()], check=False)
    return {p["kind"]: p for p in json.loads(health.stdout)["problems"]}


def expired_certificate(cluster, name):
    c = cluster.ca.issue(name)
    run(["openssl", "x509", "-x509toreq", "-in", c.crt, "-key", c.key, "-out", f"{c.crt}.request"])
    run(["openssl", "x509", "-req", "-in", f"{c.crt}.request", "-CA", cluster.ca.pem, "-CAkey", cluster.ca.key, "-days", -1, "-out", c.pem])
    with open(c.key) as key, open(c.pem, "a") as both:
        both.write(key.read())
    return c


def only_current_protocols_and_valid_certificates_pass():
    with SecuredCluster(1) as cluster:
        alice = cluster.certificate("alice")

        def s_client(*options, typed=""):
            command = ["openssl", "s_client", "-connect", cluster.listener("CERTIFIED"), "-CAfile", cluster.ca.pem, "-cert", alice.pem, *options]
            return subprocess.run(command, input=typed, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False).stdout

        assert "Cipher is TLS_AES_128_GCM_SHA256" in s_client("-tls1_3")
        assert "Cipher is ECDHE-ECDSA-AES128-GCM-SHA256" in s_client("-tls1_2")
        assert "alert protocol version" in s_client("-tls1_1", "-cipher", "ALL:@SECLEVEL=0")
        assert "alert handshake failure" in s_client("-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA")
        assert "no renegotiation" in s_client("-tls1_2", typed="R\n")

        socket.create_connection(address_of(cluster, "CERTIFIED")).close()
        assert certified(cluster, cluster.tls("alice")) == "node"
        assert "failed login" not in cluster.log_of(1)
        for context, logged in ((cluster.tls(), "failed login of User:ANONYMOUS from 127.0.0.1: TLS: the client presented no certificate"),
                                (presenting(cluster, Authority(cluster.dir, "foreign").issue("mallory")), "CN=mallory,O=tests is not trusted"),
                                (presenting(cluster, expired_certificate(cluster, "old")), "CN=old,O=tests expired on"),
                                (ssl.create_default_context(), "the client refuses our certificate")):
            assert certified(cluster, context).startswith("refused"), logged
            logs(cluster, logged)
        with wire.Conn(cluster.listener("CERTIFIED")) as c:
            c.send(wire.API_VERSIONS, 0)
            logs(cluster, "the client sent plaintext to a listener with TLS")
    with SecuredCluster(1, {"listener.security.protocol.map": "CLIENT:SASL_SSL,CERTIFIED:PLAINTEXT,PEER:SASL_SSL,CONTROLLER:SSL"}) as cluster:
        assert certified(cluster, cluster.tls()).startswith("refused")
        logs(cluster, "it began a TLS handshake, but the listener CERTIFIED has no TLS")


def alter(cluster, key, value):
    with cluster.conn() as c:
        reply = c.call(INCREMENTAL_ALTER_CONFIGS, 0, wire.W().i32(1).i8(BROKER).str("1").i32(1).str(key).i8(0).str(value).boolean(False).done())
        _, _, error, message = reply.i32(), reply.i32(), reply.i16(), reply.str()
        return message if error else "done"


def certificates_are_replaced_without_a_restart():
    with SecuredCluster(1, {"super.users": "User:admin;User:node;User:soon;User:later"}, store="PKCS12") as cluster, cluster.conn() as older:
        store, alice, location = cluster.certificate("node").p12, cluster.tls("alice"), "listener.name.certified.ssl.keystore.location"
        shutil.copy(cluster.ca.issue("soon", days=3).p12, store)
        wait_for("the new certificate", 30, lambda: certified(cluster, alice) == "soon")
        expiring = wait_for("the warning", 30, lambda: problems(cluster).get("certificate_expiring"))
        assert expiring["severity"] == "warning" and "CN=soon" in expiring["message"], expiring

        os.truncate(store, 200)
        assert "complete PKCS12" in alter(cluster, location, store)
        assert store in wait_for("the failure", 30, lambda: problems(cluster).get("certificate_reload_failed"))["message"]
        assert certified(cluster, alice) == "soon"

        for unfit, why in ((cluster.ca.issue("guest"), "would be User:guest"), (cluster.ca.issue("later", hosts="DNS:elsewhere"), "not for the host")):
            shutil.copy(unfit.p12, store)
            assert why in alter(cluster, location, store)
            assert certified(cluster, alice) == "soon"

        later = cluster.ca.issue("later")  # with the ciphers of Java 8
        run(["openssl", "pkcs12", "-export", "-legacy", "-in", later.pem, "-out", store, "-passout", f"pass:{STORE_PASSWORD}"])
        assert alter(cluster, location, store) == "done"
        assert certified(cluster, alice) == "later"
        assert "only the value that the node was started with" in alter(cluster, location, later.p12)
        wait_for("no problem", 30, lambda: not [kind for kind in problems(cluster) if kind.startswith("certificate")])

        second = Authority(cluster.dir, "second")
        bob = presenting(cluster, second.issue("bob"))
        assert certified(cluster, bob).startswith("refused")
        with open(second.pem) as more, open(cluster.ca.pem, "a") as trusted:
            trusted.write(more.read())
        wait_for("the second CA", 30, lambda: certified(cluster, bob) == "later")
        wire.api_versions(older)
        assert STORE_PASSWORD not in cluster.log_of(1)


def a_secret_of_two_files_is_renewed():
    with tempfile.TemporaryDirectory() as issued, tempfile.TemporaryDirectory() as secret:
        ca = Authority(issued, "public")

        def publish(name):
            """As Kubernetes does: the files are links through `..data`, which is replaced."""
            ca.issue("tls", f"/CN={name}")
            shutil.copytree(ca.dir, f"{secret}/..{name}")
            os.symlink(f"..{name}", f"{secret}/..data_tmp")
            os.rename(f"{secret}/..data_tmp", f"{secret}/..data")

        publish("first")
        for file in ("tls.key", "tls.crt"):
            os.symlink(f"..data/{file}", f"{secret}/{file}")
        prefix = "listener.name.certified.ssl.keystore."
        with SecuredCluster(1, {"config.providers": "dir", "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
                                prefix + "location": "", prefix + "key": f"${{dir:{secret}:tls.key}}",
                                prefix + "certificate.chain": f"${{dir:{secret}:tls.crt}}"}) as cluster:
            alice = cluster.tls("alice")
            alice.load_verify_locations(ca.pem)
            assert certified(cluster, alice) == "first"
            publish("second")
            wait_for("the new certificate", 30, lambda: certified(cluster, alice) == "second", 0.3)


def client_hello():
    written = ssl.MemoryBIO()
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), written, server_hostname="localhost").do_handshake()
    except ssl.SSLWantReadError:
        return written.read()
    raise AssertionError("a handshake needs a server")


def is_closed(s):
    s.setblocking(False)
    try:
        while s.recv(65536):
            pass
    except BlockingIOError:
        return False
    except OSError:
        pass
    return True


def stalled_connections_are_bounded_while_others_are_served():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    count, hello = min(10_000, most - 200), client_hello()
    with SecuredCluster(1) as cluster, cluster.conn() as older:
        before = memory_mib(cluster.known[1])
        login_deadline = time.monotonic() + LOGIN_SECONDS
        bystander = socket.create_connection(address_of(cluster, "CLIENT"), 30, ("127.0.0.2", 0))
        stalled = []
        for i in range(count):
            stalled.append(socket.create_connection(address_of(cluster, "CLIENT"), 30))
            stalled[-1].sendall((b"", hello[:50], b"", hello)[i % 4])
            if i % 500 == 499:
                wire.api_versions(older)
                with cluster.conn("alice") as newer:
                    wire.api_versions(newer)
            if i == 1499:
                assert is_closed(stalled[0]), "the oldest has made room"
                assert not is_closed(bystander) or time.monotonic() > login_deadline, "another address keeps its place"
        wait_for("the bound", 30, lambda: sum(not is_closed(s) for s in stalled) <= PENDING_MAX)
        grown = memory_mib(cluster.known[1], "VmHWM") - before
        say(f"{count} stalled connections took {grown:.0f} MiB")
        assert grown < 150, grown
        wait_for("the deadline", 90, lambda: all(map(is_closed, [bystander, *stalled[-PENDING_MAX:]])), 0.5)
        wire.api_versions(older)
        assert 0 < len(re.findall("closing 127", cluster.log_of(1))) <= 30
        for s in (bystander, *stalled):
            s.close()


if __name__ == "__main__":
    main([only_current_protocols_and_valid_certificates_pass, certificates_are_replaced_without_a_restart, a_secret_of_two_files_is_renewed,
          stalled_connections_are_bounded_while_others_are_served])
