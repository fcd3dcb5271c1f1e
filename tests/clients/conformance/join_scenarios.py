"""The work of a join commits completely or not at all."""
from typing import Tuple

from assent_testkit.driver import Driver
from assent_testkit.waiting import wait_until
from deployments import deployment
from scenario import BOTH, MY, PG, Scenario, insert, observer, run


class Joins(Scenario):
    for_scopes = True
    variants = ("agent", "own")  # The holder of the called service's connections.

    def setUp(self) -> None:
        super().setUp()
        self.own = BOTH if self.variant == "own" else ()
        self.op = "query" if self.own else "execute"

    def half_done(self, **settings: int) -> Tuple[Driver, Driver]:
        """A caller that has written a, and a service that has written b and has yet to write c."""
        caller, service = self.driver(deployment(**settings)), self.called(deployment(**settings))
        caller.begin([PG])
        self.write(caller, "a", [PG])
        service.join(caller, self.own, label="debit and credit", key="k", fingerprint="f")
        self.write(service, "b", self.own)
        return caller, service

    def test_killed_service_aborts_the_commit(self) -> None:
        caller, service = self.half_done(join_wait_ms=100)
        service.kill()
        reply = caller.end()
        self.assert_aborted(reply, cause="JOIN_UNFINISHED", retryable=True)
        self.assertIn("debit and credit", reply["message"])

    def test_too_slow_service_aborts_the_commit(self) -> None:
        caller, service = self.half_done(join_wait_ms=100)
        reply = caller.end()
        for resource in BOTH:
            service.attempt(self.op, resource=resource, sql=insert("c"))
        self.assert_aborted(service.end())
        self.assert_aborted(reply, cause="JOIN_UNFINISHED", retryable=True)

    def test_commit_waits_for_a_slow_service(self) -> None:
        caller, service = self.half_done()
        caller.send("return", value="")
        wait_until("the caller is committing",
                   lambda: run(observer(PG), "SELECT gid FROM pg_prepared_xacts"))
        self.write(service, "c", self.own)
        service.finish()
        self.assertIn("value", caller.receive())
        self.assert_kept("abc", "abc")

    def test_failed_service_aborts_a_caller_that_ignores_it(self) -> None:
        caller, service = self.half_done()
        self.assertIn("the body failed", service.fails("throw")["message"])
        self.assert_aborted(caller.end(), retryable=False)

    def test_swallowed_error_fails_the_join(self) -> None:
        caller, service = self.half_done()
        service.fails(self.op, resource=MY, sql=insert("b"))
        if self.differs("mariadb_error_is_survived"):
            service.finish()
            caller.finish()
            self.assert_kept("ab", "ab")
            return
        reply = service.end()
        self.assert_aborted(caller.end(), retryable=False)
        self.assert_aborted(reply)

    def test_finished_join_rolls_back_with_its_caller(self) -> None:
        caller, service = self.half_done()
        service.finish()
        caller.fails("throw")
        self.assert_kept("", "")

    def test_keyed_retry_works_once(self) -> None:
        caller, service = self.half_done()
        retry = self.called(named=False)
        request = {"context": caller.context, "own": self.own, "key": "k"}
        retry.send("join", **request, fingerprint="f")
        self.assertEqual(service.call("return", value="reçu 1"), "reçu 1")
        self.assertEqual(retry.receive(), {"value": "reçu 1"})
        self.assertEqual(retry.fails("join", **request, fingerprint="g")["error"], "other")
        caller.finish()
        self.assert_kept("ab", "ab")

    def test_transient_error_reaches_the_caller(self) -> None:
        caller, service = self.half_done()
        blocker = self.blocker("LOCK TABLE accounts")
        service.fails(self.op, resource=PG, sql="LOCK TABLE accounts NOWAIT")
        blocker.close()
        service.fails("rethrow")
        self.assert_aborted(caller.end(), retryable=True)

    def self_deadlock(self, resource: str) -> None:
        caller, service = self.half_done()
        # The statement succeeds if the abort reaches the caller's branch first.
        failed = "error" in service.attempt(self.op, resource=resource, sql=insert("a"))
        for reply in (service.fails("rethrow") if failed else service.end(), caller.end()):
            self.assert_aborted(reply, cause="SELF_DEADLOCK", retryable=False)

    def test_self_deadlock_in_postgresql(self) -> None:
        self.self_deadlock(PG)

    def test_self_deadlock_in_mariadb(self) -> None:
        self.self_deadlock(MY)

    def test_join_after_the_commit_does_no_work(self) -> None:
        caller = self.driver()
        caller.begin()
        self.write(caller, "a")
        caller.finish()
        self.called().fails("join", context=caller.context, own=self.own)
        self.assert_kept("a", "a")

    def test_chain_of_services_in_all_languages(self) -> None:
        chain = [self.driver()]
        chain[0].begin()
        rows = ""
        for row, client in enumerate(client for client in self.installed_clients()
                                     if client.is_scope == self.client.is_scope):
            chain.append(self.called(client=client))
            chain[-1].join(chain[-2], self.own)
            self.write(chain[-1], str(row), self.own)
            rows += str(row)
        for driver in reversed(chain):
            driver.finish()
        self.assert_kept(rows, rows)


class JoinKeys(Scenario):
    for_scopes = True

    def test_key_in_use_does_not_abort(self) -> None:
        caller, service = self.driver(), self.called()
        caller.begin()
        service.join(caller, self.usual_own, key="k")
        self.write(service, "a", self.usual_own)
        replica = self.called(named=False, work_ms=1000)
        reply = replica.fails("join", context=caller.context, own=[], key="k")
        self.assertEqual(reply["error"], "key_in_use", reply)
        service.finish()
        caller.finish()
        self.assert_kept("a", "a")
