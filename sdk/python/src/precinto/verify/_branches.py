"""The roles in which the authorization of a Brazilian head office covers a branch."""

from __future__ import annotations

import re
from dataclasses import replace

from precinto.aeo_types import Identifier, Standing, StandingAuthorization

_SITE_ROLES = frozenset(
    {
        "warehouse-keeper",
        "port-operator",
        "airport-operator",
        "terminal-operator",
        "bonded-premises",
        "industrial-park",
    }
)
_BRANCH = re.compile("(br-cnpj |tin BR)[0-9A-Z]{8}(?!0001)[0-9A-Z]{4}[0-9]{2}")


def is_branch(identifier: Identifier | None) -> bool:
    return bool(identifier and _BRANCH.fullmatch(f"{identifier.scheme} {identifier.value}"))


def reduced_for_branch(
    head_office: list[StandingAuthorization], own: list[StandingAuthorization]
) -> list[StandingAuthorization]:
    """Returns the head office's authorizations that cover a branch, each with only the roles that do."""
    in_force = (it for it in own if it.standing in (Standing.VALID, Standing.SUSPENDED))
    excluded = _SITE_ROLES.union(*(it.roles for it in in_force))
    reduced = (
        replace(it, roles=tuple(role for role in it.roles if role not in excluded)) for it in head_office
    )
    return [it for it in reduced if it.roles]
