"""Scoring declarations at a node."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Unpack

from precinto.analytics.models import Models
from precinto.analytics.types import InvalidDeclaration, Score, ScoreOptions
from precinto.decode import read, unexpected
from precinto.transport import Transport

if TYPE_CHECKING:
    import pandas as pd

MAX_BATCH = 1000
"""Most declarations in one request."""
MAX_BODY_BYTES = 4 << 20
"""Largest request body that a node reads."""

_ENVELOPE = b'{"declarations":[%s]}'

Declaration = Mapping[str, Any]


class Analytics:
    """Scores of declarations (schemas/declaration/1.json). The node stores no declaration.

    The caller needs a role that may read control results, because reasons reveal findings.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.models = Models(transport)
        """The member's registered models."""

    def score(self, declaration: Declaration, **options: Unpack[ScoreOptions]) -> Score:
        """Scores one declaration; raises `invalid-field` if the declaration is invalid."""
        return read(Score, self._request(_encode(declaration, 1), options)[0])

    def score_many(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        **options: Unpack[ScoreOptions],
    ) -> Iterator[Score | InvalidDeclaration]:
        """Scores any number of declarations in batches, and yields one result for each, in order.

        All batches use the model of the first batch, even if a supervisor activates another model
        meanwhile. Lower `batch_size` if the node refuses to explain a large model (`too-many-items`).
        """
        if not 1 <= batch_size <= MAX_BATCH:
            message = f"batch_size is {batch_size}; it must be 1 to {MAX_BATCH}"
            raise ValueError(message)
        for batch in _batches(declarations, batch_size):
            for entry in self._request(_ENVELOPE % b",".join(batch), options):
                options["model"] = entry["model"]
                yield read(InvalidDeclaration, entry) if "faults" in entry else read(Score, entry)

    def frame(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        **options: Unpack[ScoreOptions],
    ) -> pd.DataFrame:
        """Returns the results of `score_many` as a data frame, one row for each declaration.

        The columns are `reference`, `score`, `line`, `random`, `model`, `reasons` (the sentences) and
        `faults`. The row of an invalid declaration has only `faults`.
        """
        import pandas as pd  # noqa: PLC0415, pandas is optional

        types = {"reference": "string", "score": "float64", "line": "Int64", "random": "boolean"}
        types |= dict.fromkeys(("model", "reasons", "faults"), "string")
        scores = self.score_many(declarations, batch_size=batch_size, **options)
        return pd.DataFrame(map(_row, scores), columns=list(types)).astype(types)

    def _request(self, body: bytes, options: ScoreOptions) -> list[dict[str, Any]]:
        answer = self._transport.request(
            "POST",
            ("v1", "analytics", "score"),
            query={name: str(value) for name, value in options.items() if value is not None},
            body=("application/json", body),
            repeatable=True,
        )
        try:
            return [
                {**it, "model": answer["model"], "results": answer["results"]} for it in answer["scores"]
            ]
        except (KeyError, TypeError) as error:
            raise unexpected(f"the response has no scores: {error!r}") from error


def _row(it: Score | InvalidDeclaration) -> tuple[object, ...]:
    if isinstance(it, InvalidDeclaration):
        return (*[None] * 6, "; ".join(f"{fault.pointer}: {fault.hint}" for fault in it.faults))
    reasons = " ".join(reason.text for reason in it.reasons)
    return it.reference, it.score, it.line, it.random, it.model, reasons, None


def _encode(declaration: Declaration, number: int) -> bytes:
    try:
        text = json.dumps(declaration, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    except (TypeError, ValueError) as error:
        message = f"declaration {number} cannot be written as JSON: {error}"
        raise ValueError(message) from error
    # The node reports an escaped lone surrogate as an error of this declaration alone.
    encoded = text.encode(errors="backslashreplace")
    if len(_ENVELOPE) + len(encoded) > MAX_BODY_BYTES:
        message = f"declaration {number} has {len(encoded)} bytes; a request holds at most 4 MiB"
        raise ValueError(message)
    return encoded


def _batches(declarations: Iterable[Declaration], batch_size: int) -> Iterator[list[bytes]]:
    """Groups encoded declarations so that each group fits into one request."""
    batch: list[bytes] = []
    size = len(_ENVELOPE)
    for number, declaration in enumerate(declarations, 1):
        encoded = _encode(declaration, number)
        if len(batch) == batch_size or size + len(encoded) > MAX_BODY_BYTES:
            yield batch
            batch, size = [], len(_ENVELOPE)
        batch.append(encoded)
        size += len(encoded) + 1
    if batch:
        yield batch
