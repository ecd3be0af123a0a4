"""Trains an image classifier on a training set, and scores images with the classifier.

The exit status is 0 on success, 1 on failure, 2 for a usage error, and 130 after an interruption.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Callable
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path

from precinto._terminal import run_command
from precinto.errors import PrecintoError
from precinto.training import TrainingError

BACKBONE = "timm/resnet18.a1_in1k"
MIN_MEGAPIXELS = 0.01
MAX_MEGAPIXELS = 4
_MODULES = ("huggingface_hub", "numpy", "safetensors", "sklearn", "timm", "torch", "torchvision")
_INSTALL = """Install PyTorch's CPU build first, which saves gigabytes of CUDA libraries, then the extra:
  pip install torch torchvision --index-url https://download.pytorch.org/whl/cpu
  pip install './sdk/python[{extra}]'"""


def main(arguments: list[str]) -> int:
    """Runs the command."""
    parser = _parser()
    args, rest = parser.parse_known_args(arguments)
    # argparse leaves the images that follow an option, because the list of images may be empty.
    if args.command != "predict" or any(it.startswith("-") for it in rest):
        args = parser.parse_args(arguments)
    else:
        args.images += map(Path, rest)
    if args.command == "predict":
        if bool(args.images) == bool(args.node) or bool(args.node) != bool(args.token_file):
            parser.error("predict needs either images, or --node and --token-file")
        if args.node and args.bit_depth:
            parser.error("--bit-depth does not apply to --node, because each record states its bit depth")
    return run(lambda: _train(args) if args.command == "train" else _predict(args), "training")


def run(command: Callable[[], int], extra: str, *modules: str) -> int:
    """Runs a command, and reports its failure.

    First checks that the training dependencies and `modules` are installed. If not, tells the user to
    install `extra`.
    """
    if missing_modules := [it for it in (*_MODULES, *modules) if find_spec(it) is None]:
        print(
            f"The extra precinto[{extra}] is needed; missing: {', '.join(missing_modules)}.",
            file=sys.stderr,
        )
        print(_INSTALL.format(extra=extra), file=sys.stderr)
        return 1
    try:
        return command()
    except (TrainingError, PrecintoError) as error:
        print(error, file=sys.stderr)
    except OSError as error:
        print(f"{error.filename}: {error.strerror}" if error.filename else error, file=sys.stderr)
    except KeyboardInterrupt:
        print("Interrupted.", file=sys.stderr)
        return 130
    return 1


def _train(args: argparse.Namespace) -> int:
    from precinto.training.report import report  # noqa: PLC0415 - needs optional packages
    from precinto.training.train import train  # noqa: PLC0415 - needs optional packages

    card = train(args.set, args.output, args.backbone, round(args.megapixels * 1e6))
    print(json.dumps(card) if args.json else report(card, args.output))
    return 0


def _predict(args: argparse.Namespace) -> int:
    from precinto.training.images import read_image  # noqa: PLC0415 - needs optional packages
    from precinto.training.model import Model  # noqa: PLC0415 - needs optional packages

    model = Model.read(args.model)
    backbone = model.load_backbone(args.backbone)
    if args.node:
        from precinto.training._library import score_library  # noqa: PLC0415 - needs optional packages

        scored, failed = score_library(model, backbone, args)
        text = f"Scans with a score of this classifier: {scored} of {scored + failed}."
        print(json.dumps({"scored": scored, "failed": failed}) if args.json else text)
        return 1 if failed else 0
    status = 0
    for path in args.images:
        try:
            image = read_image(
                path, model.pixels, *([args.bit_depth] if args.bit_depth else model.bit_depths)
            )
            if args.bit_depth and image.depth not in (None, args.bit_depth):
                raise TrainingError(
                    f"has values of {image.depth} bits, but --bit-depth is {args.bit_depth}"
                )
        except (TrainingError, OSError) as error:
            print(f"{path}: {getattr(error, 'strerror', None) or error}", file=sys.stderr)
            status = 1
            continue
        if image.is_dark and not args.bit_depth:
            # `image.estimate` is the bit depth that the pixel values suggest.
            depths = (
                f"read as {image.depth} bits like the training images, but its values fit {image.estimate}"
            )
            print(f"warning: {path}: {depths}; specify --bit-depth", file=sys.stderr)
        scores = model.scores(backbone.features(image.pixels))
        text = ", ".join(f"{label} {score:.3f}" for label, score in scores.items())
        result: dict[str, object] = {"image": str(path), "scores": scores}
        if image.depth:
            result["bit_depth"] = image.depth
            text += f" (read as {image.depth} bits)"
        print(json.dumps(result) if args.json else f"{path}: {text}", flush=True)
    return status


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.training", description="Train and apply classifiers of X-ray images."
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")
    # A training set can include partners' images. "Own images" are those of the user's administration.
    add = commands.add_parser(
        "train",
        help="train and evaluate a classifier",
        description="Train a classifier on the CPU, compare it with one that is trained on your own images"
        " only and with a grey-value histogram, and write the files for `precinto model register`.",
    ).add_argument
    add("set", type=Path, metavar="SET", help="directory that `python -m precinto.library build` wrote")
    # The older spelling, --out, still works, because argparse accepts abbreviations.
    add("--output", required=True, type=Path, metavar="DIR", help="new or empty directory for the model")
    add_features(add)
    add("--json", action="store_true", help="print the model card as JSON")
    add = commands.add_parser(
        "predict",
        help="score images",
        description="Print a score from 0 to 1 for each image and label. Scores rank images;"
        " they are not calibrated probabilities. With --node, score your administration's scans instead,"
        " and store each scan's highest score in the library.",
    ).add_argument
    add("model", type=Path, metavar="MODEL", help="the model's directory, or its file model.safetensors")
    add("images", type=Path, nargs="*", metavar="IMAGE", help="PNG, TIFF or JPEG file")
    add("--node", metavar="URL", help="address of the administration's node")
    add("--token-file", type=Path, help="file with the account's token")
    add("--ca-file", help="PEM file of the node's CA (default: $PRECINTO_CA_FILE)")
    add(
        "--bit-depth",
        type=int,
        choices=range(8, 17),
        metavar="BITS",
        help="bits that the scanner uses in a 16-bit grey file (default: those of the training images)",
    )
    add("--backbone", metavar="NAME|DIR", help="source of the backbone (default: the name in the model)")
    add("--json", action="store_true", help="print one JSON document for each image")
    return parser


def add_features(add: Callable[..., object]) -> None:
    """Adds the options that determine an image's features."""
    add(
        "--backbone",
        default=BACKBONE,
        metavar="NAME|DIR",
        help="pretrained convolutional network of timm: a name on the Hugging Face Hub, or a directory with"
        f" config.json and model.safetensors (default: {BACKBONE})",
    )
    add(
        "--megapixels",
        type=_megapixels,
        default=0.5,
        metavar="N",
        help="shrink larger images to this size; more shows smaller objects and is slower (default: 0.5)",
    )


def _megapixels(text: str) -> float:
    with suppress(ValueError):
        if MIN_MEGAPIXELS <= float(text) <= MAX_MEGAPIXELS:
            return float(text)
    raise argparse.ArgumentTypeError(f"{text}: expected a number from {MIN_MEGAPIXELS} to {MAX_MEGAPIXELS}")


if __name__ == "__main__":
    run_command(main)
