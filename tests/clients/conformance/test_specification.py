"""Checks docs/internals/clients.md against the scenarios."""
import re
import unittest
from pathlib import Path
from typing import Dict, List, Set, Tuple

from driven_clients import ALL_CLIENTS
from differences import DIFFERENCES, SPECIFICATION, table
from sample import ONE_CLIENT
from test_conformance import CLASSES, scenarios


def parity_rows() -> List[str]:
    clients: Dict[Tuple[str, str], List[str]] = {}
    for client in ALL_CLIENTS:
        for lack in client.lacks.items():
            clients.setdefault(lack, []).append(f"`{client.name}`")
    return [f"| {feature} | {', '.join(names)} | {reason} |"
            for (feature, reason), names in sorted(clients.items())]


class Specification(unittest.TestCase):
    def test_each_rule_names_existing_scenarios(self) -> None:
        known = {name for scenario in CLASSES
                 for test in unittest.defaultTestLoader.getTestCaseNames(scenario)
                 for name in (scenario.__name__, test.removeprefix("test_"))}
        rules = [row.split("|") for row in SPECIFICATION.splitlines() if re.match(r"\| *\d", row)]
        self.assertTrue(rules)
        self.assertEqual(len({rule[1] for rule in rules}), len(rules), "a number is used twice")
        for _, number, _, names, _ in rules:
            self.assertEqual({name.strip(" `") for name in names.split(",")} - known, set(),
                             f"rule{number}")

    def test_parity_table_lists_what_each_client_lacks(self) -> None:
        self.assertEqual(table("Parity"), parity_rows(),
                         "\n".join(["the rows must be:", *parity_rows()]))

    def test_each_difference_names_scopes_and_has_a_scenario(self) -> None:
        sources = "".join(file.read_text("utf-8")
                          for file in Path(__file__).parent.glob("*_scenarios.py"))
        scopes = {client.name for client in ALL_CLIENTS if client.is_scope}
        for name, clients in DIFFERENCES.items():
            self.assertTrue(clients and set(clients) <= scopes, name)
            self.assertTrue(f'"{name}"' in sources or f"{name}=" in sources, name)


class Sample(unittest.TestCase):
    def coverage(self, sampled: bool) -> Set[Tuple[str, str]]:
        """Each test and variant, and the libraries of each class."""
        covered = set()
        for test in scenarios(unittest.defaultTestLoader, ALL_CLIENTS, sampled):
            name = type(test).__name__
            covered.add((name, test.id().partition(f".{name}.")[2]))
            if name not in ONE_CLIENT:
                covered.add((name, test.client.library))
        return covered

    def test_it_has_every_case_and_every_library_in_each_class(self) -> None:
        self.assertEqual(self.coverage(sampled=True), self.coverage(sampled=False))
