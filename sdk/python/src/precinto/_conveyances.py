"""The lists of vehicles, vessels, seal numbers, transport documents and named firms, as table columns.

Exports of control results and lists of scans use the same headings. Values stay as they were typed, because
only the node normalizes and validates them.
"""

from __future__ import annotations

CONVEYANCE_COLUMNS: dict[str, dict[str, str]] = {
    "vehicles": {"plate": "plate", "plate_country": "country"},
    "vessels": {"vessel_imo": "imo", "vessel_name": "name"},
    "seal_numbers": {"seal_number": ""},
    "transport_documents": {
        "transport_document": "number",
        "transport_document_kind": "kind",
        "transport_document_issuer": "issuer",
    },
}
"""For each list that both control results and scans have: the field of an entry, by the column's heading.
The field is empty if the entry itself is the value.
"""
RESULT_COLUMNS = CONVEYANCE_COLUMNS | {
    "named_operators": {
        "named_operator": "name",
        "named_operator_role": "role",
        "named_operator_country": "country",
    }
}
"""The same for all lists that `control-result/3` added. Their order in an export is public."""

EARLIER_RESULT_SCHEMAS = frozenset(
    {
        "2222789987353c58c6b553159226d8af7d5bf7338926b5d006965a3b9d8c8649",
        "56a7563f9af967b3572252bfc5a18c2d03afacc1251ad0e6c0a5999933be3713",
    }
)
"""SHA-256 digests of `control-result/1` and `control-result/2`, which allow none of these lists."""
