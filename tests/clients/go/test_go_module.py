"""The Go tests of the module: without servers, and on one coordinator and one agent.
GO_TEST_RUN selects among the latter."""
import os
import unittest

from cluster import shared
from go_programs import ROOT, database_environment, run_tests, run_unit_tests
from solo import solo


class Module(unittest.TestCase):
    def test_units(self) -> None:
        packages = {file.parent for file in ROOT.glob("clients/go/**/*_test.go")}
        self.assertTrue(packages)
        run_unit_tests(*(f"assent.example/assent.git/{package.relative_to(ROOT)}"
                         for package in sorted(packages)))

    def test_system(self) -> None:
        servers = solo()
        servers.start()
        run_tests("system",
                  {"ASSENT_COORDINATORS": servers.coordinator, "ASSENT_AGENTS": servers.agent,
                   "GO_TEST_METRICS": servers._metrics, "ASSENT_BIN": os.environ["ASSENT_BIN"],
                   **database_environment(shared())},
                  "-test.parallel=8",  # The parallel tests only wait for timers.
                  "-test.run", os.getenv("GO_TEST_RUN", "."))
