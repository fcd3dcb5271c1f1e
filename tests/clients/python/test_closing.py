"""close() waits for running work, but never for its own caller."""
import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import assent
from test_tokens_and_denials import CONTEXT, WithPolicy
from test_vectors import status
from timeouts import HANG_TIMEOUT, PATIENCE


class Closing(WithPolicy):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch("assent._transaction.activity.CLOSING_WAIT", HANG_TIMEOUT))

    def test_running_work_is_retried_and_new_work_is_refused(self) -> None:
        async def main() -> None:
            client = assent.AsyncClient(self.coordinator.address, agents=self.agent.address,
                                        patience=PATIENCE)
            started, proceed = asyncio.Event(), asyncio.Event()

            async def work(_: Any) -> None:
                if not started.is_set():
                    started.set()
                    await proceed.wait()
                    raise assent.Aborted("conflict", retryable=True)

            running = asyncio.ensure_future(client.run(work, retry_for=HANG_TIMEOUT))
            await started.wait()
            closing = asyncio.ensure_future(client.close())
            await asyncio.sleep(0)
            with self.assertRaisesRegex(assent.Unavailable, "being closed"):
                await client.transaction().begin()
            proceed.set()
            await closing
            self.assertEqual(self.asked(), ["Rollback", "Commit"])
            await running

        asyncio.run(main())

    def test_new_work_is_refused_while_the_channels_close(self) -> None:
        agents = self.client._shared.agents
        close = agents.close

        async def begin_and_close() -> None:
            with self.assertRaisesRegex(assent.Unavailable, "being closed"):
                self.client.run(lambda _: None)
            await close()

        with mock.patch.object(agents, "close", begin_and_close):
            self.client.close()

    def test_no_wait_for_the_caller_or_an_idle_transaction(self) -> None:
        with ThreadPoolExecutor(1) as other:
            other.submit(self.client.transaction().begin).result()
        with mock.patch.object(self.client._shared.io, "sleep", side_effect=AssertionError):
            self.client.run(lambda _: self.client.close())
        self.assertEqual(self.asked(), ["Commit"])

    def test_closed_client_reconnects(self) -> None:
        for _ in range(2):
            with self.client:
                self.client.run(lambda _: None)
        self.assertEqual(self.asked(), ["Commit"] * 2)

    def test_callback_of_a_join_runs_first_unless_the_outcome_is_heuristic(self) -> None:
        for heuristic in (True, False):
            self.coordinator.then("Get", *[status("COMMITTED", False, False)] * 3,
                                  status("COMMITTED", True, heuristic))
            called = threading.Event()
            with self.client, self.client.join(CONTEXT) as tx:
                tx.on_commit(called.set)
            self.assertEqual(called.is_set(), not heuristic)
