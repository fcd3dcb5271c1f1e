"""Generated Django requests behave alike with and without Assent: the status, the rows, the results
of reads, the types of exceptions, and the order of hooks and stages.

ASSENT_TEST_SEEDS=FIRST,COUNT chooses other programs."""
import functools
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from assent_testkit.cluster import shared
from entries import EntriesTest

SEEDS = os.environ.get("ASSENT_TEST_SEEDS", "0,30").split(",")
PLAIN = ("plain", "postgresql", "all,split,released,services,undone-calls,enclosed")


@functools.cache
def observe(setup: str, vendors: str, kinds: str) -> Any:
    program = str(Path(__file__).with_name("django_programs.py"))
    return json.loads(subprocess.run(
        [sys.executable, program, setup, vendors, kinds, *SEEDS], check=True, timeout=600,
        stdout=subprocess.PIPE, env=shared().child_environment()).stdout)


class Differential(EntriesTest):
    maxDiff = None

    def compare(self, setup: str, vendors: str, kind: str) -> None:
        expected = observe(*PLAIN)
        found = observe(setup, vendors, kind)
        self.assertLessEqual({200, 402, 404, 500}, {one["status"] for one in found.values()})
        different = [name for name in found if found[name] != expected[name]]
        for name in different[:1]:
            self.assertEqual(found[name], expected[name], f"these differ: {different}")

    def test_backend_on_postgresql(self) -> None:
        self.compare("backend", "postgresql", "all")

    def test_backend_on_mariadb(self) -> None:
        self.compare("backend", "mysql", "all")

    def test_backend_with_the_tables_in_two_databases(self) -> None:
        self.compare("backend", "postgresql,mysql", "split")

    def compare_services(self, vendors: str, setup: str = "caller", kind: str = "services") -> None:
        """A failed call, or a savepoint that is rolled back after a call, may abort the view."""
        kept = aborted = 0
        for name, found in observe(setup, vendors, kind).items():
            expected = dict(observe(*PLAIN)[name])
            if_aborted = expected.pop("if_aborted", None)
            if found == expected or if_aborted is None:
                self.assertEqual(found, expected, name)
                kept += any(row.startswith("y") for row in found["rows"])
            else:
                self.assertEqual((found["status"], found["rows"]),
                                 (if_aborted["status"], if_aborted["rows"]), (name, found))
                aborted += 1
        self.assertTrue(kept and aborted, (kept, aborted))

    def test_backend_with_a_service_on_postgresql(self) -> None:
        self.compare_services("mysql,postgresql")

    def test_slow_backend_with_a_service_on_mariadb(self) -> None:
        self.compare_services("postgresql,mysql")

    def test_test_mode(self) -> None:
        self.compare("test-mode", "postgresql", "all")

    def test_safeguards_on_mariadb(self) -> None:
        self.compare("safeguards", "mysql", "all,enclosed")

    def test_slow_safeguards_with_the_tables_in_two_databases(self) -> None:
        self.compare("safeguards", "mysql,postgresql", "split")

    def test_safeguards_with_a_service(self) -> None:
        self.compare_services("mysql,postgresql", "caller-safeguards", "undone-calls")

    def test_slow_safeguards_in_test_mode(self) -> None:
        self.compare("test-mode-safeguards", "mysql", "all,enclosed")

    def test_engine_of_django(self) -> None:
        self.compare("released", "postgresql", "released")

    def test_engine_of_django_with_local_first(self) -> None:
        self.compare("released-local-first", "mysql", "released")
