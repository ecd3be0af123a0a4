"""Registers external models, as `precinto model register --external` does."""

from __future__ import annotations

import hashlib
import io
import math
import re
import secrets
from collections import Counter
from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from precinto import cbor
from precinto._files import CHUNK_BYTES, upload
from precinto.aeo_forms import BatchMode
from precinto.analytics._frames import TrainingRecord
from precinto.analytics.types import Model
from precinto.decode import unexpected
from precinto.errors import PrecintoError
from precinto.records.client import Records
from precinto.records.types import Outcome
from precinto.signer import tagged
from precinto.transport import Transport
from precinto.verify.state import Leaf, _subtree_hash, state_key

_NAME_ATTEMPTS = 100
"""Number of names to try. An erased model or a concurrent registration may hold the next name."""
_UNVERIFIED = {
    "code": "unverified-model",
    "message": "The node has not run this model. The list of its training records, its scores and its own"
    " metrics are the team's statement.",
}


class Registration:
    """An external model that is about to be registered."""

    def __init__(
        self, transport: Transport, file: Path, records: Sequence[TrainingRecord], family: str, engine: str
    ) -> None:
        if not re.fullmatch("[a-z0-9-]{1,40}", family):
            raise ValueError(f"family {family!r}: use 1 to 40 lower-case letters, digits and hyphens")
        self._transport = transport
        self._models = Records(transport, "model", Model)
        self._file = file
        self._family = family
        self._records = [list(it) for it in records]
        with file.open("rb") as content:
            sha256 = hashlib.file_digest(content, "sha256").hexdigest()
            size = content.tell()
        if not size:
            raise ValueError(f"{file}: the file is empty")
        seed = secrets.token_bytes(32)
        self._manifest = cbor.encode([seed, self._records])
        counts = Counter(it.member for it in records)
        sources = [{"member": member, "records": number} for member, number in counts.items()]
        self._card: dict[str, Any] = {
            "trained": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}",
            "engine": engine,
            "file": {"sha256": sha256, "bytes": size, "media_type": "application/octet-stream"},
            "manifest": {
                "sha256": hashlib.sha256(self._manifest).hexdigest(),
                "bytes": len(self._manifest),
                "media_type": "application/cbor",
            },
            "manifest_root": _manifest_root(seed, records).hex(),
            "external": {"record_type": "control-result", "sources": sources, "metrics": []},
            "warnings": [_UNVERIFIED],
        }

    def submit(self, test: Callable[[str], dict[str, Any]] | None) -> Model:
        """Registers the model, or returns an equal registration.

        `test` evaluates the model's scores. Its argument is the digest of the uploaded manifest.
        """
        # Validating an empty card checks the account's role before the upload.
        self._models.file([{}], mode=BatchMode.CHECK)
        if test:
            self._upload()
            self._add_test(test(self._card["manifest"]["sha256"]))
        number = 0
        for attempt in range(_NAME_ATTEMPTS):
            # Look again before each attempt: a concurrent registration of this model may hold the name.
            versions = self._versions()
            if existing := next(filter(self._equals, versions.values()), None):
                return existing
            if not test and attempt == 0:
                self._upload()
            number = max([number, *versions]) + 1
            if model := self._file_card(f"{self._family}/{number}"):
                return model
        detail = f"the next {_NAME_ATTEMPTS} numbers of {self._family} are taken"
        raise PrecintoError("record-exists", detail, "Choose another family.")

    def _upload(self) -> None:
        with self._file.open("rb") as content:
            upload(self._transport, content, self._card["file"]["sha256"])
        upload(self._transport, io.BytesIO(self._manifest), self._card["manifest"]["sha256"])

    def _add_test(self, review: dict[str, Any]) -> None:
        evaluation = review["models"][0].get("evaluation")
        if evaluation is None:
            detail = (
                f"nothing was registered: the test has {review['cases']} fair cases with"
                f" {review['findings']} findings, and needs both findings and clean results."
            )
            hint = (
                "Score more controls after the training data: random ones, or those of days without a model"
                " in use. Or register the model without scores, as untested."
            )
            detail = " ".join([detail, *(it["message"] for it in review["warnings"])])
            raise PrecintoError("invalid-model", detail, hint)
        self._card["evaluation"] = evaluation
        self._card["warnings"] += review["warnings"]

    def _versions(self) -> dict[int, Model]:
        """Returns the family's models by their numbers."""
        pattern = re.compile(f"{self._family}/([0-9]+)")
        models = (it for it in self._models.find(external=True) if it.document)
        return {int(name[1]): it for it in models if (name := pattern.fullmatch(it.name))}

    def _equals(self, other: Model) -> bool:
        fields = self._card.keys() & {"file", "engine", "external", "evaluation"}
        if other.withdrawn or any(other.card.get(it) != self._card[it] for it in fields):
            return False
        # Compare the records, because each manifest has its own random seed and thus its own digest.
        _, records = cbor.decode(self._download(other, other.card["manifest"]))
        return bool(records == self._records)

    def _download(self, model: Model, file: dict[str, Any]) -> bytes:
        path = ("v1", "records", "model", model.id, "files", file["sha256"])
        indexes = range(math.ceil(file["bytes"] / CHUNK_BYTES))
        content = b"".join(self._transport.get_bytes(*path, str(it)) for it in indexes)
        if hashlib.sha256(content).hexdigest() != file["sha256"]:
            raise unexpected(f"a file of {model.name} does not match its SHA-256 digest {file['sha256']}")
        return content

    def _file_card(self, name: str) -> Model | None:
        """Files the card under this name; returns `None` if the name is taken."""
        (filing,) = self._models.file([{"reference": name, **self._card}])
        if filing.error:
            if filing.error.code in ("record-exists", "record-withdrawn"):
                return None
            raise filing.error
        if filing.outcome not in (Outcome.FILED, Outcome.UNCHANGED) or filing.id is None:
            faults = "; ".join(f"{it.pointer} {it.hint}" for it in filing.faults)
            schema = "model/6" if "evaluation" in self._card else "model/5"
            detail = f"the node did not register the model: {faults or filing.outcome}"
            hint = f"Check the arguments. If a table schema-model is in force, it must publish {schema}."
            raise PrecintoError("invalid-model", detail, hint)
        return self._models.show(filing.id)


def _manifest_root(seed: bytes, records: Sequence[TrainingRecord]) -> bytes:
    """Returns the root of the manifest's tree (docs/assurance/FORMATS.md). `records` must be sorted."""

    def leaf(record: TrainingRecord) -> Leaf:
        owner = record.member.encode()
        salt = tagged("precinto/manifest-salt", seed + record.id + owner)
        value = cbor.encode([record.version, record.commitment, salt])
        return Leaf.of_value(state_key(0, owner, record.id), value)

    return _subtree_hash(list(map(leaf, records)))
