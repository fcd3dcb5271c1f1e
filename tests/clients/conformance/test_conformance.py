"""Runs every scenario against every client."""
import atexit
import importlib
import os
import re
import unittest
from pathlib import Path
from typing import Iterator, Sequence

from assent_testkit.driver import Client
from driven_clients import CLIENTS
from sample import sample
from scenario import Scenario

MODULES = [importlib.import_module(file.stem)
           for file in sorted(Path(__file__).parent.glob("*_scenarios.py"))]
CLASSES = [member for module in MODULES for member in vars(module).values()
           if hasattr(member, "variants")]


def scenarios(loader: unittest.TestLoader, among: Sequence[Client],
              sampled: bool) -> Iterator[Scenario]:
    cases = ((scenario, method, variant) for scenario in CLASSES
             for method in loader.getTestCaseNames(scenario) for variant in scenario.variants)
    for number, (scenario, method, variant) in enumerate(cases):
        clients = scenario.clients(variant, among)
        if scenario.runs_all_clients:
            clients = clients[:1]
        elif sampled:
            clients = sample(scenario, clients, number)
        yield from (scenario(method, client, variant) for client in clients)


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    tests = scenarios(loader, CLIENTS, sampled=bool(os.getenv("ASSENT_CONFORMANCE_SAMPLE")))
    chosen = re.compile(os.getenv("ASSENT_CONFORMANCE_SCENARIOS", ""))
    return unittest.TestSuite(test for test in tests if chosen.search(test.id()))


@atexit.register
def _stop_drivers() -> None:
    for client in CLIENTS:
        for driver in client.idle:
            driver.kill()
