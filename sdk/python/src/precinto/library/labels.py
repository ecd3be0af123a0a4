"""The published label table that defines the class numbers of a training set."""

from __future__ import annotations

import csv
import io
from dataclasses import dataclass

from precinto import Client, TableKind, TableVersion
from precinto.annotations import AnnotationError, labels_of, read_taxonomy
from precinto.library._meanings import HeldTable, find_held
from precinto.library.plan import BuildError
from precinto.tables import COMMON


@dataclass(frozen=True, slots=True, kw_only=True)
class LabelTable:
    """One version of a table of labels."""

    owner: str
    """Id of the member that owns the table, or `COMMON`."""
    name: str
    version: TableVersion
    classes: dict[str, int]
    """Class number of each label, from 0 in the order of the table's rows."""
    held: HeldTable | None = None
    """The table with the meanings of its labels; `None` if the node is older than release 0.6."""

    @property
    def written_name(self) -> str:
        """The name by which new records at this node refer to the table."""
        return self.held.table if self.held else self.name

    @property
    def path(self) -> str:
        """The table's full name, `OWNER/NAME`."""
        return f"{self.owner}/{self.name}"

    def citation(self) -> dict[str, str]:
        """Returns the fields that identify this version in a manifest."""
        return {"table": self.path, "version": self.version.label, "sha256": self.version.digest}

    def __str__(self) -> str:
        return f"{self.path} {self.version.label}"


def find_labels(
    client: Client, member: str, table: str | None, version: str | None, *, prefer_common: bool = False
) -> LabelTable:
    """Reads a version of the label table `OWNER/NAME`.

    `table` can be omitted if there is only one label table to choose from. `version` defaults to the one in
    force today. With `prefer_common`, a single common table is chosen even if the member has its own
    tables.
    """
    owner, name = _choose_table(client, member, table, prefer_common=prefer_common).split("/", 1)
    if version is None:
        table_version = client.tables.in_force(owner, name)
    else:
        versions = [it for it in client.tables.versions(owner, name) if not it.withdrawn]
        # A version's `label` is its name, not one of the labels in the table.
        matching_versions = [it for it in versions if it.label == version]
        if not matching_versions:
            version_list = ", ".join(it.label for it in versions) or "none"
            raise BuildError(f"{owner}/{name} has no version {version}; its versions: {version_list}")
        table_version = matching_versions[0]
    content = client.tables.rows(owner, name, table_version)
    try:
        if len(content.code_columns) != 1:
            raise AnnotationError(["the table has no column `code`"])
        rows = (row for index, row in enumerate(content.rows) if index not in content.remarks)
        text = io.StringIO()
        csv.writer(text).writerows([["code"], *([row[content.code_columns[0]]] for row in rows)])
        labels = labels_of(read_taxonomy(text.getvalue()))
    except AnnotationError as error:
        raise BuildError(
            f"failed to read the labels of {owner}/{name} {table_version.label}: {error}"
        ) from None
    classes = {it: n for n, it in enumerate(labels)}
    table_with_meanings = find_held(client, owner, name, table_version.label)
    return LabelTable(
        owner=owner, name=name, version=table_version, classes=classes, held=table_with_meanings
    )


def _choose_table(client: Client, member: str, table: str | None, *, prefer_common: bool) -> str:
    """Returns the table to use, as `OWNER/NAME`.

    A partner's table is the default only if there is no common table and the member has none.
    """
    label_tables = [f"{it.owner}/{it.name}" for it in client.tables.find() if it.kind is TableKind.LABELS]
    if not label_tables:
        raise BuildError(
            "no table of labels is published; publish one with `precinto table publish --kind labels`"
        )
    if table is not None:
        if table not in label_tables:
            raise BuildError(
                f"--table {table} is not a table of labels; choose from: {', '.join(label_tables)}"
            )
        return table
    candidates = [it for it in label_tables if it.partition("/")[0] in (member, COMMON)] or label_tables
    common_tables = [it for it in candidates if it.partition("/")[0] == COMMON]
    if prefer_common and len(common_tables) == 1:
        return common_tables[0]
    if len(candidates) > 1:
        raise BuildError(
            f"several tables of labels are published; choose with --table: {', '.join(candidates)}"
        )
    return candidates[0]
