"""An HTTP service in a transaction. Each try ends in either confirm or cancel."""
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any, Dict, List, Set, Tuple

import assent
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import BOTH, journal_sql
from assent_testkit.outbox.receivers import note
from assent_testkit.testbed import unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from outbox_case import SharedClusterCase, other

TRY = "TRY reserve(%s)"
# The calls that the service has received, and those that it has applied.
Ending = Tuple[List[str], Set[str]]
CONFIRMED: Ending = (["try", "confirm"], {"try", "confirm"})
CANCELLED: Ending = (["try", "cancel"], {"try", "cancel"})
REFUSED: Ending = (["try", "cancel"], set())
NEVER_TRIED: Ending = (["cancel"], set())


def hasty(resource: str) -> str:
    """A service with a short timeout, within which its try must still arrive."""
    return resource.replace("bank_", "hasty_")


class Tries(SharedClusterCase):
    @classmethod
    def configure(cls, bed: OutboxCluster) -> None:
        bed.add_defaults()
        for resource in BOTH:
            bed.add_service(resource, hasty(resource), timeout_ms=5000)

    def setUp(self) -> None:
        self.client = self.bed.application(services={hasty(one): one for one in BOTH})
        self.entries = {resource: unique() for resource in BOTH}

    def reserve(self, resource: str, service: str = "", **more: Any) -> assent.Rows:
        """Commits a try together with both databases."""
        entry = self.entries[resource]
        with self.client.transaction() as tx:
            self.write(tx, entry)
            return tx.execute(service or service_of(resource), TRY, note(entry, BOTH, **more))

    @staticmethod
    def write(tx: assent.Transaction, entry: str) -> None:
        for name in BOTH:
            tx.execute(name, journal_sql(entry))

    def assert_endings(self, *expected: Ending) -> None:
        """Of the tries in the transaction of each resource. A call may be repeated."""
        for resource, entry in self.entries.items():
            self.wait_until_drained(resource)
            calls: Dict[str, List[str]] = {}
            for one in self.bed.service.of(entry):
                self.assertEqual(one.action, "reserve")
                calls.setdefault(one.id, []).append(one.operation)
            endings = [(list(dict.fromkeys(operations)), self.bed.service.effects(id))
                       for id, operations in calls.items()]
            self.assertEqual(endings, list(expected), resource)
            for database in self.bed.databases.values():
                self.assertEqual(database.shows(entry), CONFIRMED in expected)

    def test_a_commit_confirms(self) -> None:
        for resource, entry in self.entries.items():
            row, = self.reserve(resource)
            self.assertEqual((row["status"], row["body"], row["id"]),
                             (200, "reserved", self.bed.service.of(entry)[0].id))
        self.assert_endings(CONFIRMED)

    def test_a_batch_confirms_each_try(self) -> None:
        for resource, entry in self.entries.items():
            self.client.batch([*((name, journal_sql(entry)) for name in BOTH),
                               *[(service_of(resource), TRY, [note(entry, BOTH)])] * 2])
        self.assert_endings(CONFIRMED, CONFIRMED)

    def test_a_rollback_cancels(self) -> None:
        for resource, entry in self.entries.items():
            tx = self.client.transaction().begin()
            self.write(tx, entry)
            for last in (False, True):
                tx.execute(service_of(resource), TRY, note(entry, BOTH), last=last)
            tx.rollback()
        self.assert_endings(CANCELLED, CANCELLED)

    def test_a_retry_follows_the_cancel_of_its_first_attempt(self) -> None:
        for resource, entry in self.entries.items():
            for prepared in (False, True):
                tx = self.client.transaction().begin()
                tx.execute(service_of(resource), TRY, note(entry, BOTH), last=prepared)
                tx.rollback()
            self.reserve(resource)
            self.assertEqual([one.operation for one in self.bed.service.of(entry)][:5],
                             ["try", "cancel", "try", "cancel", "try"])
        self.assert_endings(CANCELLED, CANCELLED, CONFIRMED)

    def test_a_refusal_aborts_and_cancels_every_try(self) -> None:
        for (resource, entry), status in zip(self.entries.items(), (409, 503)):
            with self.assertRaisesRegex(assent.Aborted, f"HTTP {status}: no funds") as caught:
                with self.client.transaction() as tx:
                    self.write(tx, entry)
                    tx.execute(service_of(resource), TRY, note(entry, BOTH))
                    tx.execute(service_of(resource), TRY, note(entry, BOTH, status=status))
            self.assertEqual(caught.exception.retryable, status == 503)
        self.assert_endings(CANCELLED, REFUSED)

    def test_keep_on_error_cancels_only_the_refused_try(self) -> None:
        for resource, entry in self.entries.items():
            with self.client.transaction() as tx:
                self.write(tx, entry)
                with self.assertRaisesRegex(assent.StatementError, "HTTP 402"):
                    tx.try_execute(service_of(resource), TRY, note(entry, BOTH, status=402))
                tx.execute(service_of(resource), TRY, note(entry, BOTH))
        self.assert_endings(REFUSED, CONFIRMED)

    def test_a_timeout_cancels_and_the_inbox_refuses_the_late_try(self) -> None:
        service = self.bed.service
        with ThreadPoolExecutor() as pool:
            tries = [pool.submit(self.reserve, one, hasty(one), slow=True) for one in BOTH]
        for done in tries:
            with self.assertRaises(assent.Aborted) as caught:
                done.result()
            self.assertTrue(caught.exception.retryable, caught.exception)
        for resource in BOTH:
            self.wait_until_drained(resource)
        service.proceed.set()
        wait_until("both tries are refused", lambda: len(service.refused) == 2)
        self.assert_endings(REFUSED)

    def test_a_try_outlives_an_abandoned_one_while_its_transaction_is_open(self) -> None:
        with assent.detached():
            transactions = [self.client.transaction().begin() for _ in BOTH]
        for tx, (resource, entry) in zip(transactions, self.entries.items()):
            self.write(tx, entry)
            tx.execute(service_of(resource), TRY, note(entry, BOTH))
            with self.assertRaises(assent.StatementError):
                tx.try_execute(service_of(resource), TRY, note(entry, BOTH, status=402))
        abandoned = [unique() for _ in BOTH]
        for resource, entry in zip(BOTH, abandoned):
            with assent.detached():
                tx = self.client.transaction().begin()
                tx.execute(service_of(resource), TRY, note(entry, BOTH))
                tx.rollback()
        wait_until("the younger tries are cancelled", lambda: all(
            self.bed.service.of(entry)[-1].operation == "cancel" for entry in abandoned))
        for tx in transactions:
            tx.commit()
        self.assert_endings(CONFIRMED, REFUSED)

    def test_a_confirm_is_not_early(self) -> None:
        for resource, entry in self.entries.items():
            name = service_of(resource)
            with self.half_committed(other(resource), entry, partial(self.reserve, resource)):
                wait_until("the relay has held the confirm for a while", lambda: (
                    len(self.bed.service.of(entry)) > 1
                    or any(one["failures"] for one in self.bed.blocked(resource, name))))
                self.assertEqual([one.operation for one in self.bed.service.of(entry)], ["try"])
        self.assert_endings(CONFIRMED)

    def test_invalid_use_reaches_no_service(self) -> None:
        for resource, entry in self.entries.items():
            for sql, parameters, isolation, message in (
                    ("SELECT 1", [], None, "accepts only TRY"),
                    (TRY, ["{"], None, "pass valid JSON"),
                    (TRY, [5], None, "a text with JSON"),
                    (TRY, [note(entry, BOTH)], "serializable", "serializable")):
                with self.assertRaisesRegex(assent.Error, message):
                    with self.client.transaction(isolation=isolation) as tx:
                        tx.execute(service_of(resource), sql, parameters)
        self.assert_endings()

    def kill_agents_at(self, failpoint: str, aborts: bool = True) -> None:
        bed = self.bed
        for resource, agent in bed.agents.items():
            stopped = bed.restart(agent, stop_at=failpoint)
            bed.wait_for_agents(resource, service_of(resource))
            with ThreadPoolExecutor() as pool:
                done = pool.submit(self.reserve, resource)
                try:
                    wait_until(f"the agent has reached {failpoint}", stopped.exists)
                    if not aborts:  # The recovery of an earlier commit can reach it too.
                        wait_until("the transaction has committed", partial(
                            bed.databases[other(resource)].shows, self.entries[resource]))
                finally:
                    bed.restart(agent)
                error = done.exception(HANG_TIMEOUT)
            self.assertIsInstance(error, assent.Aborted if aborts else type(None))
            bed.wait_for_agents(resource, service_of(resource))

    def test_agent_killed_after_recording_the_try(self) -> None:
        self.kill_agents_at("agent.try.inserted")
        self.assert_endings(NEVER_TRIED)

    def test_agent_killed_before_the_request(self) -> None:
        self.kill_agents_at("agent.try.locked")
        self.assert_endings(NEVER_TRIED)

    def test_agent_killed_after_the_response(self) -> None:
        self.kill_agents_at("agent.try.answered")
        self.assert_endings(CANCELLED)

    def test_agent_killed_after_the_decision(self) -> None:
        self.kill_agents_at("agent.commit.before", aborts=False)
        self.assert_endings(CONFIRMED)

    def test_agent_killed_after_the_confirm(self) -> None:
        self.kill_agents_at("agent.outbox.send.after", aborts=False)
        self.assert_endings(CONFIRMED)
