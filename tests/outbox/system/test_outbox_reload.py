"""An agent takes new destinations, services and secrets while it runs."""
from typing import Any

import assent
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import BOTH, MY, PG, shared_databases
from assent_testkit.outbox.receivers import note
from assent_testkit.testbed import unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from outbox_case import OutboxCase


class Reload(OutboxCase):
    def reserve(self, client: assent.Client, resource: str) -> Any:
        """Returns the status of a committed try."""
        return client.run(lambda tx: tx.execute(
            service_of(resource), "TRY reserve(%s)", note(unique(), []))).rows[0][0]

    def test_destinations_and_services_are_added_and_removed(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()))
        bed.install()
        client = bed.application()
        original = {resource: agent.tables for resource, agent in bed.agents.items()}
        bed.add_defaults()
        for resource in BOTH:
            agent = bed.agents[resource]
            agent.reload()
            series = f'outbox_up{{resource="{resource}",destination="events"}}'
            agent.wait_for(series, 1)
            bed.wait_for_hellos(agent)
            self.arrival(self.publish(resource, unique()))
            self.assertEqual(self.reserve(client, resource), 200)
            self.wait_until_drained(resource)

            agent.tables = original[resource]
            agent.reload()
            wait_until("the service is removed", lambda: agent.logged("resource_removed"))
            self.assertIsNone(agent.metric(series))
            wait_until("its relay has stopped", lambda: agent.metric(
                f'outbox_up{{resource="{resource}",destination="{service_of(resource)}"}}') is None)
            bed.ctl("", "outbox", "remove", resource, "events")

    def test_a_removed_service_receives_the_confirm_of_its_last_try(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()))
        agent, original = bed.agents[PG], bed.agents[PG].tables
        bed.install()
        bed.add_service(PG, service_of(PG))
        agent.reload()
        agent.wait_for(f'outbox_up{{resource="{PG}",destination="{service_of(PG)}"}}', 1)
        bed.wait_for_hellos(agent)
        with bed.application().transaction(timeout=HANG_TIMEOUT) as tx:
            (_, _, id), = tx.execute(service_of(PG), "TRY reserve(%s)", note(unique(), [])).rows
            agent.tables = original
            agent.reload()
            wait_until("the removal waits", lambda: agent.logged("resource_removal_waits"))
        self.wait_until_drained(PG)
        self.assertEqual(bed.service.effects(id), {"try", "confirm"})
        wait_until("the service is removed", lambda: agent.logged("resource_removed"))

    def test_a_database_that_is_removed_with_its_service_delivers_the_last_confirm(self) -> None:
        bed = OutboxCluster(shared_databases()).add_defaults()
        self.start(bed).install()
        agent = bed.agents[PG]
        with bed.application().transaction(timeout=HANG_TIMEOUT) as tx:
            (_, _, id), = tx.execute(service_of(PG), "TRY reserve(%s)", note(unique(), [])).rows
            agent.tables = bed.resource_table(bed.databases[MY])
            agent.reload()
            wait_until("the database waits", lambda: agent.logged("its services have not received"))
        wait_until("both are removed", lambda: agent.logged("resource_removed") == 2)
        self.assertEqual(bed.service.effects(id), {"try", "confirm"})

    def test_a_replaced_secret_is_read_and_a_broken_one_is_not(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()).add_defaults())
        bed.install()
        client, agent = bed.application(), bed.agents[PG]

        def use() -> None:
            self.arrival(self.publish(PG, unique()))
            self.assertEqual(self.reserve(client, PG), 200)
            self.wait_until_drained(PG)

        use()
        bed.write_secret("webhook", "truncated")
        wait_until("the error is logged", lambda: agent.logged("secret_not_read"))
        use()
        self.assertEqual(agent.logged("destinations_renewed"), 0)

        bed.webhook.change_secret()
        bed.write_secret("webhook", bed.webhook.secret)
        wait_until("the secret is read", lambda: agent.logged("destinations_renewed"))
        use()
