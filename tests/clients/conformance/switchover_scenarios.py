"""Own connections to a server that becomes read-only. Their user is the administrator, whom
MariaDB does not stop. tests/switchover has whole switchovers."""
from contextlib import contextmanager
from typing import Any, Iterator

import grpc
from assent.v1 import transaction_service_pb2 as api
from assent.v1 import transaction_service_pb2_grpc
from assent_testkit.driver import Driver
from assent_testkit.waiting import wait_until
from deployments import deployment
from scenario import BOTH, MY, PG, Scenario, insert, observer, run


@contextmanager
def read_only(resource: str) -> Iterator[None]:
    def switch(value: str) -> None:
        if resource == MY:
            run(observer(MY), f"SET GLOBAL read_only = {value}")
            return
        run(observer(PG), f"ALTER SYSTEM SET default_transaction_read_only = {value}")
        run(observer(PG), "SELECT pg_reload_conf()")
        wait_until("the server has reloaded",
                   lambda: run(observer(PG), "SHOW transaction_read_only") == [value])

    switch("on")
    try:
        yield
    finally:
        switch("off")


def prepare_count() -> Any:
    return run(observer(MY), "SELECT variable_value FROM information_schema.global_status "
               "WHERE variable_name = 'Com_xa_prepare'")


def has_voted(gtrid: str, resource: str) -> bool:
    with grpc.insecure_channel(deployment().coordinators[0]) as channel:
        stub: Any = transaction_service_pb2_grpc.TransactionServiceStub
        reply = stub(channel).Get(api.GetRequest(gtrid=gtrid))
    return any(branch.resource == resource and branch.state == api.BRANCH_STATE_PREPARED
               for branch in reply.transaction.branches)


class DemotedServer(Scenario):
    # A connection that has been used may vote without its agent.
    variants = ("new", "used")

    def application(self) -> Driver:
        app = self.driver()
        if self.variant == "used":
            app.begin(BOTH)
            app.finish()
        return app

    def test_branch_is_not_prepared(self) -> None:
        app = self.application()
        app.begin(BOTH)
        self.write(app, "a", BOTH)
        with read_only(MY):
            before = prepare_count()
            self.assert_aborted(app.end(), retryable=True)
            self.assertEqual(prepare_count(), before)
        app.fails("query", resource=MY, sql="SELECT 1")

    def test_prepared_branch_is_left_to_the_agent(self) -> None:
        run(observer(PG), "DROP TABLE IF EXISTS gate; "
            "CREATE TABLE gate (n int UNIQUE INITIALLY DEFERRED)")
        blocker = self.blocker("INSERT INTO gate VALUES (1)")  # Delays PostgreSQL's vote.
        app = self.application()
        app.begin([MY])
        self.write(app, "a", [MY])
        app.call("execute", resource=PG, sql="INSERT INTO gate VALUES (1)")
        app.send("return", value="")
        wait_until("MariaDB has voted", lambda: has_voted(app.gtrid, MY))
        with read_only(MY):
            blocker.close()
            self.assertIn("value", app.receive())
            self.assertEqual(run(observer(MY), "SELECT id FROM kept"), [])
            app.fails("query", resource=MY, sql="SELECT 1")
        self.assert_kept("a", "a")

    def test_write_on_a_read_only_server_is_retryable(self) -> None:
        app = self.application()
        with read_only(PG):
            app.begin([PG])
            app.fails("query", resource=PG, sql=insert("a"))
            # libpqxx does not show the client an error that the body has caught.
            reply = app.attempt("rethrow") if self.client.name == "cpp" else app.end()
        self.assert_aborted(reply, retryable=True)
        app.fails("query", resource=PG, sql="SELECT 1")

    def test_caller_of_a_join_can_retry(self) -> None:
        caller, service = self.driver(), self.application()
        caller.begin()
        with read_only(PG):
            service.join(caller, [PG])
            service.fails("query", resource=PG, sql=insert("a"))
            service.fails("rethrow")
        self.assert_aborted(caller.end(), retryable=True)

    def test_write_in_a_read_only_transaction_is_final(self) -> None:
        app = self.application()
        app.begin([PG], retry=True)
        app.call("query", resource=PG, sql="SET LOCAL transaction_read_only = on")
        app.fails("query", resource=PG, sql=insert("a"))
        self.assertIn("read-only", app.fails("rethrow")["message"])
        self.assertEqual(app.call("query", resource=PG, sql="SELECT 1"), "1")


class AgentWithoutPrimary(Scenario):
    def test_caller_of_a_join_can_retry(self) -> None:
        caller, service = self.driver(), self.driver(work_ms=10)

        def agent_has_noticed() -> bool:
            caller.begin()
            service.join(caller)
            error = service.fails("execute", resource=MY, sql=insert("a"))
            service.fails("rethrow")
            self.assert_aborted(caller.end(), retryable=True)
            return "read_only is ON" in error["message"]

        with read_only(MY):
            wait_until("the agent refuses new branches", agent_has_noticed)
        caller.begin()
        self.write(caller, "b")
        caller.finish()
