"""Mirror AEO authorizations and control results from a Precinto node into PostgreSQL, as they change.

The mirror stores the items of the node's feed, and derives nothing. Authorizations and control results each
have a thread that follows its own feed (`following`). The mirror waits for an unreachable node or database,
and exits on any other error.
"""

from __future__ import annotations

import argparse
import logging
import sys
import time
from collections.abc import Callable
from pathlib import Path
from queue import SimpleQueue
from threading import Thread

import psycopg
from authorizations import Authorizations
from control_results import ControlResults
from following import Connection, FeedMirror, MirrorError, check_channel, log, take_lock

from precinto import Client, PrecintoError, Retry

SCHEMA = Path(__file__).with_name("schema.sql")
PAUSE = 1.0
"""Seconds before the node or the database is tried again, after the client has given up."""


def retrying(database: str, session: Callable[[Connection], None]) -> None:
    """Runs a session to its end, and starts it again after each outage of the node or the database."""
    while True:
        try:
            with psycopg.connect(database, autocommit=True) as connection:
                return session(connection)
        except psycopg.OperationalError as error:
            log.warning("the database is unavailable: %s", str(error).strip())
        except PrecintoError as error:
            if error.retry is Retry.NEVER:
                raise
            log.warning("the node is unavailable: %s", error)
        time.sleep(PAUSE)


class Mirror:
    """Copies the data of one node into one database."""

    def __init__(self, client: Client, database: str) -> None:
        self.client = client
        self.database = database

    def run(self) -> None:
        """Mirrors until a permanent error, which it raises."""
        retrying(self.database, self.prepare)
        failures = SimpleQueue[Exception]()

        def follow(part: FeedMirror) -> None:
            try:
                retrying(self.database, part.follow)
            except Exception as error:
                failures.put(error)

        for part in (Authorizations(self.client), ControlResults(self.client)):
            Thread(target=follow, args=(part,), daemon=True).start()
        raise failures.get()

    def prepare(self, connection: Connection) -> None:
        """Creates or upgrades the tables, unless the node is too old or serves a different channel."""
        take_lock(connection, Authorizations.lock)
        page = next(self.client.feed(types=[Authorizations.feed_type], limit=1))
        with connection.transaction():
            connection.execute(SCHEMA.read_bytes())
            connection.execute(
                "INSERT INTO mirror_state (channel, load_height, load_known, load_cursor)"
                " VALUES (%s, %s, %s, '') ON CONFLICT DO NOTHING",
                [page.channel, page.height, page.time],
            )
            check_channel(connection, page)


def main() -> int:
    """Runs the command, and returns its exit status."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else None)
    parser.add_argument("--node", required=True, help="address of a node: http://127.0.0.1:8701")
    parser.add_argument("--token-file", required=True, help="file with the token of an auditor or analyst")
    parser.add_argument("--ca-file", help="PEM file of the node's CA (default: $PRECINTO_CA_FILE)")
    parser.add_argument(
        "--database", required=True, help="connection string: postgresql:///risk?host=/run/postgresql"
    )
    arguments = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    # Hide the log line that httpx writes for every request.
    logging.getLogger("httpx").setLevel(logging.WARNING)
    try:
        with Client.from_token_file(
            arguments.node, arguments.token_file, ca_file=arguments.ca_file
        ) as client:
            Mirror(client, arguments.database).run()
    except (MirrorError, PrecintoError, OSError) as error:
        log.error("%s", error)
        return 1
    except KeyboardInterrupt:
        return 0
    return 0


if __name__ == "__main__":
    sys.exit(main())
