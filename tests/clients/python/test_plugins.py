"""The plugins of conftest.py, in a pytest run of their own."""
import os
import subprocess
import sys
from pathlib import Path

MIXED_RESULTS = """
import unittest

class T(unittest.TestCase):
    def test_cleanup(self):
        self.addCleanup(self.fail)

    def test_pass(self):
        pass

    def test_skip(self):
        self.skipTest("why")

    def test_subtest(self):
        for value in (1, 0, 2):
            with self.subTest(value):
                self.assertTrue(value)
"""
SUPPRESSED_DEPRECATION = """
import contextlib, warnings
with contextlib.suppress(Exception):
    warnings.warn("outdated", DeprecationWarning)
"""


def run_pytest(directory: Path, tests: str) -> "subprocess.CompletedProcess[str]":
    (directory / "test_it.py").write_text(tests, "utf-8")
    return subprocess.run(
        [sys.executable, "-Bm", "pytest", "-p", "conftest"], cwd=directory, capture_output=True,
        text=True, env={"PYTHONPATH": os.pathsep.join(sys.path), "ASSENT_TEST_RESULTS": "results"})


def test_each_test_has_one_result(tmp_path: Path) -> None:
    assert run_pytest(tmp_path, MIXED_RESULTS).returncode == 1
    assert (tmp_path / "results").read_text("utf-8").splitlines() == [
        "failed test_it.py::T::test_cleanup", "passed test_it.py::T::test_pass",
        "skipped test_it.py::T::test_skip: why", "failed test_it.py::T::test_subtest"]


def test_deprecation_in_the_package_fails_the_run(tmp_path: Path) -> None:
    (tmp_path / "assent").mkdir()
    (tmp_path / "assent/__init__.py").write_text(SUPPRESSED_DEPRECATION, "utf-8")
    ran = run_pytest(tmp_path, "import assent\ndef test(): pass")
    assert ran.returncode == 1
    assert "__init__.py:4: outdated" in ran.stdout
