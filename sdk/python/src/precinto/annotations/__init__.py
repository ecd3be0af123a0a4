"""Annotations of X-ray images: conversion, and agreement between annotators.

An `AnnotationSet` holds images and their annotations in the format of reference data records. COCO, Pascal
VOC and YOLO files are converted to and from it, and a round trip preserves each shape exactly. An invalid
file raises one `AnnotationError` that lists all problems with their locations. The function `standing`
returns the annotations of a record that are suitable for training. The commands `compare`, `annotate` and
`adjudicate` are deprecated: review the scans at the node instead (`Client.library`).
For the command line, see `python -m precinto.annotations --help`. The logger `precinto.annotations` gets a
warning for everything that a conversion changes or omits.
"""

from precinto.annotations.adjudication import Adjudicator, adjudicate, standing
from precinto.annotations.agreement import Comparison, Finding, cohen_kappa, compare, fleiss_kappa
from precinto.annotations.classes import Classes, find_classes, read_classes
from precinto.annotations.coco import from_coco, to_coco
from precinto.annotations.files import measure_images, read_digests
from precinto.annotations.overlap import iou
from precinto.annotations.reading import AnnotationError
from precinto.annotations.recording import annotate
from precinto.annotations.records import Annotation, AnnotationSet, Review, from_json, to_json
from precinto.annotations.shapes import Box, Image, Point, Polygon, Shape
from precinto.annotations.taxonomy import Taxonomy, labels_of, read_taxonomy, with_labels_of
from precinto.annotations.voc import from_voc, to_voc
from precinto.annotations.yolo import from_yolo, to_yolo

__all__ = [
    "Adjudicator",
    "Annotation",
    "AnnotationError",
    "AnnotationSet",
    "Box",
    "Classes",
    "Comparison",
    "Finding",
    "Image",
    "Point",
    "Polygon",
    "Review",
    "Shape",
    "Taxonomy",
    "adjudicate",
    "annotate",
    "cohen_kappa",
    "compare",
    "find_classes",
    "fleiss_kappa",
    "from_coco",
    "from_json",
    "from_voc",
    "from_yolo",
    "iou",
    "labels_of",
    "measure_images",
    "read_classes",
    "read_digests",
    "read_taxonomy",
    "standing",
    "to_coco",
    "to_json",
    "to_voc",
    "to_yolo",
    "with_labels_of",
]
