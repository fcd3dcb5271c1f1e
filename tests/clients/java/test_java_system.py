"""Starts the servers for the JUnit tests in system/, which report their own results."""
import functools
import os
import subprocess
import unittest
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Dict

from assent_testkit.certificates import Authority, Certificate
from assent_testkit.cluster import Cluster, shared
from assent_testkit.deployment import Deployment
from assent_testkit.policies import certificate, policy, tls_options
from assent_testkit.ports import reserve_address
from assent_testkit.testbed import Testbed, stored_in
from assent_testkit.timeouts import LONG_HOLDS
from direct_tls_server import DirectTlsServer
from java_outboxes import with_outboxes

JUNIT = Path(__file__).with_name("junit")
_RESERVED = ExitStack()


def addresses(bed: Testbed) -> Dict[str, str]:
    return {"ASSENT_COORDINATORS": ",".join(bed.addresses),
            "ASSENT_AGENTS": ",".join(f"{resource}={agent.options['listen']}"
                                      for resource, agent in bed.agents.items())}


@functools.cache
def servers() -> Dict[str, str]:
    if "ASSENT_TEST_MYSQL" in os.environ:
        coordinator, agent = shared().coordinators, shared().agents
    else:
        resources = shared().resources("java")
        # Tracing needs an address. This one refuses connections.
        own = Deployment(profile=LONG_HOLDS, finish_grace_ms=2000,
                         otlp_endpoint=f"http://{reserve_address(_RESERVED)}")
        coordinator, agent = own.coordinators[0], own.add_agent("agent", resources).address
        own.wait_for_resources(2)
    return variables_of(shared(), coordinator, agent)


def variables_of(cluster: Cluster, coordinator: str, agent: str) -> Dict[str, str]:
    return {"COORDINATOR": coordinator, "AGENT": agent, "POSTGRESQL_URL": cluster.postgresql,
            "MARIADB_URL": "{}://{user}@{host}:{port}/{database}".format(
                os.environ.get("ASSENT_JAVA_CONNECTOR", "mariadb"), **cluster.mariadb)}


def direct_tls_servers(bed: Testbed) -> Dict[str, str]:
    """For each kind of certificate: the address of a server, and the file with its report."""
    own = Authority(Path(certificate("node1").ca_file).parent)
    other = Authority(bed.directory / "other-ca")
    variables = {}
    for kind, files in (
            ("RIGHT", Certificate(*tls_options("node1").values())),
            ("OTHER_CA", other.issue("node", "node1", "--host", "127.0.0.1")),
            ("OTHER_NAME", own.issue("node", "elsewhere", "--host", "elsewhere.example"))):
        report = bed.directory / f"{kind}.report"
        server = bed.enter_context(closing(DirectTlsServer(
            bed.addresses[0], files.cert_file, files.key_file, report)))
        variables[f"DIRECT_{kind}"] = f"{server.address},{report}"
    return variables


class System(unittest.TestCase):
    def junit(self, classes: str, environment: Dict[str, str]) -> None:
        chosen = os.environ.get("ASSENT_JAVA_CLASSES", ".*")
        ran = subprocess.run([JUNIT, f"(?={chosen}){classes}"],
                             env={**os.environ, **environment})
        self.assertEqual(ran.returncode, 0)

    def test_on_databases(self) -> None:
        skipped = "Policy|Publish|Standby"
        if "ASSENT_TEST_MYSQL" in os.environ:  # ShortPathTest counts on MariaDB's own votes.
            skipped += "|ShortPath|Trace|Filter"
        self.junit(f"(?!{skipped}).*Test", servers())

    def test_publishing(self) -> None:
        with with_outboxes(mysql="ASSENT_TEST_MYSQL" in os.environ) as cluster:
            self.junit("PublishTest", {"ASSENT_AGENTS": cluster.agents, **variables_of(
                cluster, cluster.members.leader().address, cluster.agent_of["bank_pg"].address)})

    def test_with_a_synchronous_standby(self) -> None:
        """It runs last, because the agents need some time to notice that the standby is gone."""
        self.junit("StandbyTest", servers())

    def test_under_a_policy(self) -> None:
        with Testbed(policy()) as bed:
            self.junit("PolicyTest", {
                **addresses(bed), **direct_tls_servers(bed),
                **{f"TLS_{name}": ",".join(tls_options(name).values())
                   for name in ("shop", "billing")}})
        self.assertEqual((stored_in("java"), stored_in("denied")), (["bank_pg", "bank_my"], []))
