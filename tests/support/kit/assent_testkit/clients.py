"""Clients of the test cluster whose timeouts only detect hangs."""
from contextlib import suppress

import assent
from assent_testkit.cluster import Cluster
from assent_testkit.timeouts import CLIENT
from assent_testkit.waiting import wait_until

PATIENCE = assent.Patience(**CLIENT)


def blocking_client(cluster: Cluster) -> assent.Client:
    return assent.Client(cluster.coordinators, agents=cluster.agents, patience=PATIENCE)


def async_client(cluster: Cluster, local_first: bool = False) -> assent.AsyncClient:
    return assent.AsyncClient(cluster.coordinators, agents=cluster.agents, patience=PATIENCE,
                              local_first=local_first)


def await_snapshots(cluster: Cluster) -> None:
    """An earlier test may have left a branch that prevents snapshots."""
    def opens() -> bool:
        with suppress(assent.Unavailable), client.snapshot(["bank_pg", "bank_my"]):
            return True
        return False

    with blocking_client(cluster) as client:
        wait_until("a snapshot opens", opens)
