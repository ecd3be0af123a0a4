"""Values of enumerations that a later release adds: they are readable, and never count as a known value."""

from __future__ import annotations

import copy
import dataclasses
import json
import pickle
import typing
from argparse import Namespace
from dataclasses import replace
from datetime import date, datetime, timedelta
from enum import Enum

import httpx
import pandas as pd
import pytest

from precinto import Client, Finding, PrecintoError, WithdrawalReason, cbor, events
from precinto.analytics import ModelStatus
from precinto.decode import _fields, read, write
from precinto.documents import Document
from precinto.frames import control_results_frame
from precinto.library import ReviewState
from precinto.records import Licence, Modality, Nature
from precinto.records.importing import run_import
from precinto.records.options import READING
from precinto.types import Status
from precinto.verify import ProofError, Trust
from precinto.verify.notarized import FACTS
from precinto.verify.reader import read_all
from test_openapi import RECORDS, RESPONSES
from test_record_tables import result
from test_selection import outcome, scan_of

NEW = "of-a-later-release"
SCALARS = {str: "", bytes: "", bool: False, date: "2026-01-01", typing.Any: None}
SCALARS |= dict.fromkeys((int, float, datetime, timedelta), 0)
SCALARS[PrecintoError] = {"code": "", "detail": "", "hint": ""}


def sample(hint, kinds):
    """Returns JSON of this type with a new value of each enumeration, which it adds to `kinds`."""
    if dataclasses.is_dataclass(hint):
        return {name: sample(it, kinds) for _, it, name in _fields(hint)}
    arguments = typing.get_args(hint)
    if typing.get_origin(hint) is tuple:
        return [sample(arguments[0], kinds)]
    if typing.get_origin(hint) is dict:
        return {"key": sample(arguments[1], kinds)}
    if arguments:
        return sample(arguments[0], kinds)
    if hint not in SCALARS and issubclass(hint, Enum):
        kinds.append(hint)
        return NEW
    return SCALARS[hint]


def test_every_response_is_readable_with_a_new_value_of_each_enumeration():
    seen = set()
    for shape in (*RESPONSES, *RECORDS, events.Event):
        kinds = []
        response = read(shape, sample(shape, kinds))
        assert json.dumps(write(response), default=str).count(NEW) == len(kinds), shape
        seen.update(kinds)
    assert len(seen) > 20
    for kind in seen:
        value = read(kind, NEW)
        for it in (value, copy.deepcopy(value), pickle.loads(pickle.dumps(value))):  # noqa: S301, our data
            assert (type(it), it, it.value, f"{it}", it in list(kind)) == (kind, NEW, NEW, NEW, False)
        with pytest.raises(ValueError, match="is not a valid"):
            kind(NEW)
        for wrong in ("", 0, None, []):
            with pytest.raises(PrecintoError, match="unexpected-answer"):
                read(kind, wrong)


def test_a_new_status_is_neither_final_nor_valid():
    assert not read(Status, NEW).is_final
    assert not read(Document, sample(Document, [])).in_force


def test_the_verifier_refuses_new_values():
    assert read_all(cbor.encode([2]), "facts", FACTS["models"]) == {"status": ModelStatus.RETIRED}
    with pytest.raises(ProofError, match="3 exceeds the maximum of 2"):
        read_all(cbor.encode([3]), "facts", FACTS["models"])
    # A trust file is the only input that the verifier reads with the decoder of responses.
    kinds = []
    sample(Trust, kinds)
    assert kinds == []


def test_a_frame_shows_new_values():
    known = result("cocaine-in-reefer", Finding.DISCREPANCY)
    severities = [{"severity": "serious"}, {"severity": NEW}]
    results = [
        replace(known, withdrawn=read(WithdrawalReason, NEW)),
        replace(known, finding=read(Finding, NEW)),
        replace(known, document={**known.document, "irregularities": severities}),
    ]
    with pytest.warns(UserWarning, match=f"column (withdrawn|finding|severity) has values .*{NEW}"):
        frame = control_results_frame(results)
    assert (frame["withdrawn"][0], frame["finding"][1], frame["severity"][2]) == (NEW, NEW, NEW)
    assert not frame["usable"][0]
    assert pd.isna(frame["category_narcotics"][1])
    assert not frame["severity"].cat.ordered


def test_a_scan_with_a_new_value_is_not_used_for_training():
    scan = scan_of("reviewed")
    assert outcome(scan) == [()]
    for name, kind in (("licence", Licence), ("nature", Nature), ("modality", Modality)):
        assert outcome(scan_of("reviewed", **{name: read(kind, NEW)})) == ["unknown-value"]
    review = replace(scan.review, state=read(ReviewState, NEW))
    assert outcome(replace(scan, review=review)) == ["unknown-value"]


@pytest.mark.parametrize("outcomes", [[NEW], ["good", NEW]])
def test_an_import_with_a_new_outcome_fails(outcomes, tmp_path, capsys):
    responses = [httpx.Response(404, json={"code": "unknown-path", "detail": "", "hint": ""})]
    responses += [httpx.Response(200, json={"results": [{"outcome": it}]}) for it in outcomes]
    (file := tmp_path / "results.csv").write_text("reference\nA\n")
    options = dict.fromkeys([*READING, "mapping", "ignore_column", "empty", "harmless", "dry_run", "check"])
    arguments = Namespace(type="control-result", file=file, skip_bad=False, **options)
    with Client("http://node", "t0ken", http=httpx.MockTransport(lambda _: responses.pop(0))) as client:
        assert run_import(client, arguments) == 1
    assert f"the outcome {NEW} is unknown" in capsys.readouterr().err
