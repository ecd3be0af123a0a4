#!/usr/bin/env python3
"""Receive a node's webhooks, using only Python's standard library.

    ./receiver.py PORT SECRET [--mail-to ADDRESS --mail-from ADDRESS --explorer URL]

Prints each event once, as one line of JSON. SECRET is the secret that `precinto webhook add` printed.
A production receiver follows the same steps, in this order: verify the signature over the raw body,
refuse old deliveries, process the event, store the event's epoch and id with the result, and only then
respond with 2xx. Events arrive in order and at least once, so the receiver skips duplicates.

With --mail-to, the receiver of a webhook of the feed also sends each urgent finding by e-mail, and later
its retraction. The message goes unencrypted to a mail relay, so it names no firm and only links to the
result.
"""

import argparse
import base64
import hashlib
import hmac
import json
import re
import smtplib
import sqlite3
import sys
import time
from email.message import EmailMessage, Message
from email.utils import formatdate, make_msgid
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.parse import quote

TOLERANCE_S = 300
# A delivery of events has at most 1 MiB, but a page of the feed is limited only to 500 items.
MAX_BODY_BYTES = 16 << 20
# The node waits 10 seconds for the response.
SMTP_TIMEOUT_S = 5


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


def position(event: dict[str, Any]) -> tuple[int, int, int]:
    """Returns the event's epoch, block height and index, which define the order of events."""
    height, index = event["id"].split("-")
    return event.get("epoch", 0), int(height), int(index)


def header_text(text: str) -> str:
    """Replaces the characters with which a text could end a header, or begin an encoded word."""
    return re.sub(r"[^\w .,:/()-]", " ", text)[:200]


class Mailer:
    """Sends each version of an urgent finding once, although the feed repeats its items after a reset."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.database = sqlite3.connect(options.database)
        self.database.execute("CREATE TABLE IF NOT EXISTS mailed (key TEXT PRIMARY KEY, version INTEGER)")

    def handle(self, item: dict[str, Any]) -> None:
        """Sends an item of the feed if it is urgent, or if it retracts a finding that was sent."""
        if item.get("type") != "finding":
            return
        finding = item.get("finding", {})
        revision = item.get("revision", {})
        row = self.database.execute("SELECT version FROM mailed WHERE key = ?", (item["key"],)).fetchone()
        version = (finding or revision).get("version", 0)
        if row and version <= row[0]:
            return
        member = (finding or item)["member"]
        if finding.get("serious") and finding.get("news") and finding.get("concerns"):
            subject = f"Serious finding by {member}: {', '.join(finding['categories'])}"
            lines = [f"Controlled on: {finding['controlled_on']}"]
            lines.append(f"Concerns: {', '.join(finding['concerns'])}")
        elif row and revision.get("retracted"):
            subject = f"Retracted finding by {member}"
            lines = []
        else:
            return
        if revision:
            lines.append(f"Change: {revision['change']}. Review each decision that rested on the finding.")
        path = "/".join(quote(it, safe="") for it in (member, (finding or item)["id"]))
        self.send(subject, [*lines, f"{self.options.explorer.rstrip('/')}/controls/{path}"])
        # A crash just before this write repeats the message. The other order would lose it.
        with self.database:
            self.database.execute("REPLACE INTO mailed VALUES (?, ?)", (item["key"], version))

    def send(self, subject: str, lines: list[str]) -> None:
        """Passes a message to the relay; raises `OSError` unless the relay accepts it."""
        message = EmailMessage()
        message["From"] = self.options.mail_from
        message["To"] = self.options.mail_to
        message["Subject"] = header_text(subject)
        message["Date"] = formatdate()
        message["Message-ID"] = make_msgid(domain=message["From"].addresses[0].domain)
        message.set_content("\n".join(lines))
        with smtplib.SMTP(self.options.smtp, timeout=SMTP_TIMEOUT_S) as relay:
            relay.send_message(message)


class Receiver(BaseHTTPRequestHandler):
    """The handler of one delivery."""

    secret = ""
    mailer: Mailer | None = None
    last_position = (0, 0, -1)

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
        if "cut" in delivery:
            # A recovery has discarded the events of earlier epochs from this position on. Have an officer
            # review what you did with them. The new events use the same ids, with a higher epoch.
            print(json.dumps({"cut": delivery["cut"]}), flush=True)
        for item in delivery.get("items", []):
            # A page of the feed: store each item by its key, or delete the key. A repetition does no harm.
            print(json.dumps(item), flush=True)
            try:
                if self.mailer:
                    self.mailer.handle(item)
            except OSError as error:
                # The node repeats the delivery until the relay is back.
                print(f"failed to mail {item['key']}: {error}", file=sys.stderr)
                return self.respond(503)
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("port", type=int)
    parser.add_argument("secret")
    parser.add_argument("--mail-to", help="address of the duty officer")
    parser.add_argument("--mail-from", help="address of the sender")
    parser.add_argument("--explorer", help="URL of the node, for the link in a message")
    parser.add_argument("--smtp", default="localhost:25", help="the mail relay; default: %(default)s")
    parser.add_argument("--database", default="mailed.sqlite", help="sent findings; default: %(default)s")
    options = parser.parse_args()
    if options.mail_to and not (options.mail_from and options.explorer):
        parser.error("--mail-to requires --mail-from and --explorer")
    Receiver.secret = options.secret
    Receiver.mailer = Mailer(options) if options.mail_to else None
    HTTPServer(("127.0.0.1", options.port), Receiver).serve_forever()


if __name__ == "__main__":
    main()
