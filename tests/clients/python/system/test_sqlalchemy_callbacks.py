"""The context variables of a called service's on_commit callbacks."""
import asyncio
from contextvars import ContextVar
from queue import Queue
from typing import Any, Callable

import assent
from alchemy_setup import Order, SessionsTest, write
from assent.sqlalchemy import transaction
from assent_testkit.timeouts import HANG_TIMEOUT

tenant: ContextVar[str] = ContextVar("tenant", default="public")


def register(session: Any, callback: Callable[[], Any], name: str) -> None:
    token = tenant.set(name)
    write(session, Order(v=name))
    transaction(session).on_commit(callback)
    tenant.reset(token)


class Callbacks(SessionsTest):
    def setUp(self) -> None:
        super().setUp()
        self.seen: "Queue[Any]" = Queue()

    def note(self) -> None:
        self.seen.put((tenant.get(), assent.current()))

    def assert_seen(self) -> None:
        self.assertEqual([self.seen.get(timeout=HANG_TIMEOUT) for _ in "ab"],
                         [("a", None), ("b", None)])

    def test_blocking(self) -> None:
        with self.client.transaction() as tx, assent.detached():
            with self.client.join(tx.headers()), self.sessions().begin() as session:
                for name in "ab":
                    register(session, self.note, name)
        self.assert_seen()

    def test_asyncio(self) -> None:
        async def note() -> None:
            await asyncio.sleep(0)
            self.note()

        async def main(client: Any, sessions: Any) -> None:
            async with client.transaction() as tx:
                with assent.detached():
                    async with client.join(tx.headers()), sessions.begin() as session:
                        await session.run_sync(register, note, "a")
                        await session.run_sync(register, self.note, "b")
            await asyncio.to_thread(self.assert_seen)

        self.run_async(main)
