"""The directory of a training set: which files belong to a build, and their removal."""

from __future__ import annotations

import re
import sys
from collections.abc import Container, Iterator
from contextlib import contextmanager
from pathlib import Path

from precinto.library.plan import COPY, SPLITS, BuildError

MARKER = ".precinto-training-set"
"""The file that marks a training set. A build creates it first, and changes only marked directories."""
MANIFEST = "manifest.jsonl"
LEFT_OUT = "left-out.jsonl"
ORIGINALS = "originals"
"""The directory that holds the originals of converted images."""

_IMAGE_FILE_NAME = re.compile(r"([0-9a-f]{64})\.(png|tiff|jpeg)")
_DERIVED_FILE_NAME = re.compile(
    rf"[0-9a-f]{{64}}(\.(txt|npy)|{COPY}\.(png|txt|npy))|\.precinto-[0-9a-f]{{16}}\.\w+"
)
"""Label files, converted copies, Ultralytics' image caches, and the temporary files of a killed build."""


def check_target(root: Path) -> None:
    """Raises `BuildError` unless the path is absent, an empty directory or a training set."""
    if root.exists() and not (root / MARKER).is_file() and (not root.is_dir() or any(root.iterdir())):
        raise BuildError(f"{root}: exists and is not a training set; specify a new or empty directory")


@contextmanager
def claim(root: Path) -> Iterator[None]:
    """Marks a directory as a training set, and locks out other builds while the block runs."""
    check_target(root)
    root.mkdir(parents=True, exist_ok=True)
    with (root / MARKER).open("ab") as marker:
        try:
            if sys.platform == "win32":
                import msvcrt  # noqa: PLC0415 - exists only on Windows

                msvcrt.locking(marker.fileno(), msvcrt.LK_NBLCK, 1)
            else:
                import fcntl  # noqa: PLC0415 - does not exist on Windows

                fcntl.flock(marker, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            raise BuildError(f"{root}: another build is running in this directory") from None
        yield


def remove_labels(root: Path) -> None:
    """Removes everything that a build derives from the records. The manifest is removed first."""
    names = [MANIFEST, LEFT_OUT, "data.yaml"]
    names += (name for it in SPLITS for name in (f"annotations/{it}.json", f"labels/{it}.cache"))
    for name in names:
        (root / name).unlink(missing_ok=True)
    label_folders = [root / "labels" / it for it in SPLITS]
    for folder in (root, root / "annotations", *label_folders, *_image_folders(root)):
        for path in _files(folder):
            if _DERIVED_FILE_NAME.fullmatch(path.name):
                path.unlink()
    for folder in (root / "annotations", *label_folders, root / "labels"):
        if folder.is_dir() and not folder.is_symlink() and not any(folder.iterdir()):
            folder.rmdir()


def keep_images(root: Path, digests: Container[str]) -> tuple[dict[str, Path], int]:
    """Keeps one image file for each of these digests, and removes all other images.

    Returns the remaining files by digest, and the number of removed files.
    """
    remaining_files: dict[str, Path] = {}
    removed_count = 0
    for folder in _image_folders(root):
        folder.mkdir(parents=True, exist_ok=True)
    for folder in (*_image_folders(root), root / ORIGINALS):
        for path in _files(folder):
            if not (name_match := _IMAGE_FILE_NAME.fullmatch(path.name)):
                continue
            digest = name_match[1]
            if digest in digests and digest not in remaining_files:
                remaining_files[digest] = path
            else:
                path.unlink()
                removed_count += 1
    return remaining_files, removed_count


def foreign_files(root: Path) -> list[Path]:
    """Returns the files in the image directories that were not written by a build."""
    paths = (it for folder in _image_folders(root) for it in _files(folder))
    visible_files = (it for it in paths if not it.name.startswith("."))
    return [
        it for it in visible_files if not _IMAGE_FILE_NAME.fullmatch(it.name.replace(f"{COPY}.png", ".png"))
    ]


def _image_folders(root: Path) -> list[Path]:
    return [root / "images" / it for it in SPLITS]


def _files(folder: Path) -> list[Path]:
    return sorted(folder.iterdir()) if folder.is_dir() else []
