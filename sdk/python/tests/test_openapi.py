"""The client's types against schemas/openapi.json: field names, types and optionality."""

from __future__ import annotations

import dataclasses
import json
import re
import typing
from collections.abc import Sequence
from datetime import date, datetime, timedelta
from enum import Enum
from typing import Any

import pytest

from network import ROOT
from precinto import (
    PrecintoError,
    Remedy,
    aeo_forms,
    aeo_types,
    documents,
    events,
    feed,
    governance,
    records,
    register_types,
    tables,
    types,
)
from precinto.analytics import Lookout
from precinto.analytics import types as analytics
from precinto.decode import _fields, read
from precinto.library import types as library
from precinto.library._meanings import HeldTable

API = json.loads((ROOT / "schemas/openapi.json").read_text())
NONE = type(None)
JSON_TYPES = {
    **dict.fromkeys((str, bytes, date), "string"),
    **dict.fromkeys((int, datetime, timedelta), "integer"),
    **dict.fromkeys((tuple, Sequence), "array"),
    **dict.fromkeys((dict, PrecintoError), "object"),
    bool: "boolean",
    float: "number",
}

RESPONSES = {
    types.Readiness: "get /readyz",
    types.NodeStatus: "get /v1/status",
    types.Members: "get /v1/members",
    types.Contracts: "get /v1/contracts",
    types.Evaluation: "post /v1/query",
    types.Transaction: "get /v1/transactions/{id}",
    aeo_types.Found: "get /v1/aeo/operators/{scheme}/{identifier}",
    aeo_types.Alias: "get /v1/aeo/operators/{scheme}/{identifier}/aliases aliases",
    aeo_types.StandingAuthorization: "get /v1/aeo/numbers/{member}/{number} authorization",
    aeo_types.HistoryEntry: "get /v1/aeo/numbers/{member}/{number}/history entries",
    aeo_types.AuthorizationVersion: "get /v1/aeo/numbers/{member}/{number}/versions versions",
    aeo_types.Page: "get /v1/aeo/authorizations",
    aeo_types.Benefit: "get /v1/aeo/benefit",
    aeo_types.PendingAction: "get /v1/aeo/pending pending",
    aeo_types.Mra: "get /v1/aeo/mras mras",
    register_types.CheckedList: "post /v1/aeo/check",
    Lookout: "get /v1/lookouts lookouts",
    register_types.RegisterPage: "get /v1/aeo/register",
    register_types.StatusChanges: "get /v1/aeo/changes",
    register_types.SearchResult: "get /v1/search",
    feed.FeedPage: "get /v1/feed",
    feed.AuthorizationState: "get /v1/feed items authorization?",
    feed.Use: "get /v1/feed items use?",
    documents.Document: "get /v1/documents documents",
    tables.Table: "get /v1/tables tables",
    tables.TableReceivers: "get /v1/table-files/{sha256}/receivers",
    tables.TableVersion: "get /v1/tables/{owner}/{name}",
    records.Filing: "post /v1/records/{type} results",
    records.Preview: "post /v1/imports/{kind}",
    records.Coverage: "get /v1/records/{type}/coverage",
    records.Pending: "get /v1/records/{type}/pending pending",
    records.Holder: "get /v1/records/{type}/{id}/holders holders",
    records.Version: "get /v1/records/{type}/{id}/versions versions",
    records.AccessReport: "get /v1/exchange/reading/{id}",
    analytics.ModelHealth: "get /v1/records/model/{id}/health",
    analytics.TrainingJob: "delete /v1/analytics/training job?",
    library.ScanOutline: "get /v1/library/scans scans",
    library.ScanReview: "get /v1/library/scans/{id} review",
    library.ScanLabels: "get /v1/library/scans/{id} labels",
    HeldTable: "get /v1/library/labels tables",
    library.LibraryReport: "get /v1/library/report",
    library.AgreedTerms: "get /v1/agreements/{id} terms",
    governance.Overview: "get /v1/governance",
    governance.Configuration: "get /v1/governance/configuration",
    governance.ProposalPage: "get /v1/proposals",
    governance.Proposal: "get /v1/proposals/{id} proposal",
    governance.ProposalPreview: "post /v1/proposals/preview",
    governance.Module: "post /v1/governance/modules",
    governance.RootResult: "post /v1/governance/root-calls",
}
"""The operation that returns each type, and the field of the response that holds it (optional: `?`)."""
RECORDS = (
    records.ControlResult,
    records.ReferenceData,
    records.OperatorRecord,
    documents.DocumentRecord,
    tables.TableRecord,
    analytics.Model,
)
REQUESTS = {
    aeo_forms.Certification: "post /v1/aeo/authorizations",
    aeo_forms.Amendment: "post /v1/aeo/authorizations/amend",
    aeo_forms.Change: "post /v1/aeo/authorizations/suspend",
    aeo_forms.Decision: "post /v1/aeo/authorizations/approve",
    aeo_types.MraTerms: "post /v1/aeo/mras",
}
QUERIES = {
    aeo_forms.ListQuestion: "get /v1/aeo/authorizations",
    register_types.RegisterQuestion: "get /v1/aeo/register",
    documents.DocumentQuestion: "get /v1/documents",
    records.RecordQuestion: "get /v1/records/{type}",
    library.ScanQuestion: "get /v1/library/scans",
    analytics.ScoreOptions: "post /v1/analytics/score",
}
ABSENT_HERE = {"Lookout.matched", "Screening.findings_not_permitted", "Screening.findings_incomplete"}
"""Fields that only some of a type's schemas have, or that the client copies from the whole response."""


