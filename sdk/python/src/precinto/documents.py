"""Documents that are shown at a border: their authenticity, status and holder."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime
from enum import StrEnum
from pathlib import Path
from typing import TypedDict, Unpack

from precinto._routes import fetch_proof
from precinto.aeo_forms import When, to_form, to_parameter
from precinto.decode import read
from precinto.errors import PrecintoError
from precinto.records.client import Records
from precinto.records.types import Record
from precinto.transport import Transport
from precinto.types import Transaction
from precinto.waiting import wait_query

MAX_PAGE = 100
"""Maximum number of documents in one page."""
WAIT = 10.0
"""Default time, in seconds, that a command waits for its commit."""

_DOCUMENTS = ("v1", "documents")


class DocumentKind(StrEnum):
    """The kind of a document."""

    CERTIFICATE_OF_ORIGIN = "certificate-of-origin"
    ATA_CARNET = "ata-carnet"
    PHYTOSANITARY = "phytosanitary"
    BILL_OF_LADING = "bill-of-lading"
    OTHER = "other"


class DocumentStanding(StrEnum):
    """The status of a document at a specific time."""

    VALID = "valid"
    NOT_YET_VALID = "not-yet-valid"
    EXPIRED = "expired"
    REVOKED = "revoked"
    REPLACED = "replaced"
    SURRENDERED = "surrendered"
    """The holder surrendered the title to the issuer, for example on delivery of the goods."""
    ISSUER_LEFT = "issuer-left"
    """Not in force, because the issuer was removed from the network."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Title:
    """The legal title to a transferable document: the right of ownership, and its holder."""

    holder: str | None
    """The holder's Ed25519 public key; `None` once the title was surrendered to the issuer."""
    number: int
    """Number of the transfer that gave the title to this holder."""
    since: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Goods:
    """Goods of an ATA carnet in one place."""

    place: str | None
    """The member in whose country the goods are; `None` for goods between two countries."""
    pieces: tuple[int, ...]
    """Number of pieces of item 1, item 2 and so on."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ItemQuantity:
    """Pieces of one item of a carnet's general list."""

    item: int
    pieces: int


