"""Shows that the comparison detects a lost commit. Runs with the Python client of 0.4.0, whose
XA COMMIT ... ONE PHASE is not recovered by a MariaDB with a binary log."""
import unittest

from crash_comparison import MISSING, Comparison
from crash_site import Site

ATTEMPTS = 20  # InnoDB flushes its log once a second, which can save a commit.


class ReleasedClient(unittest.TestCase):
    def test_loses_an_acknowledged_commit(self) -> None:
        comparison = Comparison(self.enterContext(Site("mariadb")), seed="1")
        with self.assertRaisesRegex(AssertionError, MISSING):
            for _ in range(ATTEMPTS):
                comparison.crash_when_idle()
