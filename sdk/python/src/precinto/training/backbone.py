"""The frozen, pretrained network that turns an image into a feature vector."""

from __future__ import annotations

import hashlib
import json
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import huggingface_hub
import numpy as np
import safetensors.torch
import timm
import torch

from precinto.training import TrainingError
from precinto.training.images import MIN_SIDE, Floats

_FILES = ("config.json", "model.safetensors")
ENGINE = f"timm {timm.__version__}, torch {torch.__version__}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Backbone:
    """A convolutional network of timm."""

    name: str
    is_from_hub: bool
    sha256: str
    """Digest of the weights' file."""
    settings: dict[str, Any]
    """The values of config.json that affect the features."""
    network: Any

    @property
    def width(self) -> int:
        """The number of an image's features."""
        return len(self.features(np.zeros((1, MIN_SIDE, MIN_SIDE), np.float32)))

    def features(self, pixels: Floats) -> Floats:
        """Returns the maximum and the mean of each channel, at each stage of the network.

        A small object hardly changes a mean, and the last stage is too coarse to show it. The maxima of the
        early stages preserve such an object.
        """
        mean, std = (np.array(self.settings[it], np.float32).reshape(3, 1, 1) for it in ("mean", "std"))
        batch = torch.from_numpy((pixels - mean) / std)[None].contiguous(memory_format=torch.channels_last)
        with torch.inference_mode():
            stages = self.network.forward_intermediates(batch, intermediates_only=True)
            channel_statistics = [
                it for stage in stages for it in (stage.amax((0, 2, 3)), stage.mean((0, 2, 3)))
            ]
            return np.array(torch.cat(channel_statistics).numpy(), dtype=np.float32)


def load_backbone(source: str, sha256: str | None = None) -> Backbone:
    """Loads a backbone from a directory or the Hugging Face Hub.

    The weights must match `sha256`, if set.
    """
    is_from_hub = not Path(source).is_dir()
    config, weights = (_download(source, it) if is_from_hub else _local_file(source, it) for it in _FILES)
    content = weights.read_bytes()
    digest = hashlib.sha256(content).hexdigest()
    if sha256 not in (None, digest):
        raise TrainingError(
            f"backbone {source}: its weights have the digest {digest}, but the model needs {sha256};"
            " specify the backbone of the training with --backbone"
        )
    settings, class_count = _read_config(config)
    try:
        network = timm.create_model(settings["architecture"], pretrained=False, num_classes=class_count)
        network.load_state_dict(safetensors.torch.load(content))
        backbone = Backbone(
            # Omit the local path, because this name goes into the model card, which is shared.
            name=source if is_from_hub else f"{settings['architecture']} from a directory",
            is_from_hub=is_from_hub,
            sha256=digest,
            settings=settings,
            network=network.eval().to(memory_format=torch.channels_last),
        )
        probe = backbone.features(np.zeros((1, MIN_SIDE, 3 * MIN_SIDE), np.float32))
    except Exception as error:  # Each architecture has its own errors.
        raise TrainingError(f"failed to load the backbone {source}: {_short_message(error)}") from None
    if not np.isfinite(probe).all():
        raise TrainingError(f"failed to load the backbone {source}: its features are not finite")
    return backbone


def _local_file(source: str, name: str) -> Path:
    if not (path := Path(source, name)).is_file():
        raise TrainingError(f"backbone {source}: {name} is missing; {' and '.join(_FILES)} are needed")
    return path


def _download(source: str, name: str) -> Path:
    if not re.fullmatch(r"\w[\w.-]*/\w[\w.-]*", source):
        raise TrainingError(f"backbone {source}: is neither a directory nor a name of the form OWNER/MODEL")
    try:
        return Path(huggingface_hub.hf_hub_download(source, name))
    except Exception as error:  # The Hub's client passes on the errors of its HTTP library.
        raise TrainingError(
            f"backbone {source}: is not a directory, and the download of {name} from the Hugging Face Hub"
            f" failed: {_short_message(error)}\n"
            f"Without access to the Hub, copy {' and '.join(_FILES)} into a"
            " directory and specify it with --backbone."
        ) from None


def _read_config(path: Path) -> tuple[dict[str, Any], int]:
    """Returns the settings, and the number of classes of the pretraining."""
    try:
        config = json.loads(path.read_bytes())
        architecture = config["architecture"]
        input_config = config["pretrained_cfg"]
        settings = {"architecture": architecture, "mean": input_config["mean"], "std": input_config["std"]}
        class_count = config["num_classes"]
        is_known = timm.is_model(architecture)
    except (ValueError, KeyError, TypeError, AttributeError):
        raise TrainingError(f"{path}: is not the configuration of a timm model") from None
    if not is_known:
        raise TrainingError(f"{path}: timm {timm.__version__} has no architecture {architecture!r}")
    if input_config.get("fixed_input_size"):
        raise TrainingError(f"{path}: {architecture} needs a fixed image size; use a convolutional network")
    # These arguments could make timm load another file, in a format that runs code.
    if config.get("model_args"):
        raise TrainingError(f"{path}: model_args is not supported")
    return settings, class_count


def _short_message(error: Exception) -> str:
    return " ".join(str(error).split())[:300] or type(error).__name__
