"""The state file of incremental exports (`export --state`): where the next pull continues."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from precinto.decode import read, write
from precinto.errors import PrecintoError
from precinto.records.tables import TableError


@dataclass(frozen=True, slots=True, kw_only=True)
class PullState:
    """The position of a consumer in one node's changes."""

    scope: dict[str, str]
    """Channel, node and filters. The position is valid for these only."""
    agreements: tuple[str, ...]
    """Agreements that covered records at the time of the pull, each as `id (owner)`."""
    resume: str
    """`Listing.resume` of the pull."""

    def to_json(self) -> str:
        """Returns the content of the state file."""
        return json.dumps(write(self), indent=2) + "\n"


def load_state(path: Path, scope: dict[str, str]) -> PullState | None:
    """Reads a state file; returns `None` if it does not exist yet.

    Raises:
        TableError: the file is not a state file, or belongs to another scope.

    """
    try:
        state = read(PullState, json.loads(path.read_bytes()))
    except FileNotFoundError:
        return None
    except (ValueError, PrecintoError):
        raise TableError(f"{path}: not a state file of `export --state`") from None
    for name in sorted({*scope, *state.scope}):
        before, now = state.scope.get(name, "(none)"), scope.get(name, "(none)")
        if before != now:
            raise TableError(
                f"{path}: the earlier pulls had {name} {before}, this one has {now}."
                " Use a separate state file for each node and filter."
            )
    return state