def named(name):
    return flat(API["components"]["schemas"][name])


def flat(schema):
    """Resolves `$ref`, `allOf` and nullable `oneOf`; `type` becomes a set."""
    if "$ref" in schema:
        return named(schema["$ref"].rpartition("/")[2])
    if "allOf" in schema:
        return merged(*map(flat, schema["allOf"]))
    if choices := [flat(it) for it in schema.get("oneOf", ())]:
        first = next(it for it in choices if it["type"] != {"null"})
        return {**first, "type": set().union(*(it["type"] for it in choices))}
    kinds = schema.get("type", [])
    return {
        "properties": {},
        "required": [],
        **schema,
        "type": {kinds} if isinstance(kinds, str) else set(kinds),
    }


def merged(*parts):
    properties = {name: it for part in parts for name, it in part["properties"].items()}
    return {
        "type": {"object"},
        "properties": properties,
        "required": [it for part in parts for it in part["required"]],
    }


def operation(route):
    method, path, *_ = route.split()
    return API["paths"][path][method]


def response(route):
    schema = flat(operation(route)["responses"]["200"]["content"]["application/json"]["schema"])
    for field in route.split()[2:]:
        assert field.endswith("?") or field in schema["required"]
        schema = flat(schema["properties"][field.removesuffix("?")])
        schema = flat(schema.get("items", schema))
    return schema


def mismatches(shape, schema, *, request=False):
    """Yields the differences between a data class and an object's schema."""
    fields = {}
    for field, hint, key in _fields(shape):
        name = field.metadata.get("json", field.name) if request else key
        fields[name] = field
        place = f"{shape.__name__}.{name}"
        if name not in schema["properties"]:
            if place not in ABSENT_HERE:
                yield f"{place} is not in the API"
            continue
        inner = flat(schema["properties"][name])
        optional = NONE in typing.get_args(hint)
        if request and optional and name in schema["required"]:
            yield f"{place} is required"
        if not request and not optional and hint is not Any:
            if "null" in inner["type"]:
                yield f"{place} can be null"
            lacks_default = field.default is field.default_factory is dataclasses.MISSING
            if name not in schema["required"] and lacks_default:
                yield f"{place} can be absent"
        if not request and optional and name in schema["required"] and "null" not in inner["type"]:
            yield f"{place} is never absent"
        yield from type_mismatches(place, hint, inner, request=request)
    if request:
        yield from (f"{shape.__name__} lacks {it}" for it in schema["required"] if it not in fields)


def type_mismatches(place, hint, schema, *, request):
    origin = typing.get_origin(hint) or hint
    arguments = typing.get_args(hint)
    if hint is Any:
        return
    if isinstance(hint, type(int | None)) or origin is typing.Union:
        for it in (it for it in arguments if it is not NONE):
            yield from type_mismatches(place, it, schema, request=request)
        return
    is_enum = issubclass(origin, Enum)
    is_class = dataclasses.is_dataclass(origin)
    if (kind := "string" if is_enum else "object" if is_class else JSON_TYPES[origin]) not in schema[
        "type"
    ]:
        yield f"{place} is {' or '.join(sorted(schema['type']))}, not {kind}"
    elif is_class:
        yield from mismatches(origin, schema, request=request)
    elif is_enum:
        yield from (f"{place} can be {it}" for it in schema.get("enum", ()) if it not in list(origin))
    elif kind == "array":
        yield from type_mismatches(place, arguments[0], flat(schema["items"]), request=request)


