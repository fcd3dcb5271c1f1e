"""The outbox with three coordinators, two groups, mutual TLS and an enforced policy."""
from typing import Set

import assent
from assent._transport.routes import group_of
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import BOTH, MY, PG, journal_sql, shared_databases
from assent_testkit.outbox.receivers import note
from assent_testkit.policies import policy
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import OutboxCase

_POLICY = policy({
    "agent.agent-pg0": {"resources": [PG, service_of(PG)]},
    "agent.agent-my0": {"resources": [MY, service_of(MY)]},
    "service.shop": {"write": [*BOTH, service_of(PG)]},
    "operator.reader": {"read": [PG]}})


class UnderAPolicy(OutboxCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(OutboxCluster(
            shared_databases(), text=_POLICY, tls=True, nodes=3, groups=2,
            election_timeout_ms=5000).add_defaults())  # A stalled node must not cause an election.
        # Otherwise balancing could transfer the leadership during a command.
        wait_until("the groups have different leaders", lambda: sorted(
            sum(node.metric(series) or 0 for series in ("leader", 'leader{group="1"}'))
            for node in cls.bed.nodes) == [0, 1, 1])
        cls.bed.install()
        cls.bed.wait_for_agents(*map(service_of, BOTH))

    def test_no_message_of_any_group_is_early(self) -> None:
        groups: Set[str] = set()
        client = self.bed.application()

        def transaction(key: str, entry: str) -> None:
            def commits_in_another_group() -> bool:
                with client.transaction(client_key=unique()) as tx:  # The key selects the group.
                    if (group := group_of(tx.gtrid)) in groups:
                        return False
                    groups.add(group)
                    tx.execute(PG, self.publish_sql(PG, key, entry))
                    for resource in BOTH:
                        tx.execute(resource, journal_sql(entry))
                return True

            wait_until("a transaction begins in another group", commits_in_another_group)

        for _ in range(2):
            self.assert_not_early(PG, transaction)
        self.assertEqual(len(groups), 2)

    def reserve(self, resource: str, entry: str) -> None:
        with self.bed.application().transaction() as tx:
            tx.execute(resource, journal_sql(entry))
            tx.execute(service_of(resource), "TRY reserve(%s)", note(entry, [resource]))

    def test_a_try_needs_a_grant_on_its_service(self) -> None:
        allowed, denied = unique(), unique()
        self.reserve(PG, allowed)
        with self.assertRaises(assent.Aborted) as caught:
            self.reserve(MY, denied)
        self.assertEqual(caught.exception.branch_cause, assent.BranchCause.PERMISSION)
        for resource in BOTH:
            self.wait_until_drained(resource)
        self.assertEqual({one.operation for one in self.bed.service.of(allowed)},
                         {"try", "confirm"})
        self.assertEqual(self.bed.service.of(denied), [])

    def test_a_payload_needs_a_read_grant(self) -> None:
        self.bed.ctl("anna", "outbox", "pause", PG, "events")
        self.addCleanup(self.bed.ctl, "anna", "outbox", "resume", PG, "events")
        entry = self.publish(PG, unique())
        listed, = self.bed.ctl_json("prometheus", "outbox", "list", PG, "events")["messages"]
        show = ["outbox", "show", PG, "events", listed["id"]]
        self.assertNotIn(entry, self.bed.ctl("anna", *show))
        self.assertIn("read", self.bed.ctl("anna", *show, "--payload", exits=[1]))
        self.assertIn(entry, self.bed.ctl("reader", *show, "--payload"))
