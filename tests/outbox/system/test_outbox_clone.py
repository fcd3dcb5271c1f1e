"""A copy of the database has the same rows, but its agent must not act on them."""
from contextlib import ExitStack, closing
from typing import List

from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import PG, PostgresqlDatabase, journal_sql
from assent_testkit.outbox.receivers import note
from assent_testkit.relay import Relay
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import OutboxCase


class Clone(OutboxCase):
    def operations_with_a_clone(self, bug: str = "") -> List[str]:
        """The operations that the service receives for a try that commits after the database was
        copied."""
        cleanup = self.enterContext(ExitStack())
        database = PostgresqlDatabase(cleanup, PG, Postgresql(cleanup))
        bed = self.start(OutboxCluster({PG: database}, agents_each=2).add_defaults())
        bed.install()
        _, stray = bed.agents_of[PG]
        stray.stop()
        entry = unique()
        with bed.application().transaction() as tx:
            tx.execute(PG, journal_sql(entry))
            tx.execute(service_of(PG), "TRY reserve(%s)", note(entry, [PG]))
            clone = Postgresql(cleanup, blank=True)
            clone.clone(database.server)
            clone.boot()
        self.wait_until_drained(PG)
        with closing(clone.connect()) as connection, connection.cursor() as cursor:
            cursor.execute(database.publish_sql("events", None, note(entry, [PG])))
            connection.commit()

        stray.tables = stray.tables.replace(str(database.gate.port), str(clone.port))
        stray.environment = {**stray.environment, **({"ASSENT_MUTANT": bug} if bug else {})}
        stray.start()

        def operations() -> List[str]:
            return [one.operation for one in bed.service.of(entry) + bed.consumer.of(entry)]

        wait_until("the agent has sent both rows, or refuses to", lambda: (
            stray.log.read_text().count("have not accepted this agent") >= 2
            or len(operations()) == 4))
        return operations()

    def test_a_refused_agent_sends_nothing(self) -> None:
        self.assertEqual(self.operations_with_a_clone(), ["try", "confirm"])

    def test_detects_the_seeded_relay_that_ignores_the_refusal(self) -> None:
        self.assertEqual(self.operations_with_a_clone("relay_ignores_refusal"),
                         ["try", "confirm", "cancel", "message"])

    def test_a_refused_agent_delivers_after_its_address_has_moved_to_the_original(self) -> None:
        cleanup = self.enterContext(ExitStack())
        database = PostgresqlDatabase(cleanup, PG, Postgresql(cleanup))
        bed = self.start(OutboxCluster({PG: database}, agents_each=2).add_defaults())
        bed.install()
        first, stray = bed.agents_of[PG]
        stray.stop()
        clone = Postgresql(cleanup, blank=True)
        clone.clone(database.server)
        clone.boot()
        address = cleanup.enter_context(closing(Relay(clone.port)))
        stray.tables = stray.tables.replace(str(database.gate.port), str(address.port))
        stray.start()
        wait_until("the agent refuses to send",
                   lambda: stray.log.read_text().count("have not accepted this agent") >= 2)

        first.stop()
        address.lead_to(database.server.port)
        clone.stop()
        entry = unique()
        with closing(database.connect()) as connection, connection.cursor() as cursor:
            cursor.execute(database.publish_sql("events", None, note(entry, [])))
            connection.commit()
        wait_until("the message arrives", lambda: bed.consumer.of(entry))
