"""Clients of the test cluster whose timeouts only detect hangs."""
import assent
from cluster import HANG_TIMEOUT, Cluster

PATIENCE = assent.Patience(begin=HANG_TIMEOUT, work=HANG_TIMEOUT, commit=HANG_TIMEOUT,
                           rollback=HANG_TIMEOUT)


def blocking_client(cluster: Cluster) -> assent.Client:
    return assent.Client(cluster.coordinators, agents=cluster.agents, patience=PATIENCE)


def async_client(cluster: Cluster) -> assent.AsyncClient:
    return assent.AsyncClient(cluster.coordinators, agents=cluster.agents, patience=PATIENCE)
