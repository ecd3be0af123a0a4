"""The e-mails of the example receiver, for scripted deliveries. test_examples.py has a real webhook."""

from __future__ import annotations

import base64
import hmac
import json
import time

import httpx

from mail import free_port, running_receiver, running_relay

KEY = bytes(range(32))
SECRET = "whsec_" + base64.b64encode(KEY).decode()


def finding(name, **changes):
    fields = {"member": "uy-dna", "id": name, "version": 1, "controlled_on": "2026-03-14", "serious": True}
    fields |= {"categories": ["narcotics"], "concerns": ["route"], "news": True, "operators": []}
    return {
        "kind": "finding",
        "type": "finding",
        "key": f"finding/uy-dna/{name}",
        "finding": fields | changes,
    }


def gone(name, **fields):
    key = f"finding/uy-dna/{name}"
    return {"kind": "gone", "type": "finding", "key": key, "member": "uy-dna", "id": name, **fields}


def deliver(port, *items, key=KEY):
    body = json.dumps({"items": items}).encode()
    now = str(int(time.time()))
    signature = base64.b64encode(hmac.digest(key, f"1.{now}.".encode() + body, "sha256")).decode()
    headers = {"webhook-id": "1", "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
    with httpx.Client(trust_env=False, verify=False, timeout=60) as client:  # noqa: S501, plain HTTP
        return client.post(f"http://127.0.0.1:{port}/", content=body, headers=headers).status_code


def test_each_urgent_version_and_its_retraction_are_mailed_once(tmp_path):
    port = free_port()
    withdrawn = {"change": "withdrawn", "retracted": True, "version": 3}
    with running_relay() as relay, running_receiver(port, SECRET, relay, tmp_path):
        calm = [finding("old", news=False), finding("minor", serious=False), finding("far", concerns=[])]
        assert deliver(port, {"kind": "reset"}, *calm, gone("far", revision=withdrawn)) == 204
        assert deliver(port, finding("a"), key=b"another key") == 401
        relay.is_busy = True
        assert deliver(port, finding("a")) == 503
        assert relay.messages == []
        relay.is_busy = False
        items = [finding("a"), gone("a"), finding("a", version=2), gone("a", revision=withdrawn)]
        assert [deliver(port, *items) for _ in range(2)] == [204, 204]
    subjects = ["Serious finding by uy-dna: narcotics"] * 2 + ["Retracted finding by uy-dna"]
    assert [it["Subject"] for it in relay.messages] == subjects
    assert all("https://node.example/controls/uy-dna/a" in it.get_content() for it in relay.messages)


def test_a_partners_text_adds_no_header_and_no_recipient(tmp_path):
    port = free_port()
    texts = ["a\r\nBcc: other@customs.example", "=?utf-8?q?a=0D=0ABcc:_other?=", "añil\u2028" * 100]
    with running_relay() as relay, running_receiver(port, SECRET, relay, tmp_path):
        assert deliver(port, *(finding(str(n), categories=[it]) for n, it in enumerate(texts))) == 204
    assert relay.recipients == [b"<duty@customs.example>"] * len(texts)
    for message in relay.messages:
        assert "Bcc" not in message
        assert message["Subject"].startswith("Serious finding by uy-dna: ")
        assert message["Subject"].isprintable()
