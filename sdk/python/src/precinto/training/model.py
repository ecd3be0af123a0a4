"""The file model.safetensors: the head's weights, with the other settings for prediction as metadata."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
import safetensors
import safetensors.numpy

from precinto.training import TrainingError
from precinto.training.fitting import Head
from precinto.training.images import MAX_SHRUNK_PIXELS, MIN_SIDE, Floats

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone

FILE = "model.safetensors"
FORMAT = "precinto/image-classifier/1"
"""The only key of the metadata.

Increase its version if images are decoded or turned into features differently.
"""
FORMAT_WITH_DEPTHS = "precinto/image-classifier/2"
"""The metadata key that replaces `FORMAT` if the model has `bit_depths`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Model:
    """A trained classifier without its backbone."""

    head: Head
    """The linear layer that turns the backbone's features into one logit per label."""
    labels: list[str]
    pixels: int
    """Number of pixels to which larger images are shrunk."""
    backbone: str | None
    """Name on the Hugging Face Hub; `None` if the backbone came from a directory."""
    backbone_sha256: str
    backbone_settings: dict[str, Any]
    bit_depths: list[int] = field(default_factory=list)
    """Recorded depths of the training images that have more than 8 bits."""

    def encode(self) -> bytes:
        """Returns the file's content."""
        names = ("labels", "pixels", "backbone", "backbone_sha256", "backbone_settings")
        settings = {it: getattr(self, it) for it in names}
        if self.bit_depths:
            metadata = {FORMAT_WITH_DEPTHS: json.dumps({**settings, "bit_depths": self.bit_depths})}
        else:
            metadata = {FORMAT: json.dumps(settings)}
        return bytes(safetensors.numpy.save({"weight": self.head.weight, "bias": self.head.bias}, metadata))

    @classmethod
    def read(cls, path: Path) -> Model:
        """Reads a model. `path` is the model file, or the directory that contains it."""
        path = path / FILE if path.is_dir() else path
        if not path.is_file():
            raise TrainingError(f"{path}: no such file")
        try:
            with safetensors.safe_open(path, "numpy") as file:
                metadata = file.metadata()
                settings = json.loads(
                    metadata[FORMAT_WITH_DEPTHS if FORMAT_WITH_DEPTHS in metadata else FORMAT]
                )
                model = cls(head=Head(file.get_tensor("weight"), file.get_tensor("bias")), **settings)
            if model._is_valid():
                return model
        except (safetensors.SafetensorError, KeyError, TypeError, ValueError):
            pass
        raise TrainingError(f"{path}: is damaged, or is not a model of the format {FORMAT} or 2")

    def _is_valid(self) -> bool:
        weight = self.head.weight
        bias = self.head.bias
        return (
            weight.shape[:-1] == bias.shape == (len(set(self.labels)),) == (len(self.labels),)
            and bool(np.isfinite(weight).all() and np.isfinite(bias).all())
            and isinstance(self.pixels, int)
            and MIN_SIDE**2 <= self.pixels <= MAX_SHRUNK_PIXELS
            and isinstance(self.backbone, str | None)
            and isinstance(self.backbone_sha256, str)
            and all(isinstance(it, int) for it in self.bit_depths)
        )

    def load_backbone(self, source: str | None) -> Backbone:
        """Loads the backbone that the model was trained with, from `source` or else by its stored name."""
        if not (source := source or self.backbone):
            raise TrainingError("the model's backbone came from a directory; specify it with --backbone")
        from precinto.training.backbone import load_backbone  # noqa: PLC0415 - loading PyTorch is slow

        backbone = load_backbone(source, self.backbone_sha256)
        if backbone.settings != self.backbone_settings:
            raise TrainingError(f"backbone {source}: config.json must specify {self.backbone_settings}")
        return backbone

    def scores(self, features: Floats) -> dict[str, float]:
        """Returns an image's score from 0 to 1 for each label, the highest first."""
        if features.shape != self.head.weight.shape[1:]:
            raise TrainingError("the model does not fit the backbone's features; use the training's timm")
        # The sigmoid of the logits, in a form that cannot overflow.
        scores = np.exp(-np.logaddexp(0, -self.head.logits(features).astype(np.float64)))
        return dict(sorted(zip(self.labels, scores.tolist(), strict=True), key=lambda it: -it[1]))
