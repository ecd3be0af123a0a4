"""The kinds of Precinto files that only `precinto verify` checks."""

from __future__ import annotations

import re

from precinto.verify.reader import ProofError

_KINDS = {
    "evidence of misconduct": rb"\x83.precinto/evidence/1",
    "a trace of a model's training set": rb"\x83.precinto/trace/1",
    "a file of receipts": rb"\xd2\x84",
    "a signed note": rb"precinto/[0-9a-f]{64}/[0-9]+\r?\n",
    "a tlog-proof": rb"c2sp\.org/tlog-proof@",
    "an audit summary": rb'\{\s*"format"\s*:\s*"precinto/audit/1"',
    "an exported record": rb'\s*\{.*"format"\s*:\s*"precinto/record/1"',
    "the text of a QR code": rb"\s*PRECINTO:",
}
"""The pattern with which a file of each kind begins."""


class UnsupportedError(ProofError):
    """A file or a question that this verifier cannot check. The file might be genuine or not."""

    code = "not-supported"

    def __str__(self) -> str:
        return f"{self.args[0]} is not supported by this verifier; use precinto verify"


def check_supported(file: bytes) -> None:
    """Raises `UnsupportedError` if the file is of a known kind that this verifier cannot check."""
    for kind, pattern in _KINDS.items():
        if re.match(pattern, file, re.DOTALL):
            raise UnsupportedError(kind)
