"""Scripted histories, in which the checker must find an anomaly only if there is a seeded bug."""
import re
import time
import unittest
from functools import partial
from typing import Any, Callable, Optional, Set

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from history import Key
from list_cluster import ListCluster, Recorded
from list_stores import LOCK_TIMEOUT, MARIADB, PG, RESOURCES, THIRD, stores

# How isolation stops a writer. Any other error, as while a database restarts, is retried.
_KEPT_OUT = re.compile("40001|LOCK_TIMEOUT|serializable branches")


class Script:
    def __init__(self, cluster: ListCluster, isolation: Optional[str] = "serializable",
                 reader: Optional[assent.Client] = None) -> None:
        self.cluster = cluster
        self._isolation = isolation
        self._client, self._impatient = reader or cluster.client(""), cluster.impatient_client()
        self._row = 0

    def _begin(self, client: assent.Client, **options: Any) -> Recorded:
        return Recorded(client.transaction(isolation=self._isolation, timeout=5 * HANG_TIMEOUT,
                                           **options))

    def _try_to_write(self, *keys: Key) -> Optional[Exception]:
        def work(writer: Recorded) -> None:
            for key in keys:
                writer.tx.open(key.resource, isolation="serializable", lock_timeout=LOCK_TIMEOUT)
                writer.append(key)

        return self.cluster.run(self._begin(self._impatient), work).error

    def write(self, *keys: Key) -> None:
        wait_until("the writer commits", lambda: self._try_to_write(*keys) is None)

    def overtake(self, resource: str, meanwhile: Callable[[], None] = lambda: None, *,
                 read_only: bool = False, prepared: bool = True, undone: bool = False) -> None:
        """A reader reads x in `resource`. A writer tries to change x, and y in another database.
        The reader then reads y. If both commit, each precedes the other.

        undone: x is read after a savepoint, which is then rolled back."""
        self._row += 1
        x, y = Key(resource, self._row), Key(MARIADB if resource == PG else PG, self._row)
        reached_verdict = False

        def writer_has_verdict() -> bool:
            error = self._try_to_write(x, y)
            return error is None or bool(_KEPT_OUT.search(str(error)))

        def work(reader: Recorded) -> None:
            nonlocal reached_verdict
            reader.tx.open(resource, isolation="serializable", read_only=read_only)
            if undone:
                reader.tx.execute(resource, "SAVEPOINT s")
                reader.read(x)
                reader.tx.execute(resource, "ROLLBACK TO s", last=prepared)
            else:
                reader.read(x, last=prepared)
            meanwhile()
            wait_until("the writer commits or is kept out", writer_has_verdict)
            reached_verdict = True
            reader.tx.open(y.resource, isolation="serializable")
            reader.read(y)

        self.cluster.run(self._begin(self._client), work)
        assert reached_verdict, "the reader failed before the writer ran"
        self.write(x, y)

    def overtake_after_guard_renewals(self) -> None:
        # A later guard also protects the reader if its scan reaches the reader's page. Under load
        # a committed row can end the scan earlier. The rule keeps a first page of such rows.
        server, table = stores()[PG].server, "assent_guard.commit_order"
        self.write(Key(PG, 0))
        self.cluster.wait_until_clean()
        server.run(f"TRUNCATE {table}",
                   f"INSERT INTO {table} SELECT true, true FROM generate_series(1, 500)",
                   f"CREATE RULE keep AS ON DELETE TO {table} DO INSTEAD NOTHING")
        self.cluster.callback(server.run, f"DROP RULE keep ON {table}")

        def await_renewals() -> None:
            for _ in range(4):  # The agent keeps two guards open.
                known = server.prepared()
                wait_until("there is a new guard", lambda: bool(server.prepared() - known))

        self.overtake(PG, await_renewals)

    def snapshot_during_commit(self, delay: float = 0) -> None:
        """An acknowledged transaction is applied in MariaDB, and held up in PostgreSQL."""
        cluster, keys = self.cluster, (Key(PG, 0), Key(MARIADB, 0))
        stopped = cluster.directory / "stopped"
        cluster.environment.update(ASSENT_STOP_AT="agent.commit.before",
                                   ASSENT_STOP_FILE=str(stopped))
        self.restart_agent(PG)

        def write(writer: Recorded) -> None:
            for key in keys:
                writer.append(key)

        def read(reader: Recorded) -> None:
            for key in keys:
                reader.read(key)

        def snapshot() -> Optional[Exception]:
            tx = self._impatient.snapshot([PG, MARIADB], timeout=10)
            return cluster.run(Recorded(tx, snapshot=True), read).error

        writer = cluster.run(self._begin(self._client, wait_applied=False), write)
        assert writer.error is None, writer.error
        wait_until("only MariaDB has committed",
                   lambda: stopped.exists() and not stores()[MARIADB].server.prepared())
        time.sleep(delay)
        wait_until("a snapshot opens, or names the transaction in its way",
                   lambda: (error := snapshot()) is None or writer.tx.gtrid in str(error))
        stopped.unlink()
        wait_until("a snapshot opens", lambda: snapshot() is None)

    def restart_agent(self, resource: str) -> None:
        self.cluster.agents[resource].stop()
        self.cluster.agents[resource].start()
        self.cluster.wait_until_ready()


