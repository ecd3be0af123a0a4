"""Scores the member's own scans at a node, and stores the scores there."""

from __future__ import annotations

import hashlib
import sys
from argparse import Namespace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

from precinto import Client, PrecintoError
from precinto.records.progress import shown
from precinto.training import TrainingError
from precinto.training.images import read_image

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone
    from precinto.training.model import Model

_BATCH = 200
"""Number of scores that are stored together, so that an interruption loses little work."""


def score_library(model: Model, backbone: Backbone, args: Namespace) -> tuple[int, int]:
    """Returns the numbers of the scans that got a score, and of those that got none."""
    weights = args.model / "model.safetensors" if args.model.is_dir() else args.model
    name = f"classifier {hashlib.sha256(weights.read_bytes()).hexdigest()[:12]}"
    with Client.from_token_file(args.node, args.token_file, ca_file=args.ca_file) as client:
        scans = list(client.library.scans(member=client.status().member))
        remaining = [it for it in scans if not it.score or it.score.model != name]
        scores: dict[str, tuple[str, float]] = {}
        failures = 0
        for number, scan in enumerate(shown("scans scored", remaining, len(remaining)), 1):
            try:
                images = (client.library.scan(scan.id).record.document or {}).get("images", ())
                by_view = [_score(client, scan.id, it, model, backbone) for it in images]
                if not by_view:
                    message = "the node lacks the record"
                    raise TrainingError(message)
                scores[scan.id] = max(by_view, key=lambda it: it[1])
            except (TrainingError, PrecintoError) as error:
                if isinstance(error, PrecintoError) and error.code not in (
                    "file-not-here",
                    "unknown-file",
                    "file-lost",
                ):
                    raise
                print(f"{scan.reference}: {error}", file=sys.stderr)
                failures += 1
            if len(scores) == _BATCH or number == len(remaining):
                client.library.store_scores(name, scores)
                scores.clear()
    return len(scans) - failures, failures


def _score(
    client: Client, scan_id: str, image: dict[str, Any], model: Model, backbone: Backbone
) -> tuple[str, float]:
    """Returns the highest score of one view, with its label."""
    with TemporaryDirectory() as directory:
        path = Path(directory, "image")
        with path.open("wb") as file:
            file.writelines(client.library.file_chunks(scan_id, image["sha256"]))
        depths = [image["bit_depth"]] if "bit_depth" in image else model.bit_depths
        pixels = read_image(path, model.pixels, *depths).pixels
    return next(iter(model.scores(backbone.features(pixels)).items()))
