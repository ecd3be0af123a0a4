"""Issuers' details: the name and the identifiers of a holder, disclosed from the issuer's record."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from precinto.aeo_types import Identifier
from precinto.verify.commitments import Disclosure, RecordType, read_disclosure
from precinto.verify.entries import spells, text_of
from precinto.verify.listings import Listing
from precinto.verify.notarized import RecordVersion, versions
from precinto.verify.reader import ProofError, Reader


@dataclass(frozen=True, slots=True, kw_only=True)
class Holder:
    """The holder of an authorization, as its issuer's record describes it at the time of the proof."""

    member: str
    number: str
    """Number of the authorization."""
    name: str | None
    """The legal name."""
    identifiers: tuple[Identifier, ...]
    """The disclosed identifiers, as the record writes them. The record may have more."""

    def spelt_by(self, entry: str) -> Iterator[Identifier]:
        """Yields the holder's identifiers that match `entry`, a text from a checked list or a question."""
        for identifier in self.identifiers:
            value = re.sub("[ .-]", "", text_of(identifier.value))
            if spells(entry, Identifier(scheme=identifier.scheme, value=value)):
                yield identifier


def read_holders(reader: Reader, listings: Iterable[Listing]) -> tuple[Holder, ...]:
    """Verifies an array of disclosures against a bundle's listings, and returns the holders."""
    newest_by_commitment: dict[str, list[tuple[str | None, RecordVersion]]] = {}
    for listing in listings:
        records = listing.records
        # The key component "r" marks the state entry that stores a record's newest version.
        if listing.components[:1] == (b"r",) and len(records) == 1 and isinstance(records[0].value, bytes):
            for version in versions(records[0], listing.contract):
                if not version.withdrawn:
                    newest_by_commitment.setdefault(version.commitment, []).append(
                        (listing.contract, version)
                    )
    holders: dict[tuple[str, str], Holder] = {}
    for disclosure in reader.items(read_disclosure):
        if (
            disclosure.record_type is not RecordType.AEO
            or disclosure.commitment not in newest_by_commitment
        ):
            raise ProofError("the issuer's details do not belong to a current record in the bundle")
        for contract, version in newest_by_commitment[disclosure.commitment]:
            if contract == "aeo-details":
                key = version.member, str(version.facts["number"])
                holders.setdefault(key, _holder(*key, disclosure))
    return tuple(holders.values())


def _holder(member: str, number: str, disclosure: Disclosure) -> Holder:
    texts = {pointer: it for pointer, it in disclosure.fields.items() if isinstance(it, str)}
    scheme_matches = (re.fullmatch("(/identifiers/[0-9]+)/scheme", it) for it in texts)
    identifiers = tuple(
        Identifier(scheme=texts[match[0]], value=texts[f"{match[1]}/value"])
        for match in scheme_matches
        if match and f"{match[1]}/value" in texts
    )
    return Holder(member=member, number=number, name=texts.get("/names/0/name"), identifiers=identifiers)
