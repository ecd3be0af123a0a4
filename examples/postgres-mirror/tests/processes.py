"""PostgreSQL and the mirror, as processes of a test."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import psycopg
import pytest

from network import Network

HERE = Path(__file__).resolve().parents[1]
SDK = HERE.parents[1] / "sdk/python/src"


class Postgres:
    """A temporary PostgreSQL cluster."""

    def __init__(self) -> None:
        if not list(Path("/usr/lib/postgresql").glob("*/bin/initdb")) and not shutil.which("initdb"):
            pytest.skip("there is no PostgreSQL: scripts/setup.sh postgresql installs it")
        # /tmp keeps the socket's path short, and is accessible to the user that runs PostgreSQL for root.
        self.directory = Path(tempfile.mkdtemp(prefix="mirror-", dir="/tmp"))
        self.url = self.control("start")

    def control(self, verb: str) -> str:
        command = [str(HERE / "postgres.sh"), verb, str(self.directory)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def rows(self, query: str, *values: object) -> list[tuple[Any, ...]]:
        """Returns a query's rows; none while the database is down or the mirror has not started."""
        try:
            with psycopg.connect(self.url) as connection:
                return connection.execute(query, values).fetchall()
        except (psycopg.OperationalError, psycopg.errors.UndefinedTable, psycopg.errors.UndefinedColumn):
            return []

    def downgrade(self) -> None:
        """Replaces the database by one of release 0.3.0 with the same rows. No mirror may be running."""
        with psycopg.connect(self.url) as connection:
            connection.execute("ALTER SCHEMA public RENAME TO current; CREATE SCHEMA public")
            connection.execute((HERE / "tests/schema-0.3.0.sql").read_bytes())
            for table in ("mirror_state", "aeo_authorization", "aeo_transition", "control_result"):
                described = connection.execute(f"TABLE {table} LIMIT 0").description or ()
                columns = ", ".join(it.name for it in described if it.name != "sequence")
                order = "ORDER BY sequence" if table == "aeo_transition" else ""
                copy = f"INSERT INTO {table} ({columns}) SELECT {columns} FROM current.{table} {order}"
                connection.execute(copy)
            connection.execute("DROP SCHEMA current CASCADE")

    def close(self) -> None:
        self.control("kill")
        shutil.rmtree(self.directory)


class Mirror:
    """A running mirror process."""

    def __init__(self, network: Network, node: int, database: str) -> None:
        self.log = network.directory.parent / f"mirror-{time.monotonic_ns()}.log"
        command = [sys.executable, str(HERE / "precinto_mirror.py"), "--node", network.url(node)]
        command += ["--token-file", str(network.token_file(node, "auditor")), "--database", database]
        environment = {**os.environ, "PYTHONPATH": str(SDK)}
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=environment)

    def kill(self) -> None:
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
