"""Skipped tests reach the file that `PRECINTO_SKIPS` names, also from outside this directory."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

TESTS = """
import pytest

@pytest.fixture(scope="module")
def database():
    pytest.skip("no database")

def test_passes(): pass
def test_body(): pytest.skip("two\\nlines\\twith a tab")
@pytest.mark.parametrize("n", [1, 2])
def test_fixture(database, n): pass
@pytest.mark.skipif(True, reason="marked")
def test_mark(): pass
"""


def test_every_kind_of_skip_is_appended(tmp_path):
    (tmp_path / "test_a.py").write_text(TESTS)
    (tmp_path / "test_b.py").write_text("import pytest; pytest.skip('whole', allow_module_level=True)")
    skips = tmp_path / "skips"
    skips.write_text("rust:earlier\tkept\n")
    config = Path(__file__).parents[1] / "pyproject.toml"
    done = subprocess.run(
        [sys.executable, "-B", "-m", "pytest", "-c", config, "-p", "no:cacheprovider", tmp_path],
        env={**os.environ, "PRECINTO_SKIPS": str(skips)},
        capture_output=True,
        text=True,
        check=False,
        timeout=120,
    )
    assert "1 passed, 5 skipped" in done.stdout, done.stdout + done.stderr
    assert skips.read_text().splitlines() == [
        "rust:earlier\tkept",
        "python:test_b.py\twhole",
        "python:test_a.py::test_body\ttwo lines with a tab",
        "python:test_a.py::test_fixture[1]\tno database",
        "python:test_a.py::test_fixture[2]\tno database",
        "python:test_a.py::test_mark\tmarked",
    ]
