"""Runs crash_comparison.py on each server. CONTRIBUTING.md lists the environment variables."""
import os
import unittest

from assent_testkit.databases.templates import SERVERS
from crash_comparison import Comparison
from crash_site import MARIADB, Site

SEED = os.environ.get("CRASH_SEED", "1")
DATABASES = os.environ.get("CRASH_DATABASES", "").split() or list(SERVERS)
assert set(DATABASES) <= set(SERVERS), f"CRASH_DATABASES may name only {list(SERVERS)}"


class CrashComparison(unittest.TestCase):
    def compare(self, kind: str) -> None:
        if kind not in DATABASES:
            self.skipTest("CRASH_DATABASES omits it")
        count = int(os.environ.get("CRASH_COUNT") or (100 if kind in MARIADB else 30))
        # A commit is then also acknowledged while the database is down.
        site = self.enterContext(Site(kind, apply_wait_ms=500))
        comparison = Comparison(site, SEED)
        crashes = [comparison.crash_when_idle, *[comparison.crash_under_load] * count]
        for number, crash in enumerate(crashes):
            try:
                crash()
            except AssertionError as error:
                error.add_note(f"seed {SEED}, crash {number}; {comparison.summary()}")
                error.add_note(site.describe())
                raise
        print(f"{kind}, seed {SEED}: {count} crashes under load; {comparison.summary()}",
              flush=True)

    def test_postgresql(self) -> None:
        self.compare("postgresql")

    def test_mariadb(self) -> None:
        self.compare("mariadb")

    def test_mariadb11(self) -> None:
        self.compare("mariadb11")

    def test_mysql(self) -> None:
        self.compare("mysql")
