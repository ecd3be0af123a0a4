"""Decides from a record alone which of its images qualify for a training set."""

from __future__ import annotations

import json
import re
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from precinto.annotations import AnnotationError, Polygon, from_json
from precinto.annotations.shapes import whole_image
from precinto.decode import _is_unknown
from precinto.library._meanings import remedy
from precinto.library.labels import LabelTable
from precinto.library.plan import Entry, LeftOutError, Reason, View, split_of
from precinto.library.spool import Spool
from precinto.library.types import AgreedShare, AgreedTerms, ReviewState, Scan, ScanLabels
from precinto.records import AnnotationState, Licence, Modality, Purpose, ReferenceData

_IMAGE_FIELDS = ("sha256", "bytes", "format", "width", "height")
_OPTIONAL_ANNOTATION_FIELDS = ("author", "method", "tool", "confidence")
"""Fields of an annotation that training does not need, so an agreement may withhold them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Selection:
    """The rules of one build."""

    table: LabelTable
    validation: Decimal
    """Fraction of the records that goes into the validation split."""
    research: bool
    """Whether to include scans that are licensed only for research."""
    unreviewed: bool
    """Whether to include annotations that no second person has reviewed."""
    unannotated: bool
    """Whether to include unexamined scans whose record states that they have no irregularity."""
    terms: Callable[[str], AgreedTerms]
    """Returns the terms of an agreement."""
    spool: Spool
    """The file that holds each image's annotations during the build."""
    completed: Callable[[ScanLabels], ScanLabels] | None = None
    """Returns a scan's labels after an attempt to fetch their table."""

    def entry(self, scan: Scan) -> Entry:
        """Returns the entry for a scan. Usable images go into `views`, and the others into `omissions`."""
        record = scan.record
        document = scan.record.document or {}
        entry = Entry(
            member=record.member,
            id=record.id,
            version=record.version,
            commitment=record.commitment,
            recorded=record.recorded,
            reference=document.get("reference"),
            agreement=self._training_agreement(record),
            nature=record.nature,
            licence=record.licence,
            unreviewed=self.unreviewed and scan.review.state is ReviewState.PROPOSED,
            split=split_of(record.member, record.id, self.validation),
            tags=record.tags,
        )
        try:
            self._check_record(scan, document)
            contested_images = _unsettled_images(scan)
            by_image = _consensus_by_image(scan, document, contested_images)
            self._check_meanings(scan, {it["label"] for shapes in by_image.values() for it in shapes})
        except LeftOutError as error:
            entry.leave_out(error, images=record.images)
            return entry
        images = dict(enumerate(document.get("images") or ()))
        for position in range(record.images):
            try:
                _check_image(images.get(position) or {})
                # Also omit the unannotated views of a contested scan, because they can show the disputed
                # object.
                if position in contested_images or (contested_images and position not in by_image):
                    raise LeftOutError(Reason.UNSETTLED, "the annotators disagree; adjudicate the scan")
                if position not in by_image:
                    self._check_empty_image(scan, document, has_objects=bool(by_image))
                entry.views.append(self._view(position, images[position], by_image.get(position, [])))
            except LeftOutError as error:
                entry.leave_out(error, position)
        return entry

    def _agreed_shares(self, record: ReferenceData) -> list[tuple[str, AgreedShare]]:
        """Returns each agreement that covers a partner's record, with its terms for reference data."""
        agreements = record.sharing.agreements if record.sharing else ()
        return [
            (name, it)
            for name in agreements
            for it in self.terms(name).shares
            if it.type == "reference-data"
        ]

    def _withheld_fields(self, record: ReferenceData) -> list[str]:
        return [it for _, share in self._agreed_shares(record) for it in share.withheld]

    def _training_agreement(self, record: ReferenceData) -> str | None:
        """Returns the agreement that allows training. If there are several, the node applies the widest."""
        # The widest sorts first: no restriction to categories, then the fewest withheld fields.
        candidates = (
            (bool(share.categories), len(share.withheld), name)
            for name, share in self._agreed_shares(record)
            if Purpose.RISK_MODEL_TRAINING in self.terms(name).purposes
        )
        return min(candidates, default=(None,))[-1]

    def _check_record(self, scan: Scan, document: dict[str, Any]) -> None:
        record = scan.record
        # An unknown value might forbid training, as a new licence could.
        for value in (record.modality, record.nature, record.licence, scan.review.state):
            if _is_unknown(value):
                detail = f"this package does not know the {type(value).__name__} {value}; upgrade it"
                raise LeftOutError(Reason.UNKNOWN_VALUE, detail)
        if record.modality is not Modality.X_RAY:
            raise LeftOutError(Reason.SPECTRUM, "the record has spectra, not images")
        if record.licence is Licence.RESEARCH and not self.research:
            raise LeftOutError(Reason.RESEARCH_LICENCE, "the licence allows only research; see --research")
        if _hides_annotations(self._withheld_fields(record)) or not _has_annotations_of(record, document):
            raise LeftOutError(Reason.ANNOTATIONS_WITHHELD, "the agreement withholds annotations")
        if scan.review.open_finding:
            detail = (
                "a control of the cargo found something, and nobody has linked or dismissed that result"
            )
            raise LeftOutError(Reason.OPEN_FINDING, detail)
        if not scan.review.objects:
            return
        if scan.review.truncated:
            raise LeftOutError(Reason.UNSETTLED, "the scan has too many overlapping shapes to compare")
        if scan.review.state is ReviewState.PROPOSED and not self.unreviewed:
            raise LeftOutError(Reason.UNREVIEWED, "nobody reviewed the annotations; see --unreviewed")

    def _check_meanings(self, scan: Scan, codes: set[str]) -> None:
        """Refuses a scan unless the labels that the set would use are classes of the set's table."""
        if not codes:
            return
        table_with_meanings = self.table.held
        labels = scan.labels
        if table_with_meanings is None or labels is None:
            detail = "the node does not report what labels mean; upgrade the node"
            raise LeftOutError(Reason.OTHER_TAXONOMY, detail)
        if self.completed:
            labels = self.completed(labels)
        if table_with_meanings.is_table(labels.table):
            # The scan uses a version of the set's table. If the set's version lacks a label, do not refuse
            # the whole scan: `_view` leaves out only the images with that label, as `unknown-label`.
            codes = codes & self.table.classes.keys()
        if cause := table_with_meanings.difference(labels, codes):
            raise LeftOutError(Reason.OTHER_TAXONOMY, cause + remedy(labels.table))

    def _check_empty_image(self, scan: Scan, document: dict[str, Any], *, has_objects: bool) -> None:
        """Refuses an image without objects, unless the annotators or the record confirm that it is empty.

        A model learns such an image as background.
        """
        irregularities = (document.get("goods") or {}).get("irregularities")
        if irregularities or scan.record.categories:
            detail = "the scan has an irregularity that this image does not mark"
            raise LeftOutError(Reason.NOT_ANNOTATED, detail)
        state = scan.review.state
        is_stated_clean = irregularities is not None
        if not is_stated_clean and (has_objects or state is ReviewState.NONE):
            detail = "the image has no annotation, and goods.irregularities is absent or withheld"
            raise LeftOutError(Reason.NOT_ANNOTATED, detail)
        # "No irregularity" alone is enough only with `--unannotated`, because the image can still show
        # harmless objects that need a label, such as pallets.
        if is_stated_clean and self.unannotated:
            return
        if state is ReviewState.NONE:
            raise LeftOutError(Reason.NOT_ANNOTATED, "nobody examined the scan; see --unannotated")
        if state is ReviewState.PROPOSED and not self.unreviewed:
            raise LeftOutError(Reason.UNREVIEWED, "only one person examined the scan; see --unreviewed")

    def _view(self, position: int, image: dict[str, Any], annotations: list[dict[str, Any]]) -> View:
        # Remove the authors' pseudonyms. Set `method` only if the tool is known, because the parser would
        # refuse a tool's annotation whose tool name is withheld.
        anonymous_annotations = (
            {**it, "id": None, "image": 0, "author": None, "method": "tool" if it.get("tool") else None}
            for it in annotations
        )
        # Sort and renumber the annotations, so that the set does not depend on which annotator was first.
        sorted_annotations = sorted(
            anonymous_annotations, key=lambda it: json.dumps([it["label"], it["shape"], it], sort_keys=True)
        )
        shapes = [{**it, "id": str(n)} for n, it in enumerate(sorted_annotations, 1)]
        line = json.dumps({"images": [{it: image[it] for it in _IMAGE_FIELDS}], "annotations": shapes})
        try:
            parsed_annotations = from_json(line).annotations
        except AnnotationError as error:
            raise LeftOutError(Reason.INVALID_ANNOTATION, error.problems[0]) from None
        labels = tuple(sorted({it.label for it in parsed_annotations}))
        if unknown_labels := [it for it in labels if it not in self.table.classes]:
            raise LeftOutError(Reason.UNKNOWN_LABEL, f"{self.table} lacks {', '.join(unknown_labels)}")
        return View(
            position=position,
            sha256=image["sha256"],
            format=image["format"],
            size=image["bytes"],
            width=image["width"],
            height=image["height"],
            bit_depth=image.get("bit_depth"),
            labels=labels,
            has_polygon=any(isinstance(it.shape, Polygon) for it in parsed_annotations),
            is_unlocated=any(
                it.shape == whole_image(image["width"], image["height"]) for it in parsed_annotations
            ),
            offset=self.spool.add(line),
        )


