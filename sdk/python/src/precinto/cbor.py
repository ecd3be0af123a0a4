"""Deterministic CBOR (RFC 8949, section 4.2.1), as docs/assurance/FORMATS.md specifies it.

A structure is an array of its fields in order, without absent trailing fields. An enumeration value is its
number.
"""

from __future__ import annotations

from typing import Any

import cbor2

from precinto.decode import unexpected


def encode(value: object) -> bytes:
    """Returns the deterministic encoding of `value`."""
    return cbor2.dumps(value, canonical=True)


def decode(encoded: bytes) -> Any:
    """Decodes a value; raises `unexpected-answer` if the encoding is invalid or not deterministic."""
    try:
        value = cbor2.loads(encoded)
        # Re-encode inside the `try`: cbor2 5 decodes a stray break code without an error, and only its
        # encoder refuses the result.
        canonical = encode(value)
    except (cbor2.CBORError, ValueError, EOFError) as error:
        raise unexpected(f"invalid CBOR: {error}") from error
    if canonical != encoded:
        raise unexpected("the CBOR encoding is not deterministic")
    return value
