"""Vectors of notarized records: call arguments, and versions in the state, the record log and events."""

from core_aeo import enc
from core_statements import TIME_MS
from generate_log_state import sha256

CATEGORIES = ["valuation", "classification", "origin", "quantity", "revenue", "licence", "excise", "narcotics", "weapons",
              "strategic", "ipr", "cites", "waste", "culture", "cash", "safety", "transport", "other"]
FINDINGS = ["conforming", "minor", "discrepancy", "not-verified"]
REASONS = ["mistake", "duplicate", "overturned", "rights"]
MODALITIES = ["x-ray", "spectrum"]
NATURES = ["real", "synthetic", "staged"]
ANNOTATIONS = ["none", "proposed", "reviewed", "agreed"]
LICENCES = ["open", "research", "customs", "agreement"]

ID = b"id of the record"
SCHEMA = sha256(b"schema")
APPROVER = b"the other person"


def categories(*names):
    return [CATEGORIES.index(name) for name in names]


def record_vectors():
    tags = sorted(sha256(name) for name in (b"container", b"importer"))
    control = [2026 * 12 + 10, FINDINGS.index("discrepancy"), 24, categories("quantity", "excise")]
    reference = [MODALITIES.index("x-ray"), NATURES.index("staged"), 300, categories("narcotics", "transport"),
                 ANNOTATIONS.index("agreed"), LICENCES.index("customs")]
    result = ["uy-dna", ID, 1, sha256(b"first"), SCHEMA, tags, control, [], TIME_MS]
    withdrawn = ["uy-dna", ID, 3, sha256(b"second"), SCHEMA, [], reference, ["br-rfb", "pe-sunat"], TIME_MS,
                 REASONS.index("rights"), APPROVER]
    notarize = [ID, sha256(b"first"), SCHEMA, tags, control]
    return {
        "id": ID.hex(), "time_ms": TIME_MS, "month": "2026-11", "tags": [tag.hex() for tag in tags],
        "categories": CATEGORIES, "findings": FINDINGS, "reasons": REASONS, "modalities": MODALITIES,
        "natures": NATURES, "annotations": ANNOTATIONS, "licences": LICENCES,
        "notarize": enc(notarize).hex(), "correct": enc([1, notarize]).hex(),
        "notarize_approved": enc([*notarize, APPROVER]).hex(), "approved_by": APPROVER.hex(),
        "withdraw": enc([ID, REASONS.index("overturned"), APPROVER]).hex(),
        "control_result": enc(result).hex(), "reference_data": enc(withdrawn).hex(),
    }
