"""An upgrade while a leader of b9a1a7c, in ASSENT_RELEASED_BIN, runs parallel commits."""
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Tuple

from assent_testkit.programs import BIN
from assent_testkit.testbed import databases, insert, stored_in, unique
from assent_testkit.waiting import wait_until
from sample_cluster import SampleCluster


class OlderLeader(unittest.TestCase):
    def setUp(self) -> None:
        self.bed = self.enterContext(SampleCluster("raft"))
        self.bed.node.program = Path(os.environ["ASSENT_RELEASED_BIN"], "assentd")
        self.bed.create()

    def work(self) -> Tuple[Any, str]:
        begun, entry = self.bed.begin("shop", protocol="PROTOCOL_PARALLEL"), unique()
        for resource in databases():
            self.bed.open("shop", begun, resource, insert(entry))
        return begun, entry

    def test_new_agents_serve_it_and_its_successor_recalls_their_votes(self) -> None:
        bed = self.bed
        begun, entry = self.work()
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")
        self.assertEqual(stored_in(entry), list(databases()))

        staged, entry = self.work()
        bed.my.freeze()
        with ThreadPoolExecutor() as pool:
            pool.submit(bed.commit, "shop", staged)
            wait_until("PostgreSQL has prepared", databases()["bank_pg"].prepared)
            later = bed.begin("shop")  # Its decision follows STAGE in the log.
            bed.open("shop", later, "bank_pg", insert(unique()))
            self.assertEqual(bed.commit("shop", later), "COMMITTED")
            bed.node.freeze()
            bed.my.thaw()
            wait_until("MariaDB has prepared", databases()["bank_my"].prepared)
            bed.node.stop()
        bed.node.program = BIN / "assentd"
        bed.start_node()
        wait_until("both have committed", lambda: stored_in(entry) == list(databases()))
        self.assertEqual(bed.outcome(staged.gtrid), "COMMITTED")
