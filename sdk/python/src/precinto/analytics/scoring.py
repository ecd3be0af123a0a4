"""Scoring and screening declarations at a node, and the member's lookouts."""

from __future__ import annotations

import json
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Any, Unpack

from precinto._findings import Lookout, gaps_of
from precinto._outage import marks_outage
from precinto._routes import needs_release
from precinto.aeo_forms import When, to_form
from precinto.analytics.loading import when_loaded
from precinto.analytics.models import Models
from precinto.analytics.training import Training
from precinto.analytics.types import InvalidDeclaration, Score, ScoreOptions, ScreenedDeclaration
from precinto.decode import from_ms, read, to_ms, unexpected
from precinto.errors import PrecintoError
from precinto.records._decimals import decimal_column, require_pyarrow
from precinto.records.types import Fault
from precinto.transport import Transport

if TYPE_CHECKING:
    import pandas as pd

MAX_BATCH = 1000
"""Maximum number of declarations in one request."""
MAX_BODY_BYTES = 4 << 20
"""Largest request body that a node reads."""

_ENVELOPE = b'{"declarations":[%s]}'

_LOOKOUTS = ("v1", "lookouts")
_needs_lookouts = partial(needs_release, "0.7.0", "the node has no lookouts")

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
    "flagged": "boolean",
    **dict.fromkeys(("findings", "lookouts", "withheld", "invalid_values"), "string"),
}
"""Types of the columns of `Analytics.frame`."""

Declaration = Mapping[str, Any]


class Analytics:
    """Scores and screens declarations (schemas/declaration/2.json). The node stores no declaration.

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
        """Scores one declaration; raises `invalid-field` if an error in it prevents a score."""
        score = _read_score(self._request_scores(_encode(declaration, 1), options)[0])
        if isinstance(score, InvalidDeclaration):
            hint = "Correct the declaration, or call `screen`, which also screens an invalid declaration."
            raise PrecintoError("invalid-field", _describe(score.faults), hint)
        return score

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
        yield from map(_read_score, self._entries(declarations, batch_size, options))

    def screen(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        **options: Unpack[ScoreOptions],
    ) -> Iterator[ScreenedDeclaration]:
        """Works like `score_many` with `screening="required"`, but also while no model is active.

        This is the call for a risk system. Every declaration gets its screening and its random draw, even
        an invalid one. The node reports each listed finding to its owner as a read.
        """
        if options.setdefault("screening", "required") != "required":
            message = "the screening of `screen` is always required; call `score_many` instead"
            raise ValueError(message)
        for entry in self._entries(declarations, batch_size, options):
            has_score = entry.get("score") is not None
            yield read(ScreenedDeclaration, entry | {"score": entry if has_score else None})

    @marks_outage
    def frame(
        self,
        declarations: Iterable[Declaration],
        *,
        batch_size: int = MAX_BATCH,
        decimals: bool = False,
        **options: Unpack[ScoreOptions],
    ) -> pd.DataFrame:
        """Returns the results of `score_many` as a data frame, one row for each declaration.

        The columns are `reference`, `score`, `line`, `random`, `model`, `reasons` (the sentences) and
        `faults`; then `score_revenue`, `score_restricted`, `score_narcotics`, `score_weapons` and
        `score_serious` (NaN for an unscored threat), `at_stake`, `at_stake_currency`, `at_stake_basis`,
        `found_codes`, `absent`, `unchecked`, `later_results` and `warnings` (the codes). Spaces separate
        the items of a list. The screening follows: `flagged`, `findings` (each as `member/id`), `lookouts`
        (the reasons) and `withheld`. The last column is `invalid_values`. The row of an invalid declaration
        has `faults`, its validation errors, instead of a score.

        With `decimals` (extra `precinto[parquet]`), `at_stake` is an exact decimal instead of a float.
        """
        import pandas as pd  # noqa: PLC0415 - pandas is optional

        if decimals:
            require_pyarrow()
        scores = self.score_many(declarations, batch_size=batch_size, **options)
        rows = list(map(_frame_row, scores))
        frame = pd.DataFrame(rows, columns=list(_COLUMNS)).astype(_COLUMNS)
        if decimals:
            frame["at_stake"] = decimal_column("at_stake", (it.get("at_stake") for it in rows))
        return frame

    def lookouts(self) -> Sequence[Lookout]:
        """Returns the member's lookouts in force, the newest first. Warns if the node cannot read some."""
        with _needs_lookouts():
            response = self._transport.get(*_LOOKOUTS)
        if unreadable := response.get("unreadable"):
            warnings.warn(f"the node cannot decrypt the lookouts {', '.join(unreadable)}", stacklevel=2)
        return tuple(read(Lookout, it) for it in response["lookouts"])

    def set_lookout(
        self,
        scheme: str,
        identifier: str,
        reason: str,
        *,
        until: When | None = None,
        country: str | None = None,
    ) -> Lookout:
        """Sets a lookout, so that screening flags its target (role `officer` or `supervisor`).

        `scheme` is `container`, `plate`, `vessel` (for an IMO number or a name), or the scheme of a firm's
        identifier. `country` is the country in which a plate is registered. `until` is the last day (UTC)
        or moment, at most 366 days ahead; the default is in 90 days. The lookout replaces the account's
        earlier lookout on the same target.
        """
        # `to_ms` refuses a time without a zone.
        end = from_ms(to_ms(until)).isoformat(timespec="seconds") if isinstance(until, datetime) else until
        target = {"scheme": scheme, "identifier": identifier, "country": country}
        form = to_form({**target, "reason": reason, "until": end})
        with _needs_lookouts():
            return read(Lookout, self._transport.post(*_LOOKOUTS, form=form, repeatable=True)["lookout"])

    def end_lookout(self, id: str) -> None:
        """Ends a lookout (role `officer` or `supervisor`); raises `invalid-field` if it has ended."""
        with _needs_lookouts():
            self._transport.post(*_LOOKOUTS, form={"end": id})

    def _entries(
        self, declarations: Iterable[Declaration], batch_size: int, options: ScoreOptions
    ) -> Iterator[dict[str, Any]]:
        if not 1 <= batch_size <= MAX_BATCH:
            message = f"batch_size is {batch_size}; it must be 1 to {MAX_BATCH}"
            raise ValueError(message)
        for body in request_bodies(declarations, batch_size):
            for entry in self._request_scores(body, options):
                if entry["model"]:
                    options["model"] = entry["model"]
                yield entry

    def _request_scores(self, body: bytes, options: ScoreOptions) -> list[dict[str, Any]]:
        request = partial(
            self._transport.request,
            "POST",
            ("v1", "analytics", "score"),
            query={name: str(value) for name, value in options.items() if value is not None},
            body=("application/json", body),
            repeatable=True,
        )
        when_rates_loaded = partial(when_loaded, self._transport, request)
        with needs_release("0.7.0", "the node cannot screen declarations", field="screening"):
            response = when_loaded(self._transport, when_rates_loaded, "index-incomplete")
        try:
            return [_with_common_fields(it, response) for it in response["scores"]]
        except (KeyError, TypeError, AttributeError) as error:
            raise unexpected(f"the response has no scores: {error!r}") from error


