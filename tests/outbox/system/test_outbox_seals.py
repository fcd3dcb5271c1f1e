"""A distributed transaction's message waits until every database shows the commit."""
from functools import partial
from typing import Any, Callable, Dict, List, Tuple

import assent
from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import BOTH, MY, PG, journal_sql, shared_databases
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import OutboxCase, SharedClusterCase, other


class Transactions(OutboxCase):
    """Each publishes in `resource`, and writes to both databases."""

    def statements(self, resource: str, key: str, entry: str) -> List[Tuple[str, str]]:
        return [(resource, self.publish_sql(resource, key, entry)),
                (resource, journal_sql(entry)), (other(resource), journal_sql(entry))]

    def agent_held(self, resource: str, key: str, entry: str, **options: Any) -> None:
        with self.bed.application().transaction(**options) as tx:
            for name, sql in self.statements(resource, key, entry):
                tx.execute(name, sql)

    def prepared_early(self, resource: str, key: str, entry: str) -> None:
        with self.bed.application().transaction() as tx:
            tx.execute(other(resource), journal_sql(entry))
            tx.execute(resource, journal_sql(entry))
            tx.execute(resource, self.publish_sql(resource, key, entry), last=True)

    def batch(self, resource: str, key: str, entry: str) -> None:
        self.bed.application().batch(self.statements(resource, key, entry))

    def app_held(self, client: assent.Client, connections: Dict[str, Any], resource: str, key: str,
                 entry: str) -> None:
        with client.transaction(connections=connections):
            for name, sql in self.statements(resource, key, entry):
                connections[name].cursor().execute(sql)

    def promoted(self, resource: str, key: str, entry: str) -> None:
        """It publishes while it is still local."""
        connection = self.connect(resource)
        with self.bed.application().transaction(local_first=True) as tx:
            tx.enlist(resource, connection)
            connection.cursor().execute(self.publish_sql(resource, key, entry))
            connection.cursor().execute(journal_sql(entry))
            tx.execute(other(resource), journal_sql(entry))

    def joined(self, resource: str, key: str, entry: str, way: str) -> None:
        with self.bed.application().transaction() as tx:
            tx.execute(other(resource), journal_sql(entry))
            headers = tx.headers()
            with assent.detached(), self.bed.application().join(headers) as join:
                run: Callable[[str], object] = partial(join.execute, resource)
                if way == "enlisted":
                    join.enlist(resource, connection := self.connect(resource))
                    run = connection.cursor().execute
                elif way == "held":
                    run = join.borrow(resource, partial(self.connect, resource),
                                      lambda _: None).cursor().execute
                run(self.publish_sql(resource, key, entry))
                run(journal_sql(entry))


class NotEarly(Transactions, SharedClusterCase):
    def check(self, transaction: Callable[..., None], **options: Any) -> None:
        for resource in BOTH:
            with self.subTest(resource):
                self.assert_not_early(resource, partial(transaction, resource, **options))

    def test_agent_held(self) -> None:
        self.check(self.agent_held)

    def test_prepared_with_the_last_statement(self) -> None:
        self.check(self.prepared_early)

    def test_three_phase(self) -> None:
        self.check(self.agent_held, protocol="3pc")

    def test_batch(self) -> None:
        self.check(self.batch)

    def test_app_held(self) -> None:
        for resource in BOTH:
            transaction = partial(self.app_held, self.bed.application(),
                                  {name: self.connect(name) for name in BOTH}, resource)
            for voter in ("the agent", "the connection, after its first commit"):
                with self.subTest(resource, voter=voter):
                    self.assert_not_early(resource, transaction)

    def test_promoted(self) -> None:
        self.check(self.promoted)

    def test_joined_through_the_agent(self) -> None:
        self.check(self.joined, way="agent")

    def test_joined_on_an_own_connection(self) -> None:
        self.check(self.joined, way="enlisted")

    def test_joined_on_a_held_session(self) -> None:
        self.check(self.joined, way="held")

    def test_a_restarted_coordinator_still_holds_the_message(self) -> None:
        key, entry = unique(), unique()
        with self.half_committed(MY, entry,
                                 partial(self.agent_held, PG, key, entry, wait_applied=False)):
            self.bed.node.stop()
            self.bed.node.start()
            self.bed.wait_until_ready()
            wait_until("the relay has held the message repeatedly", lambda: (
                self.first_deliveries(key) or any(
                    one["failures"] > 1 for one in self.bed.blocked(PG))))
            self.assertEqual(self.first_deliveries(key), [])
        self.arrival(entry)


class Heuristic(Transactions):
    def test_its_message_is_held_until_release(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()).add_defaults())
        bed.install()
        key, entry, lagging = unique(), unique(), bed.databases[PG]
        with self.half_committed(PG, entry,
                                 partial(self.agent_held, MY, key, entry, wait_applied=False)):
            (gid,), = lagging.server.prepared()
            lagging.server.run(f"ROLLBACK PREPARED '{gid}'")
        later = self.publish(MY, key)
        held = bed.blocked(MY)[0]
        # The finding can precede the log record, and lapses while the leader is slow to answer.
        finding = f"transaction {held['sealed_by']} are held, because its outcome is heuristic"
        wait_until("the held message is reported", lambda: finding in bed.outbox_findings())
        wait_until("the outcome is shown",
                   lambda: "HEURISTIC" in bed.report("show", held["sealed_by"])["state"])
        self.assertEqual(self.first_deliveries(key), [])

        bed.ctl("", "outbox", "release", MY, held["sealed_by"], "--reason", "repaired by hand")
        self.wait_until_drained(MY)
        self.assertEqual(self.first_deliveries(key), [entry, later])
        self.assertEqual(bed.consumer.early.pop(), (entry, PG))
        self.assertIn("no message waits",
                      bed.ctl("", "outbox", "release", MY, held["sealed_by"], exits=[1]))
        wait_until("the finding has gone", lambda: not bed.outbox_findings())


class SeededBugs(Transactions):
    """The receiver's check notices a message that is sent too soon."""

    def check(self, mutant: str) -> None:
        bed = self.start(OutboxCluster(shared_databases(), mutant=mutant).add_defaults())
        bed.install()
        for resource in BOTH:
            entry = unique()
            with self.half_committed(other(resource), entry,
                                     partial(self.agent_held, resource, "key", entry)):
                wait_until("the check fails", bed.problems)
            self.assertEqual(bed.consumer.early.pop(), (entry, other(resource)))

    def test_relay_ignores_seal(self) -> None:
        self.check("relay_ignores_seal")

    def test_seal_ends_at_decision(self) -> None:
        self.check("seal_ends_at_decision")
