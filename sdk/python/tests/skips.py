"""A pytest plugin that appends each skipped test to the file that `PRECINTO_SKIPS` names."""

from __future__ import annotations

import os

import pytest


def record(name, report):
    file = os.environ.get("PRECINTO_SKIPS")
    if file and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        with open(file, "a", encoding="utf-8") as skips:
            skips.write(f"python:{' '.join(name.split())}\t{' '.join(reason.split())}\n")
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    # Not the node id: for tests outside the root directory, the id depends on pytest's arguments.
    return record(f"{item.path.name}::{item.name}", (yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report(collector):
    return record(collector.path.name, (yield))
