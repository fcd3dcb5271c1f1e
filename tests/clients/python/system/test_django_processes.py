"""Runs the suites that need Django settings of their own, each in a process."""
import subprocess
import sys
from pathlib import Path

from cluster import shared

HERE = Path(__file__).parent


def run(*arguments: str, **variables: str) -> None:
    ran = subprocess.run([sys.executable, *arguments, "--confcutdir=.."], text=True, timeout=600,
                         cwd=HERE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         env={**shared().child_environment(), **variables})
    assert ran.returncode == 0, ran.stdout


def test_backends() -> None:
    run("-m", "pytest", "django_backend_suite.py")


def test_backends_on_the_other_drivers() -> None:
    run("django_other_drivers.py", ASSENT_TEST_DJANGO_SUITE="django_backend_suite.py")


def test_test_mode() -> None:
    run("-m", "pytest", "django_test_mode_suite.py")
