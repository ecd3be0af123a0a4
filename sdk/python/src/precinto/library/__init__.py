"""The X-ray library: the scans of a member and its partners, their review, and training sets.

A scan is one reference data record, and its images are the views. `Client.library` lists, annotates and
adjudicates scans. `python -m precinto.library file` imports a directory of images, and `build` writes a
training set (docs/using/XRAY.md).
"""

from precinto.library.client import Library
from precinto.library.types import (
    LibraryReport,
    ReviewState,
    Scan,
    ScanLabels,
    ScanObject,
    ScanOutline,
    ScanQuestion,
    ScanReview,
    ScanScore,
    ScanTable,
    TrainingPage,
)

__all__ = [
    "Library",
    "LibraryReport",
    "ReviewState",
    "Scan",
    "ScanLabels",
    "ScanObject",
    "ScanOutline",
    "ScanQuestion",
    "ScanReview",
    "ScanScore",
    "ScanTable",
    "TrainingPage",
]
