"""The feature table that `precinto model table` writes."""

from __future__ import annotations

import hashlib
import json
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

from precinto.decode import from_ms

if TYPE_CHECKING:
    import pandas as pd

_LEADING_COLUMN_TYPES = {
    "member": "string",
    "record": "string",
    "line": "Int64",
    "day": "string",
    "holdout": "bool",
    "label": "int8",
}
"""Types of the columns that precede the features."""

_HINT = "export the table again with `precinto model table`"


class FeatureTableError(ValueError):
    """A directory that does not hold an intact feature table."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FeatureTable:
    """An exported training set: one row for each labelled line of a control result."""

    csv: Path
    """Path of `features.csv`."""
    feature_version: int
    features: tuple[str, ...]
    """Names of the features, in the order that a model must use."""
    rows: int
    sha256: str
    """Digest of `features.csv`; the card of an imported model cites it as `table`."""
    manifest_root: str
    """Root hash of the manifest, which lists the control results that the rows were built from."""
    test_from: datetime | None
    """Start of the test period, whose rows have `holdout` set. `None` if the member has no control results
    of its own.
    """
    data: dict[str, Any]
    """Period and sources of the rows, as in a model card."""
    weights_csv: Path | None = None
    """Path of `weights.csv`, which has one `weight` for each row of `csv`, in the same order. `None` in
    feature version 1.
    """
    weights_sha256: str | None = None
    """Digest of `weights.csv`."""

    @classmethod
    def open(cls, directory: str | Path) -> FeatureTable:
        """Reads `table.json` and checks the digests of the CSV files, without loading the rows.

        Raises:
            FeatureTableError: a file is missing, malformed or altered.

        """
        metadata_path = Path(directory, "table.json")
        csv = Path(directory, "features.csv")
        try:
            metadata = json.loads(metadata_path.read_bytes())
            test_from_ms = metadata.get("test_from_ms")
            weights_sha256 = metadata.get("weights_sha256")
            table = cls(
                csv=csv,
                weights_csv=None if weights_sha256 is None else Path(directory, "weights.csv"),
                weights_sha256=weights_sha256,
                features=tuple(metadata["features"]),
                test_from=None if test_from_ms is None else from_ms(test_from_ms),
                **{
                    it: metadata[it]
                    for it in ("feature_version", "rows", "sha256", "manifest_root", "data")
                },
            )
            digests = ((csv, table.sha256), (table.weights_csv, weights_sha256))
            altered_files = [path for path, digest in digests if path and _digest(path) != digest]
        except OSError as error:
            raise FeatureTableError(
                f"failed to read {error.filename}: {error.strerror}; {_HINT}"
            ) from error
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            raise FeatureTableError(f"{metadata_path} is malformed ({error!r}); {_HINT}") from error
        if altered_files:
            message = f"{altered_files[0]} does not match the SHA-256 digest in table.json; {_HINT}"
            raise FeatureTableError(message)
        return table

    @property
    def csv_options(self) -> dict[str, Any]:
        """Arguments with which `read_csv` of pandas or Dask reads `csv` with the right types."""
        # A node evaluates a model's decision trees with float32 features. With float64 features, some rows
        # would take a different branch here than at the node.
        types = _LEADING_COLUMN_TYPES | dict.fromkeys(self.features, "float32")
        return {"dtype": types, "keep_default_na": False, "na_values": [""]}

    def frame(self) -> pd.DataFrame:
        """Loads all rows (extra `precinto[pandas]`). Features are `float32`; NaN means missing."""
        import pandas as pd  # noqa: PLC0415 - pandas is optional

        frame: pd.DataFrame = pd.read_csv(self.csv, **self.csv_options)
        return frame.astype({"day": "datetime64[ms]"})

    def weights(self) -> pd.Series[float]:
        """Loads the training weight of each row of `frame`. In feature version 1, every weight is 1.

        With these weights, each control result counts once, however many lines it has. The weights also
        give all members the same hit rate, which is the share of inspections that had a finding.
        """
        import pandas as pd  # noqa: PLC0415 - pandas is optional

        if self.weights_csv is None:
            return pd.Series(1.0, index=range(self.rows), name="weight")
        return pd.read_csv(self.weights_csv, dtype="float64")["weight"]

    def write_parquet(self, path: str | Path) -> None:
        """Writes all rows as a Parquet file with the types of `frame` (extra `precinto[parquet]`)."""
        self.frame().to_parquet(path, index=False)


def _digest(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()
