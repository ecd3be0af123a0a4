"""Retries requests while a node that has just started is loading its risk rates or an index."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from precinto.errors import PrecintoError
from precinto.transport import Transport


def when_loaded(transport: Transport, request: Callable[[], Any], code: str = "rates-loading") -> Any:
    """Repeats a request while the node responds with the error `code`.

    Gives up after `transport.reconnect_for` seconds. The default is five minutes, which is enough for a
    node's restart. For a client with its own `Retries` the value is 0, so this function adds no attempts.
    """
    deadline = time.monotonic() + transport.reconnect_for
    while True:
        try:
            return request()
        except PrecintoError as error:
            if error.code != code or time.monotonic() >= deadline:
                raise
            time.sleep(transport.retries.pause(1, error))
