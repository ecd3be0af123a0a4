"""Decrypts the records in the vault of a test node, with the key that the test's network generated.

Every route of a node applies the current agreements to a stored copy, and so hides what the copy should
never have had. This module shows the copy itself. It follows the format in `node/exchange/src/vault`, and
supports only a vault whose key was never rotated.
"""

from __future__ import annotations

import ctypes
import ctypes.util
import hmac
import json
import struct
import zlib
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import cbor2
from cryptography.hazmat.primitives.ciphers import Cipher
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.ciphers.algorithms import ChaCha20

from precinto import read_secret

LIBRARY = ctypes.util.find_library("rocksdb")
"""The system's RocksDB, or `None` if the node was built with the bundled sources."""
TABLES = (b"default", b"keys", b"records")
DOCUMENT_FIELD = 6
WITHHELD_FIELD = 10


@dataclass(frozen=True)
class StoredCopy:
    document: dict[str, Any]
    withheld: list[str]
    plaintext: bytes
    """The whole entry, which also has the disclosed values and the search terms."""


@cache
def rocksdb() -> ctypes.CDLL:
    library = ctypes.CDLL(LIBRARY)
    pointers = "options_create open_for_read_only_column_families create_iterator_cf readoptions_create"
    for name in [*pointers.split(), "iter_key", "iter_value"]:
        getattr(library, f"rocksdb_{name}").restype = ctypes.c_void_p
    library.rocksdb_iter_valid.restype = ctypes.c_ubyte
    return library


def created(name: str, *arguments: Any) -> ctypes.c_void_p:
    """Calls a function of RocksDB that returns a pointer."""
    return ctypes.c_void_p(getattr(rocksdb(), f"rocksdb_{name}")(*arguments))


def read_rows(database: ctypes.c_void_p, table: ctypes.c_void_p) -> dict[bytes, bytes]:
    library = rocksdb()
    options = created("readoptions_create")
    cursor = created("create_iterator_cf", database, options, table)

    def current(part: str) -> bytes:
        size = ctypes.c_size_t()
        return ctypes.string_at(created(f"iter_{part}", cursor, ctypes.byref(size)), size.value)

    rows = {}
    library.rocksdb_iter_seek_to_first(cursor)
    while library.rocksdb_iter_valid(cursor):
        rows[current("key")] = current("value")
        library.rocksdb_iter_next(cursor)
    library.rocksdb_iter_destroy(cursor)
    library.rocksdb_readoptions_destroy(options)
    return rows


def read_tables(directory: Path) -> list[dict[bytes, bytes]]:
    """Returns the rows of `TABLES`. The assertion can fail while a running node replaces a file."""
    library = rocksdb()
    count = len(TABLES)
    options = created("options_create")
    names = (ctypes.c_char_p * count)(*TABLES)
    table_options = (ctypes.c_void_p * count)(*[options] * count)
    handles = (ctypes.c_void_p * count)()
    error = ctypes.c_char_p()
    arguments = (options, bytes(directory), count, names, table_options, handles, 0, ctypes.byref(error))
    database = created("open_for_read_only_column_families", *arguments)
    library.rocksdb_options_destroy(options)
    assert error.value is None, error.value
    tables = [read_rows(database, ctypes.c_void_p(it)) for it in handles]
    for handle in handles:
        library.rocksdb_column_family_handle_destroy(ctypes.c_void_p(handle))
    library.rocksdb_close(database)
    return tables


def decrypt(key: bytes, name: bytes, encrypted: bytes) -> bytes:
    """Decrypts XChaCha20-Poly1305, which the package `cryptography` lacks."""
    # HChaCha20 is a block of ChaCha20 before the addition of the initial state, without its middle.
    block = Cipher(ChaCha20(key, encrypted[:16]), None).encryptor().update(bytes(64))
    sums = struct.unpack("<8I", block[:16] + block[48:])
    initial = struct.unpack("<8I", b"expand 32-byte k" + encrypted[:16])
    subkey = struct.pack("<8I", *((a - b) % 2**32 for a, b in zip(sums, initial, strict=True)))
    return ChaCha20Poly1305(subkey).decrypt(bytes(4) + encrypted[16:24], encrypted[24:], name)


def stored_copies(node_directory: Path) -> dict[str, StoredCopy]:
    """Returns every version that a node stores, by its commitment."""
    wrapping_key = hmac.digest(
        read_secret(node_directory / "keys/vault.key"), b"precinto/vault-keys", "sha256"
    )
    _, keys, records = read_tables(node_directory / "vault")
    assert records.keys() <= keys.keys()
    copies = {}
    for commitment, encrypted in records.items():
        key = decrypt(wrapping_key, commitment, keys[commitment])
        plaintext = zlib.decompress(decrypt(key, commitment, encrypted), wbits=-15)
        entry = cbor2.loads(plaintext)
        document = json.loads(entry[DOCUMENT_FIELD])
        copies[commitment.hex()] = StoredCopy(document, entry[WITHHELD_FIELD], plaintext)
    return copies
