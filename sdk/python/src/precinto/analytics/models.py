"""The registry of a member's risk models."""

from __future__ import annotations

from collections.abc import Iterator

from precinto.analytics.loading import when_loaded
from precinto.analytics.types import Model, ModelHealth
from precinto.decode import read
from precinto.errors import PrecintoError
from precinto.records.client import WAIT, Records
from precinto.transport import Transport
from precinto.types import Transaction
from precinto.waiting import wait_query


class Models:
    """The models that `precinto model train` and `precinto model import` registered."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.records = Records(transport, "model", Model)
        """The models' records. Use them to prove or withdraw a model by its record id."""

    def list(self) -> Iterator[Model]:
        """Lists the member's models, the newest first."""
        return self.records.find()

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

    def _change_status(
        self, name: str, action: str, wait: float | None, form: object = None
    ) -> Transaction:
        path = ("v1", "records", "model", self.get(name).id, action)
        return read(Transaction, self._transport.write(*path, form=form, query=wait_query(wait)))
