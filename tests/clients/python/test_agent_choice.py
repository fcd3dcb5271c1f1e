"""The choice among a resource's agents. The conformance suite has the rules of all clients."""
from dataclasses import replace

import assent
import fake
from assent.v1 import common_pb2
from grpc import StatusCode
from test_outcomes import AWAY, WithServers
from timeouts import PATIENCE


class TwoAgents(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.other = fake.Agent()
        self.addCleanup(self.other.stop)
        # Too short for a retry.
        self.client = self.connect(self.coordinator.address, patience=replace(PATIENCE, work=0.001),
                                   agents=[self.agent.address, self.other.address])

    def test_not_active_moves_only_a_branch_that_begin_registered(self) -> None:
        self.agent.then("Open", *2 * [fake.refuse(StatusCode.FAILED_PRECONDITION, "no",
                                                  reason=common_pb2.REASON_NOT_ACTIVE)])
        with self.assertRaises(assent.Aborted), self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1")
        with self.client.transaction(resources=["pg"]) as tx:
            tx.execute("pg", "SELECT 1")
        self.assertEqual([one.gid for one in self.other.requests("Open")], [f"{fake.GTRID}:pg"])

    def test_agent_lost_inside_a_branch_is_avoided_for_every_resource(self) -> None:
        self.agent.then("Execute", AWAY)
        with self.assertRaises(assent.Aborted), self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1")
            tx.execute("pg", "SELECT 2")
        with self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1")
            tx.execute("my", "SELECT 1")
        self.assertEqual([one.resource for one in self.other.requests("Open")], ["pg", "my"])

    def test_transient_refusal_is_reported_at_the_retry_limit(self) -> None:
        for agent, code in ((self.agent, StatusCode.FAILED_PRECONDITION),
                            (self.other, StatusCode.UNAVAILABLE)):
            agent.then("Open", fake.refuse(code, code.name, reason=common_pb2.REASON_DATABASE))
        with self.assertRaisesRegex(assent.Aborted, "UNAVAILABLE.*FAILED_PRECONDITION") as raised:
            with self.client.transaction() as tx:
                tx.execute("pg", "SELECT 1")
        self.assertTrue(raised.exception.retryable)

    def test_addresses_of_a_resource_are_checked(self) -> None:
        for given in ([], [self.agent.address, "nowhere"], None):
            with self.assertRaisesRegex(assent.InvalidArgument, "not a valid address"):
                self.connect(self.coordinator.address, agents={"pg": given})
