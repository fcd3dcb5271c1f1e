"""A second agent's relay takes over from one that dies."""
from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import BOTH, shared_databases
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from outbox_case import OutboxCase


class Takeover(OutboxCase):
    def test_a_message_whose_acknowledgement_was_lost_is_sent_again_and_applied_once(self) -> None:
        bed = self.start(OutboxCluster(shared_databases(), agents_each=2).add_defaults())
        bed.install()
        for resource in BOTH:
            first, second = bed.agents_of[resource]
            second.stop()
            stopped = bed.restart(first, stop_at="agent.outbox.send.after")
            key = unique()
            entries = [self.publish(resource, key) for _ in range(3)]
            wait_until("the first relay has sent a message", stopped.exists)
            bed.restart(second)
            second.wait_for(f'outbox_messages{{resource="{resource}",destination="events"}}', 3)
            self.assertEqual([one.entry for one in bed.consumer.arrivals if one.key == key],
                             entries[:1])

            first.stop()
            self.wait_until_drained(resource)
            arrivals = [one for one in bed.consumer.arrivals if one.key == key]
            self.assertEqual([one.entry for one in arrivals], entries[:1] + entries)
            self.assertEqual(arrivals[0].id, arrivals[1].id)
            for one in arrivals:
                self.assertEqual(bed.consumer.effects(one.id), {"message"})
