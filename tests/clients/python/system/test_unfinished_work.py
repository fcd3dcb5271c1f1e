"""With local_first, an unfinished task or thread is not committed halfway. test_guards_asyncio.py
and test_sqlalchemy.py cover asynchronous drivers and registered engines."""
import asyncio
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.pool import ThreadPool
from typing import Any, Awaitable, Callable

import assent
import assent.asgi
from alchemy_setup import Order, SessionsTest, post
from assent_testkit.clients import async_client
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute, insert, require

REFUSAL = "has written was still running"


async def leave_behind(first_half: Callable[[], Any]) -> None:
    """Returns when a new task has done its first half."""
    halfway = asyncio.Event()

    async def work() -> None:
        await first_half()
        halfway.set()
        await asyncio.Event().wait()

    task = asyncio.create_task(work())
    await halfway.wait()
    assert not task.done()


class Tasks(EntriesTest):
    def run_async(self, main: Callable[[Any], Awaitable[None]]) -> None:
        async def run() -> None:
            async with async_client(self.cluster, local_first=True) as client:
                await main(client)

        asyncio.run(run())

    def test_statement_through_an_agent(self) -> None:
        async def main(client: Any) -> None:
            with self.assertRaisesRegex(assent.Aborted, REFUSAL) as raised:
                async with client.transaction() as tx:
                    await leave_behind(lambda: tx.execute("bank_my", insert("debit")))
            self.assertFalse(raised.exception.retryable)
            async with client.transaction() as tx:
                await asyncio.create_task(tx.execute("bank_my", insert("a")))
                await leave_behind(lambda: tx.execute("bank_my", "SELECT 1"))

        self.run_async(main)
        self.assert_kept("", "a")

    def test_task_that_writes_in_a_thread(self) -> None:
        own = self.postgresql()

        async def main(client: Any) -> None:
            with self.assertRaisesRegex(assent.Aborted, REFUSAL):
                async with client.transaction(connections={"bank_pg": own}, local_first=True):
                    await leave_behind(lambda: asyncio.to_thread(execute, own, insert("debit")))
            async with client.transaction(connections={"bank_pg": own}, local_first=True):
                await asyncio.to_thread(execute, own, insert("a"))

        self.run_async(main)
        self.assert_kept("a", "")

    def test_joined_request(self) -> None:
        async def app(_scope: Any, _receive: Any, send: Any) -> None:
            await leave_behind(lambda: assent.current().execute("bank_my", insert("debit")))
            await send({"type": "http.response.start", "status": 201})
            await send({"type": "http.response.body"})

        async def main(client: Any) -> None:
            with self.assertRaisesRegex(assent.Aborted, REFUSAL):
                async with client.transaction() as tx:
                    await tx.promote()
                    status = await post(assent.asgi.Middleware(app, client), "/", tx.headers())
            self.assertEqual(status, 409)

        self.run_async(main)
        self.assert_kept("", "")

    def test_block_in_a_middleware_of_starlette_commits(self) -> None:
        async def order() -> None:
            await assent.current().execute("bank_pg", insert("a"))

        async def main(client: Any) -> None:
            async def in_block(request: Any, call_next: Any) -> Any:
                async with client.transaction():
                    return await call_next(request)

            app = require("fastapi").FastAPI()
            app.middleware("http")(in_block)
            app.post("/", status_code=201)(order)
            self.assertEqual(await post(app, "/"), 201)

        self.run_async(main)
        self.assert_kept("a", "")


class Threads(EntriesTest):
    def test_job_and_thread(self) -> None:
        own, step = self.postgresql(), threading.Barrier(2, timeout=HANG_TIMEOUT)

        def work(tx: Any) -> None:
            if through_agent:
                tx.execute("bank_my", insert("debit"))
            else:
                execute(own, insert("debit"))
            step.wait()
            step.wait()

        pool = self.enterContext(ThreadPoolExecutor(1))
        for through_agent, as_job in itertools.product((False, True), repeat=2):
            with self.assertRaisesRegex(assent.Aborted, REFUSAL), \
                    self.client.transaction(connections={"bank_pg": own}, local_first=True) as tx:
                if as_job:
                    pool.submit(work, tx)
                else:
                    threading.Thread(target=work, args=[tx]).start()
                step.wait()
            step.wait()
        self.assert_kept("", "")

    def test_idle_workers_of_pools(self) -> None:
        own = self.postgresql()
        with self.client.transaction(connections={"bank_pg": own}, local_first=True):
            self.enterContext(ThreadPoolExecutor(1)).submit(execute, own, insert("a")).result()
            self.enterContext(ThreadPool(1)).apply(execute, (own, insert("b")))
        self.assert_kept("a b", "")


class Sessions(SessionsTest):
    def test_session_of_a_task(self) -> None:
        async def main(client: Any, sessions: Any) -> None:
            async def debit() -> None:
                session.add(Order(v="debit"))
                if flush:
                    await session.flush()

            for flush in (False, True):
                with self.assertRaisesRegex(assent.Aborted, "still in a transaction"):
                    async with sessions() as session, client.transaction(local_first=True):
                        await leave_behind(debit)

        self.run_async(main)
        self.assert_kept("", "")
