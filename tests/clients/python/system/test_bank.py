"""Transfers money between PostgreSQL and MariaDB through each API of the package while the leader
is killed. Then compares the databases with the outcomes that the clients received."""
import asyncio
import random
import threading
import unittest
from collections import Counter
from typing import Any, Callable, Dict, List

import assent
from assent_testkit.books import ACCOUNTS, BooksTest
from assent_testkit.clients import async_client, blocking_client
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from settled import wait_until_settled

# Each transfer also inserts one row into each database.
NOTE = "INSERT INTO moved(id, amount) VALUES (%s, %s)"
TAKE = "UPDATE purses SET balance = balance - %s WHERE id = %s"
GIVE = "UPDATE purses SET balance = balance + %s WHERE id = %s"


class Told:
    """The outcomes that the clients received, by gtrid."""

    def __init__(self) -> None:
        self.outcomes: Dict[str, assent.Outcome] = {}
        self.ways: Counter[str] = Counter()
        self.other: List[str] = []

    def note(self, way: str, gtrid: str, error: "Exception | None") -> None:
        if error is None:
            self.outcomes[gtrid] = assent.Outcome.COMMITTED
            self.ways[way] += 1
        elif isinstance(error, assent.Aborted):
            if gtrid:
                self.outcomes[gtrid] = assent.Outcome.ABORTED
        elif isinstance(error, assent.OutcomeUnknown):
            self.outcomes[gtrid] = assent.Outcome.UNKNOWN
        else:
            self.other.append(f"{way}: {error!r}")


def draw() -> Any:
    return random.randint(1, 50), random.randint(1, ACCOUNTS), random.randint(1, ACCOUNTS)


def by_agents(tx: assent.Transaction) -> None:
    amount, giver, taker = draw()
    tx.execute("bank_pg", TAKE, amount, giver, expect=1)
    tx.execute("bank_pg", NOTE, tx.gtrid, amount)
    tx.execute("bank_my", GIVE, amount, taker, expect=1)
    tx.execute("bank_my", NOTE, tx.gtrid, amount, last=True)


class Bank(BooksTest):
    def setUp(self) -> None:
        self.told = Told()
        self.over = threading.Event()
        self.client = blocking_client(self.cluster)
        self.addCleanup(self.client.close)

    # ---- Transfer methods ------------------------------------------------------------------------

    def ways(self) -> List[Callable[[], None]]:
        """Each runs transfers until `over` is set, and records their outcomes."""
        return [lambda: self.with_agents("2pc"), lambda: self.with_agents("3pc"),
                self.with_own_connections, self.with_asyncio]

    def with_agents(self, protocol: str) -> None:
        while not self.over.is_set():
            tx = self.client.transaction(label="bank", protocol=protocol, timeout=20)
            self.attempt(f"agents, {protocol}", tx, by_agents)

    def attempt(self, way: str, tx: assent.Transaction,
                work: Callable[[assent.Transaction], None]) -> None:
        error = None
        try:
            with tx:
                work(tx)
        except Exception as raised:
            error = raised
        self.told.note(way, tx.gtrid, error)

    def with_own_connections(self) -> None:
        while not self.over.is_set():
            pg, my = self.cluster.connect_postgresql(), self.cluster.connect_mariadb()

            def work(tx: assent.Transaction) -> None:
                amount, giver, taker = draw()
                with pg.cursor() as cursor:
                    cursor.execute(TAKE, (amount, giver))
                    cursor.execute(NOTE, (tx.gtrid, amount))
                with my.cursor() as cursor:
                    cursor.execute(GIVE, (amount, taker))
                    cursor.execute(NOTE, (tx.gtrid, amount))

            while not self.over.is_set() and my.open:
                self.attempt("own connections", self.client.transaction(
                    connections={"bank_pg": pg, "bank_my": my}, timeout=HANG_TIMEOUT), work)
            pg.close()

    def with_asyncio(self) -> None:
        async def move(client: assent.AsyncClient) -> None:
            while not self.over.is_set():
                error, tx = None, client.transaction(label="asyncio", timeout=20)
                try:
                    async with tx:
                        amount, giver, taker = draw()
                        await asyncio.gather(
                            tx.execute("bank_pg", TAKE, amount, giver),
                            tx.execute("bank_my", GIVE, amount, taker))
                        await asyncio.gather(tx.execute("bank_pg", NOTE, tx.gtrid, amount),
                                             tx.execute("bank_my", NOTE, tx.gtrid, amount))
                except Exception as raised:
                    error = raised
                self.told.note("asyncio", tx.gtrid, error)

        async def main() -> None:
            async with async_client(self.cluster) as client:
                await asyncio.gather(move(client), move(client))

        asyncio.run(main())

    # ---- The test --------------------------------------------------------------------------------

    def test_balances_are_consistent_after_leader_kills(self) -> None:
        threads = [threading.Thread(target=way) for way in self.ways()]
        for thread in threads:
            thread.start()
        try:
            for _ in range(2):
                self.wait_for_each_way()
                killed = self.cluster.kill_leader()
                self.wait_for_each_way()
                killed.start()
            self.wait_for_each_way()
        finally:
            self.over.set()
            for thread in threads:
                thread.join()
        wait_until_settled(self.cluster)
        self.assertEqual(self.told.other, [])
        self.compare_with_told()

    def wait_for_each_way(self) -> None:
        """Waits for further commits by each transfer method."""
        before = Counter(self.told.ways)

        def progress() -> int:
            return sum(min(count - before[way], 10) for way, count in dict(self.told.ways).items())

        # The timeout applies to each commit, so no rate is required.
        for wanted in range(1, 10 * len(self.ways()) + 1):
            wait_until(f"ten commits more in each way than {before}", lambda: progress() >= wanted)

    def compare_with_told(self) -> None:
        for gtrid, outcome in self.told.outcomes.items():
            if outcome is assent.Outcome.UNKNOWN:
                self.told.outcomes[gtrid] = self.client.resolve(gtrid).outcome
        committed = {gtrid for gtrid, outcome in self.told.outcomes.items()
                     if outcome is assent.Outcome.COMMITTED}
        self.assertNotIn(assent.Outcome.UNKNOWN, self.told.outcomes.values())
        self.compare_books(committed)
        print(f"{len(committed)} committed, of {len(self.told.outcomes)}: {dict(self.told.ways)}")


if __name__ == "__main__":
    unittest.main()
