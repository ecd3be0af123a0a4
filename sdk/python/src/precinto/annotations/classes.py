"""The class names of a YOLO data set: a list with one name per line, or `data.yaml`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from precinto.annotations.reading import LOG, AnnotationError, Value, read_file

CLASS_FILES = (
    "classes.txt",
    "data.yaml",
    "data.yml",
    "dataset.yaml",
    "dataset.yml",
    "obj.names",
    "classes.names",
    "_darknet.labels",
)
"""Names of the class file in LabelImg, Label Studio, Ultralytics, Roboflow, CVAT and Darknet."""

_MAX_CLASS = 1_000_000


@dataclass(frozen=True, slots=True)
class Classes:
    """The classes of a YOLO data set."""

    names: Mapping[int, str]
    keypoints: bool = False
    """Whether keypoints follow the box in each line."""


def read_class_list(text: str, place: str, problems: list[str]) -> dict[int, str]:
    """Reads one class name per line, and ignores blank lines at the end.

    `place` names the file at the start of each message that is added to `problems`.
    """
    lines = enumerate(text.rstrip().splitlines())
    names = {n: Value(it.strip(), f"{place}line {n + 1}", problems).text() for n, it in lines}
    return {number: it for number, it in names.items() if it}


def read_classes(path: Path) -> Classes:
    """Reads a YAML file (`.yaml`, `.yml`) or a list of names."""
    return read_file(path, _from_yaml if path.suffix.lower() in (".yaml", ".yml") else _from_list)


def find_classes(labels: Path) -> Classes:
    """Reads the nearest class file, searching the directory `labels`, its parent and its grandparent."""
    for folder in (labels, *labels.resolve().parents[:2]):
        paths = [folder / it for it in CLASS_FILES if (folder / it).is_file()]
        if not paths:
            continue
        if paths[0] == labels / CLASS_FILES[0]:
            return read_classes(paths[0])
        class_lists = [read_classes(it) for it in paths]
        if any(it.names != class_lists[0].names for it in class_lists):
            path_list = " and ".join(map(str, paths))
            raise AnnotationError([f"{path_list} list different classes; choose one with --classes"])
        if folder != labels:
            LOG.warning("class names were read from %s; --classes selects another file", paths[0])
        return Classes(class_lists[0].names, any(it.keypoints for it in class_lists))
    raise AnnotationError(
        [f"{labels}: no classes.txt, data.yaml or obj.names here or above; name the file with --classes"]
    )


def _from_list(text: str) -> Classes:
    problems: list[str] = []
    names = read_class_list(text, "", problems)
    if problems or not names:
        raise AnnotationError(problems or ["is empty; it must list the classes, one per line"])
    return Classes(names)


def _from_yaml(text: str) -> Classes:
    import yaml  # noqa: PLC0415 - loaded on demand, for a faster start

    try:
        # Unlike `load`, `compose` preserves duplicate keys, and leaves names such as `no` and `010` as
        # text.
        document = yaml.compose(text, Loader=yaml.BaseLoader)
    except (yaml.YAMLError, RecursionError) as error:
        raise AnnotationError([f"invalid YAML: {' '.join(str(error).split())}"]) from None
    pairs = document.value if isinstance(document, yaml.MappingNode) else []
    fields = {key.value: it for key, it in pairs if isinstance(key, yaml.ScalarNode)}
    names_node = fields.get("names")
    entries: list[tuple[object, object]] = []
    if isinstance(names_node, yaml.SequenceNode):
        entries = [(number, it.value) for number, it in enumerate(names_node.value)]
    elif isinstance(names_node, yaml.MappingNode):
        entries = [
            (key.value if isinstance(key, yaml.ScalarNode) else None, it.value)
            for key, it in names_node.value
        ]
    problems = [] if entries else ["names: expected a list of class names, or names by class number"]
    names: dict[int, str] = {}
    for key, value in entries:
        number = Value(key, "names", problems).whole(0, _MAX_CLASS)
        name = Value(value, f"names[{key}]", problems).text()
        if number in names:
            problems.append(f"names: class {number} is listed twice")
        elif number is not None and name:
            names[number] = name
    class_count = fields.get("nc")
    if entries and isinstance(class_count, yaml.ScalarNode) and class_count.value != str(len(entries)):
        problems.append(f"nc: is {class_count.value}, but names has {len(entries)} classes")
    if problems:
        raise AnnotationError(problems)
    return Classes(names, "kpt_shape" in fields)
