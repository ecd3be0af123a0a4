"""Every operation of the integration document has a valid example. test_manual.py sends them to a node."""

from __future__ import annotations

import json

import pytest

from api_examples import JSON, OPERATIONS, SOURCE, Json, validation_errors


@pytest.mark.parametrize("name", OPERATIONS)
def test_an_operation_has_a_valid_example(name: str) -> None:
    operation = OPERATIONS[name][2]
    parts = {it["name"]: it for it in operation["parameters"] if it["required"] or "example" in it}
    if "requestBody" in operation:
        parts["request"] = operation["requestBody"]["content"][JSON]
    if response := operation["responses"]["200"]["content"].get(JSON):
        parts["response"] = response
    assert parts
    for key, part in parts.items():
        assert "example" in part, f"{SOURCE.name} lacks `{key}` of {name}"
        assert validation_errors(part["example"], part["schema"], is_response=key == "response") == [], key


def test_every_example_has_an_operation() -> None:
    assert json.loads(SOURCE.read_bytes()).keys() == OPERATIONS.keys()


@pytest.mark.parametrize(
    "change",
    [{"number": 7}, {"numbre": "BR-1"}, {"valid_from": "1 May"}, {"valid_until": None}, {"roles": [7]}],
)
def test_a_wrong_request_is_invalid(change: Json) -> None:
    body = OPERATIONS["certify"][2]["requestBody"]["content"][JSON]
    assert validation_errors(body["example"] | change, body["schema"], is_response=False)


@pytest.mark.parametrize("change", [{"height": "7"}, {"heigth": 7}, {"id": None}, {"call": {"method": 7}}])
def test_a_wrong_response_is_invalid(change: Json) -> None:
    body = OPERATIONS["certify"][2]["responses"]["200"]["content"][JSON]
    assert validation_errors(body["example"] | change, body["schema"], is_response=True)
