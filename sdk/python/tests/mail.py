"""A mail relay on loopback, and the example receiver of webhooks that sends to it."""

from __future__ import annotations

import email
import email.policy
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from email.message import EmailMessage
from pathlib import Path
from socketserver import StreamRequestHandler, TCPServer
from threading import Thread

from network import ROOT, eventually


class Relay(TCPServer):
    """An SMTP server that stores the messages and their recipients."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Session)
        self.messages: list[EmailMessage] = []
        self.recipients: list[bytes] = []
        self.is_busy = False


class Session(StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(b"421 busy\r\n" if self.server.is_busy else b"220 ready\r\n")
        for line in self.rfile:
            verb = line[:4].upper()
            if verb == b"RCPT":
                self.server.recipients.append(line.partition(b":")[2].strip())
            elif verb == b"DATA":
                self.wfile.write(b"354 continue\r\n")
                text = b"".join(iter(self.rfile.readline, b".\r\n"))
                self.server.messages.append(email.message_from_bytes(text, policy=email.policy.default))
            self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 done\r\n")


@contextmanager
def running_relay() -> Iterator[Relay]:
    with Relay() as relay:
        Thread(target=relay.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield relay
        finally:
            relay.shutdown()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


@contextmanager
def running_receiver(port: int, secret: str, relay: Relay, directory: Path) -> Iterator[Path]:
    """Runs the receiver with its database in `directory`, and yields the file with its output."""
    command = [sys.executable, str(ROOT / "examples/webhook-receiver/receiver.py"), str(port), secret]
    command += ["--mail-to", "duty@customs.example", "--mail-from", "precinto@customs.example"]
    command += ["--explorer", "https://node.example/", "--smtp", f"127.0.0.1:{relay.server_address[1]}"]
    output = directory / "receiver.jsonl"

    def is_listening() -> bool:
        assert process.poll() is None, "the receiver has ended"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with output.open("w") as file, subprocess.Popen(command, cwd=directory, stdout=file) as process:
        try:
            eventually("the receiver listens", is_listening)
            yield output
        finally:
            process.kill()
