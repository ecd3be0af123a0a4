"""Downloads the images of a training set, and verifies those that are already there."""

from __future__ import annotations

import hashlib
import threading
import time
from collections import Counter, deque
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from precinto.errors import PrecintoError
from precinto.library.client import Library
from precinto.library.plan import Entry, LeftOutError, Reason, View
from precinto.records.progress import shown
from precinto.records.staging import staged

DOWNLOADS = 4
"""Number of parallel downloads."""
SLOW = 10.0
"""A failed download counts as a timeout if it took at least this many seconds."""
MAX_TIMEOUTS = 8
"""After this many timeouts with no delivery in between, no more files are requested from that owner."""
PAUSE = 1.0
"""Seconds before the second and last attempt at the files that were not delivered."""

_MAX_QUEUED = 8 * DOWNLOADS
_FATAL_CODES = ("unreachable", "unexpected-answer", "disk-full", "audit-unavailable")
"""Error codes of the local node that stop the build, because every other download would fail too."""
_FATAL_STATUSES = (401, 403)
"""HTTP statuses with which the local node refuses the account."""

Sources = Sequence[tuple[Entry, View]]
"""The records that list the same file, each with its view (image) that refers to the file."""


@dataclass(frozen=True, slots=True)
class Fetched:
    """A file in the set's directory that matches its digest."""

    path: Path
    downloaded: bool


class Fetcher:
    """Downloads files into the directory of a training set.

    The constructor's parameter `present` has the files that are already there, by digest.
    """

    def __init__(self, library: Library, root: Path, present: Mapping[str, Path]) -> None:
        self._library = library
        self._root = root
        self._existing_files = present
        self._stop = threading.Event()
        self._timeouts_by_owner: Counter[str] = Counter()

    def fetch_all(self, wanted: Mapping[str, Sources]) -> dict[str, Fetched | LeftOutError]:
        """Returns the file of each digest, or the reason for its absence.

        `wanted` maps the digest of each required file to the records that list the file.
        """
        # `shown` displays a progress line.
        results = dict(shown("images", self._fetch_each(wanted), len(wanted)))
        to_retry = {
            digest: wanted[digest]
            for digest, it in results.items()
            if isinstance(it, LeftOutError) and it.reason is Reason.NOT_DELIVERED
        }
        if to_retry:
            time.sleep(PAUSE)
            results.update(shown("images, second attempt", self._fetch_each(to_retry), len(to_retry)))
        return results

    def _fetch_each(
        self, sources_by_digest: Mapping[str, Sources]
    ) -> Iterator[tuple[str, Fetched | LeftOutError]]:
        queue: deque[tuple[str, Future[Fetched | LeftOutError]]] = deque()
        pool = ThreadPoolExecutor(DOWNLOADS)
        try:
            for digest, sources in sources_by_digest.items():
                queue.append((digest, pool.submit(self._fetch, digest, sources)))
                if len(queue) == _MAX_QUEUED:
                    oldest, future = queue.popleft()
                    yield oldest, future.result()
            for digest, future in queue:
                yield digest, future.result()
        except BaseException:
            self._stop.set()
            raise
        finally:
            pool.shutdown(cancel_futures=True)

    def _fetch(self, digest: str, sources: Sources) -> Fetched | LeftOutError:
        if (path := self._existing_files.get(digest)) and path.is_file():
            with path.open("rb") as file:
                if hashlib.file_digest(file, "sha256").hexdigest() == digest:
                    return Fetched(path, downloaded=False)
        if path:
            path.unlink(missing_ok=True)
        errors = []
        for entry, view in sources:
            try:
                return Fetched(self._download(entry, view), downloaded=True)
            except LeftOutError as error:
                # Copy the error without its traceback, because the traceback keeps the last chunk in
                # memory.
                errors.append(LeftOutError(error.reason, error.detail))
        return next((it for it in errors if it.reason is Reason.NOT_DELIVERED), errors[0])

    def _download(self, entry: Entry, view: View) -> Path:
        if self._timeouts_by_owner[entry.member] >= MAX_TIMEOUTS:
            raise LeftOutError(Reason.NOT_DELIVERED, f"{MAX_TIMEOUTS} requests to {entry.member} timed out")
        started_at = time.monotonic()
        path = self._root / "images" / entry.split / view.original
        try:
            with staged(path) as temporary:
                self._download_and_verify(entry, view, temporary)
        except PrecintoError as error:
            if error.code in _FATAL_CODES or error.status in _FATAL_STATUSES:
                raise
            if error.code == "file-lost":
                raise LeftOutError(Reason.FILE_LOST, error.detail) from None
            if error.code == "wrong-digest":
                raise LeftOutError(Reason.FILE_MISMATCH, error.detail) from None
            is_timeout = time.monotonic() - started_at >= SLOW
            self._timeouts_by_owner[entry.member] += is_timeout
            raise LeftOutError(Reason.NOT_DELIVERED, f"{error.detail} [{error.code}]") from None
        self._timeouts_by_owner[entry.member] = 0
        return path

    def _download_and_verify(self, entry: Entry, view: View, target: Path) -> None:
        digest = hashlib.sha256()
        with target.open("wb") as file:
            for chunk in self._library.file_chunks(
                entry.id, view.sha256, member=entry.member, training=True
            ):
                if self._stop.is_set():
                    raise LeftOutError(Reason.NOT_DELIVERED, "the build was interrupted")
                file.write(chunk)
                digest.update(chunk)
                if digest.hexdigest() == view.sha256:
                    return
                if file.tell() > view.size:
                    raise LeftOutError(Reason.FILE_MISMATCH, f"the file has more than {view.size} bytes")
        raise LeftOutError(Reason.FILE_MISMATCH, "the file does not match its SHA-256 digest")