def anomalies(play: Callable[[Script], None], mutant: str = "", **options: Any) -> Set[str]:
    with ListCluster(32, mutant=mutant) as cluster:
        play(Script(cluster, **options))
        found = cluster.anomalies()
    return {one.kind for one in found}


class Interleavings(unittest.TestCase):
    def expect_caught(self, mutant: str, play: Callable[[Script], None], *also: str) -> None:
        self.assertEqual(anomalies(play), set())
        self.assertEqual(anomalies(play, mutant), {"cycle", *also})

    def expect_restart_caught(self, resource: str, crash: Callable[[], None]) -> None:
        self.expect_caught("guard_ignores_restart", lambda script: script.overtake(resource, crash))

    def test_without_the_option(self) -> None:
        self.assertEqual(anomalies(lambda script: script.overtake(PG), isolation=None), {"cycle"})

    def test_slow_no_reader_is_overtaken(self) -> None:
        def play(script: Script) -> None:
            for resource in RESOURCES:
                for read_only in (False, True):
                    overtake = partial(script.overtake, resource, read_only=read_only)
                    overtake(prepared=False)
                    overtake()
                    overtake(undone=True)
                script.overtake(resource, partial(script.restart_agent, resource))
                script.overtake(resource, stores()[resource].crash, read_only=True)

        self.assertEqual(anomalies(play), set())

    def test_slow_guard_reads_nothing(self) -> None:
        self.expect_caught("guard_reads_nothing", lambda script: script.overtake(PG))

    def test_slow_guard_dropped_early(self) -> None:
        self.expect_caught("guard_dropped_early", Script.overtake_after_guard_renewals)

    def test_slow_guard_ignores_restart_of_postgresql(self) -> None:
        self.expect_restart_caught(PG, stores()[PG].crash)

    def test_slow_guard_ignores_restart_of_backends(self) -> None:
        self.expect_restart_caught(PG, stores()[PG].crash_backend)

    def test_slow_guard_ignores_restart_of_innodb(self) -> None:
        for resource in (MARIADB, THIRD):
            with self.subTest(resource):
                self.expect_restart_caught(resource, stores()[resource].crash)

    def test_slow_ordered_reader_ends_early(self) -> None:
        self.expect_caught("ordered_reader_ends_early", lambda script: script.overtake(PG))

    def test_slow_ordered_reads_unlocked(self) -> None:
        self.expect_caught("ordered_reads_unlocked", lambda script: script.overtake(THIRD))

    def test_slow_barrier_skips_drain(self) -> None:
        self.expect_caught("barrier_skips_drain", Script.snapshot_during_commit, "stale snapshot")

    def test_slow_barrier_skips_drain_of_a_slow_branch(self) -> None:
        # After 400 ms (kSlowBranch), a pending branch stops a reader before the barrier begins.
        play = partial(Script.snapshot_during_commit, delay=1)
        self.expect_caught("barrier_skips_drain", play, "stale snapshot")
