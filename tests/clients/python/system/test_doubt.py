"""All coordinators are down when Commit is sent. The client reports an unknown outcome, which any
process can resolve later."""
import unittest
from dataclasses import replace

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import shared
from assent_testkit.waiting import wait_until
from settled import wait_until_settled


class Doubt(unittest.TestCase):
    def test_outcome_is_learned_later(self) -> None:
        cluster = shared()
        patience = replace(PATIENCE, commit=0.5)
        with assent.Client(cluster.coordinators, agents=cluster.agents,
                           patience=patience) as client:
            pg, my = cluster.connect_postgresql(), cluster.connect_mariadb()
            with self.assertRaises(assent.OutcomeUnknown) as raised:
                with client.transaction(connections={"bank_pg": pg, "bank_my": my}):
                    with pg.cursor() as cursor:
                        cursor.execute("UPDATE accounts SET balance = 0")
                    with my.cursor() as cursor:
                        cursor.execute("UPDATE accounts SET balance = 0")
                    killed = cluster.kill_coordinators()
            self.assertFalse(my.open)
            with pg.cursor() as cursor:  # The connection is reusable.
                cursor.execute("SELECT count(*) FROM accounts WHERE balance = 0")
                self.assertEqual(cursor.fetchone(), (0,))
            pg.close()
            for node in killed:
                node.start()
        with assent.Client(cluster.coordinators) as another:
            self.assertIs(another.resolve(raised.exception.gtrid).outcome, assent.Outcome.ABORTED)
        wait_until("no prepared branch is left", cluster.nothing_is_prepared)
        wait_until_settled(cluster)


if __name__ == "__main__":
    unittest.main()
