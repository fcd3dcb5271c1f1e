"""The Go tests of the module: without servers, and on one coordinator and one agent.
GO_TEST_RUN selects among the latter. GO_TEST_SEED and GO_TEST_PROGRAMS are the first seed and the
number of programs of the differential test."""
import os
import unittest

from assent_testkit.cluster import shared
from assent_testkit.solo import solo
from go_programs import ROOT, database_environment, run_tests, run_unit_tests
from outbox_servers import outbox_environment


class Module(unittest.TestCase):
    def test_units(self) -> None:
        packages = {file.parent for file in ROOT.glob("clients/go/**/*_test.go")}
        self.assertTrue(packages)
        run_unit_tests(*(f"assent.example/assent.git/{package.relative_to(ROOT)}"
                         for package in sorted(packages)))

    def test_system(self) -> None:
        self.run_on_servers("system")

    def test_orms(self) -> None:
        self.run_on_servers("orms")

    def run_on_servers(self, package: str) -> None:
        servers = solo()
        servers.start()
        run_tests(package,
                  {"ASSENT_COORDINATORS": servers.coordinator, "ASSENT_AGENTS": servers.agent,
                   "GO_TEST_METRICS": servers.node.options["http_listen"],
                   "ASSENT_BIN": os.environ["ASSENT_BIN"],
                   **{name: os.getenv(name, "") for name in ("GO_TEST_SEED", "GO_TEST_PROGRAMS")},
                   **database_environment(shared()), **outbox_environment()},
                  "-test.parallel=8",  # The parallel tests only wait for timers.
                  "-test.run", os.getenv("GO_TEST_RUN", "."))
