#!/usr/bin/env python3
"""Receive a node's webhooks, using only Python's standard library.

    ./receiver.py PORT SECRET

Prints each event once, as one line of JSON. SECRET is the secret that `precinto webhook add` printed.
A production receiver follows the same steps, in this order: verify the signature over the raw body,
refuse old deliveries, process the event, store the event's id with the result, and only then respond
with 2xx. Events arrive in order and at least once, so the receiver skips duplicates.
"""

import base64
import hashlib
import hmac
import json
import sys
import time
from email.message import Message
from http.server import BaseHTTPRequestHandler, HTTPServer

TOLERANCE_S = 300
MAX_BODY_BYTES = 1 << 20


def is_authentic(secret: str, headers: Message, body: bytes) -> bool:
    """Whether the delivery is recent, and is signed with the secret (Standard Webhooks, v1)."""
    delivery = headers.get("webhook-id", "")
    timestamp = headers.get("webhook-timestamp", "")
    if not timestamp.isdigit() or abs(time.time() - int(timestamp)) > TOLERANCE_S:
        return False
    key = base64.b64decode(secret.removeprefix("whsec_"))
    digest = hmac.new(key, f"{delivery}.{timestamp}.".encode() + body, hashlib.sha256).digest()
    expected = "v1," + base64.b64encode(digest).decode()
    signatures = headers.get("webhook-signature", "").split()
    return any(hmac.compare_digest(expected, signature) for signature in signatures)


def position(event: dict[str, str]) -> tuple[int, int]:
    """Returns the event's block height and index, which define the order of events."""
    height, index = event["id"].split("-")
    return int(height), int(index)


class Receiver(BaseHTTPRequestHandler):
    secret = ""
    last_position = (0, -1)

    def do_POST(self) -> None:
        length = int(self.headers.get("content-length", 0))
        if length > MAX_BODY_BYTES:
            return self.respond(413)
        body = self.rfile.read(length)
        if not is_authentic(self.secret, self.headers, body):
            return self.respond(401)
        delivery = json.loads(body)
        if "missed" in delivery:
            # The node was offline for too long and missed events. Read them from another node, or compare
            # your data with the node's current lists.
            print(json.dumps({"missed": delivery["missed"]}), flush=True)
        for item in delivery.get("items", []):
            # A page of the feed: store each item by its key, or delete the key. A repetition does no harm.
            print(json.dumps(item), flush=True)
        for event in delivery.get("events", []):
            if position(event) > Receiver.last_position:
                print(json.dumps(event), flush=True)
                Receiver.last_position = position(event)
        self.respond(204)

    def respond(self, status: int) -> None:
        self.send_response(status)
        self.end_headers()

    def log_message(self, *args: object) -> None:
        pass


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    Receiver.secret = sys.argv[2]
    HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
