"""Ed25519 as the ledger defines it, which is stricter than RFC 8032 and than OpenSSL."""

from __future__ import annotations

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from precinto.verify.reader import ProofError

KEY_BYTES = 32
SIGNATURE_BYTES = 64

_P = 2**255 - 19
"""The field's prime."""
_L = 2**252 + 27742317777372353535851937790883648493
"""The order of the base point."""
_D = -121665 * pow(121666, -1, _P) % _P
"""The curve is -x^2 + y^2 = 1 + D x^2 y^2."""


def check_key(key: bytes) -> bytes:
    """Returns the key; raises `ProofError` if it is non-canonical, off the curve or of small order."""
    if len(key) != KEY_BYTES or not _is_valid_point(key):
        raise ProofError(f"{key.hex()} is not a valid public key")
    return key


def is_signed(key: bytes, message: bytes, signature: bytes) -> bool:
    """Whether the signature is valid for `key`. The key must already have passed `check_key`."""
    r = signature[:KEY_BYTES]
    s = signature[KEY_BYTES:]
    if int.from_bytes(s, "little") >= _L or not _is_valid_point(r):
        return False
    try:
        # OpenSSL computes [S]B - [k]A, k reduced modulo L, and compares its encoding with R: this is the
        # cofactorless equation.
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
    except InvalidSignature:
        return False
    return True


def _is_valid_point(point: bytes) -> bool:
    """Whether this is the canonical encoding of a point that is not of small order."""
    y = int.from_bytes(point, "little") & (2**255 - 1)
    y2 = y * y % _P
    # The eight points of small order have x = 0, or y = 0, or give a point with y = 0 when doubled.
    # The sign bit can be non-canonical only if x = 0, so it needs no separate check.
    if y >= _P or y2 * (y2 - 1) * (_D * y2 * y2 + 2 * y2 - 1) % _P == 0:
        return False
    # x^2 = (y^2 - 1) / (D y^2 + 1) must be a square (Euler's criterion).
    return pow((y2 - 1) * (_D * y2 + 1), (_P - 1) // 2, _P) == 1
