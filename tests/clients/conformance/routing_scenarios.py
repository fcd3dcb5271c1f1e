"""Finding the right coordinator."""
import functools
from typing import Set

from assent_testkit.driver import Driver
from assent_testkit.waiting import wait_until
from deployments import Deployment, deployment
from scenario import BOTH, ROWS, Scenario, insert

_REPLICATED = {"nodes": 3, "election_timeout_ms": 1500}


def commit(app: Driver, row: str) -> None:
    """Inserts the row into both databases. The client retries if an election aborts the work."""
    reply = app.attempt("transaction", own=[], retry=True)
    while "gtrid" in reply:
        for resource in BOTH:
            app.attempt("execute", resource=resource, sql=insert(row))
        reply = app.end()
    assert "value" in reply, reply


def freeze_leader(test: Scenario, servers: Deployment) -> None:
    leader = servers.leader()
    leader.freeze()
    test.addCleanup(leader.thaw)


class FrozenLeader(Scenario):
    def test_begin_moves_to_the_next_leader(self) -> None:
        servers = deployment(**_REPLICATED)
        app = self.driver(servers)
        commit(app, "a")
        freeze_leader(self, servers)
        commit(app, "b")
        self.assert_kept("ab", "ab")


class FrozenLeaderAtPromotion(Scenario):
    for_scopes = True
    runs_all_clients = True

    def test_short_waits_find_the_next_leader(self) -> None:
        """Each promotion gives up before its client can notice that the leader is silent."""
        servers = deployment(**_REPLICATED)
        apps = self.driver_of_each_client(servers, promote_ms=500)

        def commits(app: Driver, row: str) -> bool:
            app.begin(BOTH, local_first=True)
            for resource in BOTH:
                app.attempt("query", resource=resource, sql=insert(row))
            reply = app.end()
            self.assertIn(reply.get("error"), (None, "aborted"), reply)
            return "value" in reply

        def commit_in_all(rows: str) -> None:
            for app, row in zip(apps, rows):
                wait_until(f"{app.process.args!r} commits", functools.partial(commits, app, row))

        before, after = ROWS[:len(apps)], ROWS[-len(apps):]
        commit_in_all(before)
        freeze_leader(self, servers)
        commit_in_all(after)
        self.assert_kept(before + after, before + after)


class UnreachableAdvertisedAddress(Scenario):
    variants = ("refused", "silent")

    def test_leader_is_found_at_its_configured_address(self) -> None:
        servers = deployment(**_REPLICATED, advertised=self.variant)
        leader_last = list(servers.coordinators)
        leader_last.append(leader_last.pop(servers.nodes.index(servers.leader())))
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
