"""The campaign's workers survive the faults that it injects."""
from contextlib import closing
from functools import partial

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import BOTH, shared_databases
from assent_testkit.testbed import unique
from outbox_case import OutboxCase
from outbox_load import Worker
from outbox_plans import Message, Plan


class Workers(OutboxCase):
    def test_a_connection_that_is_lost_after_the_decision_is_replaced(self) -> None:
        # After the grace period, an agent also kills the session of a worker that is merely slow.
        self.start(OutboxCluster(shared_databases(), finish_grace_ms=5000).add_defaults()).install()
        worker = self.enterContext(closing(Worker(self.bed, self.bed.application())))
        for resource in BOTH:
            with self.subTest(resource):
                first, second = (Plan(unique(), "own", sorted(BOTH),
                                      [Message(resource, "events", None)]) for _ in range(2))
                with self.half_committed(resource, first.entry, partial(worker.run, first)):
                    self.bed.databases[resource].crash()
                self.arrival(first.entry)
                worker.run(second)
                self.assertEqual((first.committed, second.committed), (True, True))
                self.arrival(second.entry)
                self.wait_until_drained(resource)
