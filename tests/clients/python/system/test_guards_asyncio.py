"""Guards on the connections of each asynchronous driver."""
import asyncio
import unittest
from contextlib import nullcontext, suppress
from typing import Any

import assent
from assent_testkit.clients import async_client
from entries import EntriesTest, insert, require
from test_guards import FAILS_LATE


class Shared:
    """Nested, so that unittest does not run the base class."""

    class Guards(EntriesTest, unittest.IsolatedAsyncioTestCase):
        resource = "bank_pg"
        sleep = "SELECT pg_sleep(0.2)"

        async def connect(self) -> Any:
            raise NotImplementedError

        async def asyncSetUp(self) -> None:
            asyncio.get_running_loop().set_debug(False)
            self.client = await self.enterAsyncContext(async_client(self.cluster))
            self.own = await self.connect()

        def execute(self, sql: str) -> Any:
            return self.own.execute(sql)

        def transaction(self) -> Any:
            return self.client.transaction(connections={self.resource: self.own})

        def assert_own(self, values: str) -> None:
            self.assert_kept(*((values, "") if self.resource == "bank_pg" else ("", values)))

        async def test_late_task_fails_while_the_connection_has_a_new_user(self) -> None:
            resume = asyncio.Event()

            async def late() -> None:
                await resume.wait()
                await self.execute(insert("late"))

            with self.assertRaises(ZeroDivisionError):
                async with self.transaction():
                    task = asyncio.create_task(late())
                    raise ZeroDivisionError
            async with self.transaction():
                resume.set()
                with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                    await task
                await self.execute(insert("next"))
            await self.execute(insert("owner"))
            self.assert_own("next owner")

        async def test_idle_task_does_not_prevent_the_commit(self) -> None:
            """Without local_first: it may be a worker that has done its job."""
            written, resume = asyncio.Event(), asyncio.Event()

            async def worker() -> None:
                await self.execute(insert("a"))
                written.set()
                await resume.wait()
                await self.execute(insert("late"))

            with self.assertLogs("assent", "WARNING") as logged:
                async with self.transaction():
                    task = asyncio.create_task(worker())
                    await written.wait()
            self.assertIn("half of a task's work", logged.output[0])
            resume.set()
            with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                await task
            self.assert_own("a")

        async def leave_task_behind(self, *statements: str, context: Any = nullcontext) -> None:
            """The task runs the statements before the end of the block."""
            halfway = asyncio.Event()

            async def work() -> None:
                for sql in statements:
                    await self.execute(sql)
                halfway.set()
                await asyncio.Event().wait()

            async with self.client.transaction(connections={self.resource: self.own},
                                               local_first=True):
                with context():
                    self.addCleanup(asyncio.create_task(work()).cancel)
                await halfway.wait()

        async def test_half_of_a_task_is_not_committed(self) -> None:
            with self.assertRaisesRegex(assent.Aborted, "has written was still running"):
                await self.leave_task_behind(insert("debit"))
            self.assert_own("")

        async def test_task_that_is_not_halfway_may_go_on(self) -> None:
            await self.leave_task_behind("BEGIN", insert("a"), "COMMIT", "SELECT 1")
            await self.leave_task_behind(insert("b"), context=assent.detached)
            self.assert_own("a b")

        async def test_unfinished_nested_transaction_prevents_the_commit(self) -> None:
            with self.assertRaisesRegex(assent.Aborted, "nested BEGIN"):
                async with self.transaction():
                    for sql in ("BEGIN", insert("a")):
                        await asyncio.create_task(self.execute(sql))
            self.assert_own("")

        async def test_running_statement_prevents_the_commit(self) -> None:
            with self.assertRaisesRegex(assent.Aborted, "still running"):
                async with self.transaction():
                    await self.execute(insert("a"))
                    task = asyncio.create_task(self.execute(self.sleep))
            await asyncio.gather(task, return_exceptions=True)
            await self.assert_clean_or_closed()

        async def test_cancelled_statement(self) -> None:
            async def work() -> None:
                async with self.transaction():
                    await self.execute(insert("a"))
                    asyncio.get_running_loop().call_soon(task.cancel)
                    await self.execute(self.sleep)

            task = asyncio.create_task(work())
            with self.assertRaises(asyncio.CancelledError):
                await task
            await self.assert_clean_or_closed()

        async def assert_clean_or_closed(self) -> None:
            expected = ""
            with suppress(Exception):
                await self.execute(insert("next"))
                expected = "next"
            self.assert_own(expected)

        async def test_forgotten_await(self) -> None:
            with self.assertRaisesRegex(assent.Aborted, "never awaited"):
                async with self.transaction():
                    self.execute(insert("a")).close()

        async def test_commit_is_refused_unless_nested(self) -> None:
            with self.assertRaisesRegex(assent.InvalidArgument, "COMMIT is not allowed"):
                async with self.transaction():
                    for sql in ("BEGIN", insert("a"), "COMMIT", insert("b"), "COMMIT"):
                        await self.execute(sql)
            self.assert_own("")

        async def test_commit_from_another_task(self) -> None:
            tx = await self.transaction().begin()
            await self.execute(insert("a"))
            await asyncio.create_task(tx.commit())
            await self.execute(insert("b"))
            async with self.transaction() as tx:
                await asyncio.create_task(tx.commit())
                await self.execute(insert("c"))
            self.assert_own("a b c")

        async def test_late_task_after_a_shielded_rollback(self) -> None:
            async def late() -> None:
                await resume.wait()
                await self.execute(insert("late"))

            tx, resume = await self.transaction().begin(), asyncio.Event()
            task = asyncio.create_task(late())
            await asyncio.shield(tx.rollback())
            resume.set()
            with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                await task
            await asyncio.create_task(self.execute(insert("owner")))
            self.assert_own("owner")


