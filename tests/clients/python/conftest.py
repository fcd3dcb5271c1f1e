"""Configures pytest for the unit tests in this directory and the tests in system/."""
import os
from typing import Any

from deprecation_check import DeprecationCheck
from result_lines import ResultLines


def pytest_configure(config: Any) -> None:
    config.pluginmanager.register(DeprecationCheck())
    if path := os.environ.get("ASSENT_TEST_RESULTS"):
        config.pluginmanager.register(ResultLines(path))
