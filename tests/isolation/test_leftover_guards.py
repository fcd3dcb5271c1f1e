"""Guards that nothing needs any more, during a pause and after their agent's death."""
import re
import unittest
from pathlib import Path

import assent
from assent_testkit.waiting import wait_until
from list_cluster import ListCluster
from list_stores import PG, stores

_GUIDE = Path(__file__).parents[2] / "docs/guides/isolation.md"


class LeftoverGuards(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = self.enterContext(ListCluster(1))
        self.server = stores()[PG].server

    def test_slow_pause_with_retrying_clients(self) -> None:
        self.cluster.client("").run(lambda tx: tx.execute(PG, "SELECT 1"), isolation="serializable")
        self.cluster.node.call("", "Pause", resource=PG)
        client = self.cluster.impatient_client()

        def nothing_is_prepared() -> bool:
            with self.assertRaisesRegex(assent.Error, "is paused"):
                with client.transaction(isolation="serializable", resources=[PG]) as tx:
                    tx.execute(PG, "SELECT 1")
            return not self.server.prepared()

        wait_until("the guards are gone", nothing_is_prepared)

    def test_slow_manual_removal_spares_a_guard_in_use(self) -> None:
        query, = re.findall(r"```sql\n(SELECT format.*?)\\gexec", _GUIDE.read_text(), re.S)

        def left_after_removal() -> int:
            for statement, in self.server.run(query):
                self.server.run(statement)
            return sum(gid.startswith("assent-guard:") for gid, in self.server.prepared())

        with self.assertRaises(InterruptedError):
            with self.cluster.client("").transaction(isolation="serializable") as tx:
                tx.execute(PG, "SELECT 1", last=True)
                self.cluster.agents[PG].stop()
                wait_until("the agent's sessions are gone", lambda: not self.server.run(
                    "SELECT pid FROM pg_stat_activity WHERE usename = 'ordinary'"))
                self.assertEqual(left_after_removal(), 1)
                raise InterruptedError
        branch, = (gid for gid, in self.server.prepared() if gid.startswith("assent:"))
        self.server.run(f"ROLLBACK PREPARED '{branch}'")
        self.assertEqual(left_after_removal(), 0)
