"""Configures pytest for the unit tests in this directory and the tests in system/."""
import os
import sys
from typing import Any

import unittest_backports
from deprecation_check import DeprecationCheck
from result_lines import ResultLines


def pytest_configure(config: Any) -> None:
    if sys.version_info < (3, 11):
        unittest_backports.install()
    config.pluginmanager.register(DeprecationCheck())
    if path := os.environ.get("ASSENT_TEST_RESULTS"):
        config.pluginmanager.register(ResultLines(path))
