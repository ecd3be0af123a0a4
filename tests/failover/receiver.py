"""The national system's receiver of event webhooks."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

ADDRESS = ("127.0.78.2", 8080)
URL = f"http://{ADDRESS[0]}:{ADDRESS[1]}"
EVENTS_PATH = "/events"


class Receiver(ThreadingHTTPServer):
    """Collects the transactions of the events that are posted to `EVENTS_PATH`."""

    def __init__(self) -> None:
        super().__init__(ADDRESS, Handler)
        self.delivery_ids: set[str] = set()
        self.transactions: set[str] = set()
        Thread(target=self.serve_forever, daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    server: Receiver
    timeout = 10

    def do_POST(self) -> None:
        delivery = json.loads(self.rfile.read(int(self.headers["content-length"])))
        delivery_id = self.headers["webhook-id"]
        # The manual lets a receiver drop a known id, so a different batch under that id loses events.
        if self.path == EVENTS_PATH and delivery_id not in self.server.delivery_ids:
            self.server.delivery_ids.add(delivery_id)
            self.server.transactions.update(it["transaction"] for it in delivery["events"])
        self.send_response_only(204)
        self.end_headers()
