"""A guard loses its agent, its server or its session."""
import unittest
from contextlib import ExitStack, closing
from functools import partial
from typing import Any, Dict, List, Set
from unittest.mock import patch

import assent
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.relay import Relay
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from history import Key
from list_cluster import ListCluster, Recorded
from list_stores import MARIADB, PG, RESOURCES, THIRD, PostgresqlStore, stores
from test_interleavings import Script

_KEYS = [Key(resource, 0) for resource in RESOURCES]
_HOLDER = "SELECT IS_USED_LOCK(CONCAT('assent:', SHA2(DATABASE(), 224)))"


def prepared_guards() -> Set[str]:
    return {gid for gid, in stores()[PG].server.prepared() if gid.startswith("assent-guard:")}


class TwoAgents(unittest.TestCase):
    def setUp(self) -> None:
        cluster = self.cluster = ListCluster(32)
        self.first = dict(cluster.agents)
        self.second = {resource: cluster.add_agent(resource, "-2") for resource in RESOURCES}
        self.enterContext(cluster)
        for agent in self.second.values():
            agent.wait_for("agent_linked_to_leader", 1)

    def test_slow_readers_and_writers_at_different_agents(self) -> None:
        cluster = self.cluster
        for reading, writing in ((self.first, self.second), (self.second, self.first)):
            cluster.agents = reading
            client = cluster.client("")
            cluster.agents = writing
            script = Script(cluster, reader=client)
            for resource in RESOURCES:
                script.overtake(resource)

            def read(reader: Recorded) -> None:
                for key in _KEYS:
                    reader.read(key)
                    script.write(*_KEYS)

            script.write(*_KEYS)
            snapshot = client.snapshot(RESOURCES, timeout=5 * HANG_TIMEOUT)
            self.assertIsNone(cluster.run(Recorded(snapshot, snapshot=True), read).error)
        self.assertEqual(cluster.anomalies(), [])

    def test_slow_the_keeper_never_returns(self) -> None:
        for agent in self.second.values():
            agent.stop()  # So that the first agents keep the guards.
        for resource in RESOURCES:
            keeper, survivor = self.first[resource], self.second[resource]
            reader = self.cluster.client("")
            self.cluster.agents[resource] = survivor

            def replace_keeper() -> None:
                survivor.start()
                survivor.wait_for("agent_linked_to_leader", 1)
                keeper.stop()
                self.assertTrue(resource != PG or prepared_guards())

            Script(self.cluster, reader=reader).overtake(resource, replace_keeper)
        self.assertEqual(self.cluster.anomalies(), [])

    def test_slow_the_guards_of_a_frozen_keeper_are_removed(self) -> None:
        keeper, survivor = self.first[PG], self.second[PG]
        if int(stores()[PG].server.value("SHOW server_version_num")) < 140000:
            self.skipTest("PostgreSQL 13 lacks idle_session_timeout")
        survivor.stop()  # So that all guards are the keeper's.
        self.cluster.client("").run(lambda tx: tx.execute(PG, "SELECT 1"), isolation="serializable",
                                    retry_for=HANG_TIMEOUT)
        keeper.freeze()
        self.addCleanup(keeper.stop)
        self.assertTrue(prepared_guards())
        survivor.start()
        survivor.wait_for("agent_linked_to_leader", 1)
        wait_until("the guards are removed", lambda: not prepared_guards(), 2 * HANG_TIMEOUT)


class Promotion(unittest.TestCase):
    def anomalies(self, *, planned: bool, mutant: str = "") -> Set[str]:
        """The standby takes over while a reader and its guard are prepared."""
        with ExitStack() as cleanup:
            old = Postgresql(cleanup)
            store, new = PostgresqlStore(old), Postgresql(cleanup, old)
            cleanup.enter_context(patch.dict(stores(), {PG: store}))
            address = cleanup.enter_context(closing(Relay(old.port)))
            cluster = ListCluster(32, mutant=mutant)
            cluster.pg.tables = cluster.pg.tables.replace(str(old.port), str(address.port))

            def promote() -> None:
                if planned:
                    old.demote()
                else:
                    position = old.value("SELECT pg_current_wal_lsn()")
                    wait_until("the standby has the reader", lambda: new.run(
                        f"SELECT 1 WHERE pg_last_wal_replay_lsn() >= '{position}'"))
                    old.stop()
                new.promote(old)
                store.server = new
                self.assertTrue(prepared_guards())
                address.lead_to(new.port)

            script = Script(cleanup.enter_context(cluster))
            script.overtake(PG, promote)
            script.overtake(PG)
            found = cluster.anomalies()
        return {one.kind for one in found}

    def test_slow_switchover(self) -> None:
        self.assertEqual(self.anomalies(planned=True), set())

    def test_slow_failover(self) -> None:
        self.assertEqual(self.anomalies(planned=False), set())
        self.assertEqual(self.anomalies(planned=False, mutant="guard_ignores_restart"), {"cycle"})


class KilledSession(unittest.TestCase):
    def expect_retry(self, client: assent.Client, resource: str, own: Dict[str, Any]) -> None:
        server = stores()[resource].server
        run = partial(client.run, isolation="serializable", retry_for=HANG_TIMEOUT)
        blocker = self.enterContext(closing(server.connect())).cursor()
        missing: List[assent.Aborted] = []

        def begin_branch(tx: assent.Transaction) -> None:
            if own:
                tx.enlist(resource, own[resource])
            Recorded(tx, own).append(Key(resource, 0))

        def work(tx: assent.Transaction) -> None:
            if missing:
                return begin_branch(tx)
            with assent.detached():  # The coordinator then trusts the guard for a while.
                run(lambda other: other.execute(resource, "SELECT 1"))
            # The agent cannot replace the guard while this row is locked.
            blocker.execute("BEGIN")
            blocker.execute("INSERT INTO assent_commit_order VALUES ('blocker', 0)")
            server.run(f"KILL {server.value(_HOLDER)}")
            wait_until("the guard is gone", lambda: server.value(_HOLDER) is None)
            try:
                begin_branch(tx)
            except assent.Aborted as error:
                # If the coordinator has noticed first, the next attempt kills the guard again.
                if "assent_guard_missing" in str(error):
                    missing.append(error)
                raise
            finally:
                blocker.execute("ROLLBACK")

        run(work)
        self.assertEqual([error.retryable for error in missing], [True])

    def check(self, own: bool) -> None:
        cluster = self.enterContext(ListCluster(1))
        for resource in (MARIADB, THIRD):
            store = stores()[resource]
            with self.subTest(resource), closing(store.connect()) as connection:
                self.expect_retry(cluster.impatient_client(), resource,
                                  {resource: connection} if own else {})
                self.assertEqual(len(store.server.value("SELECT elements FROM lists").split()), 1)
        cluster.wait_until_clean()

    def test_slow_agent_held(self) -> None:
        self.check(own=False)

    def test_slow_own_connection(self) -> None:
        self.check(own=True)
