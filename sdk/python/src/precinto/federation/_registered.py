"""Compares a key directory with the member's registered federated models.

A key directory that is new, or restored from an old backup, lacks the groups of some runs. The directory
itself does not show that, but the manifest of each registered model lists the scans of its run.
"""

from __future__ import annotations

import hashlib
from collections import defaultdict
from collections.abc import Collection, Mapping
from itertools import count

from precinto import Client, PrecintoError, cbor
from precinto.analytics.types import Model
from precinto.decode import unexpected
from precinto.federation._known import GROUP_PREFIX, Known
from precinto.federation.hiding import History
from precinto.tables import CHUNK_BYTES
from precinto.training import TrainingError, say
from precinto.training.dataset import Case

_ADVICE = "make sure that this is the key directory of your last run"


def groupable(
    client: Client, member: str, history: History, cases: Collection[Case], contents: Mapping[str, str]
) -> list[Case]:
    """Refuses a key directory that lacks the group of a set's image that a registered model contains.

    Returns the `cases` without the scans that were contributed with other images than they have now. The
    groups of release 0.5 have no scan ids, so only a manifest shows that such a scan is not new.
    `contents` maps the digest of each file to the digest of its pixels.
    """
    known = Known(history.earlier)
    known_cases = {it for it in cases if known.has(it, contents[it.sha256])}
    known_scans = known.scans | {it.scan.id for it in known_cases}
    known_files = known.files | {it.sha256 for it in known_cases}
    present_files = {it.sha256 for it in cases}
    files_by_version: dict[tuple[str, int], set[str]] = defaultdict(set)
    for it in cases:
        files_by_version[it.scan.id, it.scan.version].add(it.sha256)
    # Release 0.4 formed no groups, and stored the scan ids of each run instead.
    ungrouped_runs = [
        {name.partition("/")[0] for name in it if not name.startswith(GROUP_PREFIX)}
        for it in history.earlier
    ]

    unrecognized_scans: set[str] = set()
    for model in _federated_models(client, member):
        if model.withdrawn:
            _check_count(history, model, member)
            continue
        versions = _versions_in(client, model)
        if set(versions) in ungrouped_runs:
            continue
        missing_count = 0
        for scan in versions.keys() - known_scans:
            version = (scan, versions[scan])
            if version not in files_by_version:
                # The scan was corrected or has left the set. Its files can be in the set nevertheless.
                files_by_version[version] = _files_of(client, *version)
            files = files_by_version[version]
            missing_count += files.isdisjoint(known_files) and not files.isdisjoint(present_files)
            unrecognized_scans.add(scan)
        if missing_count:
            raise _outdated(history, model, f"{missing_count} scans")
    return [it for it in cases if it.scan.id not in unrecognized_scans]


def _outdated(history: History, model: Model, missing: str) -> TrainingError:
    return TrainingError(
        f"{history.directory}: lacks the groups of {missing} that the model {model.name} was trained on,"
        " and new groups could reveal a scan. Use the key directory of your last run, or restore the backup"
        " that was made after that run. If both are lost, see docs/using/FEDERATION.md#the-key-directory"
    )


def _federated_models(client: Client, member: str) -> list[Model]:
    """Returns the federated models, retired and withdrawn ones included. The node lists no erased model."""
    try:
        models = client.analytics.models.records.collect(member=member, withdrawn=True)
    except PrecintoError as error:
        if error.code == "unknown-contract":  # The network has no model registry.
            return []
        raise
    if lost_count := sum(models.lost.values()):
        say(f"warning: the key directory was not compared with {lost_count} lost models; {_ADVICE}")
    return [
        it for it in models.records if it.document and "federation" in it.document.get("classifier", {})
    ]


def _check_count(history: History, model: Model, member: str) -> None:
    """Compares the number of images, because the node does not serve the manifest of a withdrawn model."""
    participants = model.card["classifier"]["federation"]["participants"]
    contributed_count = sum(it["images"] for it in participants if it["member"] == member)
    if (missing_count := contributed_count - sum(map(len, history.earlier))) > 0:
        raise _outdated(history, model, f"at least {missing_count} images")
    say(f"warning: the scans of the withdrawn model {model.name} are unknown; {_ADVICE}")


def _versions_in(client: Client, model: Model) -> dict[str, int]:
    """Returns the version of each scan in a model's manifest, by the scan's id."""
    try:
        _seed, records = cbor.decode(_download_manifest(client, model))
    except PrecintoError as error:
        raise TrainingError(
            f"failed to compare the key directory with the model {model.name}: {error}"
        ) from None
    return {scan.hex(): version for _owner, scan, version, _commitment in records}


def _download_manifest(client: Client, model: Model) -> bytes:
    digest = model.card["manifest"]["sha256"]
    path = ("v1", "records", "model", model.id, "files", digest)
    content = b""
    for index in count():
        chunk = client._transport.get_bytes(*path, str(index))
        content += chunk
        if len(chunk) < CHUNK_BYTES:
            break
    if hashlib.sha256(content).hexdigest() != digest:
        raise unexpected(f"the downloaded manifest does not match its SHA-256 digest {digest}")
    return content


def _files_of(client: Client, scan: str, version: int) -> set[str]:
    """Returns the digests of the images in a version of an own scan; none if the version is erased."""
    document = client.reference_data.show(scan, version=version).document or {}
    return {it["sha256"] for it in document.get("images", ())}
