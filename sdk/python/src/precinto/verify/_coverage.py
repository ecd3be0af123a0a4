"""The types and roles that a yes covers, and the authorizations that it must name."""

from __future__ import annotations

from collections.abc import Iterable

from precinto.aeo_types import Standing, StandingAuthorization
from precinto.register_types import Coverage

_LOST = (Standing.SUSPENDED, Standing.REVOKED)


def suspended_or_revoked(
    authorizations: Iterable[StandingAuthorization],
) -> tuple[StandingAuthorization, ...]:
    """Returns the authorizations that every yes for their operator must name."""
    lost = {(it.member, it.number): it for it in authorizations if it.standing in _LOST}
    return tuple(lost[it] for it in sorted(lost))


def coverage_lines(covers: Iterable[Coverage], lost: Iterable[StandingAuthorization]) -> list[str]:
    """Describes what a yes covers, and the authorizations that are suspended or revoked."""
    return [f"covers {_scope(it)} ({it.number})" for it in covers] + [
        f"BUT {it.member} {it.number} ({_scope(it)}) is {it.standing}" for it in lost
    ]


def _scope(terms: Coverage | StandingAuthorization) -> str:
    return f"{'+'.join(terms.types)} as {'+'.join(terms.roles)}"
