"""Waiting for a node that loads the rates of risk models, or an index, after its start."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from precinto.errors import PrecintoError
from precinto.transport import Transport


def when_loaded(transport: Transport, request: Callable[[], Any], code: str = "rates-loading") -> Any:
    """Repeats a request while the node responds with the error `code`.

    The wait has the limit of a node's restart, five minutes. The caller's own `Retries` replace it.
    """
    deadline = time.monotonic() + transport.reconnect_for
    while True:
        try:
            return request()
        except PrecintoError as error:
            if error.code != code or time.monotonic() >= deadline:
                raise
            time.sleep(transport.retries.pause(1, error))