@dataclass(frozen=True, slots=True, kw_only=True)
class MissingExit:
    """Goods that left a member's country without a recorded re-export."""

    member: str
    """The member that recorded no exit."""
    goods: tuple[ItemQuantity, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Movement:
    """A border crossing under an ATA carnet."""

    number: int
    """Position among the carnet's movements, from 1."""
    member: str
    """The member whose border the goods crossed."""
    movement: str
    """`export`, `import`, `re-export` or `re-import`."""
    day: date
    goods: tuple[ItemQuantity, ...]
    voucher: int | None
    """The number on the carnet's voucher for this crossing."""
    late: bool
    """Whether the goods crossed after the carnet's last day."""
    recorded: datetime
    cancelled: datetime | None
    """Time of the cancellation. A cancelled movement does not count."""
    missing_exits: tuple[MissingExit, ...] = ()
    """For an import or a re-import: the countries that the goods left without a recorded re-export."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Document:
    """The ledger's entry for a document's file."""

    document: str
    """SHA-256 of the file. A file with this digest is unaltered."""
    kind: DocumentKind
    standing: DocumentStanding
    issuer: str
    """The member that issued the document."""
    issued: datetime
    transaction: str
    """Id of the transaction that issued the document."""
    valid_from: date
    valid_until: date | None
    reason: str | None
    """The reason for the revocation, if the document was revoked."""
    replaces: str | None
    replaced_by: str | None
    title: Title | None
    """The title, if the document is transferable."""
    goods: tuple[Goods, ...] = ()
    """The current locations of an ATA carnet's goods."""
    movements: tuple[Movement, ...] = ()
    """All movements under an ATA carnet; only `Documents.verify` returns them."""
    later_status: DocumentStanding | None = None
    """The new status, if the document was revoked, replaced or surrendered after the requested time."""
    later_holder: str | None = None
    """The current holder's key, if the title passed to another key after the requested time."""
    issuer_left: datetime | None = None
    """The time at which the issuer was removed from the network."""

    @property
    def in_force(self) -> bool:
        """Whether the document is valid, so that others may rely on it."""
        return self.standing is DocumentStanding.VALID


@dataclass(frozen=True, slots=True, kw_only=True)
class DocumentRecord(Record):
    """A record of a document's content, with the fields that the node has received."""

    kind: DocumentKind


class DocumentQuestion(TypedDict, total=False):
    """Filters of a document search. A document must match all of them."""

    issuer: str
    """The issuing member. Without `issuer`, `holder` and `text`, the node's own member is used."""
    holder: str
    """Public key of the title's holder."""
    text: str
    """Words of the content, or the document's number. Only records that the node has are searched."""
    kind: str
    standing: str
    since: When
    """Issued from this time on."""
    until: When
    """Issued until this time, or the end of this day."""


def digest_of(document: Path | bytes | str) -> str:
    """Returns the SHA-256 of a document, from its path or content.

    A string is taken to be the digest already.
    """
    if isinstance(document, str):
        return document
    content = document.read_bytes() if isinstance(document, Path) else document
    return hashlib.sha256(content).hexdigest()


class Documents:
    """Documents of all members (`Client.documents`). A document's file never leaves this machine.

    Specify a document by its file (a `Path`), its content, or its SHA-256. Commands need the role
    `officer`. To transfer a title, run `precinto document transfer` on the machine with the holder's key.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.records = Records(transport, "document", DocumentRecord)
        """The documents' contents: private records that are shared under agreements."""

    def verify(self, document: Path | bytes | str, *, at: When | None = None) -> Document | None:
        """Returns a document's status now or `at` a time; `None` if nobody has issued this exact file."""
        path = (*_DOCUMENTS, digest_of(document))
        try:
            return read(Document, self._transport.get(*path, query={"at": to_parameter(at)}))
        except PrecintoError as error:
            if error.code == "unknown-document":
                return None
            raise

    def find(self, **question: Unpack[DocumentQuestion]) -> Iterator[Document]:
        """Yields the documents that match all filters, in order of issue."""
        query = {"limit": MAX_PAGE, **to_form(question)}
        if "since" in query:
            query["from"] = query.pop("since")
        while True:
            page = self._transport.get(*_DOCUMENTS, query=query)
            for item in page["documents"]:
                yield read(Document, item)
            if page.get("next") is None:
                return
            query["cursor"] = page["next"]

    def prove(self, document: Path | bytes | str, *, short: bool = False, at: When | None = None) -> bytes:
        """Returns a proof of a document's whole history, including the query: see `precinto.verify`."""
        path = (*_DOCUMENTS, digest_of(document))
        return fetch_proof(self._transport, *path, query={"at": to_parameter(at)}, short=short)

    def issue(
        self,
        document: Path | bytes | str,
        *,
        kind: str,
        valid_from: date,
        valid_until: date | None = None,
        items: Sequence[int] = (),
        replaces: Path | bytes | str | None = None,
        wait: float | None = WAIT,
    ) -> Transaction:
        """Issues a document in the name of the node's member.

        `items` has the number of pieces of item 1, item 2 and so on of an ATA carnet. `replaces` is the
        document that this one replaces.
        """
        form = {
            "document": digest_of(document),
            "kind": kind,
            "valid_from": valid_from,
            "valid_until": valid_until,
            "items": items,
            "replaces": None if replaces is None else digest_of(replaces),
        }
        response = self._transport.write(*_DOCUMENTS, form=to_form(form), query=wait_query(wait))
        return read(Transaction, response)

    def revoke(
        self, document: Path | bytes | str, reason: str, *, wait: float | None = WAIT
    ) -> Transaction:
        """Revokes a document of the node's member permanently.

        `reason` is `error`, `request`, `fraud`, `lost` or `order`. With `error` or `fraud`, the document
        was never valid. These two reasons may also follow a replacement, a surrender or another reason.
        """
        path = (*_DOCUMENTS, digest_of(document), "revoke")
        response = self._transport.write(*path, form={"reason": reason}, query=wait_query(wait))
        return read(Transaction, response)

    def move(
        self,
        carnet: Path | bytes | str,
        movement: str,
        *,
        day: date,
        goods: Mapping[int, int],
        voucher: int | None = None,
        wait: float | None = WAIT,
    ) -> Transaction:
        """Records an `export`, `import`, `re-export` or `re-import` at the border of the node's member.

        `goods` maps item numbers to pieces. A crossing with the same kind, day and goods as an earlier one
        needs the number on its `voucher`.
        """
        items = [ItemQuantity(item=item, pieces=pieces) for item, pieces in sorted(goods.items())]
        form = to_form({"movement": movement, "day": day, "goods": items, "voucher": voucher})
        path = (*_DOCUMENTS, digest_of(carnet), "movements")
        return read(Transaction, self._transport.write(*path, form=form, query=wait_query(wait)))

    def cancel_movement(
        self, carnet: Path | bytes | str, number: int, *, wait: float | None = WAIT
    ) -> Transaction:
        """Cancels a movement of the node's member, unless later movements depend on its goods."""
        path = (*_DOCUMENTS, digest_of(carnet), "cancel-movement")
        response = self._transport.write(*path, form={"number": number}, query=wait_query(wait))
        return read(Transaction, response)
