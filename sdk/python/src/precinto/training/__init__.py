"""Trains an image classifier on a set that `precinto.library` built (extra `precinto[training]`).

Run it with `python -m precinto.training`. A frozen, pretrained network (`backbone`) turns each image into a
vector, and a linear head (`fitting`) scores each label. `evaluation` compares the classifier with two
baselines: one trained only on the member's images, and one that uses a grey-value histogram.
"""

import sys


class TrainingError(Exception):
    """A set, a backbone, a model or an image cannot be used. The message names the cause."""


def say(line: str) -> None:
    """Prints a line of progress to standard error."""
    print(line, file=sys.stderr, flush=True)
