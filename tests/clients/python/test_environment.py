"""Settings from environment variables. The conformance suite connects with TLS."""
import os
from typing import Any
from unittest import mock

import assent
import fake
from test_outcomes import WithServers
from timeouts import PATIENCE


class Environment(WithServers):
    def variables(self, **values: str) -> Any:
        values = {"COORDINATORS": f" {self.coordinator.address} ", "AGENTS": self.agent.address,
                  **values}
        return mock.patch.dict(os.environ, {f"ASSENT_{name}": values[name] for name in values})

    def test_agents_by_resource_and_for_all(self) -> None:
        named = fake.Agent()
        self.addCleanup(named.stop)
        with self.variables(AGENTS=f"{self.agent.address}, my={named.address}", TLS_CA_FILE=""):
            with assent.Client(patience=PATIENCE) as client, client.transaction() as tx:
                tx.open("pg")
                tx.open("my")
        self.assertEqual([[request.resource for request in agent.requests("Open")]
                          for agent in (self.agent, named)], [["pg"], ["my"]])

    def test_blank_agents_are_unset_but_blank_coordinators_are_refused(self) -> None:
        for blank in ("", " \t"):
            with self.variables(AGENTS=blank), assent.Client() as client:
                self.assertFalse(client._shared.agents_configured)
            with self.variables(COORDINATORS=blank):
                self.assertRaisesRegex(assent.InvalidArgument, "ASSENT_COORDINATORS", assent.Client)

    def test_bad_variable_is_refused_by_name(self) -> None:
        for name, value, named in (("COORDINATORS", "pg=127.0.0.1:1", "COORDINATORS"),
                                   ("AGENTS", "pg=", "AGENTS"),
                                   ("TLS_CA_FILE", os.devnull, "TLS_CA_FILE"),
                                   ("TLS_CERT_FILE", os.devnull, "TLS_KEY_FILE"),
                                   ("TLS_SERVER_NAME", "node", "TLS_CA_FILE")):
            with self.subTest(name), self.variables(**{name: value}):
                self.assertRaisesRegex(assent.InvalidArgument, f"ASSENT_{named}", assent.Client)
                self.assertTrue(self.connect(self.coordinator.address).run(lambda tx: tx.gtrid))
