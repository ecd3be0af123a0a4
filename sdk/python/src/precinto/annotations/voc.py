"""Pascal VOC: an XML file per image, with boxes only.

The original counts pixels from 1 and names the first and the last one inside the box: the box of the top
left pixel is 1, 1, 1, 1. Many tools write distances from the edge instead (0, 0, 1, 1), which nothing in
the file tells: `edges` says so.
"""

from __future__ import annotations

from collections.abc import Mapping
from decimal import Decimal
from xml.etree import ElementTree as ET

from precinto.annotations.reading import AnnotationError, Value, numbers
from precinto.annotations.records import Annotation, AnnotationSet, finish, read_image
from precinto.annotations.shapes import Box, Image, Polygon, plain, read_box

_SIDES = ("xmin", "ymin", "xmax", "ymax")


def to_voc(annotations: AnnotationSet, *, edges: bool = False) -> dict[str, str]:
    """Files by name. Labels and boxes alone are kept; `AnnotationError` names polygons."""
    polygons = [it for it in annotations.annotations if isinstance(it.shape, Polygon)]
    if polygons:
        raise AnnotationError(
            [f"annotation {it.id}: Pascal VOC has no polygons, only boxes" for it in polygons]
        )
    files = zip(annotations.stems(), annotations.images, annotations.by_image(), strict=True)
    return {f"{stem}.xml": _image_xml(image, drawn, edges=edges) for stem, image, drawn in files}


def _image_xml(image: Image, annotations: list[Annotation], *, edges: bool) -> str:
    root = ET.Element("annotation")
    ET.SubElement(root, "filename").text = image.name
    size = ET.SubElement(root, "size")
    ET.SubElement(size, "width").text = str(image.width)
    ET.SubElement(size, "height").text = str(image.height)
    for it in annotations:
        element = ET.SubElement(root, "object")
        ET.SubElement(element, "name").text = it.label
        corners = ET.SubElement(element, "bndbox")
        box, first = it.shape.bounds, 0 if edges else 1
        sides = (box.x + first, box.y + first, box.x + box.width, box.y + box.height)
        for name, number in zip(_SIDES, sides, strict=True):
            ET.SubElement(corners, name).text = plain(number)
    ET.indent(root)
    return ET.tostring(root, encoding="unicode") + "\n"


def from_voc(files: Mapping[str, str], *, edges: bool = False) -> AnnotationSet:
    """Reads the files of a data set, by name."""
    problems: list[str] = []
    images: list[Image | None] = []
    annotations: list[Annotation] = []
    for name, text in sorted(files.items()):
        root = _parse(Value(text, name, problems))
        if root is None:
            continue
        file = Value(_fields(root), name, problems)
        image = read_image(Value(_fields(root.find("size")), f"{name}: size", problems), file["filename"])
        for number, element in enumerate(root.findall("object"), 1):
            source = Value(_fields(element), f"{name}: object {number}", problems)
            corners = Value(_fields(element.find("bndbox")), f"{source.place}.bndbox", problems)
            shape = None if image is None else _read_box(corners, image, edges=edges)
            label = source["name"].text()
            if label and shape:
                annotations.append(Annotation(str(len(annotations) + 1), len(images), label, shape))
        images.append(image)
    return finish(Value(None, "", problems), images, annotations)


def _parse(source: Value) -> ET.Element | None:
    # Entities that a document type declares can grow without bound, and no such file has one.
    if "<!DOCTYPE" in source.value:
        source.refuse("has a DOCTYPE, which is not allowed in a Pascal VOC file")
        return None
    try:
        return ET.fromstring(source.value)  # noqa: S314
    except ET.ParseError as error:
        source.refuse(f"invalid XML: {error}")
        return None


def _fields(element: ET.Element | None) -> dict[str, str]:
    """The texts within an element."""
    return {} if element is None else {it.tag: (it.text or "").strip() for it in element}


def _read_box(source: Value, image: Image, *, edges: bool) -> Box | None:
    sides = numbers(source[name] for name in _SIDES)
    if sides is None:
        return None
    left, top, right, bottom = sides
    if not edges:
        if min(left, top) < 1:
            source.refuse(
                f"{min(left, top)} is below 1, the first pixel; if coordinates start at 0, use --edges"
            )
            return None
        left, top = left - Decimal(1), top - Decimal(1)
    return read_box(source, image, (left, top, right, bottom))
