"""The data frames and exports of a node that is cut off. Against a scripted node."""

from __future__ import annotations

from argparse import Namespace
from collections.abc import Callable
from pathlib import Path
from typing import Any

import httpx
import pandas as pd
import pytest

from precinto import Client, CutOffWarning
from precinto.decode import from_ms
from precinto.records import read_export
from precinto.records.exporting import export
from precinto.records.options import FILTERS
from test_records import RICE

COLUMN = "node_cut_off_since"
RESULT = {
    "member": "uy-dna",
    "id": "1" * 32,
    "version": 1,
    "transaction": "ab" * 32,
    "recorded_ms": 1,
    "record": RICE,
    "public": {
        "commitment": "cd" * 32,
        "schema": "control-result/1",
        "tags": [],
        "endorsed_by": [],
        "facts": {"month": "2026-01", "finding": "minor", "categories": [], "chapter": 0},
    },
}
# The fields of all responses that these tests request.
BODY = {
    **dict.fromkeys(("height", "time_ms", "age_ms", "effective_ms", "known_ms", "not_covered"), 0),
    **{name: list[Any]() for name in ("authorizations", "entries", "sources")},
    "records": [RESULT],
    "resume": "1",
}


def client_of(headers: dict[str, str]) -> Client:
    node = httpx.MockTransport(lambda _: httpx.Response(200, json=BODY, headers=headers))
    return Client("http://node", "t", http=node)


@pytest.mark.parametrize(
    "read",
    [
        lambda it: it.aeo.frame(),
        lambda it: it.aeo.history_frame("uy-dna", "UY-1"),
        lambda it: it.control_results.frame(),
    ],
)
def test_a_frame_has_the_mark_only_during_an_outage(read: Callable[[Client], pd.DataFrame]) -> None:
    headers = {"precinto-cut-off": "60000; now=90000"}
    client = client_of(headers)
    with pytest.warns(CutOffWarning):
        marked = read(client)
    headers.clear()
    plain = read(client)
    assert list(marked.columns) == [*plain.columns, COLUMN]
    assert list(marked[COLUMN]) == [from_ms(60_000)] * len(plain)
    assert marked.attrs == {**plain.attrs, COLUMN: "1970-01-01T00:01:00Z"}
    assert COLUMN not in plain.attrs


@pytest.mark.parametrize("name", ["t.csv", "t.xlsx", "t.parquet"])
def test_an_exported_table_has_the_mark(tmp_path: Path, name: str) -> None:
    options = ("records", "state", "withdrawn", "wait", "allow_incomplete", "lines", "proofs")
    asked = Namespace(file=tmp_path / name, **dict.fromkeys((*FILTERS, *options)))
    with pytest.warns(CutOffWarning):
        assert export(client_of({"precinto-cut-off": "60000"}), asked) == 0
    assert list(read_export(asked.file)[COLUMN]) == [from_ms(60_000)]
