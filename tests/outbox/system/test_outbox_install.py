"""The installation of an outbox in a running cluster, and the cost of having none."""
from contextlib import closing
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Dict, List

from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import BOTH, MY, PG, journal_sql, shared_databases
from assent_testkit.outbox.receivers import note
from assent_testkit.testbed import Daemon, unique
from assent_testkit.waiting import wait_until
from assent_testkit.wiretap import Wiretap
from outbox_case import OutboxCase


class Install(OutboxCase):
    def through(self, agent: Daemon, resource: str, key: str, entry: str) -> None:
        agents = {name: one.options["listen"]
                  for name, one in {**self.bed.agents, resource: agent}.items()}
        with self.bed.client_of(agents) as client, client.transaction() as tx:
            tx.execute(resource, self.publish_sql(resource, key, entry))
            for name in BOTH:
                tx.execute(name, journal_sql(entry))

    def test_publishing_works_as_soon_as_init_returns(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()).add_defaults())
        wait_until("the missing outboxes are reported", lambda: all(
            f"resource init {resource} --outbox" in bed.outbox_findings() for resource in BOTH))
        client, entries = bed.application(), []
        bed.ctl("", "resource", "init", MY, "--inbox")  # The receivers use both inboxes.
        for resource in BOTH:
            self.assertIn("has no outbox", bed.ctl("", "outbox", "list", resource, exits=[1]))
            bed.ctl("", "resource", "init", resource, "--outbox", "--inbox")
            entries += [self.publish(resource, "key"), entry := unique()]
            with client.transaction() as tx:
                tx.execute(resource, self.publish_sql(resource, "key", entry))
                tx.execute(service_of(resource), "TRY reserve(%s)", note(entry, BOTH))
                for name in BOTH:
                    tx.execute(name, journal_sql(entry))
        for resource in BOTH:
            self.wait_until_drained(resource)
        self.assertCountEqual(self.first_deliveries("key"), entries)
        wait_until("no finding is left", lambda: not bed.outbox_findings())

    def test_every_agent_of_a_resource_seals_as_soon_as_init_returns(self) -> None:
        bed = self.start(OutboxCluster(shared_databases(), agents_each=2).add_defaults())
        bed.wait_for_agents(*BOTH)
        for resource in BOTH:
            bed.ctl("", "resource", "init", resource, "--inbox")
        for resource in BOTH:
            bed.ctl("", "resource", "init", resource, "--outbox")
            for agent in reversed(bed.agents_of[resource]):
                self.assert_not_early(resource, partial(self.through, agent, resource))

    def test_a_repeated_init_keeps_the_backlog(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()).add_defaults())
        bed.install()
        for resource in BOTH:
            bed.ctl("", "outbox", "pause", resource, "events")
            entry = self.publish(resource, None)
            bed.ctl("", "resource", "init", resource, "--outbox", "--inbox")
            listed, = bed.report("outbox", "list", resource, "events")["destinations"]
            self.assertEqual((listed["paused"], listed["messages"]), (True, 1))
            bed.ctl("", "outbox", "resume", resource, "events")
            self.arrival(entry)
            self.wait_until_drained(resource)

    def test_init_succeeds_if_the_agent_reconnects_before_its_reply(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()).add_defaults())
        database, last_statement = bed.databases[MY], b"SET sql_mode = @assent_sql_mode"
        with ThreadPoolExecutor() as pool, database.gate.closed(lambda sql: last_statement in sql):
            done = pool.submit(bed.ctl, "", "resource", "init", MY, "--outbox")
            bed.wait_for_hellos(bed.agents[MY])
        done.result()
        self.assertEqual(database.count("destinations"), 2)

    def test_another_user_installs_the_printed_script(self) -> None:
        bed = self.start(OutboxCluster(shared_databases(), agent_may_install=False).add_defaults())
        for resource, database in bed.databases.items():
            refusal = bed.ctl("", "resource", "init", resource, "--outbox", exits=[1])
            self.assertIn("--print --agent-user USER", refusal)
            user = ("--agent-user", database.agent_user)
            script = bed.ctl("", "outbox", "schema", database.server.kind, *user)
            self.assertEqual(script, bed.ctl("", "resource", "init", resource, "--outbox",
                                             "--inbox", "--print", *user))
            database.run_script(script)
        for resource, database in bed.databases.items():
            wait_until("the agent has registered its destination and its service",
                       lambda: database.count("destinations") == 2)
            bed.wait_for_hellos(bed.agents[resource])
        for resource in BOTH:
            self.assert_not_early(resource, partial(self.through, bed.agents[resource], resource))

    def test_only_a_resource_with_an_outbox_is_sealed_or_polled(self) -> None:
        bed = self.start(OutboxCluster(shared_databases()))
        for resource in BOTH:
            for own in (False, True):
                self.assertEqual(self.outbox_requests(resource, own), [])
        round_trips = self.round_trips()
        self.assertEqual(round_trips[PG], "begin insert prepare commit")
        bed.ctl("", "resource", "init", PG, "--outbox")
        for own in (False, True):
            self.assertEqual(self.outbox_requests(MY, own), [])
            self.assertEqual(len(self.outbox_requests(PG, own)), 1)
        bed.ctl("", "resource", "init", MY, "--outbox")
        for own in (False, True):
            self.assertEqual(len(self.outbox_requests(MY, own)), 1)
        self.assertEqual(self.round_trips(), round_trips)

    def outbox_requests(self, resource: str, own: bool) -> List[bytes]:
        """The requests that use the outbox during one transaction on both databases."""
        connections = {name: self.connect(name) for name in BOTH if own}
        with self.bed.databases[resource].gate.recording() as requests:
            with self.bed.application().transaction(connections=connections) as tx:
                for name in BOTH:
                    run = connections[name].cursor().execute if own else partial(tx.execute, name)
                    run(journal_sql(unique()))
        self.assertTrue(any(b"INSERT INTO journal" in one for one in requests), requests)
        marks = (b"seal('", b"assent_outbox", b"assent_seals ", b"assent_messages.outbox",
                 b"assent_messages.seals")
        return [one for one in requests if any(mark in one for mark in marks)]

    def round_trips(self) -> Dict[str, str]:
        """Those of own connections in their third transaction, without the periodic check."""
        taps = {name: self.enterContext(closing(Wiretap(database.server.port)))
                for name, database in self.bed.databases.items()}
        connections = {name: self.connect(name, tap.port) for name, tap in taps.items()}
        client = self.bed.application()
        for _ in range(3):
            with client.transaction(connections=connections):
                for connection in connections.values():
                    connection.cursor().execute(journal_sql(unique()))
            seen = {name: " ".join(tap.take().replace("primary", "").split())
                    for name, tap in taps.items()}
        return seen
