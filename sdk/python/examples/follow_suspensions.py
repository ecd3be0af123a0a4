"""Handles each suspension when it is committed, and resumes from a stored cursor after a restart.

    follow_suspensions.py --node http://127.0.0.1:8702 --token-file network/nodes/2/tokens/auditor
        --cursor-file suspensions.cursor

The cursor is saved after each suspension is handled. A crash between the two steps repeats that suspension,
but none is missed. To handle each exactly once, store the cursor in the same database transaction as the
effects: see examples/postgres-mirror.
"""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

from precinto import Client, Event, PrecintoError


def handle_suspension(event: Event) -> None:
    """Prints a suspension. A national system would update its own data here."""
    if event.transition is None:
        return
    change = event.transition
    authorization = event.transition.authorization
    print(
        f"{event.time:%Y-%m-%d %H:%M:%S} {authorization.member} {authorization.number} suspended "
        f"from {change.effective:%Y-%m-%d %H:%M} on ({change.reason})",
        flush=True,
    )


def save_cursor(cursor: str, file: Path) -> None:
    """Replaces the cursor file atomically, so that a crash leaves the old or the new cursor."""
    temporary = file.with_suffix(".new")
    temporary.write_text(cursor)
    os.replace(temporary, file)


def follow(client: Client, file: Path) -> None:
    """Handles the suspensions after the stored cursor, and starts again at the cut of a recovery."""
    after = file.read_text() if file.exists() else None
    since = None if after else 0
    while True:
        try:
            for event in client.events(after=after, since=since, topic="aeo.suspended"):
                handle_suspension(event)
                save_cursor(event.cursor, file)
        except PrecintoError as error:
            if error.resume is None:
                raise
            after = None
            since = int(error.resume.partition("-")[0])
            # A national system would have an officer review these suspensions.
            print(f"a recovery has discarded the suspensions from block {since} on", flush=True)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Follow suspensions of authorizations.")
    parser.add_argument("--node", required=True)
    parser.add_argument("--token-file", required=True)
    parser.add_argument("--cursor-file", required=True, type=Path)
    args = parser.parse_args(arguments)
    try:
        with Client.from_token_file(args.node, args.token_file) as client:
            follow(client, args.cursor_file)
    except PrecintoError as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        pass
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
