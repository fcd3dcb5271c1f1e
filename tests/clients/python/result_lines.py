"""A pytest plugin that writes one line per test for check_suite of tests/support/count-tests."""
from typing import Any, Dict


class ResultLines:
    def __init__(self, path: str) -> None:
        self._path = path
        self._lines: Dict[str, str] = {}

    def pytest_runtest_logreport(self, report: Any) -> None:
        """A failure in a subtest or a cleanup overrides any other result of that test."""
        name = report.nodeid
        if report.failed:
            self._lines[name] = f"failed {name}\n"
        elif report.skipped:
            reason = " ".join(report.longrepr[2].removeprefix("Skipped:").split())
            self._lines.setdefault(name, f"skipped {name}: {reason}\n")
        elif report.when == "teardown":
            self._lines.setdefault(name, f"passed {name}\n")

    def pytest_sessionfinish(self) -> None:
        with open(self._path, "a", encoding="utf-8") as file:
            file.writelines(self._lines.values())
