"""A pytest plugin that fails the run if the client uses a deprecated API. A warning filter that
raises would not suffice: cleanup code and background threads catch exceptions."""
import importlib.util
from pathlib import Path
from typing import Any, Set
from warnings import WarningMessage

import pytest

_CATEGORIES = (DeprecationWarning, PendingDeprecationWarning, FutureWarning)


class DeprecationCheck:
    def __init__(self) -> None:
        # An import here would emit its warnings before pytest records them.
        spec = importlib.util.find_spec("assent")
        if spec is None or spec.origin is None:
            raise pytest.UsageError("install the client first: pip install -e '.[test]'")
        self._package = Path(spec.origin).parent
        self._found: Set[str] = set()

    def pytest_warning_recorded(self, warning_message: WarningMessage) -> None:
        file = Path(warning_message.filename)
        if issubclass(warning_message.category, _CATEGORIES) and self._package in file.parents:
            self._found.add(f"{file}:{warning_message.lineno}: {warning_message.message}")

    def pytest_sessionfinish(self, session: Any) -> None:
        if self._found:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        for warning in sorted(self._found):
            terminalreporter.write_line(f"FAILED: deprecated API at {warning}", red=True)
