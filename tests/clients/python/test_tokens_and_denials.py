"""The transaction token, and calls that the access policy denies."""
import asyncio
import io
import threading
from contextlib import contextmanager, suppress
from typing import Any, Callable, Dict, Iterator
from unittest import mock

import assent
import assent.asgi
import assent.wsgi
import fake
import grpc
import test_faults
from assent import context
from assent.v1 import admin_service_pb2_grpc, common_pb2
from assent.v1 import transaction_service_pb2 as api
from test_outcomes import AWAY, SQL, WithServers
from test_own_connections import Connection
from timeouts import HANG_TIMEOUT, PATIENCE

TOKEN = "s3cret_-T"
CONTEXT = f"{test_faults.CONTEXT};token={TOKEN}"
MESSAGE = "access denied: shop may not call this: missing a grant"
DENIED = fake.refuse(grpc.StatusCode.PERMISSION_DENIED, MESSAGE, with_detail=False)


class Coordinator(test_faults.Coordinator, admin_service_pb2_grpc.AdminServiceServicer):
    Ask = test_faults.answers("Ask", None)

    def _register(self, server: grpc.Server) -> None:
        super()._register(server)
        admin_service_pb2_grpc.add_AdminServiceServicer_to_server(self, server)


class WithPolicy(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.coordinator = Coordinator()
        self.addCleanup(self.coordinator.stop)
        self.coordinator.token = TOKEN
        self.client = self.connect(self.coordinator.address)


class Tokens(WithPolicy):
    def assert_sent(self, *methods: str) -> None:
        for method in methods:
            field = "transaction_token" if method == "AcquireLock" else "token"
            requests = self.coordinator.requests(method) + self.agent.requests(method)
            self.assertEqual({getattr(request, field) for request in requests}, {TOKEN}, method)

    def test_owner_and_join_send_it(self) -> None:
        for tx in (self.client.transaction(), self.client.transaction(resources=["pg"]),
                   self.client.join(CONTEXT)):
            with self.assertRaises(KeyError), tx:
                tx.execute("pg", SQL, 1)
                tx.enlist("my", Connection(1).session)
                tx.lock("a")
                self.assertRegex(assent.headers()[assent.HEADER],
                                 rf"^{fake.GTRID};remaining-ms=\d+;token={TOKEN}$")
                raise KeyError
        self.assert_sent("Open", "Enlist", "AcquireLock", "Rollback", "StartJoin", "FinishJoin")

    def test_open_ended_joins_send_it(self) -> None:
        self.assertRaises(assent.Error, self.client.join(CONTEXT).begin().execute, "absent", "x")
        self.client.join(CONTEXT).begin()
        self.client.close()
        self.assert_sent("Rollback", "FinishJoin")

    def test_asgi_middleware_sends_it(self) -> None:
        async def app(_scope: Any, _receive: Any, send: Any) -> None:
            await assent.current().execute("pg", SQL, 1)
            await send({"type": "http.response.start", "status": 200})
            await send({"type": "http.response.body"})

        async def main() -> None:
            async with assent.AsyncClient(self.coordinator.address, agents=self.agent.address,
                                          patience=PATIENCE) as client:
                await assent.asgi.Middleware(app, client)(
                    {"type": "http", "method": "POST", "path": "/",
                     "headers": [(b"assent-transaction", CONTEXT.encode())]},
                    mock.AsyncMock(return_value={"type": "http.request"}), mock.AsyncMock())

        asyncio.run(main())
        self.assert_sent("StartJoin", "Open", "FinishJoin")

    def test_context_format(self) -> None:
        self.assertEqual(context.write("g", 1), "g;remaining-ms=1000")
        self.assertEqual(context.parse(CONTEXT), (fake.GTRID, 60))
        self.assertEqual(context.read(f"g;token={'a' * 64};x;remaining-ms=1000"),
                         context.Context("g", 1, "a" * 64))
        self.assertNotIn(TOKEN, repr(context.read(CONTEXT)))

    def test_errors_hide_it(self) -> None:
        for text in ("g;remaining-ms=1;token=", f"g;remaining-ms=1;token={TOKEN:a<65}",
                     CONTEXT + "\n", CONTEXT + "é", CONTEXT + ";" * 256, f"{CONTEXT},{CONTEXT}",
                     f"g;token={TOKEN}", f"g;remaining-ms=1,token={TOKEN}",
                     f"g%3BToken%3D{TOKEN}"):
            with self.subTest(text):
                with self.assertRaises(assent.InvalidArgument) as caught:
                    self.client.join(text)
                self.assertNotIn(TOKEN, str(caught.exception))


class Denials(WithPolicy):
    """Each call is denied once, so a retry would succeed and fail the test."""

    @contextmanager
    def awaiting_threads(self, name: str) -> Iterator[None]:
        earlier = set(threading.enumerate())
        yield
        for thread in set(threading.enumerate()) - earlier:
            if thread.name == name:
                thread.join(HANG_TIMEOUT)
                self.assertFalse(thread.is_alive())

    def test_calls_that_imply_no_outcome(self) -> None:
        calls: Dict[str, Callable[[], object]] = {
            "Begin": lambda: self.client.run(self.fail),
            "StartJoin": lambda: self.client.run_joined(CONTEXT, self.fail, key="k"),
            "Get": lambda: self.client.resolve(fake.GTRID),
            "AcquireLock": self.client.lock("a").acquire,
            "Ask": lambda: self.client.ask("SELECT 1")}
        for method, call in calls.items():
            self.coordinator.then(method, DENIED)
            self.assertRaisesRegex(assent.AccessDenied, MESSAGE, call)
        self.assertEqual([method for method, _ in self.coordinator.asked], list(calls))

    def test_work_dooms_the_transaction_even_if_the_error_is_caught(self) -> None:
        def work(tx: assent.Transaction) -> None:
            with suppress(assent.Aborted):
                tx.execute("pg", SQL, 1)
                list(tx.stream("pg", "SELECT 1"))
                tx.enlist("my", Connection(1).session)
                tx.lock("a")

        for method in ("Open", "Get", "Execute", "ExecuteStream", "Enlist", "AcquireLock"):
            with self.subTest(method):
                server = self.coordinator if method in ("Get", "AcquireLock") else self.agent
                server.then(method, *([] if method == "ExecuteStream" else [AWAY]), DENIED)
                self.coordinator.then("Rollback", DENIED)
                with self.assertRaisesRegex(assent.Aborted, MESSAGE) as caught:
                    self.client.run(work)
                self.assertIs(caught.exception.branch_cause, assent.BranchCause.PERMISSION)
        self.assertEqual(self.asked(), ["Rollback"] * 6)

    def test_commit_is_unknown_and_leaves_prepared_branches(self) -> None:
        own = Connection(1)
        self.coordinator.then("Commit", DENIED)
        with self.assertRaisesRegex(assent.OutcomeUnknown, MESSAGE):
            self.client.run(lambda _: None, connections={"my": own.session})
        self.assertEqual((self.asked(), own.ran[-2:]), (["Commit"], ["prepare my", "(closed)"]))

    def test_join_is_aborted_only_if_the_rollback_is_confirmed(self) -> None:
        self.coordinator.then("FinishJoin", DENIED, DENIED, DENIED)
        with self.assertRaisesRegex(assent.Aborted, MESSAGE), self.client.join(CONTEXT):
            pass
        self.coordinator.then("Rollback", DENIED, DENIED,
                              lambda *_: api.RollbackReply(outcome=common_pb2.OUTCOME_COMMITTED))
        with self.assertRaisesRegex(assent.OutcomeUnknown, MESSAGE), self.client.join(CONTEXT):
            pass
        with self.assertRaisesRegex(assent.OutcomeUnknown, MESSAGE):
            self.client.join(CONTEXT).begin().rollback()
        self.assertEqual(self.client.run_joined(CONTEXT, lambda _: 7, key="k"), 7)

    def test_middleware_responds_with_403(self) -> None:
        self.coordinator.then("StartJoin", DENIED)
        app, start = mock.Mock(), mock.Mock()
        body = assent.wsgi.Middleware(app, self.client)(
            {"HTTP_ASSENT_TRANSACTION": CONTEXT, "REQUEST_METHOD": "POST",
             "wsgi.input": io.BytesIO()}, start)
        self.assertEqual(start.call_args.args[0], "403 Forbidden")
        self.assertIn(MESSAGE.encode(), b"".join(body))
        app.assert_not_called()

    @mock.patch("assent._transaction.activity.CLOSING_WAIT", HANG_TIMEOUT)
    def test_callbacks_of_a_join_are_reported_as_not_run(self) -> None:
        self.coordinator.then("AwaitJoin", DENIED)
        self.coordinator.then("Get", DENIED)
        with self.assertLogs("assent") as logs, self.client, self.client.join(CONTEXT) as tx:
            tx.on_commit(self.fail)
        self.assertRegex(logs.output[0], f"were not run.*{MESSAGE}")

    def test_attend_waits_for_the_next_begin(self) -> None:
        self.coordinator.then("Attend", DENIED, DENIED)
        with self.assertLogs("assent") as logs:
            for count in (1, 2):
                with self.awaiting_threads("assent-attend"):
                    self.client.run(lambda _: None)
                self.assertEqual(self.coordinator.attending.qsize(), count)
        self.assertEqual([MESSAGE in line for line in logs.output], [True])

    def test_denied_renewal_loses_the_lock(self) -> None:
        self.coordinator.then("RenewLease", DENIED)
        with mock.patch.object(self.client._shared.io, "sleep", mock.AsyncMock()):
            with self.awaiting_threads("assent-background"):
                lock = self.client.lock("a").acquire()
        self.assertFalse(lock.held)
        self.assertRaisesRegex(assent.LockLost, MESSAGE, lock.release)
