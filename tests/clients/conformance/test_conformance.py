"""Runs every scenario against every client."""
import atexit
import importlib
import os
import re
import unittest
from pathlib import Path

from driver_process import CLIENTS

MODULES = [importlib.import_module(file.stem)
           for file in sorted(Path(__file__).parent.glob("*_scenarios.py"))]
CLASSES = [member for module in MODULES for member in vars(module).values()
           if hasattr(member, "variants")]


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    tests = (scenario(method, client, variant) for scenario in CLASSES
             for method in loader.getTestCaseNames(scenario)
             for variant in scenario.variants
             for client in (CLIENTS[:1] if scenario.runs_all_clients else CLIENTS))
    chosen = re.compile(os.getenv("ASSENT_CONFORMANCE_SCENARIOS", ""))
    return unittest.TestSuite(test for test in tests if chosen.search(test.id()))


@atexit.register
def _stop_drivers() -> None:
    for client in CLIENTS:
        for driver in client.idle:
            driver.kill()
