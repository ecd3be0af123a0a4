"""Uploads of the files that belong to records."""

from __future__ import annotations

import os
from typing import BinaryIO

from precinto.errors import PrecintoError
from precinto.transport import Transport

CHUNK_BYTES = 262_144


def upload(transport: Transport, file: BinaryIO, sha256: str) -> None:
    """Uploads the chunks of a file that the node lacks. The node verifies the digest."""
    path = ("v1", "files", sha256)
    try:
        state = transport.get(*path)
    except PrecintoError as error:
        if error.code != "unknown-file":
            raise
        state = {"chunks": 0, "complete": False}
    query = {"bytes": file.seek(0, os.SEEK_END)}
    while not state["complete"]:
        file.seek(state["chunks"] * CHUNK_BYTES)
        body = ("application/octet-stream", file.read(CHUNK_BYTES))
        chunk_path = (*path, str(state["chunks"]))
        state = transport.request("PUT", chunk_path, query=query, body=body, repeatable=True)
