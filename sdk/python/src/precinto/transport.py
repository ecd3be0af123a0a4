"""HTTP transport to one node: authentication, errors, and safe retries."""

from __future__ import annotations

import os
import random
import secrets
import ssl
import time
import warnings
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx

from precinto._outage import record_outage
from precinto.decode import from_ms, problem_error, unexpected
from precinto.errors import CutOffWarning, PrecintoError, Retry

Query = Mapping[str, str | int | None]

CONNECT_SECONDS = 5.0
"""Connection timeout, in seconds. It is short because a reachable node accepts a connection quickly."""
READ_SECONDS = 50.0
"""Read timeout, in seconds: longer than a node's deadline (45 s) and three keep-alives (15 s each)."""
RECONNECT_SECONDS = 300.0
"""Default time, in seconds, that an event stream keeps trying to reconnect. It is enough to restart a node
or its machine.
"""

_NOT_SUBMITTED_CODES = frozenset(
    {"overloaded", "queue-full", "no-leader", "budget-exceeded", "clock-wrong", "not-caught-up"}
)
"""Error codes which mean that the node submitted nothing to the ledger, so a write may be sent again."""

_MISSING_DATA = {
    "decisions": "decisions that were made at another node of your member",
    "reports": "reads, because the node lacks earlier access reports",
    "trail": "entries of the audit trail that are not at this node",
}
"""The values of the header `Precinto-May-Lack`. Missing records have warnings that name their owners."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Retries:
    """The retry policy for requests that are safe to repeat: exponential backoff with jitter."""

    attempts: int = 6
    """Total number of attempts. With the default pauses, they span several leader elections."""
    first_pause: float = 0.1
    """First pause in seconds, doubled for each retry. Jitter keeps clients from retrying together."""
    longest_pause: float = 5.0
    """Upper limit of the backoff, in seconds."""

    def pause(self, failures: int, error: PrecintoError) -> float:
        """Returns the seconds to wait after this number of failures (from 1)."""
        bound = min(self.longest_pause, self.first_pause * 2 ** min(failures - 1, 64))
        # The jitter only keeps clients from retrying together, so it needs no secure randomness.
        return (error.retry_after or 0.0) + random.uniform(bound / 2, bound)  # noqa: S311 - not a secret


class Transport:
    """A connection pool to one node, as one account. Safe to use from several threads."""

    def __init__(
        self,
        base_url: str,
        token: str,
        *,
        retries: Retries | None = None,
        http: httpx.BaseTransport | None = None,
        ca_file: str | Path | None = None,
    ) -> None:
        if ca_file is not None and http is not None:
            message = "ca_file has no effect with http: pass verify= to that transport instead"
            raise ValueError(message)
        if not token.isascii() or not token.isprintable() or " " in token:
            message = "the token contains invalid characters"
            raise ValueError(message)
        self.retries = retries or Retries()
        self.reconnect_for = RECONNECT_SECONDS if retries is None else 0.0
        """Default time, in seconds, for which `Client.events` reconnects; 0 if the caller passed `retries`.
        """
        self._proxy_description = _proxy_description(http)
        uses_tls = http is None and httpx.URL(base_url).scheme == "https"
        self._http = httpx.Client(
            base_url=base_url,
            headers={"authorization": f"Bearer {token}", "user-agent": "precinto-python"},
            timeout=httpx.Timeout(READ_SECONDS, connect=CONNECT_SECONDS),
            transport=http,
            # Loading the default certificate authorities is slow. A client without TLS does not need them,
            # so it gets an empty context.
            verify=_authorities(ca_file) if uses_tls else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT),
            # Ignore HTTP_PROXY and similar variables, which could send the account's token to another host.
            trust_env=False,
        )

    def limit_age(self, age: timedelta) -> None:
        """Limits how outdated the records that this client reads can be.

        After the node has been cut off from its quorum for the duration `age`, it refuses these reads.
        """
        self._http.headers["precinto-max-age"] = str(int(age.total_seconds()))

    def close(self) -> None:
        """Closes the connections."""
        self._http.close()

    def get(self, *path: str, query: Query | None = None) -> Any:
        """Sends a GET request, with retries, and returns the JSON response."""
        return self.request("GET", path, query=query, repeatable=True)

    def get_bytes(self, *path: str, query: Query | None = None, repeatable: bool = True) -> bytes:
        """Reads a file. Without `repeatable`, only a request that the node did not process is repeated."""
        return self._send("GET", path, query=query, repeatable=repeatable).content

    def ask_bytes(self, *path: str, form: object, query: Query | None = None) -> bytes:
        """Posts a query, with retries, and returns the response as bytes."""
        return self._send("POST", path, query=query, form=form, repeatable=True).content

    def get_whatever(self, *path: str) -> Any:
        """Sends a GET request once, and returns the JSON response whatever its HTTP status."""
        with _transport_errors(self._proxy_description):
            response = self._http.get(_url(path))
        return _json(response)

    def post(
        self,
        *path: str,
        form: object,
        query: Query | None = None,
        repeatable: bool = False,
    ) -> Any:
        """Sends a POST request, and returns the JSON response. Set `repeatable` if a retry is safe."""
        return self.request("POST", path, query=query, form=form, repeatable=repeatable)

    def check(
        self,
        *path: str,
        form: object = None,
        query: Query | None = None,
        body: tuple[str, bytes] | None = None,
    ) -> Any:
        """Sends a batch for validation only. The request has no effect, so retries are safe."""
        return self.request("POST", path, query=query, form=form, body=body, repeatable=True)

    def write(
        self,
        *path: str,
        form: object = None,
        query: Query | None = None,
        body: tuple[str, bytes] | None = None,
        method: str = "POST",
    ) -> Any:
        """Sends a write that the node signs, with an idempotency key.

        A write that might have taken effect is repeated only if the node confirms that it remembers the
        key.

        Raises:
            PrecintoError: the node refused the write, or its outcome is still unknown after the retries. If
                the outcome is unknown, the error is that of the first attempt.

        """
        idempotency_key = secrets.token_hex(16)
        started_at = time.monotonic()
        try:
            response = self._send(
                method,
                path,
                query=query,
                form=form,
                body=body,
                repeatable=False,
                idempotency_key=idempotency_key,
            )
        except PrecintoError as error:
            repeat = partial(
                self._send_once,
                method,
                path,
                query,
                form,
                body,
                seconds=READ_SECONDS,
                idempotency_key=idempotency_key,
            )
            response = self._repeat_write(repeat, error, started_at)
        return _json(response)

    def _repeat_write(
        self, repeat: Callable[[], httpx.Response], first_error: PrecintoError, started_at: float
    ) -> httpx.Response:
        if not first_error.maybe_done or first_error.retry is Retry.NEVER:
            raise first_error
        for failures in range(1, self.retries.attempts):
            time.sleep(self.retries.pause(failures, first_error))
            is_write_resent = False
            try:
                # Ask how long the node remembers idempotency keys. An earlier release ignores the key and
                # lacks this route, so the write is not repeated there.
                response = self._send_once(
                    "GET", ("v1", "idempotency"), None, None, None, seconds=CONNECT_SECONDS
                )
                if _json(response).get("remembered_ms", 0) <= (time.monotonic() - started_at) * 1000:
                    break
                is_write_resent = True
                return repeat()
            except PrecintoError as error:
                if error.retry is not Retry.NEVER:
                    continue
                # An authentication or permission error does not show whether the first attempt took effect.
                if is_write_resent and error.status not in (401, 403):
                    raise
                break
        raise first_error

    def post_long(self, *path: str, form: object, seconds: float) -> Any:
        """Sends a slow query, with a read timeout of `seconds`.

        If `seconds` exceeds `READ_SECONDS`, a query that times out is not repeated, because that would only
        add load to the node.
        """
        return _json(self._send("POST", path, form=form, repeatable=True, seconds=seconds))

    def request(
        self,
        method: str,
        path: tuple[str, ...],
        *,
        query: Query | None = None,
        form: object = None,
        body: tuple[str, bytes] | None = None,
        repeatable: bool,
    ) -> Any:
        """Sends a JSON `form`, or a `body` with its content type, and returns the JSON response.

        A request that is not `repeatable` is sent again only if it surely had no effect.

        Raises:
            PrecintoError: the last failure.

        """
        return _json(self._send(method, path, query=query, form=form, body=body, repeatable=repeatable))

    def _send(
        self,
        method: str,
        path: tuple[str, ...],
        *,
        query: Query | None = None,
        form: object = None,
        body: tuple[str, bytes] | None = None,
        repeatable: bool,
        seconds: float = READ_SECONDS,
        idempotency_key: str | None = None,
    ) -> httpx.Response:
        failures = 0
        while True:
            try:
                return self._send_once(
                    method, path, query, form, body, seconds=seconds, idempotency_key=idempotency_key
                )
            except PrecintoError as error:
                failures += 1
                can_retry = error.retry is not Retry.NEVER and failures < self.retries.attempts
                is_safe = repeatable or error.code == "unreachable" or error.code in _NOT_SUBMITTED_CODES
                if not (can_retry and is_safe) or (seconds > READ_SECONDS and _timed_out(error)):
                    raise
                time.sleep(self.retries.pause(failures, error))

    def _send_once(
        self,
        method: str,
        path: tuple[str, ...],
        query: Query | None,
        form: object,
        body: tuple[str, bytes] | None,
        *,
        seconds: float,
        idempotency_key: str | None = None,
    ) -> httpx.Response:
        headers = {"content-type": body and body[0], "idempotency-key": idempotency_key}
        with _transport_errors(self._proxy_description):
            response = self._http.request(
                method,
                _url(path),
                params=_without_none(query),
                json=form,
                content=body and body[1],
                headers={name: value for name, value in headers.items() if isinstance(value, str)},
                timeout=httpx.Timeout(seconds, connect=CONNECT_SECONDS),
            )
        _warn_of_outage(response)
        _warn_of_missing_data(response)
        if not response.is_success:
            raise _response_error(response)
        _warn_of_unconfirmed_nodes(response)
        return response

    @contextmanager
    def stream(
        self,
        *path: str,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        on_open: Callable[[Mapping[str, str]], None] | None = None,
    ) -> Iterator[Iterator[bytes]]:
        """Opens an event stream, and yields an iterator over its bytes. `on_open` gets its headers."""
        # Disable compression: a proxy would delay the events, and `iter_raw` does not decompress them.
        request_headers = {"accept": "text/event-stream", "accept-encoding": "identity", **(headers or {})}
        with (
            _transport_errors(self._proxy_description),
            self._http.stream(
                "GET", _url(path), params=_without_none(query), headers=request_headers
            ) as response,
        ):
            if not response.is_success:
                response.read()
                error = _response_error(response)
                error.resume = response.headers.get("precinto-resume")
                raise error
            _warn_of_outage(response)
            if on_open:
                on_open(response.headers)
            yield response.iter_raw()


def _warn_of_outage(response: httpx.Response) -> None:
    since = response.headers.get("precinto-cut-off", "").partition(";")[0]
    # Warn on client errors too: a response such as "unknown document" might also be outdated.
    if since and not response.is_server_error:
        start = f"{from_ms(int(since)):%Y-%m-%d %H:%M:%S} UTC" if since.isdecimal() else since
        message = f"the node is cut off from the network since {start}; results may lack later changes"
        # Record the outage even if its start cannot be parsed.
        record_outage(from_ms(int(since) if since.isdecimal() else 0))
        warnings.warn(message, CutOffWarning, stacklevel=1)


def _warn_of_missing_data(response: httpx.Response) -> None:
    for kind in response.headers.get_list("precinto-may-lack", split_commas=True):
        if kind in _MISSING_DATA:
            warnings.warn(f"the result may lack {_MISSING_DATA[kind]}", stacklevel=1)
    if owners := response.headers.get("precinto-incomplete"):
        message = f"the result may lack records of {owners} that another node of your member holds"
        warnings.warn(message, stacklevel=1)


def _warn_of_unconfirmed_nodes(response: httpx.Response) -> None:
    for item in response.headers.get_list("precinto-unconfirmed-nodes", split_commas=True):
        node, _, marks = item.partition(";")
        condition = "is upgraded" if "outdated" in marks else "reaches this one"
        warnings.warn(
            f"the change does not apply at node {node}, until that node {condition}", stacklevel=1
        )


def _timed_out(error: PrecintoError) -> bool:
    return (
        error.code == "request-timeout"
        or error.status == httpx.codes.GATEWAY_TIMEOUT
        or isinstance(error.__cause__, httpx.ReadTimeout | httpx.WriteTimeout)
    )


def _url(path: tuple[str, ...]) -> str:
    return "/" + "/".join(quote(part, safe="") for part in path)


def _without_none(query: Query | None) -> dict[str, str | int]:
    return {name: value for name, value in (query or {}).items() if value is not None}


def _authorities(ca_file: str | Path | None) -> ssl.SSLContext | bool:
    """Returns the certificate authorities of `ca_file` or the environment, or `True` for those of httpx."""
    if ca_file:
        option = "ca_file"
        file = str(ca_file)
        folder = None
    else:
        option = "PRECINTO_CA_FILE" if os.environ.get("PRECINTO_CA_FILE") else "SSL_CERT_FILE"
        file = os.environ.get(option, "")
        folder = os.environ.get("SSL_CERT_DIR") if option == "SSL_CERT_FILE" else None
    if not file and not folder:
        return True
    try:
        return ssl.create_default_context(cafile=file or None, capath=folder or None)
    except OSError as error:
        detail = f"failed to load certificates from {option}={file}: {error}"
        hint = f"Set {option} to a PEM file of certificate authorities, or unset it."
        raise PrecintoError("bad-certificate-file", detail, hint) from error


def _proxy_description(http: httpx.BaseTransport | None) -> str:
    """Describes the transport's proxy for an error message, without the proxy's credentials."""
    # httpx has no public accessor for the proxy.
    proxy = getattr(getattr(http, "_pool", None), "_proxy_url", None)
    return f" through the proxy {proxy.origin}" if proxy else ""


@contextmanager
def _transport_errors(proxy_description: str) -> Iterator[None]:
    hint = "Check the node's address and that the node is running, then try again."
    try:
        yield
    except (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout, httpx.ProxyError) as error:
        detail = f"the node cannot be reached{proxy_description}: {error}"
        if "CERTIFICATE_VERIFY_FAILED" in str(error):
            hint = (
                "Check the node's address. For a private certificate authority, pass ca_file (--ca-file), "
                "or set PRECINTO_CA_FILE or SSL_CERT_FILE."
            )
            raise PrecintoError("unreachable", detail, hint) from error
        if "WRONG_VERSION_NUMBER" in str(error):
            hint = "The node does not use TLS at this address; try http://."
            raise PrecintoError("unreachable", detail, hint) from error
        raise PrecintoError("unreachable", detail, hint, retry=Retry.LATER) from error
    except httpx.TransportError as error:
        detail = f"the connection to the node{proxy_description} broke: {error!r}"
        raise PrecintoError(
            "connection-broken", detail, hint, retry=Retry.LATER, maybe_done=True
        ) from error


def _json(response: httpx.Response) -> Any:
    try:
        return response.json()
    except ValueError as error:
        reason = f"the response (HTTP status {response.status_code}) is not valid JSON: {error}"
        raise unexpected(reason, response.status_code) from error


def _response_error(response: httpx.Response) -> PrecintoError:
    """Converts an unsuccessful response to an error."""
    status = response.status_code
    try:
        problem = response.json()
        return problem_error(problem, status=status, retry_after=_retry_after(response))
    except (ValueError, PrecintoError):
        error = unexpected(f"HTTP status {status} without a problem document", status)
        # A proxy responds with these statuses while the node is unreachable.
        if status in (502, 503, 504):
            error.retry = Retry.LATER
            error.maybe_done = True
        return error


def _retry_after(response: httpx.Response) -> float | None:
    """Returns the seconds in the Retry-After header. The date format, which no node sends, is ignored."""
    text = response.headers.get("retry-after", "")
    return float(text) if text.isdecimal() else None
