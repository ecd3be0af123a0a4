"""An administration's own records (docs/using/RECORDS.md).

To submit, find and show records, use `Client.control_results`, `Client.reference_data`, or the attribute
`records` of `Client.documents`, `Client.tables` and `Client.aeo`. `read_table` converts a table's rows to
documents. `write_export` and `read_export` store and load tables of control results with their types.
`python -m precinto.records` exports such tables, and imports Parquet files.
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
