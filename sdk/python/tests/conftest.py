"""Fixtures and markers of all tests."""

import pytest

from network import running_network

__all__ = ["running_network"]


@pytest.hookimpl(tryfirst=True)  # Before `-m` selects by markers.
def pytest_collection_modifyitems(items):
    for item in items:
        if "network" in item.fixturenames:
            item.add_marker("network")
