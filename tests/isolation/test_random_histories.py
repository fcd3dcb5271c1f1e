"""Random histories on real databases. CONTRIBUTING.md describes the environment variables."""
import os
import time
import unittest

from list_cluster import ListCluster
from list_stores import stores
from list_workload import Workload, kills, rows_for

_SEED = int(os.getenv("ISOLATION_SEED", "1"))
_TRANSACTIONS = int(os.getenv("ISOLATION_TRANSACTIONS", "100000"))


class RandomHistories(unittest.TestCase):
    def expect_serializable(self, commits: int, nodes: int, fault_spacing: int) -> None:
        cluster = self.enterContext(ListCluster(rows_for(commits), nodes=nodes, groups=3))
        workload, start = Workload(cluster, _SEED), time.monotonic()
        try:
            workload.run(commits, kills(cluster, _SEED), fault_spacing)
        except Exception:
            for server in cluster.servers:
                print(f"{server.name}: ...{server.log.read_text()[-4000:]}")
            raise
        finally:
            kinds = ", ".join(store.server.kind for store in stores().values())
            print(f"\nisolation: seed {_SEED} on {kinds}: {len(cluster.history)} attempted "
                  f"in {time.monotonic() - start:.0f} s")
            for name, counts in (("committed", workload.committed), ("failed", workload.failed),
                                 ("faults", workload.faults)):
                print(f"isolation: {counts.total()} {name}: {dict(counts.most_common())}")
        found = cluster.anomalies()
        print(f"isolation: {len(found)} anomalies", flush=True)
        if found:
            self.fail("\n".join(f"{one.kind}: {one.evidence}" for one in found[:10]))

    def test_sample(self) -> None:
        self.expect_serializable(200, nodes=1, fault_spacing=100)

    def test_slow_under_faults(self) -> None:
        self.expect_serializable(_TRANSACTIONS, nodes=3,
                                 fault_spacing=min(1000, _TRANSACTIONS // 20 + 1))

    def test_slow_local_serializability_has_cycles(self) -> None:
        limit = 20_000  # A few hundred usually suffice.
        cluster = self.enterContext(ListCluster(rows_for(limit)))
        workload = Workload(cluster, _SEED, ordered=False)
        for goal in range(200, limit, 200):
            workload.run(goal)
            if found := cluster.anomalies():
                print(f"\nisolation: without the option, an anomaly within {goal} transactions")
                break
        self.assertEqual([one.kind for one in found], ["cycle"])
