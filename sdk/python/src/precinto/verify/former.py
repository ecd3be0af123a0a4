"""Former members: what a bundle shows about removals from the network."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from precinto.verify.reader import Reader, read_all
from precinto.verify.records import Record


@dataclass(frozen=True, slots=True)
class Membership:
    """The members whose presence or removal a bundle proves."""

    present: tuple[str, ...]
    """Members in the signer set, and members that a listing shows not to be removed."""
    removed: dict[str, datetime]
    """The time of each proven removal."""

    def is_unproven(self, member: str) -> bool:
        """Whether the bundle shows neither that the member is present nor that it was removed."""
        return member not in self.present and member not in self.removed


def removal_time(record: Record) -> datetime:
    """Reads the time of removal from `record`, the registry's state entry about a former member."""
    return read_all(record.value if isinstance(record.value, bytes) else b"", "former member", _read_time)


def _read_time(reader: Reader) -> datetime:
    reader.array(2)
    reader.skip(1)  # the member's registry entry before the removal
    return reader.time()