@pytest.mark.parametrize("shape", RESPONSES)
def test_responses(shape):
    assert list(mismatches(shape, response(RESPONSES[shape]))) == []


def test_events():
    assert list(mismatches(events.Event, named("EventData"))) == []


def test_remedies():
    assert list(mismatches(Remedy, named("RemedyAnswer"))) == []


@pytest.mark.parametrize("shape", RECORDS)
def test_records(shape):
    """The client flattens a record, its public part, and the facts of its type."""
    record = response("get /v1/records/{type} records")
    own = {it.name for it in dataclasses.fields(shape)} - {
        it.name for it in dataclasses.fields(records.Record)
    }
    (facts,) = (
        it for it in API["components"]["schemas"]["FactsAnswer"]["oneOf"] if set(it["properties"]) == own
    )
    assert list(mismatches(shape, merged(record, flat(record["properties"]["public"]), flat(facts)))) == []


def test_scores():
    """An entry has either `faults`, or `reference`, `score` and `line`; the schema cannot express that."""
    entry = merged(response("post /v1/analytics/score"), response("post /v1/analytics/score scores"))
    entry["properties"] |= {
        "invalid_values": entry["properties"]["warnings"],
        "warnings": response("post /v1/analytics/score")["properties"]["warnings"],
    }
    assert list(mismatches(analytics.InvalidDeclaration, entry)) == [
        "InvalidDeclaration.faults can be absent"
    ]
    assert list(mismatches(analytics.Score, entry)) == [
        f"Score.{name} can be {it}" for name in ("reference", "score", "line") for it in ("null", "absent")
    ]


def test_checked_declarations():
    """The client renames `warnings`, and gathers the fields of the screening."""
    entry = response("post /v1/aeo/eligibility declarations")
    assert named("Screening")["properties"].keys() <= entry["properties"].keys()
    entry["properties"] = entry["properties"] | {
        "invalid_values": entry["properties"]["warnings"],
        "screening": {"$ref": "#/components/schemas/Screening"},
    }
    assert list(mismatches(register_types.CheckedDeclaration, entry)) == []


@pytest.mark.parametrize("shape", REQUESTS)
def test_requests(shape):
    schema = flat(operation(REQUESTS[shape])["requestBody"]["content"]["application/json"]["schema"])
    assert list(mismatches(shape, schema, request=True)) == []


@pytest.mark.parametrize("shape", QUERIES)
def test_query_parameters(shape):
    known = {it["name"] for it in operation(QUERIES[shape])["parameters"] if it["in"] == "query"}
    assert {"from" if it == "since" else it for it in shape.__annotations__} - known == set()


def test_every_type_that_the_client_decodes_is_listed():
    sources = (it.read_text() for it in (ROOT / "sdk/python/src").rglob("*.py"))
    decoded = {name for text in sources for name in re.findall(r"\bread\(([A-Z]\w+),", text)}
    tested = {"Event", "Remedy", *(it.__name__ for it in RESPONSES)}
    tested |= {"Score", "InvalidDeclaration", "ScreenedDeclaration", "CheckedDeclaration"}
    assert decoded - tested == {"PullState", "Exported"}, "only files have no schema in the API"


def test_a_proposal_withdraws_a_record_or_erases_its_replaced_versions():
    proposal = {"id": "", "proposal": "", "proposed_by": "", "role": "supervisor", "proposed_ms": 0}
    for it in (records.WithdrawalReason.RIGHTS, records.ProposedErasure.REPLACED_VERSIONS):
        assert read(records.Pending, {**proposal, "withdrawal": it.value}).withdrawal is it
    assert read(records.Pending, {**proposal, "withdrawal": "other"}).withdrawal == "other"


def test_a_json_number_need_not_have_a_fraction():
    assert [repr(read(float, it)) for it in (1, 0.5)] == ["1.0", "0.5"]
    for wrong in (True, "1", None):
        with pytest.raises(PrecintoError, match="unexpected-answer"):
            read(float, wrong)
