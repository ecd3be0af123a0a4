"""Claims of all that the state has under a prefix; that nothing else is there is proven, too."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from precinto.verify.authorizations import ProvenAuthorization, read_history
from precinto.verify.head import Head
from precinto.verify.notarized import FACTS, RecordVersion, versions
from precinto.verify.reader import Reader
from precinto.verify.records import Record, read_record
from precinto.verify.state import (
    check_absence,
    check_listing,
    read_key,
    read_proof,
    read_step,
    split_key,
)

_HISTORIES = b"h"
_NEWEST = b"r"


@dataclass(frozen=True, slots=True, kw_only=True)
class Listing:
    """All records of a contract whose keys begin with certain components."""

    prefix: str
    """The state key that stands for them."""
    contract: str | None
    """The contract's name, if the trust file names it."""
    components: tuple[bytes, ...]
    records: tuple[Record, ...]
    """In the order of their keys. Empty: there are none."""

    @property
    def authorizations(self) -> tuple[ProvenAuthorization, ...] | None:
        """All authorizations under this prefix; `None` if it says nothing about which there are.

        Raises:
            ProofError: what the contract wrote is unknown to this version.

        """
        if self.contract != "aeo" or self.components[:1] not in ((), (_HISTORIES,)) or self.components[4:]:
            return None
        return tuple(read_history(it.value) for it in self.records if it.key[:1] == (_HISTORIES,))

    @property
    def versions(self) -> tuple[RecordVersion, ...] | None:
        """All versions of notarized records under this prefix; `None` if it says nothing about them."""
        if self.contract not in FACTS or self.components[:1] not in ((_HISTORIES,), (_NEWEST,)):
            return None
        return tuple(version for record in self.records for version in versions(record, self.contract))


def read_listing(reader: Reader, head: Head, contracts: Mapping[str, int]) -> Listing:
    """The claim of a listing, proven by the state after the head's block."""
    reader.array(2)
    prefix = read_key(reader)
    contract, components = split_key(prefix)
    return Listing(
        prefix=prefix.hex(),
        contract=next((name for name, number in contracts.items() if number == contract), None),
        components=components,
        records=_read_records(reader, head.block.state_root, prefix),
    )


def _read_records(reader: Reader, root: bytes, prefix: bytes) -> tuple[Record, ...]:
    if reader.variant(1, 2) == 0:
        check_absence(root, prefix, read_proof(reader))
        return ()
    found = reader.items(read_record)
    check_listing(root, prefix, [leaf for _, leaf in found], reader.items(read_step))
    return tuple(record for record, _ in found)