def _with_common_fields(entry: dict[str, Any], response: dict[str, Any]) -> dict[str, Any]:
    """Adds the fields of the whole response to one of its entries."""
    screening = entry.get("screening")
    return entry | {
        "model": response["model"],
        "results": response["results"],
        "since_training": response.get("since_training"),
        # The response and the entry both have `warnings`, of different types.
        "warnings": response.get("warnings", ()),
        "invalid_values": entry.get("warnings", ()),
        "screening": screening and screening | gaps_of(response),
    }


def _read_score(entry: dict[str, Any]) -> Score | InvalidDeclaration:
    if "faults" in entry:
        return read(InvalidDeclaration, entry)
    if not entry["model"]:
        hint = "Activate a model, or call `screen`, which needs none."
        raise PrecintoError("no-active-model", "the member has no active model", hint)
    return read(Score, entry)


def _describe(faults: Iterable[Fault]) -> str:
    return "; ".join(f"{fault.pointer}: {fault.hint}" for fault in faults)


def _frame_row(score: Score | InvalidDeclaration) -> dict[str, object]:
    row: dict[str, object] = {
        "reference": score.reference,
        "random": score.random,
        "invalid_values": _describe(score.invalid_values) or None,
    }
    if screening := score.screening:
        row |= {
            "flagged": screening.flagged,
            "findings": " ".join(f"{it.member}/{it.id}" for it in screening.findings),
            "lookouts": "; ".join(it.reason for it in screening.lookouts),
            "withheld": " ".join(screening.withheld),
        }
    if isinstance(score, InvalidDeclaration):
        return row | {"faults": _describe(score.faults)}
    row |= {
        "score": score.score,
        "line": score.line,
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
