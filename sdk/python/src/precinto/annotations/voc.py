"""Pascal VOC: an XML file per image, with boxes only.

The original format counts pixels from 1, and states the first and last pixel inside the box: the box of the
top left pixel is 1, 1, 1, 1. Many tools write distances from the edge instead (0, 0, 1, 1). A file does not
show which convention it uses, so set `edges` for files with distances.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from decimal import Decimal
from pathlib import PureWindowsPath
from xml.etree import ElementTree as ET

from precinto.annotations.importing import Importer
from precinto.annotations.names import NameIndex, file_name, folded
from precinto.annotations.orientation import as_displayed
from precinto.annotations.reading import LOG, AnnotationError, Value, decode, numbers
from precinto.annotations.records import Annotation, AnnotationSet
from precinto.annotations.shapes import Image, Polygon, Shape, plain, read_rotated

_SIDES = ("xmin", "ymin", "xmax", "ymax")
_ENCODING_DECLARATION = re.compile(rb"""\s*<\?xml[^>]*?encoding\s*=\s*["']([\w.:-]{1,40})["']""")
_UNSUPPORTED_ELEMENTS = {
    "polygon": "only the box was imported",
    "part": "the parts were not imported",
}
"""Maps each unsupported child element of `<object>` to the text of its warning."""


def to_voc(annotations: AnnotationSet, *, edges: bool = False) -> dict[str, str]:
    """Returns the content of each Pascal VOC file by its name.

    The files store only labels and boxes. Raises `AnnotationError` if a shape is a polygon.
    """
    polygons = [it for it in annotations.annotations if isinstance(it.shape, Polygon)]
    if polygons:
        raise AnnotationError(
            [f"annotation {it.id}: Pascal VOC has no polygons; --boxes writes its box" for it in polygons]
        )
    annotations = as_displayed(annotations)
    files = zip(annotations.stems(), annotations.images, annotations.by_image(), strict=True)
    return {f"{stem}.xml": _image_xml(image, shapes, edges=edges) for stem, image, shapes in files}


def _image_xml(image: Image, annotations: list[Annotation], *, edges: bool) -> str:
    root = ET.Element("annotation")
    ET.SubElement(root, "filename").text = image.name
    size = ET.SubElement(root, "size")
    ET.SubElement(size, "width").text = str(image.width)
    ET.SubElement(size, "height").text = str(image.height)
    for annotation in annotations:
        element = ET.SubElement(root, "object")
        ET.SubElement(element, "name").text = annotation.label
        corners = ET.SubElement(element, "bndbox")
        box = annotation.shape.bounds
        origin = 0 if edges else 1
        sides = (box.x + origin, box.y + origin, box.x + box.width, box.y + box.height)
        for name, number in zip(_SIDES, sides, strict=True):
            ET.SubElement(corners, name).text = plain(number)
    ET.indent(root)
    return ET.tostring(root, encoding="unicode") + "\n"


def from_voc(
    files: Mapping[str, str | bytes],
    *,
    edges: bool = False,
    xml_names: bool = False,
    images: Sequence[Image] = (),
    tool: str | None = None,
    clip: bool = False,
    skip_invalid: bool = False,
) -> AnnotationSet:
    """Reads a data set from `files`, which maps file names to contents.

    Bytes are decoded with the encoding that the file declares.

    With `xml_names`, each image is named after its XML file instead of `<filename>`. The other options are
    those of `from_coco`.
    """
    problems: list[str] = []
    importer = Importer(problems, images, tool, skip_invalid=skip_invalid)
    stems = NameIndex(PureWindowsPath(it.name).stem for it in images)
    parsed_images: list[Image | None] = []
    annotations: list[Annotation] = []
    for name, text in sorted(files.items()):
        root = _parse(Value(text, name, problems))
        if root is None:
            # With `skip_invalid`, this call turns the file's parse error into a warning.
            importer.accept(name)
            continue
        filename = Value(_fields(root), name, problems)["filename"]
        stem = PureWindowsPath(name).stem
        declared_path = PureWindowsPath(filename.value or "")
        # `folded` makes the comparison ignore case and Unicode form.
        if folded(stem) not in (folded(declared_path.stem), folded(declared_path.name)):
            if xml_names:
                filename.value = stem + declared_path.suffix
            elif filename.value:
                LOG.warning(
                    "%s: <filename> is %s; --xml-names uses the XML file's name", name, filename.value
                )
        # Match the image by its stem: some tools omit the suffix, or write that of an earlier format.
        image_position = stems.find(stem)
        if image_position is not None and (
            xml_names or folded(file_name(filename.value or "")) == folded(stem)
        ):
            filename.value = images[image_position].name
        image = importer.image(Value(_fields(root.find("size")), f"{name}: size", problems), filename)
        if not importer.accept(name) and skip_invalid:
            continue
        for number, element in enumerate(root.findall("object"), 1):
            source = Value(_fields(element), f"{name}: object {number}", problems)
            shape = None if image is None else _read_shape(source, element, image, edges=edges, clip=clip)
            label = source["name"].text()
            annotation = None
            if label and shape:
                score = source["confidence"] if source["score"].value is None else source["score"]
                annotation = importer.scored(
                    Annotation(str(len(annotations) + 1), len(parsed_images), label, shape), score
                )
            if importer.accept(source.place) and annotation:
                annotations.append(annotation)
                _log_dropped(source)
        parsed_images.append(image)
    return importer.finish(parsed_images, annotations)


def _parse(source: Value) -> ET.Element | None:
    text = source.value
    if isinstance(text, bytes):
        declaration = _ENCODING_DECLARATION.match(text)
        encoding = declaration[1].decode() if declaration else "UTF-8"
        try:
            # .NET can declare UTF-16 in a UTF-8 file. Ignore that declaration: in a real UTF-16 file, it
            # would not have been readable as ASCII.
            text = decode(text, "UTF-8" if encoding.upper() == "UTF-16" else encoding)
        except AnnotationError as error:
            source.refuse(str(error))
            return None
    # Entities in a DOCTYPE can expand without limit, and Pascal VOC files never need a DOCTYPE.
    if "<!DOCTYPE" in text:
        source.refuse("has a DOCTYPE, which is not allowed in a Pascal VOC file")
        return None
    try:
        root = ET.fromstring(text.lstrip())  # noqa: S314 - without a DOCTYPE, no entity can be defined
    except (ET.ParseError, ValueError) as error:
        source.refuse(f"invalid XML: {error}")
        return None
    for it in root.iter():
        it.tag = it.tag.rpartition("}")[2].lower()
    return root


def _fields(element: ET.Element | None) -> dict[str, str]:
    """Returns the texts within an element, including the `attributes` that CVAT writes."""
    if element is None:
        return {}
    attributes = {
        it.findtext("name", "").strip(): it.findtext("value", "").strip()
        for it in element.findall("attributes/attribute")
    }
    return attributes | {it.tag: (it.text or "").strip() for it in element}


def _log_dropped(source: Value) -> None:
    if source["difficult"].value in ("1", "true", "True"):
        LOG.warning("%s: is marked difficult, and is read as an ordinary object", source.place)
    for name, effect in _UNSUPPORTED_ELEMENTS.items():
        if source[name].value is not None:
            LOG.warning("%s.%s: %s", source.place, name, effect)


def _read_shape(
    source: Value, element: ET.Element, image: Image, *, edges: bool, clip: bool
) -> Shape | None:
    if (rotated_box := element.find("robndbox")) is not None:
        return _read_robndbox(
            Value(_fields(rotated_box), f"{source.place}.robndbox", source.problems), image, clip=clip
        )
    if len(element.findall("bndbox")) > 1:
        source.refuse("has several bndbox elements; each box needs its own object")
        return None
    box = Value(_fields(element.find("bndbox")), f"{source.place}.bndbox", source.problems)
    sides = numbers(box[name] for name in _SIDES)
    degrees = source["rotation"].number() if source["rotation"].value else Decimal(0)
    if sides is None or degrees is None:
        return None
    left, top, right, bottom = sides
    if not edges:
        if min(left, top) < 1 and not degrees:
            reason = f"{min(left, top)} is below 1, the first pixel; if coordinates start at 0, use --edges"
            if not clip:
                box.refuse(reason)
                return None
            LOG.warning("%s: %s", box.place, reason)
        left = left - Decimal(1)
        top = top - Decimal(1)
    return read_rotated(box, image, (left, top, right, bottom), degrees, clip=clip)


def _read_robndbox(source: Value, image: Image, *, clip: bool) -> Shape | None:
    """Reads the rotated box of roLabelImg: centre, size, and a clockwise angle in radians."""
    values = numbers(source[name] for name in ("cx", "cy", "w", "h", "angle"))
    if values is None:
        return None
    x, y, width, height, angle = values
    corners = (x - width / 2, y - height / 2, x + width / 2, y + height / 2)
    return read_rotated(source, image, corners, Decimal(math.degrees(angle)), clip=clip)
