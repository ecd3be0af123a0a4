"""Scoring declarations at a node."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, Unpack

from precinto._outage import marks_outage
from precinto.analytics.loading import when_loaded
from precinto.analytics.models import Models
from precinto.analytics.training import Training
from precinto.analytics.types import InvalidDeclaration, Score, ScoreOptions
from precinto.decode import read, unexpected
from precinto.transport import Transport

if TYPE_CHECKING:
    import pandas as pd

MAX_BATCH = 1000
"""Maximum number of declarations in one request."""
MAX_BODY_BYTES = 4 << 20
"""Largest request body that a node reads."""

_ENVELOPE = b'{"declarations":[%s]}'

_THREATS = ("revenue", "restricted", "narcotics", "weapons", "serious")

_COLUMNS = {
    "reference": "string",
    "score": "float64",
    "line": "Int64",
    "random": "boolean",
    **dict.fromkeys(("model", "reasons", "faults"), "string"),
    **{f"score_{it}": "float64" for it in _THREATS},
    "at_stake": "float64",
    **dict.fromkeys(
        ("at_stake_currency", "at_stake_basis", "found_codes", "absent", "unchecked"), "string"
    ),
    "later_results": "boolean",
    "warnings": "string",
}
"""Types of the columns of `Analytics.frame`."""

Declaration = Mapping[str, Any]


class Analytics:
    """Scores declarations (schemas/declaration/1.json). The node stores no declaration.

    The caller needs a role that may read control results, because the reasons for a score reveal findings.
    A node that has just started must first load its risk rates. Scoring waits up to five minutes for that,
    unless the client has its own `Retries`.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.models = Models(transport)
        """The member's model registry."""
        self.training = Training(transport)
        """The training of risk models at the node."""

    def score(self, declaration: Declaration, **options: Unpack[ScoreOptions]) -> Score:
        """Scores one declaration; raises `invalid-field` if the declaration is invalid."""
        return read(Score, self._request_scores(_encode(declaration, 1), options)[0])

    def score_many(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        **options: Unpack[ScoreOptions],
    ) -> Iterator[Score | InvalidDeclaration]:
        """Scores any number of declarations in batches, and yields one result for each, in order.

        All batches use the model of the first batch, even if a supervisor activates another model
        meanwhile. The larger the model, the fewer scores the node can give reasons for in one request.
        If the node refuses a batch with `too-many-items`, use a smaller `batch_size`.
        """
        if not 1 <= batch_size <= MAX_BATCH:
            message = f"batch_size is {batch_size}; it must be 1 to {MAX_BATCH}"
            raise ValueError(message)
        for body in request_bodies(declarations, batch_size):
            for entry in self._request_scores(body, options):
                options["model"] = entry["model"]
                yield read(InvalidDeclaration, entry) if "faults" in entry else read(Score, entry)

    @marks_outage
    def frame(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        **options: Unpack[ScoreOptions],
    ) -> pd.DataFrame:
        """Returns the results of `score_many` as a data frame, one row for each declaration.

        The columns are `reference`, `score`, `line`, `random`, `model`, `reasons` (the sentences) and
        `faults`; then `score_revenue`, `score_restricted`, `score_narcotics`, `score_weapons` and
        `score_serious` (NaN for an unscored threat), `at_stake`, `at_stake_currency`, `at_stake_basis`,
        `found_codes`, `absent`, `unchecked`, `later_results` and `warnings` (the codes). Spaces separate
        the items of a list. The row of an invalid declaration has only `faults`, its validation errors.
        """
        import pandas as pd  # noqa: PLC0415 - pandas is optional

        scores = self.score_many(declarations, batch_size=batch_size, **options)
        return pd.DataFrame(map(_frame_row, scores), columns=list(_COLUMNS)).astype(_COLUMNS)

    def _request_scores(self, body: bytes, options: ScoreOptions) -> list[dict[str, Any]]:
        request = partial(
            self._transport.request,
            "POST",
            ("v1", "analytics", "score"),
            query={name: str(value) for name, value in options.items() if value is not None},
            body=("application/json", body),
            repeatable=True,
        )
        response = when_loaded(self._transport, request)
        try:
            common_fields = {"model": response["model"], "results": response["results"]}
            common_fields |= {it: response[it] for it in ("warnings", "since_training") if it in response}
            return [{**it, **common_fields} for it in response["scores"]]
        except (KeyError, TypeError) as error:
            raise unexpected(f"the response has no scores: {error!r}") from error


def _frame_row(score: Score | InvalidDeclaration) -> dict[str, object]:
    if isinstance(score, InvalidDeclaration):
        return {"faults": "; ".join(f"{fault.pointer}: {fault.hint}" for fault in score.faults)}
    row: dict[str, object] = {
        "reference": score.reference,
        "score": score.score,
        "line": score.line,
        "random": score.random,
        "model": score.model,
        "reasons": " ".join(reason.text for reason in score.reasons),
        **{f"score_{threat_score.threat}": threat_score.score for threat_score in score.threats},
        "found_codes": " ".join(
            dict.fromkeys(code for threat_score in score.threats for code in threat_score.found_codes)
        ),
        "absent": " ".join(score.absent),
        "unchecked": " ".join(score.unchecked),
        "later_results": score.later_results,
        "warnings": " ".join(warning.code for warning in score.warnings),
    }
    if money := score.at_stake:
        row.update(at_stake=money.amount, at_stake_currency=money.currency, at_stake_basis=money.basis)
    return row


def _encode(declaration: Declaration, number: int) -> bytes:
    try:
        text = json.dumps(declaration, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    except (TypeError, ValueError) as error:
        message = f"declaration {number} cannot be written as JSON: {error}"
        raise ValueError(message) from error
    # Escape lone surrogates, so that the node rejects only this declaration, not the whole batch.
    declaration_json = text.encode(errors="backslashreplace")
    if len(_ENVELOPE) + len(declaration_json) > MAX_BODY_BYTES:
        message = f"declaration {number} has {len(declaration_json)} bytes; a request holds at most 4 MiB"
        raise ValueError(message)
    return declaration_json


def request_bodies(declarations: Iterable[Declaration], batch_size: int = MAX_BATCH) -> Iterator[bytes]:
    """Groups declarations so that each group fits into one request, and yields its body."""
    batch: list[bytes] = []
    body_bytes = len(_ENVELOPE)
    for number, declaration in enumerate(declarations, 1):
        declaration_json = _encode(declaration, number)
        if len(batch) == batch_size or body_bytes + len(declaration_json) > MAX_BODY_BYTES:
            yield _ENVELOPE % b",".join(batch)
            batch = []
            body_bytes = len(_ENVELOPE)
        batch.append(declaration_json)
        body_bytes += len(declaration_json) + 1
    if batch:
        yield _ENVELOPE % b",".join(batch)
