"""The arguments that assent_publish accepts, and the resulting deliveries."""
import assent
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import BOTH, DRIVER_ERRORS, PG, journal_sql
from assent_testkit.outbox.receivers import note
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import SharedClusterCase

_SMALL = 200


class Publish(SharedClusterCase):
    @classmethod
    def configure(cls, bed: OutboxCluster) -> None:
        bed.add_defaults()
        for resource in BOTH:
            bed.add_webhook(resource, "small", message_bytes_max=_SMALL)

    def test_a_message_arrives_with_its_id_key_and_headers(self) -> None:
        for resource, database in self.bed.databases.items():
            connection, entry = self.connect(resource), unique()
            with connection.cursor() as cursor:
                cursor.execute(database.publish_sql(
                    "events", "a b/ü", note(entry, [resource]), '{"X-Origin": "shop"}'))
                if resource != PG:
                    cursor.execute("SELECT @assent_message_id")
                id, = cursor.fetchone()
                cursor.execute(journal_sql(entry))
            connection.commit()
            arrival = self.arrival(entry)
            self.assertEqual((arrival.id, arrival.key, arrival.headers["x-origin"]),
                             (id, "a%20b%2F%C3%BC", "shop"))
            self.assertIsNone(self.arrival(self.publish(resource, None)).key)

    def stop_coordinator(self) -> None:
        # An earlier test may have left a seal, which can't be removed without a leader.
        for resource in BOTH:
            self.wait_until_drained(resource)
        self.bed.node.stop()
        self.addCleanup(self.bed.wait_until_ready)
        self.addCleanup(self.bed.node.start)

    def test_local_transactions_need_no_coordinator(self) -> None:
        self.stop_coordinator()
        for resource in BOTH:
            key = unique()
            entries = [self.publish(resource, key) for _ in range(5)]
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key), entries)

    def test_an_agent_that_starts_without_a_coordinator_delivers(self) -> None:
        self.stop_coordinator()
        for resource, agent in self.bed.agents.items():
            agent.stop()
            entry = self.publish(resource, "key")
            agent.start()
            self.assertEqual(self.arrival(entry).key, "key")

    def test_a_rollback_sends_nothing(self) -> None:
        client = self.bed.application()
        for resource in BOTH:
            key, connection = unique(), self.connect(resource)
            connection.cursor().execute(self.publish_sql(resource, key, "local"))
            connection.rollback()
            for prepared in (False, True):
                tx = client.transaction().begin()
                tx.execute(resource, self.publish_sql(resource, key, "global"), last=prepared)
                tx.rollback()
            entry = unique()
            with client.transaction() as tx:
                tx.execute(resource, "SAVEPOINT undone")
                tx.execute(resource, self.publish_sql(resource, key, "undone"))
                tx.execute(resource, "ROLLBACK TO SAVEPOINT undone")
                tx.execute(resource, self.publish_sql(resource, key, entry))
                for name in BOTH:
                    tx.execute(name, journal_sql(entry))
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key), [entry])

    def test_a_message_that_commits_after_a_newer_one_is_not_skipped(self) -> None:
        for resource, database in self.bed.databases.items():
            connection, entry = self.connect(resource), unique()
            connection.cursor().execute(
                database.publish_sql("events", None, note(entry, [resource])))
            connection.cursor().execute(journal_sql(entry))
            self.arrival(self.publish(resource, None))
            self.assertEqual(self.bed.consumer.of(entry), [])
            connection.commit()
            self.arrival(entry)

    def test_an_unknown_destination_is_refused(self) -> None:
        client = self.bed.application()
        for resource, database in self.bed.databases.items():
            with self.assertRaisesRegex(DRIVER_ERRORS, 'unknown destination "nowhere"'):
                self.publish(resource, "key", "nowhere")
            with self.assertRaisesRegex(DRIVER_ERRORS, "is a service; send it a TRY"):
                self.publish(resource, "key", service_of(resource))
            with self.assertRaisesRegex(assent.Aborted, "unknown destination") as caught:
                with client.transaction() as tx:
                    tx.execute(resource, database.publish_sql("nowhere", None, "{}"))
            self.assertFalse(caught.exception.retryable)

    def test_the_size_limit_is_exact(self) -> None:
        for resource in BOTH:
            room = _SMALL - len("key") - len(note(unique(), [resource], padding=""))
            with self.assertRaisesRegex(DRIVER_ERRORS,
                                        f"has {_SMALL + 1} bytes; send at most {_SMALL}"):
                self.publish(resource, "key", "small", padding="x" * (room + 1))
            entry = self.publish(resource, "key", "small", padding="x" * room)
            self.assertEqual(self.arrival(entry).data["padding"], "x" * room)

    def test_a_large_message_arrives_whole(self) -> None:
        for resource in BOTH:
            entry = self.publish(resource, None, padding="x" * 500_000)
            self.assertEqual(len(self.arrival(entry).data["padding"]), 500_000)

    def test_the_inbox_forgets_only_old_and_finished_steps(self) -> None:
        steps = [("old", "message"), ("new", "message"), ("open", "try"), ("done", "try"),
                 ("done", "confirm")]
        for resource, database in self.bed.databases.items():
            database.transact(lambda cursor: [database.step(cursor, "aged", *one) for one in steps])
            inbox = f"{database.tables}inbox"
            database.server.run(f"UPDATE {inbox} SET updated_ms = updated_ms - 86400000 * "
                                "CASE id WHEN 'new' THEN 6 ELSE 8 END WHERE consumer = 'aged'")
            self.bed.restart(self.bed.agents[resource])  # It prunes at its start.
            wait_until("the inbox is pruned", lambda: len(database.server.run(
                f"SELECT id FROM {inbox} WHERE consumer = 'aged'")) <= 2)
            runs = database.transact(
                lambda cursor: [database.step(cursor, "aged", *one) for one in steps[:4]])
            self.assertEqual(runs, [True, False, False, True])
