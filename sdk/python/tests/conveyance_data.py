"""Sample vehicles, vessels, seal numbers, transport documents and named firms, as people type them."""

from __future__ import annotations

from typing import Any

OF_A_SCAN: dict[str, list[Any]] = {
    "vehicles": [{"plate": "sba-1234", "country": "UY"}, {"plate": "QTR 77Z9"}],
    "vessels": [{"imo": "IMO 9074729", "name": "MSC Gülsün"}],
    "seal_numbers": ["00ML/4417", "0012345678"],
    "transport_documents": [
        {"kind": "air-waybill", "number": "176-12345675"},
        {"kind": "road-manifest", "number": "26UY 4471Z", "issuer": "Transportes Zorzal"},
    ],
}
OF_A_RESULT = OF_A_SCAN | {"named_operators": [{"role": "seller", "name": "Acme S.A.", "country": "NA"}]}
AS_A_LIST = """\
file,plate,plate_country,vessel_imo,vessel_name,seal_number,transport_document,transport_document_kind,\
transport_document_issuer
truck.png,sba-1234,UY,IMO 9074729,MSC Gülsün,00ML/4417,176-12345675,air-waybill,
truck.png,QTR 77Z9,,,,0012345678,26UY 4471Z,road-manifest,Transportes Zorzal
"""
"""The values of `OF_A_SCAN`, as the file of `--list` states them."""
TRACES = (
    *("vehicles", "vessels", "seal_numbers", "transport_documents"),
    *("sba-1234", "sba1234", "qtr 77z9", "qtr77z9", "9074729", "msc g", "mscgulsun", "00ml", "0012345678"),
    *("12345675", "26uy", "zorzal"),
)
"""Texts in lower case that reveal a value of `OF_A_SCAN`, whether as typed or normalized."""
