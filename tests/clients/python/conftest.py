"""Configures pytest for the unit tests in this directory and the tests in system/."""
import os
from typing import Any
from unittest import mock

from deprecation_check import DeprecationCheck
from result_lines import ResultLines


def detach_environment(config: Any) -> None:
    """Makes os.environ a plain dict. gRPC's threads call getenv(), which in glibc before 2.41 can
    crash during a setenv(). A variable that a test sets therefore reaches Python code only: pass
    `env` to a child process, and an option to a C library."""
    patch = mock.patch.object(os, "environ", dict(os.environ))
    patch.start()
    config.add_cleanup(patch.stop)


def pytest_configure(config: Any) -> None:
    detach_environment(config)
    config.pluginmanager.register(DeprecationCheck())
    if path := os.environ.get("ASSENT_TEST_RESULTS"):
        config.pluginmanager.register(ResultLines(path))
