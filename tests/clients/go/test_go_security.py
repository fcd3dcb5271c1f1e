"""The Go tests under mutual TLS and an access policy."""
import unittest

from assent_testkit.policies import certificate, policy
from assent_testkit.testbed import Testbed, databases, stored_in
from go_programs import run_tests


class Security(unittest.TestCase):
    def test_least_privilege(self) -> None:
        with Testbed(policy()) as bed:
            environment = {
                "ASSENT_COORDINATORS": ",".join(bed.addresses),
                "ASSENT_AGENTS": ",".join(one.options["listen"] for one in bed.agents.values()),
                "GO_TEST_MARIADB_DSN":
                    f"ordinary@tcp(127.0.0.1:{databases()['bank_my'].port})/bank"}
            for name in ("shop", "billing", "stranger"):
                tls = certificate(name)
                environment[f"GO_TEST_TLS_{name}"] = f"{tls.ca_file},{tls.cert_file},{tls.key_file}"
            run_tests("security", environment)
        self.assertEqual([stored_in(f"go-{name}") for name in ("agent", "own", "denied")],
                         [["bank_pg", "bank_my"], ["bank_my"], []])