class Asyncpg(Shared.Guards):
    async def connect(self) -> Any:
        pool = await self.enterAsyncContext(
            require("asyncpg").create_pool(self.cluster.postgresql, min_size=1, max_size=1))
        return await self.enterAsyncContext(pool.acquire())

    async def test_transaction_block(self) -> None:
        async with self.transaction():
            with self.assertRaisesRegex(Exception, "read-only"):
                async with self.own.transaction(readonly=True):
                    await self.execute(insert("b"))
            async with self.own.transaction():
                await self.own.execute("INSERT INTO entries VALUES ($1)", "a")
            self.assertEqual([row[0] async for row in self.own.cursor("TABLE entries")], ["a"])
            self.assert_own("")
        self.assert_own("a")
        with self.assertRaisesRegex(Exception, "different isolation level"):
            async with self.transaction():
                await self.own.transaction(isolation="serializable").start()


class Psycopg(Shared.Guards):
    async def connect(self) -> Any:
        return await self.enterAsyncContext(await require("psycopg").AsyncConnection.connect(
            self.cluster.postgresql, autocommit=True))


class Aiomysql(Shared.Guards):
    resource = "bank_my"
    sleep = "SELECT SLEEP(0.2)"

    async def connect(self) -> Any:
        own = await require("aiomysql").connect(
            "127.0.0.1", "root", db="bank", port=self.cluster.mariadb["port"], autocommit=True)
        self.addCleanup(own.close)
        self.cursor = await own.cursor()
        return own

    def execute(self, sql: str) -> Any:
        return self.cursor.execute(sql)

    async def test_failure_in_unbuffered_rows(self) -> None:
        for method, arguments in (("fetchall", []), ("scroll", [4]), ("close", [])):
            self.own = await self.connect()
            cursor = await self.own.cursor(require("aiomysql").SSCursor)
            with self.assertRaisesRegex(assent.Aborted, "a statement on its connection failed"):
                async with self.transaction():
                    await self.execute(insert("a"))
                    await cursor.execute(FAILS_LATE)
                    with self.assertRaisesRegex(Exception, "out of range"):
                        await getattr(cursor, method)(*arguments)
        self.assert_own("")

    async def test_background_task_gets_the_same_connection_from_the_pool(self) -> None:
        async def audit() -> None:
            async with pool.acquire() as connection, connection.cursor() as cursor:
                await cursor.execute(insert("audit"))

        pool = await self.enterAsyncContext(require("aiomysql").create_pool(
            1, 1, host="127.0.0.1", user="root", db="bank", port=self.own.port, autocommit=True))
        async with pool.acquire() as self.own, self.transaction():
            task = asyncio.create_task(audit())
        await task
        self.assert_own("audit")
