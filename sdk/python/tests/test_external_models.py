"""External models without a network: their data frames, and the choice of the approved version."""

from __future__ import annotations

import httpx
import numpy as np
import pandas as pd
import pytest

from precinto import Client, PrecintoError
from precinto.analytics._frames import scores_by_reference, training_records
from precinto.records.client import _batches

RECORD = {"member": "uy-dna", "id": "01" * 16, "version": 1, "commitment": "02" * 32}


def test_repeated_rows_count_once():
    partner = {**RECORD, "member": "br-rfb"}
    records = training_records(pd.DataFrame([RECORD, partner, RECORD]).convert_dtypes())
    assert [it.member for it in records] == ["br-rfb", "uy-dna"]
    scores = pd.DataFrame({"reference": ["007", "7", "007"], "score": [0.5, 1, 0.5], "member": "uy-dna"})
    assert scores_by_reference(scores.astype({"score": "float32"}), "uy-dna") == {"007": 0.5, "7": 1}


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"version": 2}, "listed twice"),
        ({"commitment": "03" * 32}, "listed twice"),
        ({"version": 0}, "row 1: the version 0"),
        ({"version": None}, "the version"),
        ({"id": 101}, "row 1: the id 101"),
        ({"member": None}, "row 1: the member"),
    ],
)
def test_invalid_training_records_are_refused(change, cause):
    with pytest.raises(ValueError, match=cause):
        training_records(pd.DataFrame([RECORD, RECORD | change]))


@pytest.mark.parametrize(
    ("columns", "cause"),
    [
        ({"reference": [7], "score": [0.5]}, "reference 7 is empty or not text"),
        ({"reference": pd.array([None], "string"), "score": [0.5]}, "is empty or not text"),
        ({"reference": ["A"], "score": [float("nan")]}, "score nan of 'A'"),
        ({"reference": ["A"], "score": pd.array([None], "Float64")}, "score <NA> of 'A'"),
        ({"reference": ["A"], "score": [1.5]}, "score 1.5"),
        ({"reference": ["A"], "score": [True]}, "score True"),
        ({"reference": ["A"], "score": ["0.5"]}, "score '0.5'"),
        ({"reference": ["A", "A"], "score": [0.5, 0.6]}, "'A' has different scores"),
        ({"reference": ["A"], "score": [0.5], "member": ["br-rfb"]}, "has rows of br-rfb"),
        ({"reference": [], "score": []}, "has no rows"),
        ({"score": [0.5]}, "one column each of reference, score"),
    ],
)
def test_invalid_scores_are_refused(columns, cause):
    with pytest.raises(ValueError, match=cause):
        scores_by_reference(pd.DataFrame(columns), "uy-dna")


def model(name, status, recorded_ms, **fields):
    public = {"facts": {"status": status}, "commitment": "", "schema": "", "tags": [], "endorsed_by": []}
    record = {"member": "uy-dna", "id": name, "version": 2, "transaction": "", "recorded_ms": recorded_ms}
    return {**record, "public": public, "record": {"reference": name}, **fields}


def approved(*models, lost=None):
    """Returns the approved version of `own` at a node that has these models."""
    responses = {
        "/v1/status": {"member": "uy-dna"},
        "/v1/records/model/coverage": {"sources": [], "not_covered": 0, "lost": lost or {}},
        "/v1/records/model": {"records": models, "resume": ""},
    }
    http = httpx.MockTransport(lambda request: httpx.Response(200, json=responses[request.url.path]))
    with Client("http://node", "t0ken", http=http) as client:
        return client.analytics.models.approved("own").name


def test_the_newest_approval_of_the_family_decides():
    others = [
        model("own/3", "retired", 9),
        model("own/4", "candidate", 9),
        model("own/5", "of-a-later-release", 9),
        model("own/6", "approved", 9, withdrawn="mistake"),
        model("own-2/1", "approved", 9),
    ]
    first = model("own/1", "approved", 5)
    assert approved(*others, model("own/2", "approved", 4), first) == "own/1"
    with pytest.raises(PrecintoError, match="no-approved-model"):
        approved(*others)
    with pytest.raises(PrecintoError, match="own/1 and own/2 were approved at the same time"):
        approved(first, model("own/2", "approved", 5))
    with pytest.raises(PrecintoError, match="file-not-here"):
        approved(first, model("own/2", "approved", 6, record=None))
    with pytest.raises(PrecintoError, match="is lost"):
        approved(first, lost={"uy-dna": 1})


def test_a_numpy_score_is_sent_as_a_number():
    [(body, _)] = _batches([({"score": np.float32(0.25), "line": np.int64(1)}, None)])
    assert body == b'{"score": 0.25, "line": 1}'
    with pytest.raises(TypeError, match="type set"):
        list(_batches([({"score": set()}, None)]))
