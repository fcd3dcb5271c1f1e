"""Runs libassent_calls.cc against a cluster with a least-privilege policy."""
import subprocess
import unittest
from pathlib import Path

from assent_testkit.policies import certificate, policy
from assent_testkit.programs import BIN, ENVIRONMENT
from assent_testkit.testbed import Testbed, stored_in


def run_libassent(bed: Testbed, suite: str) -> None:
    issued = [certificate(name) for name in ("shop", "billing", "stranger")]
    done = subprocess.run(
        [BIN / "access_libassent_calls", f"--gtest_filter={suite}.*",
         *(server.options["listen"] for server in bed.servers), Path(issued[0].ca_file).parent],
        env=ENVIRONMENT, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr


class Libassent(unittest.TestCase):
    def test_tokens_and_denials(self) -> None:
        with Testbed(policy()) as bed:
            run_libassent(bed, "PolicyTest")
        self.assertEqual(stored_in("libassent"), ["bank_pg", "bank_my"])
