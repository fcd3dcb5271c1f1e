"""Snapshots beside applications that finish their own branches, and report late or never."""
import random
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any, Callable, Dict, List, cast
from unittest.mock import patch

import assent
from assent._transport.io import finish
from assent._transaction.transaction import TransactionCore
from assent_testkit.testbed import Testbed, insert, stored_in, unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from list_stores import MARIADB, PG, stores

_BOTH = [PG, MARIADB]
_GRACE_MS = 600_000  # Outlasts every test.


class Application:
    """Has its own connections, and reports its commits only on request."""

    def __init__(self, bed: Testbed) -> None:
        self._client = bed.client("")
        self._reports = self._client._shared.reports
        self._withheld = bed.enter_context(patch.object(self._reports, "add"))
        self._connections: Dict[str, Any] = {
            one: bed.enter_context(closing(stores()[one].connect())) for one in _BOTH}

    def commit(self, sql: str, *, working: Callable[[], Any] = lambda: None,
               decided: Callable[[], Any] = lambda: None) -> None:
        """Runs `sql` in both databases. `working` runs before the branches prepare, and `decided`
        before they commit."""
        tx = self._client.transaction(connections=self._connections, timeout=5 * HANG_TIMEOUT)
        end_own = cast(TransactionCore, tx._core)._end_own

        async def end_later(result: assent.Result) -> assent.Result:
            if result.committed:
                with assent.detached():
                    decided()
            return await end_own(result)

        with patch.object(tx._core, "_end_own", end_later), tx:
            for connection in self._connections.values():
                with connection.cursor() as cursor:
                    cursor.execute(sql)
            working()

    def report(self) -> None:
        """Reports the latest commit."""
        type(self._reports).add(self._reports, *self._withheld.call_args.args)
        finish(self._reports.send_all())


class WithoutWitness(unittest.TestCase):
    witness = False
    groups = 1

    def setUp(self) -> None:
        stores()  # Lets the agents create their tables.
        self.bed = Testbed(tls=False, finish_grace_ms=_GRACE_MS, groups=self.groups)
        if self.witness:
            self.bed.my.tables += "witness = true\n"
        self.client = self.enterContext(self.bed).client("")
        self.application = Application(self.bed)

    def count_once(self, prefix: str) -> List[Any]:
        """The number of such entries in each database, in one snapshot."""
        sql = f"SELECT count(*) FROM entries WHERE LEFT(id, {len(prefix)}) = '{prefix}'"
        with self.client.snapshot(_BOTH) as view:
            return [view.execute(one, sql).scalar() for one in _BOTH]

    def count(self, prefix: str) -> List[Any]:
        """Retries, because a busy machine can exceed the barrier's time limits."""
        deadline = time.monotonic() + HANG_TIMEOUT
        while True:
            try:
                return self.count_once(prefix)
            except assent.Unavailable as error:
                if time.monotonic() > deadline or "heuristic" in str(error):
                    raise

    def prepared_gid(self) -> str:
        gid, = (gid for gid, in stores()[PG].server.prepared() if self.bed.name in gid)
        return str(gid)

    def expect_all_forgotten(self) -> None:
        self.bed.node.wait_for("transactions_unfinished", 0)
        for agent in self.bed.agents.values():
            agent.wait_for("agent_journal_branches", 0)
        if self.witness:
            wait_until("the witness rows are deleted", lambda: not stores()[MARIADB].server.run(
                f"SELECT gid FROM assent_witness WHERE INSTR(gid, '{self.bed.name}')"))
        self.assertEqual(self.bed.node.metric("heuristic_transactions"), 0)
        for server in self.bed.servers:
            self.assertNotRegex(server.log.read_text(),
                                r"Z [WE] (heuristic|branch_absent|ended_branch_unproven)")

    def test_slow_never_reported(self) -> None:
        prefix = unique()
        for number in (1, 2):  # An agent verifies only a session's first vote.
            self.application.commit(insert(prefix + unique()))
            self.assertEqual(self.count(prefix), [number, number])
        self.expect_all_forgotten()

    def test_slow_older_than_any_barrier(self) -> None:
        prefix = unique()
        for _ in range(8):
            Application(self.bed).commit(insert(prefix + unique()))
        time.sleep(2.1)  # A barrier does not wait for a branch that is older than 2 s.
        self.assertEqual(self.count(prefix), [8, 8])

    def test_slow_sessions_in_their_next_transaction(self) -> None:
        prefix = unique()
        self.application.commit(insert(prefix + unique()))
        self.application.commit(insert(prefix + unique()),
                                working=lambda: self.assertEqual(self.count(prefix), [1, 1]))
        self.assertEqual(self.count(prefix), [2, 2])
        self.expect_all_forgotten()

    def test_slow_still_prepared(self) -> None:
        entry, other = unique(), unique()

        def decided() -> None:
            with self.assertRaisesRegex(assent.Error, "branches to commit") as raised:
                self.count_once(entry)
            self.assertIn(self.prepared_gid(), str(raised.exception))
            self.client.run(lambda tx: [tx.execute(one, insert(other)) for one in _BOTH])
            self.assertEqual((stored_in(entry), stored_in(other)), ([], _BOTH))

        self.application.commit(insert(entry), decided=decided)
        self.assertEqual(stored_in(entry), _BOTH)  # No agent has been told to commit.
        self.application.commit(insert(entry + unique()))
        self.assertEqual(self.count(entry), [2, 2])
        self.expect_all_forgotten()

    def test_slow_rolled_back_manually(self) -> None:
        entry = unique()
        with self.assertRaises(assent.AtomicityViolated):
            self.application.commit(insert(entry), decided=lambda: stores()[PG].server.run(
                f"ROLLBACK PREPARED '{self.prepared_gid()}'"))
        self.application.report()  # The barrier then waits only for the lost branch.
        with self.assertRaisesRegex(assent.Error, f"{PG}.* has a heuristic or unknown outcome"):
            self.fail(f"the snapshot counts {self.count(entry)}")
        self.assertEqual(stored_in(entry), [MARIADB])

    def test_slow_late_reports_race_with_agents(self) -> None:
        prefix, writers, commits = unique(), 3, 60
        acknowledged: List[int] = []

        def write(application: Application, seed: int) -> None:
            pauses = random.Random(seed)
            for _ in range(commits):
                application.commit(insert(prefix + unique()),
                                   decided=lambda: time.sleep(pauses.uniform(0, 0.02)))
                acknowledged.append(seed)
                time.sleep(pauses.uniform(0, 0.08))
                application.report()

        with ThreadPoolExecutor(writers) as pool:
            running = [pool.submit(write, Application(self.bed), seed) for seed in range(writers)]
            while not all(one.done() for one in running):
                earlier = len(acknowledged)
                in_pg, in_mariadb = self.count(prefix)
                self.assertEqual(in_pg, in_mariadb)
                self.assertGreaterEqual(in_pg, earlier)
            for one in running:
                one.result()
        self.assertEqual(self.count(prefix), [writers * commits] * 2)
        self.expect_all_forgotten()


class WithWitnessAndGroups(WithoutWitness):
    witness = True
    groups = 2
