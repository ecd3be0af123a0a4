"""Identifies an image by its pixels, and stores its features under that identity."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any
from zipfile import BadZipFile

import numpy as np
from numpy.typing import NDArray

from precinto.library.pixels import open_picture
from precinto.records.progress import shown
from precinto.records.staging import staged
from precinto.training import TrainingError, say
from precinto.training.dataset import Case
from precinto.training.images import Floats, read_image

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone


def check_original(case: Case) -> None:
    """Refuses a converted copy. Its pixels differ from the original's, so it would count as a new image."""
    if case.is_converted:
        raise TrainingError(
            f"{case.path}: is a converted copy, with which federated training could reveal a scan;"
            " build a separate set without --convert, and join with that set"
        )


def content_of(case: Case) -> str:
    """Returns a digest that depends neither on the record's id, nor on the file's format or metadata."""
    check_original(case)
    picture = open_picture(case.path)
    if picture.is_deep_grey:
        values = np.asarray(picture.image).astype("<u2")
        return _digest(values, picture.levels().depth(case.bit_depth), is_inverted=picture.inverted)
    return _digest(np.asarray(picture.plain_bytes().convert("RGB")))


def content_of_copy(case: Case) -> str | None:
    """Returns the digest of the pixels that `library build --convert` would write for an image.

    Returns `None` if the conversion keeps the pixels.
    """
    if not open_picture(case.path, decode=False).is_deep_grey:
        return None
    picture = open_picture(case.path)
    return _digest(np.asarray(picture.grey_bytes(picture.levels().depth(case.bit_depth)).convert("RGB")))


def _digest(values: NDArray[Any], depth: int = 8, *, is_inverted: bool = False) -> str:
    header = json.dumps([values.shape, (depth, is_inverted)]).encode()
    return hashlib.sha256(header + values.tobytes()).hexdigest()


def stored_features(
    file: Path, images: Sequence[tuple[str, Case]], backbone: Backbone, pixels: int
) -> Floats:
    """Returns the features of `images`, which are pairs of a content digest and an image.

    `file` is a cache. Afterwards, it holds the features of exactly these images. A larger image is first
    shrunk to about `pixels` pixels in total.
    """
    from precinto.training.backbone import ENGINE  # noqa: PLC0415 - loading PyTorch is slow

    cache_key = json.dumps([ENGINE, backbone.sha256, backbone.settings, pixels], sort_keys=True)
    features_by_digest = _read_cache(file, cache_key)
    new_images = {digest: it for digest, it in images if digest not in features_by_digest}
    say(f"Computing the features of {len(new_images)} images, and reusing {len(images) - len(new_images)}")
    # `shown` yields the items, and shows a progress line.
    for digest, it in shown("images", new_images.items(), len(new_images)):
        features_by_digest[digest] = backbone.features(read_image(it.path, pixels, it.bit_depth).pixels)
    digests = [digest for digest, _ in images]
    features = np.stack([features_by_digest[it] for it in digests])
    with staged(file) as path:
        np.savez(path, method=cache_key, contents=digests, features=features)
    return features


def _read_cache(file: Path, cache_key: str) -> dict[str, Floats]:
    try:
        with file.open("rb") as stream, np.load(stream) as arrays:
            if arrays["method"] == cache_key:
                return dict(zip(arrays["contents"].tolist(), arrays["features"], strict=True))
    except FileNotFoundError:
        pass
    except (ValueError, KeyError, EOFError, BadZipFile):
        say(f"warning: {file} is damaged, and will be replaced")
    return {}
