"""Stores the feed's control results: those of the own administration, and those that partners share.

Owners are notified of each read, so a document is fetched only if its digest in the feed has changed.
"""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any, LiteralString, NamedTuple

from following import READERS, Connection, FeedMirror, Row
from psycopg.types.json import Jsonb

from precinto import ControlResult
from precinto.feed import FeedItem, Gone, RecordItem
from precinto.records import Purpose


class StoredVersion(NamedTuple):
    """The columns of a row that decide whether its documents are current."""

    commitment: str
    partial: bool
    digest: str | None
    """`None` in a row of an earlier release."""
    training_digest: str | None


class ControlResults(FeedMirror):
    """The table `control_result`."""

    name = "results"
    feed_type = "control-result"
    purpose = Purpose.RISK_MODEL_TRAINING
    lock = 0x637472  # "ctr"

    def store(self, connection: Connection, items: list[FeedItem], listing: int, as_of: datetime) -> None:  # noqa: ARG002
        """Stores the records with the documents that changed, and deletes those that are gone."""
        gone = [(it.member, it.id) for it in items if isinstance(it, Gone)]
        records = {(it.record.member, it.record.id): it for it in items if isinstance(it, RecordItem)}
        keys = [[member for member, _ in records], [record for _, record in records]]
        stored = {row[:2]: StoredVersion(*row[2:]) for row in connection.execute(SELECT_STORED, keys)}
        with ThreadPoolExecutor(READERS) as readers:
            fetched = list(readers.map(self.fetch, records.values(), map(stored.get, records)))
        # If a record has changed meanwhile, a later item of the feed reports that change.
        gone += [key for key, it in zip(records, fetched, strict=True) if it is None]
        rows = [{**it, "listing": listing} for it in fetched if it is not None]
        with connection.cursor() as cursor:
            cursor.executemany("DELETE FROM control_result WHERE member = %s AND record = %s", gone)
            cursor.executemany(UPSERT_DOCUMENT, [it for it in rows if "document" in it])
            cursor.executemany(UPDATE_TRAINING, [it for it in rows if "training_document" in it])
            cursor.executemany(UPDATE_OUTLINE, rows)

    def fetch(self, item: RecordItem, stored: StoredVersion | None) -> Row | None:
        """Returns an item's row with only the documents that changed; `None` if one is no longer there."""
        results = self.client.control_results
        row = outline_row(item)
        if not stored or not (
            stored.digest == item.digest or item.is_whole_copy(stored.commitment, partial=stored.partial)
        ):
            if (document := results.document_of(item.record)) is None:
                return None
            row |= {"document": Jsonb(document), "identifiers": identifiers(document)}
        if item.use is None or item.use.digest == item.digest:
            if stored and stored.training_digest not in (None, stored.digest):
                row["training_document"] = None
        elif not stored or stored.training_digest != item.use.digest or stored.digest == item.use.digest:
            if (document := results.document_of(item.record, purpose=self.purpose)) is None:
                return None
            row["training_document"] = Jsonb(document)
        return row

    def delete_unlisted(self, connection: Connection, listing: int) -> None:
        """Deletes the records that the node no longer has."""
        connection.execute("DELETE FROM control_result WHERE listing < %s", [listing])

    def before_request(self, connection: Connection) -> None:
        """Deletes the records whose retention period has ended."""
        connection.execute("DELETE FROM control_result WHERE keep_until <= now()")


SELECT_STORED: LiteralString = """
    SELECT member, record, commitment, partial, digest, training_digest FROM control_result
    WHERE (member, record) IN (SELECT * FROM unnest(%s::text[], %s::text[]))
"""

UPSERT_DOCUMENT: LiteralString = """
    INSERT INTO control_result (
        member, record, version, transaction, commitment, recorded_at, partial, finding, categories,
        identifiers, document)
    VALUES (
        %(member)s, %(record)s, %(version)s, %(transaction)s, %(commitment)s, %(recorded_at)s, %(partial)s,
        %(finding)s, %(categories)s, %(identifiers)s, %(document)s)
    ON CONFLICT (member, record) DO UPDATE SET
        identifiers = excluded.identifiers, document = excluded.document
"""

UPDATE_TRAINING: LiteralString = """
    UPDATE control_result SET training_document = %(training_document)s
    WHERE member = %(member)s AND record = %(record)s
"""

UPDATE_OUTLINE: LiteralString = """
    UPDATE control_result SET
        version = %(version)s, transaction = %(transaction)s, commitment = %(commitment)s,
        recorded_at = %(recorded_at)s, withdrawn = %(withdrawn)s, partial = %(partial)s,
        finding = %(finding)s, categories = %(categories)s, agreements = %(agreements)s,
        purposes = %(purposes)s, keep_until = %(keep_until)s, digest = %(digest)s,
        training_digest = %(training_digest)s, training_until = %(training_until)s, listing = %(listing)s
    WHERE member = %(member)s AND record = %(record)s
"""


def outline_row(item: RecordItem) -> Row:
    """Returns the columns that need no document."""
    it: ControlResult = item.record
    return {
        "member": it.member,
        "record": it.id,
        "version": it.version,
        "transaction": it.transaction,
        "commitment": it.commitment,
        "recorded_at": it.recorded,
        "withdrawn": it.withdrawn and it.withdrawn.value,
        "partial": it.partial,
        "finding": it.finding.value,
        "categories": [category.value for category in it.categories],
        "agreements": it.sharing and list(it.sharing.agreements),
        "purposes": it.sharing and [purpose.value for purpose in it.sharing.purposes],
        "keep_until": it.sharing and it.sharing.keep_until,
        "digest": item.digest,
        "training_digest": item.use and item.use.digest,
        "training_until": item.use and item.use.keep_until,
    }


def identifiers(document: dict[str, Any]) -> list[str]:
    """Returns the consignment's identifiers without separators. An agreement can withhold parts."""
    complete = (it for it in document.get("identifiers", ()) if it and "scheme" in it and "value" in it)
    return [f"{it['scheme']} {re.sub('[^0-9A-Z]', '', it['value'].upper())}" for it in complete]
