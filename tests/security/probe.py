"""Requests to a running node, built from the OpenAPI document that the node serves."""

import json
import re
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

HASH = "ab" * 32
# Path parameters that name one thing. Every other one is a choice, on which the required role may depend.
NAMES = {"chunk", "document", "hash", "height", "id", "identifier", "member", "name", "number", "owner"}
NAMES |= {"scheme", "sha256", "token"}
# Well-formed values that name nothing, so a permitted write fails after its role check.
VALUES = {"scheme": "uy-rut", "identifier": "214033020011", "member": "uy-dna", "owner": "uy-dna"}
VALUES |= {"sha256": HASH, "hash": HASH, "document": HASH}


@dataclass
class Request:
    """A minimal request for an operation."""

    method: str
    route: str
    operation: dict[str, Any]
    variant: str
    values: dict[str, Any]
    body: Any

    def target(self, **changed: str) -> str:
        values = self.values | changed
        query = {name: it for name, it in values.items() if f"{{{name}}}" not in self.route}
        path = self.route.format(**{name: quote(str(it)) for name, it in values.items()})
        return f"{path}?{urlencode(query)}"


class Node:
    """A node of a test network, with one account for each role."""

    def __init__(self, url: str, directory: str) -> None:
        self.address = urlsplit(url).netloc
        self.directory = Path(directory)
        self.tokens = {it.name: it.read_text().strip() for it in (self.directory / "tokens").iterdir()}
        self.document = self.ok("admin", "GET", "/v1/openapi.json")

    def send(self, account: str | None, method: str, target: str, body: Any = None) -> tuple[int, Any]:
        # Pretend to come through a proxy, because a local client needs no token for the metrics.
        headers = {"X-Forwarded-For": "127.0.0.1", "Content-Type": "application/octet-stream"}
        if account:
            headers["Authorization"] = f"Bearer {self.tokens[account]}"
        if isinstance(body, dict):
            headers["Content-Type"] = "application/json"
            body = json.dumps(body)
        with closing(HTTPConnection(self.address, timeout=60)) as connection:
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            return response.status, json.load(response) if "json" in response.getheader("Content-Type", "") else {}

    def ok(self, account: str, method: str, target: str, body: Any = None) -> Any:
        status, result = self.send(account, method, target, body)
        assert status == 200, (target, result)
        return result

    def minimal(self, schema: dict[str, Any], name: str = "") -> Any:
        """Returns a value that has only the required parts of a schema."""
        if "$ref" in schema:
            return self.minimal(self.document["components"]["schemas"][schema["$ref"].split("/")[-1]], name)
        if "oneOf" in schema:
            return self.minimal(schema["oneOf"][0], name)
        if "enum" in schema:
            return schema["enum"][0]
        plain = {"string": VALUES.get(name, "probe"), "integer": 1, "number": 1, "boolean": False, "array": []}
        fields = {it: self.minimal(schema["properties"][it], it) for it in schema.get("required", [])}
        return plain.get(schema.get("type"), fields)

    def choices(self, request: Request, name: str) -> list[str]:
        """Returns the allowed values of a path parameter, taken from the error for an invalid value."""
        for account in sorted(self.tokens):
            detail = self.send(account, request.method, request.target(), request.body)[1].get("detail", "")
            if listed := re.fullmatch(f"{name}: .* one of (.+)", detail):
                return sorted(listed[1].split(", "))
        raise AssertionError(f"{request.route} lists no values of {name}; if it is no choice, add it to NAMES")

    def requests(self) -> Iterator[Request]:
        """Yields a request for every operation, and for each of its variants."""
        for route, item in self.document["paths"].items():
            for method, operation in item.items():
                required = [it for it in operation.get("parameters", []) if it.get("required")]
                values = {it["name"]: self.minimal(it["schema"], it["name"]) for it in required}
                if values.get("id") == "probe":
                    values["id"] = HASH if "/transactions/" in route or "/reading/" in route else HASH[:32]
                content = operation.get("requestBody", {}).get("content", {})
                form = content.get("application/json")
                body = self.minimal(form["schema"]) if form else b"probe" if content else None
                variants = [("", values, body)]
                match operation["operationId"].removesuffix("_proof"):
                    case "publish_table" | "withdraw_table":
                        variants = [("own table", values, body), ("common table", values, body | {"common": True})]
                    case "list_documents":
                        variants.append(("with `text`", {"text": "probe"}, body))
                    case "query":
                        query = {"contract": "governance", "method": "members", "args": "80"}
                        variants = [("", {}, query), ("list of nodes", {}, query | {"method": "nodes"})]
                    case "submit_transactions":
                        body["transactions"] = ["AA=="]
                    case "benefit":
                        values.update(role="exporter", type="AEOC", partner="br-rfb")
                    case "lookup_tags" | "link_firms":
                        body["identifiers"] = [{it: VALUES[it] for it in ("scheme", "identifier")}]
                    case "compare_agreement":
                        body["terms"].update(purposes=["joint-operation"], shares=[], valid_from="2026-01-01")
                    case "check_list":
                        body["entries"] = ["probe"]
                    case "check_declarations":
                        body["declarations"] = [{}]
                    case "preview_import":
                        body["file"] = "cHJvYmU="
                    case "plan_authorizations":
                        terms = {"types": ["AEOC"], "roles": ["exporter"], "valid_from": "2026-01-01"}
                        body["rows"] = [{"line": 1, "number": "probe", "operator": HASH, **terms}]
                    case "import_user":
                        body = self.ok("admin", "POST", "/v1/users/auditor/export")
                        variants = [("", values, body)]
                    case "decline_record":
                        body.update(id=HASH[:32], proposal=HASH)
                for name in sorted(set(re.findall("{(.+?)}", route)) - NAMES):
                    choices = self.choices(Request(method.upper(), route, operation, "", values, body), name)
                    variants = [
                        (f"{label} `{it}`".lstrip(), others | {name: it}, form)
                        for label, others, form in variants
                        for it in choices
                    ]
                for variant in variants:
                    yield Request(method.upper(), route, operation, *variant)
