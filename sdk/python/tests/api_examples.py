"""Validates the examples of the integration document, and sends their requests to a real node.

schemas/integration-examples.json has one entry for each operation, in the order in which the requests
are sent. An entry has the values of the `parameters`, the `request` body, the JSON `response`, and the
`account` if an officer may not send the request. With UPDATE_EXAMPLES=1, `replay` stores the node's
responses in that file.
"""

from __future__ import annotations

import json
import os
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import jsonschema_rs

from network import ROOT, eventually

Json = dict[str, Any]

SOURCE = ROOT / "schemas/integration-examples.json"
DOCUMENT: Json = json.loads((ROOT / "schemas/openapi-integration.json").read_bytes())
#: The method, the path and the description of each operation.
OPERATIONS: dict[str, tuple[str, str, Json]] = {
    it["operationId"]: (method, path, it)
    for path, methods in DOCUMENT["paths"].items()
    for method, it in methods.items()
}
JSON = "application/json"
#: The fields with which a response of status 200 reports a failure.
FAILURES = ("error", "faults", "pending", "refused")
#: The optional fields that the examples omit, because they are long or depend on the node's start.
OMITTED = ("call", "loading", "since_training", "threats")


def json_schema(schema: Json, *, allows_null: bool) -> Json:
    """Converts a schema of OpenAPI 3.0 to JSON Schema. An object may have only the described fields."""

    def convert(inner: Json) -> Json:
        return json_schema(inner, allows_null=allows_null)

    result = dict(schema)
    if "$ref" in schema:
        result["$ref"] = "#/$defs/" + schema["$ref"].rpartition("/")[2]
    if "allOf" in schema:
        result["allOf"] = [convert(it) for it in schema["allOf"]]
    if "items" in schema:
        result["items"] = convert(schema["items"])
    if "properties" in schema:
        result["properties"] = {key: convert(it) for key, it in schema["properties"].items()}
        result["additionalProperties"] = False
    return {"anyOf": [result, {"type": "null"}]} if allows_null and schema.get("nullable") else result


def validation_errors(value: Any, schema: Json, *, is_response: bool) -> list[str]:
    """Validates a value. The document allows null only in responses."""
    types = DOCUMENT["components"]["schemas"]
    root = json_schema(schema, allows_null=is_response)
    root["$defs"] = {name: json_schema(it, allows_null=is_response) for name, it in types.items()}
    validator = jsonschema_rs.Draft202012Validator(root, validate_formats=True)
    return [f"{it.instance_path}: {it.message}" for it in validator.iter_errors(value)]


def failures(value: Any) -> list[Any]:
    """Returns the failures that a response reports, at any depth."""
    if isinstance(value, dict):
        return [{key: value[key]} for key in FAILURES if value.get(key)] + failures(list(value.values()))
    return [found for it in value for found in failures(it)] if isinstance(value, list) else []


def shortened(value: Any) -> Any:
    """Returns a response without the fields of `OMITTED`."""
    if isinstance(value, dict):
        return {key: shortened(it) for key, it in value.items() if key not in OMITTED}
    return [shortened(it) for it in value] if isinstance(value, list) else value


def send(client: httpx.Client, name: str, example: Json, token: str) -> httpx.Response:
    """Sends an example's request, and repeats it after a retryable error."""
    method, path, operation = OPERATIONS[name]
    places = {it["name"]: it["in"] for it in operation["parameters"]}
    values: dict[str, Json] = {"path": {}, "query": {}, "header": {"Authorization": f"Bearer {token}"}}
    for key, value in example.get("parameters", {}).items():
        values[places[key]][key] = value
    url = path.format_map(values["path"])

    def attempt() -> httpx.Response | None:
        response = client.request(
            method, url, params=values["query"], headers=values["header"], json=example.get("request")
        )
        is_pending = response.status_code == httpx.codes.ACCEPTED
        return None if is_pending or (response.is_error and response.json()["retryable"]) else response

    return eventually(f"the node responds to {name}", attempt)


def replay(url: str, tokens: Path) -> None:
    """Checks that a node of the sample network accepts each request, and responds as its schema says."""
    # The node compares the times of declarations and controls with its clock.
    yesterday = datetime.now(UTC).date() - timedelta(days=1)
    source = re.sub(r"\d{4}-\d\d-\d\d(?=T)", str(yesterday), SOURCE.read_text("utf-8"))
    examples: dict[str, Json] = json.loads(source)
    with httpx.Client(base_url=url, trust_env=False, timeout=120) as client:
        for name, example in examples.items():
            # The node chooses the ids.
            if name == "showTransaction":
                example["parameters"]["id"] = examples["certify"]["response"]["id"]
            elif "id" in example.get("parameters", {}):
                example["parameters"]["id"] = examples["fileControlResults"]["response"]["results"][0]["id"]
            token = (tokens / example.get("account", "officer")).read_text().strip()
            response = send(client, name, example, token)
            assert response.status_code == httpx.codes.OK, f"{name}: {response.text}"
            ((media, content),) = OPERATIONS[name][2]["responses"]["200"]["content"].items()
            assert response.headers["content-type"] == media, name
            if media == JSON:
                body = response.json()
                problems = validation_errors(body, content["schema"], is_response=True) + failures(body)
                assert not problems, f"{name}: {problems} in {response.text}"
                example["response"] = shortened(body)
    if os.environ.get("UPDATE_EXAMPLES"):
        SOURCE.write_text(json.dumps(examples, indent=2, ensure_ascii=False) + "\n", "utf-8")
