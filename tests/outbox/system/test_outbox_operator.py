"""Rejected messages, and `assentctl outbox`."""
import base64
import json
import signal
from typing import Any, Dict, Optional

from assent_testkit.outbox.databases import BOTH, DRIVER_ERRORS
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import SharedClusterCase


class Operator(SharedClusterCase):
    def setUp(self) -> None:
        self.bed.consumer.status = lambda one: 422 if "poison" in one.data else 200

    def outbox(self, *arguments: str, exits: int = 0) -> str:
        return self.bed.ctl("", "outbox", *arguments, exits=[exits])

    def metric(self, resource: str, name: str, labels: str = "") -> Optional[float]:
        return self.bed.agents[resource].metric(
            f'outbox_{name}{{resource="{resource}",destination="events"{labels}}}')

    def rejected(self, resource: str) -> Dict[str, Any]:
        """Waits for the only blocked message."""
        message: Dict[str, Any]
        message, = wait_until("a message is blocked", lambda: self.bed.blocked(resource))
        return message

    def assert_audited(self, reason: str, *texts: str) -> None:
        acts = [one for one in self.bed.report("audit", "list")["acts"] if one["reason"] == reason]
        self.assertEqual([(one["act"], bool(one["who"])) for one in acts], [("outbox", True)])
        for text in texts:
            self.assertIn(text, json.dumps(acts))

    def test_a_rejected_message_blocks_only_its_key_until_it_is_discarded(self) -> None:
        bed, key = self.bed, unique()
        entries = {resource: [self.publish(resource, key + resource, poison="secret"),
                              self.publish(resource, key + resource)] for resource in BOTH}
        for resource, (poison, later) in entries.items():
            message = self.rejected(resource)
            self.arrival(self.publish(resource, unique()))
            wait_until("the other key's message is deleted",
                       lambda: bed.databases[resource].count("outbox") == 2)
            self.assertEqual((message["key"], message["blocked_by"]),
                             (key + resource, "HTTP status 422"))
            self.assertTrue(message["id"].endswith(":" + self.arrival(poison).id))
            wait_until("the blocked key is reported", lambda: (
                f"outbox list {resource} events --blocked" in bed.outbox_findings()))
            wait_until("the metrics show the backlog", lambda: [
                self.metric(resource, name) for name in ("up", "messages", "blocked_keys")
            ] == [1, 2, 1] and self.metric(resource, "oldest_age_seconds"))
            for result in ("rejected", "delivered"):
                self.assertTrue(self.metric(resource, "attempts_total", f',result="{result}"'))
            self.assertRegex(self.outbox("list", resource, exits=3), r"events +active +2 +\S+ +1 ")
            self.assertEqual(self.first_deliveries(key + resource), [poison])

            where = (resource, "events", message["id"])
            self.assertNotIn("secret", self.outbox("show", *where))
            shown, = bed.report("outbox", "show", *where, "--payload",
                                "--reason", reason := unique())["messages"]
            self.assertEqual(json.loads(base64.b64decode(shown["payload_base64"])),
                             self.arrival(poison).data)
            self.assert_audited(reason, resource, "with its payload")

            self.outbox("discard", *where, "--reason", reason := unique())
            self.assert_audited(reason, resource, f"DISCARD events {message['id']}")
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key + resource), [poison, later])
            self.assertIn("has no message", self.outbox("discard", *where, exits=1))
        wait_until("the findings have gone", lambda: not bed.outbox_findings())
        wait_until("the metrics show no backlog", lambda: all(
            self.metric(resource, name) == 0
            for resource in BOTH for name in ("messages", "blocked_keys")))

    def test_retry_ends_the_backoff(self) -> None:
        for resource, database in self.bed.databases.items():
            self.setUp()
            key = unique()
            entries = [self.publish(resource, key, poison=True), self.publish(resource, key)]
            self.rejected(resource)
            agent = self.bed.agents[resource]
            # A further attempt would overwrite the longer backoff, and so would a statement that
            # a killed agent has left in flight.
            agent.stop(signal.SIGTERM)
            database.server.run(
                f"UPDATE {database.tables}blocks SET until_ms = until_ms + 86400000")
            self.bed.restart(agent)
            self.bed.wait_for_agents(resource)
            self.bed.consumer.status = lambda _: 200
            self.arrival(self.publish(resource, None))
            self.assertEqual(self.first_deliveries(key), entries[:1])
            self.assertIn("retrying 1 key",
                          self.outbox("retry", resource, "events", "--reason", reason := unique()))
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key), entries)
            self.assertEqual(len({one.id for one in self.bed.consumer.of(entries[0])}), 1)
            self.assert_audited(reason, resource, "RETRY events")

    def test_a_pause_survives_a_restart(self) -> None:
        for resource in BOTH:
            self.outbox("pause", resource, "events", "--reason", reason := unique())
            self.assert_audited(reason, resource, "PAUSE events")
            key = unique()
            entries = [self.publish(resource, key) for _ in range(3)]
            self.bed.restart(self.bed.agents[resource])
            wait_until("the agent has seen the backlog",
                       lambda: self.metric(resource, "messages") == 3)
            self.bed.wait_for_agents(resource)
            self.assertRegex(self.outbox("list", resource), r"events +paused +3 ")
            self.assertEqual(self.first_deliveries(key), [])
            self.outbox("resume", resource, "events", "--reason", reason := unique())
            self.assert_audited(reason, resource, "RESUME events")
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key), entries)

    def test_an_outage_is_shown_and_loses_nothing(self) -> None:
        for resource in BOTH:
            self.bed.consumer.status = lambda _: 503
            key = unique()
            entries = [self.publish(resource, key) for _ in range(3)]
            wait_until("the outage is shown", lambda: "HTTP status 503" in self.bed.ctl(
                "", "outbox", "list", resource, exits=(0, 3)))
            attempts = len(self.bed.consumer.of(entries[0]))

            def shown_until_next_attempt() -> bool:
                self.assertIn("HTTP status 503", self.outbox("list", resource, exits=3))
                return len(self.bed.consumer.of(entries[0])) > attempts

            wait_until("the message is sent again", shown_until_next_attempt)
            self.assertTrue(self.metric(resource, "attempts_total", ',result="unavailable"'))
            self.assertEqual(self.first_deliveries(key), entries[:1])
            self.bed.consumer.status = lambda _: 200
            self.wait_until_drained(resource)
            self.assertEqual(self.first_deliveries(key), entries)

    def test_only_an_unconfigured_and_empty_destination_is_removed(self) -> None:
        bed = self.bed
        for resource, agent in bed.agents.items():
            tables, where = agent.tables, (resource, "retired")
            bed.add_webhook(*where)
            bed.restart(agent)
            wait_until("the destination is registered", lambda: "retired" in bed.ctl(
                "", "outbox", "list", resource, exits=(0, 1)))
            self.assertIn("remove it there first", self.outbox("remove", *where, exits=1))
            agent.tables = tables
            bed.restart(agent)
            bed.wait_for_agents(resource)
            self.publish(resource, None, "retired")
            self.assertIn("discard them first", self.outbox("remove", *where, exits=1))
            listed = bed.report("outbox", "list", *where, exits=[3])
            self.assertIn("configuration lacks it", listed["destinations"][0]["problem"])
            self.outbox("discard", *where, listed["messages"][0]["id"])
            self.outbox("remove", *where, "--reason", reason := unique())
            self.assert_audited(reason, resource, "REMOVE retired")
            with self.assertRaisesRegex(DRIVER_ERRORS, "unknown destination"):
                self.publish(resource, None, "retired")

    def test_an_unknown_name_is_an_error(self) -> None:
        for resource in BOTH:
            for verb in ("list", "pause", "resume", "retry", "remove"):
                self.assertIn("no destination 'nowhere'",
                              self.outbox(verb, resource, "nowhere", exits=1))
            self.assertIn("has no message", self.outbox("show", resource, "events", "x", exits=1))
        self.assertIn("bank_none", self.outbox("list", "bank_none", exits=1))
