"""Certificate authorities and proxies, with real sockets on the loopback interface."""

from __future__ import annotations

import ipaddress
import json
import socket
import ssl
import threading
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from hashlib import sha1
from http.server import BaseHTTPRequestHandler, HTTPServer

import httpx
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from precinto import Client, PrecintoError, Retries, Retry

ONCE = Retries(attempts=1)
MEMBERS = json.dumps({"members": [], "height": 3, "time_ms": 0, "age_ms": 0}).encode()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(MEMBERS)

    def log_message(self, *_):
        pass


@contextmanager
def serving(tls=None):
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.requests = []
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture(name="https")
def server_with_a_private_authority(tmp_path, monkeypatch):
    """The URL of a server whose self-signed certificate is `ca.pem`."""
    for name in ("SSL_CERT_FILE", "SSL_CERT_DIR", "PRECINTO_CA_FILE"):
        monkeypatch.delenv(name, raising=False)
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    name = x509.Name.from_rfc4514_string("CN=customs")
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(1), now + timedelta(1))
        .add_extension(
            x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), False
        )
        .sign(key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    plain = serialization.NoEncryption()
    (tmp_path / "key.pem").write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))
    (tmp_path / "ca.pem").write_bytes(certificate.public_bytes(pem))
    # OpenSSL finds a certificate in a directory by the hash of its subject, without the outer header.
    subject = sha1(name.public_bytes()[2:], usedforsecurity=False).digest()
    (tmp_path / f"{subject[3::-1].hex()}.0").symlink_to("ca.pem")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "ca.pem", tmp_path / "key.pem")
    with serving(tls) as server:
        yield f"https://127.0.0.1:{server.server_port}"


def height(url, **options):
    with Client(url, "t0ken", retries=ONCE, **options) as client:
        return client.members().height


@pytest.mark.parametrize(
    ("variable", "name"),
    [("SSL_CERT_FILE", "ca.pem"), ("SSL_CERT_DIR", ""), ("PRECINTO_CA_FILE", "ca.pem")],
)
def test_the_environment_names_the_certificate_authorities(https, tmp_path, monkeypatch, variable, name):
    monkeypatch.setenv(variable, str(tmp_path / name))
    assert height(https) == 3
    with pytest.raises(PrecintoError, match="not valid for 'localhost'"):
        height(https.replace("127.0.0.1", "localhost"))


def test_ca_file_overrides_the_environment(https, tmp_path, monkeypatch):
    monkeypatch.setenv("PRECINTO_CA_FILE", str(tmp_path / "absent.pem"))
    with pytest.raises(PrecintoError, match=r"PRECINTO_CA_FILE=.*absent"):
        height(https)
    (tmp_path / "token").write_text("t0ken")
    with Client.from_token_file(https, tmp_path / "token", ca_file=tmp_path / "ca.pem") as client:
        assert client.members().height == 3
    with pytest.raises(PrecintoError, match=r"ca_file=.*key\.pem"):
        height(https, ca_file=tmp_path / "key.pem")
    with pytest.raises(ValueError, match="no effect"):
        height(https, ca_file=tmp_path / "ca.pem", http=httpx.HTTPTransport())


def test_an_event_stream_does_not_retry_an_untrusted_certificate(https):
    with Client(https, "t0ken") as client, pytest.raises(PrecintoError, match="certificate verify failed"):
        next(client.events())


def test_an_untrusted_certificate_is_not_retried(https):
    with pytest.raises(PrecintoError, match=r"ca_file.*SSL_CERT_FILE") as caught:
        height(https)
    assert (caught.value.code, caught.value.retry) == ("unreachable", Retry.NEVER)


@pytest.mark.parametrize("name", ["absent.pem", "key.pem"])
def test_an_unusable_certificate_file_is_named(https, tmp_path, monkeypatch, name):
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / name))
    with pytest.raises(PrecintoError, match=f"SSL_CERT_FILE=.*{name}"):
        height(https)
    with serving() as plain:
        assert height(f"http://127.0.0.1:{plain.server_port}") == 3


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
def test_a_proxy_of_the_environment_never_gets_the_token(monkeypatch, host):
    with serving() as proxy, serving() as node:
        for name in ("http_proxy", "https_proxy", "all_proxy", "no_proxy"):
            value = "" if name == "no_proxy" else f"http://127.0.0.1:{proxy.server_port}"
            monkeypatch.setenv(name, value)
            monkeypatch.setenv(name.upper(), value)
        assert height(f"http://{host}:{node.server_port}") == 3
        assert (proxy.requests, node.requests) == ([], ["/v1/members"])


def test_errors_name_the_proxy_that_the_caller_chose(https):
    with socket.socket() as closed, serving() as without_tunnels:
        closed.bind(("127.0.0.1", 0))
        for port in (closed.getsockname()[1], without_tunnels.server_port):
            http = httpx.HTTPTransport(proxy=f"http://ana:s3cret@127.0.0.1:{port}")
            with pytest.raises(PrecintoError, match=f"through the proxy http://127.0.0.1:{port}") as caught:
                height(https, http=http)
            assert (caught.value.code, caught.value.maybe_done) == ("unreachable", False)
            assert "s3cret" not in str(caught.value)
