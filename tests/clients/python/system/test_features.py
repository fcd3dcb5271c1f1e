"""Named locks, ask and batches."""
import asyncio

import assent
from assent_testkit.clients import async_client
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute, insert

COUNT = "SELECT count(*) FROM entries"


class Features(EntriesTest):
    def test_locks(self) -> None:
        with self.client.lock("report", label="nightly") as lock:
            with self.assertRaisesRegex(assent.LockNotAvailable, "held by 'nightly'"):
                with self.client.transaction() as tx:
                    tx.lock("report")
        self.assertFalse(lock.held)
        with self.client.transaction() as tx:
            self.assertGreater(tx.lock("report", shared=True), lock.token)
            self.client.lock("report", shared=True).acquire().release()
            self.assertRaises(assent.LockNotAvailable, self.client.lock("report").acquire)

    def test_batch_with_an_unexpected_count(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "0 rows, not 1"):
            with self.client.transaction() as tx:
                tx.execute_batch("bank_pg",
                                 [insert("a"), ("DELETE FROM entries WHERE v = %s", ["b"], 1)])
        self.assert_kept("", "")

    def test_ask_gives_no_partial_answer(self) -> None:
        with self.assertRaises(assent.IncompleteAnswer) as raised:
            self.client.ask("SELECT 1 FROM pg_database", timeout=HANG_TIMEOUT)
        self.assertEqual(list(raised.exception.missing), ["bank_my"])
        self.assertRaises(assent.Error, self.client.ask, COUNT, resources=["bank_pg", "typo"])

    def test_asyncio(self) -> None:
        async def main() -> None:
            async with async_client(self.cluster) as client, client.lock("outer") as lock:
                async with client.transaction() as tx:
                    self.assertGreater(await tx.lock("inner"), lock.token)
                    _, count = await tx.execute_batch("bank_my", [insert("a"), COUNT])
                total = await client.ask(COUNT, reduce="sum", timeout=HANG_TIMEOUT)
            self.assertEqual((count.scalar(), total.scalar()), (1, 2))

        execute(self.pg, insert("a"))
        asyncio.run(main())