def _consensus_by_image(
    scan: Scan, document: dict[str, Any], contested_images: set[int]
) -> dict[int, list[dict[str, Any]]]:
    """Returns the annotations that the set would use, for each image that has some."""
    used_ids = set(scan.review.consensus)
    if scan.review.state is ReviewState.PROPOSED:
        used_ids.update(key for item in scan.review.objects if not item.settled for key in item.annotations)
    by_image = defaultdict(list)
    for item in document.get("annotations") or ():
        if item["id"] in used_ids and item["image"] not in contested_images:
            by_image[item["image"]].append(item)
    return dict(by_image)


def _unsettled_images(scan: Scan) -> set[int]:
    """Returns the positions of the images that have an object without a decision."""
    # `PROPOSED` means that only one person examined the scan. Its objects are then undecided only because
    # nobody has reviewed them, and `--unreviewed` allows such objects in the set.
    if scan.review.state is ReviewState.PROPOSED:
        return set()
    return {it.image for it in scan.review.objects if not it.settled}


def _hides_annotations(withheld_pointers: Iterable[str]) -> bool:
    """Whether one of the withheld JSON pointers covers annotation data that training needs."""
    for pointer in withheld_pointers:
        # In a pointer such as `/annotations/*/author`, `subpath[1]` is the field of the annotation.
        top_field, *subpath = pointer.removeprefix("/").split("/")
        if top_field == "consensus" or (
            top_field in ("annotations", "*") and not {*subpath[1:2]} & {*_OPTIONAL_ANNOTATION_FIELDS}
        ):
            return True
    return False


def _has_annotations_of(record: ReferenceData, document: dict[str, Any]) -> bool:
    """Whether the document has the annotations that its ledger entry reports.

    A copy that arrived under an earlier, narrower agreement can lack fields that are shared now.
    """
    annotations = document.get("annotations") or ()
    if not annotations:
        return record.annotation is AnnotationState.NONE
    return all(it and {"id", "image", "label", "shape"} <= it.keys() for it in annotations)


def _check_image(image: dict[str, Any]) -> None:
    if missing_fields := [it for it in _IMAGE_FIELDS if image.get(it) is None]:
        raise LeftOutError(Reason.IMAGE_WITHHELD, f"the agreement withholds {', '.join(missing_fields)}")
    if image["format"] not in ("png", "tiff", "jpeg"):
        detail = f"the format is {image['format']}, not png, tiff or jpeg"
        raise LeftOutError(Reason.UNSUPPORTED_FORMAT, detail)
    # Validate the digest, because it becomes a file name and can come from a partner's node.
    if not re.fullmatch("[0-9a-f]{64}", str(image["sha256"])):
        raise LeftOutError(Reason.FILE_MISMATCH, "the record has no valid SHA-256 digest")
