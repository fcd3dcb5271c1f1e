"""Checks docs/internals/clients.md against the scenarios."""
import re
import unittest
from pathlib import Path
from typing import Dict, List, Tuple

from driver_process import ALL_CLIENTS
from test_conformance import CLASSES

_TEXT = (Path(__file__).resolve().parents[3] / "docs/internals/clients.md").read_text("utf-8")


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
        rules = [line.split("|") for line in _TEXT.splitlines() if re.match(r"\| *\d", line)]
        self.assertTrue(rules)
        self.assertEqual(len({rule[1] for rule in rules}), len(rules), "a number is used twice")
        for _, number, _, scenarios, _ in rules:
            self.assertEqual({name.strip(" `") for name in scenarios.split(",")} - known, set(),
                             f"rule{number}")

    def test_parity_table_lists_what_each_client_lacks(self) -> None:
        rows = re.findall(r"^\|.*", _TEXT.partition("\n## Parity\n")[2], re.MULTILINE)[2:]
        self.assertEqual(rows, parity_rows(), "\n".join(["the rows must be:", *parity_rows()]))
