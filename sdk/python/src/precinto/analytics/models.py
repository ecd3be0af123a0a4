"""The registry of a member's risk models."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from precinto.aeo_forms import to_form
from precinto.analytics._frames import scores_by_reference, training_records
from precinto.analytics.loading import when_loaded
from precinto.analytics.types import Model, ModelHealth, ModelStatus
from precinto.decode import read
from precinto.errors import PrecintoError
from precinto.records.client import WAIT, Records
from precinto.transport import Transport
from precinto.types import Transaction
from precinto.waiting import wait_query

if TYPE_CHECKING:
    import pandas as pd

_EVALUATION = ("v1", "analytics", "evaluation")


class Models:
    """The member's registered models, including the external ones that its own systems run."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.records = Records(transport, "model", Model)
        """The models' records. Use them to prove or withdraw a model by its record id."""

    def list(self, *, external: bool = False) -> Iterator[Model]:
        """Lists the member's models, the newest first; with `external`, the external models too."""
        return self.records.find(external=True) if external else self.records.find()

    def approved(self, family: str) -> Model:
        """Returns the version of a family, such as `lgbm`, that a supervisor approved most recently.

        Only a model that is approved or active now counts, not a retired or withdrawn one. An approval
        retires no other version, so retiring the newest version returns to the previous approval. `health`
        reports whether the model still works.

        Raises:
            PrecintoError: `no-approved-model`; `ambiguous-approval`, if the two newest approvals have the
                same ledger time; `records-missing` or `file-not-here`, if the node lacks a model's card.

        """
        listing = self.records.collect(external=True, member=self._member())
        if listing.lost:
            detail = "the card of a model is lost, so the newest approval cannot be determined"
            hint = "Withdraw the lost model; `precinto exchange status` has its id."
            raise PrecintoError("file-not-here", detail, hint)
        models = [
            it
            for it in listing.records
            if it.status in (ModelStatus.APPROVED, ModelStatus.ACTIVE)
            and it.name.rpartition("/")[0] == family
        ]
        if not models:
            hint = "Pass the name without its number. `list(external=True)` shows each model's status."
            raise PrecintoError("no-approved-model", f"no model of the family {family!r} is approved", hint)
        # The approval wrote the newest version of each of these records.
        newest_approval = max(it.recorded for it in models)
        newest = [it for it in models if it.recorded == newest_approval]
        if len(newest) > 1:
            detail = f"{' and '.join(sorted(it.name for it in newest))} were approved at the same time"
            raise PrecintoError("ambiguous-approval", detail, "Retire all but one of these models.")
        return newest[0]

    def register(
        self,
        file: str | Path,
        records: pd.DataFrame,
        *,
        family: str,
        engine: str,
        scores: pd.DataFrame | None = None,
    ) -> Model:
        """Registers an external model as `<family>/<next number>` (role `analyst`).

        `file` can have any format, and `engine` names its software. `records` has all control results that
        the model has seen, in an export's columns `member`, `id`, `version` and `commitment`. Rows may
        repeat. With `scores`, as in `evaluate`, the node tests the model, and the card stores that test.

        If the same model is registered already and not withdrawn, the call returns that model, whatever its
        status.

        Raises:
            ValueError: an argument is invalid.
            PrecintoError: `invalid-model`, if the scores allow no test, or the card is invalid; or the
                node's refusal of a training record.

        """
        # The module imports the verifier, which imports this package.
        from precinto.analytics._external import Registration  # noqa: PLC0415

        registration = Registration(self._transport, Path(file), training_records(records), family, engine)
        if scores is None:
            return registration.submit(None)
        form = {"scores": scores_by_reference(scores, self._member())}
        return registration.submit(lambda manifest: self._review({**form, "manifest": manifest}))

    def evaluate(
        self,
        name: str,
        *,
        scores: pd.DataFrame | None = None,
        against: str | None = None,
        since: date | str | None = None,
        until: date | str | None = None,
    ) -> dict[str, Any]:
        """Tests a model on the member's own controls, and compares it with the model `against`.

        Returns the response of `GET /v1/analytics/evaluation`, whose metrics are decimal strings. The node
        stores nothing. `since` and `until` are the first and the last day of the controls.

        `scores` has an external model's scores of own control results, in the columns `reference` (text)
        and `score` (a number from 0 to 1). Without it, the node uses the scores in the control results.
        Raises `ValueError` if a score is missing, a reference has different scores, or a column `member`
        names a partner.
        """
        form = to_form({"model": name, "against": against, "from": since, "until": until})
        if scores is not None:
            form["scores"] = scores_by_reference(scores, self._member())
        return self._review(form)

    def get(self, name: str) -> Model:
        """Returns a model with its card and current status; raises `unknown-model` if there is none."""
        if model := next(self.records.find(reference=name), None):
            return model
        hint = "List your administration's models with `analytics.models.list()`."
        raise PrecintoError("unknown-model", f"model {name!r} not found", hint)

    def history(self, name: str) -> tuple[Model, ...]:
        """Returns a model's versions, the oldest first.

        The fields `status`, `recorded` and `approved_by` show each change, its time and its approver.
        """
        newest = self.get(name)
        return (*(self.records.show(newest.id, version=it) for it in range(1, newest.version)), newest)

    def health(self, name: str) -> ModelHealth:
        """Reports whether a risk model still works, and how its training data has changed."""
        path = ("v1", "records", "model", self.get(name).id, "health")
        return read(ModelHealth, when_loaded(self._transport, lambda: self._transport.get(*path)))

    def activate(self, name: str, *, reason: str | None = None, wait: float | None = WAIT) -> Transaction:
        """Makes a model the active one and retires the previous one.

        The caller must have the role `supervisor` and must not be the model's author. `reason` is one line
        that only the member can read, in `records.history`. It cannot be changed or erased.
        """
        return self._change_status(name, "activate", wait, None if reason is None else {"reason": reason})

    def retire(self, name: str, *, wait: float | None = WAIT) -> Transaction:
        """Takes a model out of use (role `supervisor`)."""
        return self._change_status(name, "retire", wait)

    def _member(self) -> str:
        return read(str, self._transport.get("v1", "status").get("member"))

    def _review(self, form: dict[str, Any]) -> dict[str, Any]:
        """Requests an evaluation, and waits until the node has loaded its rates and finished the test."""
        request = (
            partial(self._transport.post, *_EVALUATION, form=form, repeatable=True)
            if "scores" in form
            else partial(self._transport.get, *_EVALUATION, query=form)
        )
        with_rates = partial(when_loaded, self._transport, request)
        try:
            return read(dict[str, Any], when_loaded(self._transport, with_rates, "evaluation-running"))
        except PrecintoError as error:
            if error.code != "method-not-allowed":
                raise
            detail = "the node cannot evaluate scores"
            raise PrecintoError(
                "node-outdated", detail, "Upgrade the node.", status=error.status
            ) from error

    def _change_status(
        self, name: str, action: str, wait: float | None, form: object = None
    ) -> Transaction:
        path = ("v1", "records", "model", self.get(name).id, action)
        return read(Transaction, self._transport.write(*path, form=form, query=wait_query(wait)))
