"""Finding the right coordinator."""
import os
import signal
from typing import Set

from cluster import wait_until
from deployments import deployment
from driver_process import Driver
from scenario import BOTH, Scenario, insert

_REPLICATED = {"nodes": 3, "election_timeout_ms": 1500}


def commit(app: Driver, row: str) -> None:
    """Inserts the row into both databases. The client retries if an election aborts the work."""
    reply = app.attempt("transaction", own=[], retry=True)
    while "gtrid" in reply:
        for resource in BOTH:
            app.attempt("execute", resource=resource, sql=insert(row))
        reply = app.end()
    assert "value" in reply, reply


class FrozenLeader(Scenario):
    def test_begin_moves_to_the_next_leader(self) -> None:
        servers = deployment(**_REPLICATED)
        app = self.driver(servers)
        commit(app, "a")
        leader = servers.nodes[servers.leader()]
        leader.send_signal(signal.SIGSTOP)
        self.addCleanup(leader.send_signal, signal.SIGCONT)
        os.waitpid(leader.pid, os.WUNTRACED)
        commit(app, "b")
        self.assert_kept("ab", "ab")


class UnreachableAdvertisedAddress(Scenario):
    variants = ("refused", "silent")

    def test_leader_is_found_at_its_configured_address(self) -> None:
        servers = deployment(**_REPLICATED, advertised=self.variant)
        leader_last = list(servers.coordinators)
        leader_last.append(leader_last.pop(servers.leader()))
        commit(self.driver(servers, coordinators=leader_last), "a")
        self.assert_kept("a", "a")


class Groups(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.servers = deployment(**_REPLICATED, groups=3)
        wait_until("each node leads one group",
                   lambda: self.servers.metric("assent_leader") == [1, 1, 1])

    def test_transactions_without_keys_use_all_groups(self) -> None:
        app, service = self.driver(self.servers), self.driver(self.servers)
        groups: Set[str] = set()

        def join_in_a_new_group() -> bool:
            app.begin()
            group = app.gtrid.split(".")[2]
            if group not in groups:
                groups.add(group)
                service.join(app)
                service.call("lock", name=app.gtrid)  # Group 0 has the locks of all groups.
                self.write(service, str(len(groups)))
                service.finish()
            app.finish()
            return len(groups) == 3

        wait_until("every group has had a transaction", join_in_a_new_group)
        self.assert_kept("123", "123")
