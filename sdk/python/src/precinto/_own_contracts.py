"""Helpers for requests to the members' own contracts, which are the contracts that are not built in."""

from __future__ import annotations

import json
from typing import NoReturn

from precinto.decode import read
from precinto.errors import PrecintoError
from precinto.transport import Transport
from precinto.types import Evaluation


def _refuse_type(value: object) -> NoReturn:
    message = f'the JSON notation has no {type(value).__name__}; write bytes as {{"$bytes": "00ff"}}'
    raise TypeError(message)


def json_text(value: object) -> str:
    """Returns `value` as JSON. Refuses the keys that `json.dumps` would silently turn into text."""
    # Serialize first: `json.dumps` refuses a cyclic value, on which the loop below would never end.
    text = json.dumps(value, default=_refuse_type)
    unvisited = [value]
    while unvisited:
        item = unvisited.pop()
        if isinstance(item, dict):
            if not all(isinstance(key, str) for key in item):
                message = 'write a map whose keys are not text as {"$map": [[key, value], ...]}'
                raise ValueError(message)
            unvisited.extend(item.values())
        elif isinstance(item, list | tuple):
            unvisited.extend(item)
    return text


def send_query(transport: Transport, form: object) -> bytes:
    """Sends a contract query with the request body `form`, and returns its result.

    Raises `node-outdated` if the node is of an earlier release, and does not know a field of `form`.
    """
    try:
        return read(Evaluation, transport.post("v1", "query", form=form, repeatable=True)).result
    except PrecintoError as error:
        if error.code != "malformed-body" or "unknown field" not in error.detail:
            raise
        detail = "the node lacks the queries and proofs of the members' own contracts"
        raise PrecintoError("node-outdated", detail, "Upgrade the node.", status=error.status) from error
