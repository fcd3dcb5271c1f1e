"""Starts the servers for the JUnit tests in system/, which report their own results."""
import os
import subprocess
import unittest
from pathlib import Path
from typing import Dict

from cluster import shared
from deployments import deployment
from policies import policy, tls_options
from testbed import Testbed, stored_in

JUNIT = Path(__file__).with_name("junit")


def addresses(bed: Testbed) -> Dict[str, str]:
    return {"ASSENT_COORDINATORS": ",".join(bed.addresses),
            "ASSENT_AGENTS": ",".join(f"{resource}={agent.options['listen']}"
                                      for resource, agent in bed.agents.items())}


class System(unittest.TestCase):
    def junit(self, classes: str, environment: Dict[str, str]) -> None:
        chosen = os.environ.get("ASSENT_JAVA_CLASSES", ".*")
        ran = subprocess.run([JUNIT, f"(?={chosen}){classes}"],
                             env={**os.environ, **environment})
        self.assertEqual(ran.returncode, 0)

    def test_on_databases(self) -> None:
        if "ASSENT_TEST_MYSQL" in os.environ:  # ShortPathTest counts on MariaDB's own votes.
            skipped, coordinator, agent = "ShortPath|Policy", shared().coordinators, shared().agents
        else:
            servers = deployment(finish_grace_ms=2000)
            skipped, coordinator, agent = "Policy", servers.coordinators[0], servers.agent
        self.junit(f"(?!{skipped}).*Test", {
            "COORDINATOR": coordinator, "AGENT": agent,
            "POSTGRESQL_URL": shared().postgresql,
            "MARIADB_URL": "{}://{user}@{host}:{port}/{database}".format(
                os.environ.get("ASSENT_JAVA_CONNECTOR", "mariadb"), **shared().mariadb)})

    def test_under_a_policy(self) -> None:
        with Testbed(policy()) as bed:
            self.junit("PolicyTest", {
                **addresses(bed),
                **{f"TLS_{name}": ",".join(tls_options(name).values())
                   for name in ("shop", "billing")}})
        self.assertEqual((stored_in("java"), stored_in("denied")), (["bank_pg", "bank_my"], []))
