"""Runs libassent_calls.cc against a cluster with a least-privilege policy."""
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any, List

from assent_testkit.policies import certificate, policy, serial
from assent_testkit.programs import BIN, ENVIRONMENT
from assent_testkit.testbed import Testbed, stored_in, unique
from assent_testkit.waiting import wait_until


def command(bed: Testbed, suite: str) -> List[Any]:
    issued = [certificate(name) for name in ("shop", "billing", "stranger")]
    return [BIN / "access_libassent_calls", f"--gtest_filter={suite}.*",
            *(server.options["listen"] for server in bed.servers), Path(issued[0].ca_file).parent]


def run_libassent(bed: Testbed, suite: str) -> None:
    done = subprocess.run(command(bed, suite), env=ENVIRONMENT, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr


class Libassent(unittest.TestCase):
    def test_tokens_and_denials(self) -> None:
        with Testbed(policy()) as bed:
            run_libassent(bed, "PolicyTest")
        self.assertEqual(stored_in("libassent"), ["bank_pg", "bank_my"])

    def test_a_client_uses_its_renewed_certificate(self) -> None:
        old, new = certificate("shop#old"), certificate("shop#new")
        bed = self.enterContext(Testbed(policy()))
        files = f"{Path(old.ca_file).parent}-renewed"
        shutil.copy(old.cert_file, f"{files}.pem")
        shutil.copy(old.key_file, f"{files}.key")
        client: Any = self.enterContext(subprocess.Popen(
            command(bed, "StepTest"), env=ENVIRONMENT, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        output: List[str] = []

        def commits() -> bool:
            print(unique(), file=client.stdin, flush=True)
            while not (line := client.stdout.readline()).startswith("outcome: "):
                self.assertTrue(line, output)
                output.append(line)
            return "committed" in line

        def restart_servers() -> None:
            for server in bed.servers:
                server.stop()
                server.start()
            bed.wait_until_ready()

        self.assertTrue(commits())
        shutil.copy(new.cert_file, f"{files}.pem")
        wait_until("the key's mismatch is logged",
                   lambda: commits() and "previous certificate" in "".join(output))
        restart_servers()
        wait_until("the old certificate is still in use", commits)

        shutil.copy(new.key_file, f"{files}.key")
        bed.apply(policy({"revoked": {"serials": [serial("shop#old")]}}))
        restart_servers()
        wait_until("the new certificate is in use, also without gRPC",
                   lambda: commits() and bed.pg.metric("direct_connections") == 1)
