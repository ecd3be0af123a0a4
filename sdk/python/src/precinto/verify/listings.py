"""Listings: claims of all state entries under a prefix, with proof that there are no others.

A `Record` is one such state entry, not a private record.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from precinto.verify._withholdings import Withholding, is_joined_mark, is_withholding, read_withholdings
from precinto.verify.authorizations import ProvenAuthorization, read_history
from precinto.verify.former import Membership, removal_time
from precinto.verify.head import Head
from precinto.verify.notarized import FACTS, RecordVersion, versions
from precinto.verify.reader import Reader
from precinto.verify.records import Record, read_record
from precinto.verify.state import (
    GOVERNANCE,
    check_absence,
    check_listing,
    read_key,
    read_proof,
    read_step,
    split_key,
    state_key,
)
from precinto.verify.trust import SignerSet

# The first key components in a contract's state.
_HISTORIES = b"h"
_NEWEST_VERSIONS = b"r"
_FORMER_MEMBER_PREFIX = state_key(GOVERNANCE, b"former-member").hex()


@dataclass(frozen=True, kw_only=True)
class Listing:
    """All state entries of a contract whose keys begin with certain components."""

    prefix: str
    """The state key prefix that encodes the contract and the components, in hex."""
    contract: str | None
    """The contract's name, if the trust file lists it."""
    components: tuple[bytes, ...]
    records: tuple[Record, ...]
    """The state entries in key order. An empty tuple proves that there are none."""
    membership: Membership | None = field(default=None, repr=False)
    """The members that the proof shows to be present or removed. A member's removal ends the
    authorizations that it issued.
    """

    @property
    def former_member(self) -> str | None:
        """The member whose removal this listing proves or disproves; `None` for any other listing.

        An empty listing proves that the member was not removed.
        """
        if self.prefix.startswith(_FORMER_MEMBER_PREFIX) and len(self.components[1:]) == 1:
            return self.components[1].decode(errors="replace")
        return None

    @cached_property
    def authorizations(self) -> tuple[ProvenAuthorization, ...] | None:
        """All authorizations under this prefix; `None` if the listing is not about authorizations.

        Raises:
            ProofError: this version cannot decode the contract's data.

        """
        if self.contract != "aeo" or self.components[:1] not in ((), (_HISTORIES,)) or self.components[4:]:
            return None
        # Two other kinds of entries have the same key prefix as the histories: withholdings, and `joined`
        # markers (see `is_joined_mark`). Skip both.
        records = (it for it in self.records if it.key[:1] == (_HISTORIES,) and not is_withholding(it))
        histories = tuple(read_history(it.value) for it in records if not is_joined_mark(it))
        if (membership := self.membership) is None:
            return histories
        return tuple(
            replace(
                it,
                issuer_left=membership.removed.get(it.member),
                issuer_unproven=membership.is_unproven(it.member),
            )
            for it in histories
        )

    @cached_property
    def withholdings(self) -> tuple[Withholding, ...]:
        """All decisions under this prefix to withhold or restore an operator's benefits.

        The decisions are grouped by operator and party, oldest first.

        Raises:
            ProofError: this version cannot decode the contract's data.

        """
        logs = filter(is_withholding, self.records) if self.contract == "aeo" else ()
        return tuple(it for log in logs for it in read_withholdings(log))

    @property
    def versions(self) -> tuple[RecordVersion, ...] | None:
        """All versions of notarized records under this prefix; `None` for any other listing."""
        if self.contract not in FACTS or self.components[:1] not in ((_HISTORIES,), (_NEWEST_VERSIONS,)):
            return None
        return tuple(version for record in self.records for version in versions(record, self.contract))


def membership_of(listings: Sequence[Listing], signers: SignerSet) -> Membership:
    """Returns what a bundle's listings and its head's signer set prove about the members."""
    removal_records = {it.former_member: it.records for it in listings if it.former_member is not None}
    removal_times = {
        member: removal_time(records[0]) for member, records in removal_records.items() if records
    }
    current_members = {*removal_records, *(it.member for it in signers.signers)} - removal_times.keys()
    return Membership(tuple(sorted(current_members)), removal_times)


def read_listing(reader: Reader, head: Head, contracts: Mapping[str, int]) -> Listing:
    """Reads a listing, and verifies it against the state after the head's block."""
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
    entries = reader.items(read_record)
    check_listing(root, prefix, [leaf for _, leaf in entries], reader.items(read_step))
    return tuple(record for record, _ in entries)
