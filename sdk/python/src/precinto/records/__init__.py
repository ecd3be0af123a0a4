"""An administration's own records (docs/using/RECORDS.md).

`Client.control_results`, `Client.reference_data`, and `records` of `Client.documents`, `Client.tables`
and `Client.aeo` file, find and show them; `read_table` makes documents of a table's rows, and
`python -m precinto.records` does both for who does not program. `write_export` and `read_export` store
and load tables of control results with their types.
"""

from precinto.records.arrival import IncompleteError
from precinto.records.client import ControlResults, Records
from precinto.records.exports import read_export, write_export
from precinto.records.preview import Preview
from precinto.records.sharing import AccessReport, Coverage, Holder, Purpose, Reads, Sharing, Source
from precinto.records.tables import Row, TableError, read_table
from precinto.records.types import (
    AnnotationState,
    Category,
    Change,
    Comparison,
    ControlResult,
    CopyState,
    Delay,
    Fault,
    Filing,
    Finding,
    Licence,
    Listing,
    Modality,
    Nature,
    OperatorRecord,
    Outcome,
    Pending,
    ProposedErasure,
    Record,
    RecordQuestion,
    ReferenceData,
    Version,
    WithdrawalReason,
)

__all__ = [
    "AccessReport",
    "AnnotationState",
    "Category",
    "Change",
    "Comparison",
    "ControlResult",
    "ControlResults",
    "CopyState",
    "Coverage",
    "Delay",
    "Fault",
    "Filing",
    "Finding",
    "Holder",
    "IncompleteError",
    "Licence",
    "Listing",
    "Modality",
    "Nature",
    "OperatorRecord",
    "Outcome",
    "Pending",
    "Preview",
    "ProposedErasure",
    "Purpose",
    "Reads",
    "Record",
    "RecordQuestion",
    "Records",
    "ReferenceData",
    "Row",
    "Sharing",
    "Source",
    "TableError",
    "Version",
    "WithdrawalReason",
    "read_export",
    "read_table",
    "write_export",
]
