"""The edges of a scope: nesting, caught errors, other threads and tasks, and hooks."""
import string
from typing import Any, Dict, Sequence, Tuple

from assent_testkit.waiting import wait_until
from scenario import BOTH, MY, PG, POOLER, Scenario, insert, kind, observer, run


class _Scope(Scenario):
    """The variant names the database under test, and whether the scope also uses the other one."""

    for_plain_apis, for_scopes = False, True
    variants: Sequence[str] = [f"{resource}.{state}" for resource in BOTH
                               for state in ("local", "promoted")]

    def setUp(self) -> None:
        super().setUp()
        self.resource, state = self.variant.split(".")
        self.other = MY if self.resource == PG else PG
        self.promoted = state == "promoted"
        self.app = self.driver()

    def attempt(self, op: str, **arguments: Any) -> str:
        return kind(self.app.attempt(op, **arguments))

    def put(self, row: str, op: str = "query") -> str:
        return self.attempt(op, resource=self.resource, sql=insert(row))

    def enter(self) -> str:
        return self.attempt("transaction", own=BOTH, local_first=True)

    def begin(self) -> None:
        """Writes the row a."""
        self.assertEqual((self.enter(), self.put("a")), ("ok", "ok"))
        if self.promoted:
            self.app.call("query", resource=self.other, sql=insert("a"))

    def leave(self, op: str = "return") -> str:
        return self.attempt(op, value="")

    def rows(self) -> str:
        """Those of the database under test. The other one must agree about the row a."""
        here, other = self.kept()[::1 if self.resource == PG else -1]
        self.assertEqual(other, "a" if self.promoted and "a" in here else "", here)
        return here


class NestedScopes(_Scope):
    def nest(self, inner_end: str, outer_end: str) -> Tuple[str, bool, str]:
        """The inner scope writes b, and the outer one then writes c. Returns the inner one's
        result, whether the outer one succeeded, and the rows."""
        self.begin()
        if self.enter() != "ok":
            inner = "refused"
        else:
            inner = "wrote" if self.put("b") == "ok" else "refused"
            self.leave(inner_end if inner == "wrote" else "rethrow")
        self.put("c")
        return inner, self.leave(outer_end) == "ok", self.rows()

    def test_inner_scope_commits_with_the_outer_one(self) -> None:
        self.assertEqual(self.nest("return", "return"), ("wrote", True, "abc"))

    def test_inner_scope_rolls_back_with_the_outer_one(self) -> None:
        self.assertEqual(self.nest("return", "throw"), ("wrote", False, ""))

    def test_failed_inner_scope_is_undone_alone(self) -> None:
        self.assert_behavior(self.nest("throw", "return"), ("wrote", True, "ac"),
                             nested_scope_participates=("wrote", False, ""))

    def test_failed_inner_scope_is_undone_in_both_databases(self) -> None:
        """In the variant local, the inner scope promotes the transaction."""
        self.begin()
        self.assertEqual(self.enter(), "ok")
        self.write(self.app, "b", BOTH)
        self.leave("throw")
        self.attempt("query", resource=self.other, sql=insert("c"))
        observed = self.leave() == "ok", self.kept()[::1 if self.resource == PG else -1]
        self.assert_behavior(observed, (True, ("a", "ac" if self.promoted else "c")),
                             nested_scope_participates=(False, ("", "")))


class InexactRollback(_Scope):
    variants = (f"{PG}.local", f"{MY}.promoted")

    def test_write_of_another_task_is_not_undone_silently(self) -> None:
        self.needs("concurrent tasks")
        self.begin()
        self.app.call("spawn", resource=self.resource)
        self.assertEqual((self.enter(), self.put("b")), ("ok", "ok"))
        wrote = self.attempt("in_task", sql=insert("c")) == "ok"
        self.leave("throw")
        observed = self.leave() == "ok", self.rows()
        if self.differs("thread_commits_separately"):
            self.assertEqual(observed, (False, "c"))
        else:
            self.assertIn(observed, [(False, ""), (True, "ac" if wrote else "a")])

    def test_failed_inner_scope_that_called_a_service_aborts(self) -> None:
        service = self.called()
        self.begin()
        self.assertEqual(self.enter(), "ok")
        self.app.promote()
        service.join(self.app, BOTH)
        self.write(service, "b", BOTH)
        service.finish()
        self.leave("throw")
        self.assertNotEqual(self.leave(), "ok")
        self.assert_kept("", "")


class SecondPool(_Scope):
    variants = [f"{resource}.local" for resource in BOTH]

    def test_write_on_a_second_pool_is_refused(self) -> None:
        self.begin()
        self.assertNotEqual(self.put("b", "second_pool"), "ok")
        self.app.fails("throw")
        self.assertEqual(self.rows(), "")


class OrdinaryTransactions(Scenario):
    for_plain_apis, for_scopes = False, True

    def setUp(self) -> None:
        super().setUp()
        self.needs("ordinary transactions")
        self.app = self.driver()

    def begin(self, resource: str, declared: bool = False) -> None:
        self.app.begin(BOTH, local_first=True, ordinary=True, declared=declared)
        self.app.call("query", resource=resource, sql=insert("a"))

    def test_one_on_mariadb_sends_no_xa_statement(self) -> None:
        """Counts by session, because the agent also sends XA START to find abandoned sessions."""
        counts: Dict[str, str] = {}
        rows = ""
        for row in string.ascii_lowercase:
            self.app.begin(BOTH, local_first=True, ordinary=True, declared=False)
            self.app.call("query", resource=MY, sql=insert(row))
            session, count = self.app.call("query", resource=MY, sql=(
                "SELECT CONCAT(CONNECTION_ID(), ' ', variable_value)"
                " FROM information_schema.session_status"
                " WHERE variable_name = 'COM_XA_START'")).split()
            self.app.finish()
            rows += row
            if session in counts or count == "0":
                break
            counts[session] = count  # An earlier test has used this pooled session.
        self.assertEqual((count, self.kept()), (counts.get(session, "0"), ("", rows)))

    def test_one_that_began_on_mariadb_is_not_promoted(self) -> None:
        self.begin(MY)
        self.assertIn("distributed",
                      self.app.attempt("query", resource=PG, sql=insert("a")).get("message", ""))
        self.assertNotEqual(kind(self.app.end()), "ok")
        self.assert_kept("", "")

    def test_one_continues_after_a_lock_timeout_only_if_mariadb_has_kept_it(self) -> None:
        """The procedure stands in for both values of innodb_rollback_on_timeout."""
        run(observer(MY), "CREATE PROCEDURE IF NOT EXISTS time_out(ends bool) BEGIN IF ends THEN "
            "ROLLBACK; END IF; SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1205; END")
        for ends, expected in ((True, (False, "")), (False, (True, "ab"))):
            self.begin(MY)
            self.app.fails("query", resource=MY, sql=f"CALL time_out({ends})")
            self.app.attempt("query", resource=MY, sql=insert("b"))
            self.assertEqual((kind(self.app.end()) == "ok", self.kept()[1]), expected)

    def test_one_that_began_on_postgresql_is_promoted(self) -> None:
        self.begin(PG)
        self.app.call("query", resource=MY, sql=insert("a"))
        self.app.finish()
        self.assert_kept("a", "a")

    def test_declared_one_is_promoted(self) -> None:
        self.begin(MY, declared=True)
        self.app.call("query", resource=PG, sql=insert("a"))
        self.app.finish()
        self.assert_kept("a", "a")


class ScopeInPlainTransaction(_Scope):
    variants = [f"{resource}.local" for resource in BOTH]

    def test_nothing_survives_its_rollback(self) -> None:
        self.needs("plain transactions")
        self.assertEqual(self.attempt("local", resource=self.resource), "ok")
        if self.enter() == "ok":
            self.put("a")
            self.leave()
        self.leave("throw")
        self.assertEqual(self.rows(), "")


class CaughtErrors(_Scope):
    def test_caught_error_prevents_the_commit(self) -> None:
        self.begin()
        self.assertNotEqual(self.put("a"), "ok")
        self.put("b")
        observed, specified = (self.leave(), self.rows()), ("aborted", "")
        if self.resource == MY:
            self.assert_behavior(observed, specified, mariadb_error_is_survived=("ok", "ab"))
        elif self.promoted:
            self.assert_behavior(observed, specified, native_error_after_caught_error=("other", ""))
        else:
            self.assertEqual(observed, specified)

    def test_error_in_a_nested_transaction_is_undone(self) -> None:
        self.begin()
        self.app.fails("nested", resource=self.resource, sql=insert("a"), commit=True)
        self.put("b")
        self.assertEqual((self.leave(), self.rows()), ("ok", "ab"))


class LocalTransactionControl(_Scope):
    """Guards has the same cases for promoted scopes."""

    variants = (f"{PG}.local",)

    def setUp(self) -> None:
        super().setUp()
        if POOLER:
            self.needs("guard behind a pooler")

    def test_rollback_as_text_keeps_nothing(self) -> None:
        self.begin()
        self.attempt("query", resource=PG, sql="ROLLBACK")
        self.put("b")
        self.assertEqual((self.leave() == "ok", self.rows()), (False, ""))

    def test_commit_as_text_keeps_nothing(self) -> None:
        self.begin()
        self.attempt("query", resource=PG, sql="COMMIT")
        self.app.fails("throw")
        self.assertEqual(self.rows(), "")


class OtherWriters(_Scope):
    def test_write_of_a_task_commits_with_the_scope(self) -> None:
        self.begin()
        self.app.call("spawn", resource=self.resource)
        wrote = self.attempt("in_task", sql=insert("b")) == "ok"
        self.app.finish()
        self.assert_behavior((wrote, self.rows()), (True, "ab"), thread_is_refused=(False, "a"))

    def test_write_of_a_task_rolls_back_with_the_scope(self) -> None:
        self.begin()
        self.app.call("spawn", resource=self.resource)
        self.attempt("in_task", sql=insert("b"))
        self.app.fails("throw")
        self.assert_behavior(self.rows(), "", thread_commits_separately="b")

    def test_write_that_bypasses_the_scope_is_not_kept(self) -> None:
        self.begin()
        self.put("b", "bypass")
        self.app.fails("throw")
        self.assertEqual(self.rows(), "")

    def test_write_of_a_function_that_bypasses_the_scope_is_not_kept(self) -> None:
        body = "BEGIN INSERT INTO kept (id) VALUES ('b'); RETURN 1; END"
        run(observer(self.resource), "CREATE OR REPLACE FUNCTION put_b() RETURNS int " + (
            f"LANGUAGE plpgsql AS $${body}$$" if self.resource == PG else f"DETERMINISTIC {body}"))
        self.begin()
        self.attempt("bypass", resource=self.resource, sql="SELECT put_b()")
        self.app.fails("throw")
        self.assertEqual(self.rows(), "")

    def test_read_may_bypass_the_scope(self) -> None:
        self.begin()
        self.app.call("bypass", resource=self.resource, sql="SELECT 1")
        self.app.finish()
        self.assertEqual(self.rows(), "a")

    def test_write_that_is_marked_as_outside_commits_separately(self) -> None:
        self.begin()
        self.app.call("outside", resource=self.resource, sql=insert("b"))
        self.app.fails("throw")
        self.assertEqual(self.rows(), "b")


class Hooks(_Scope):
    variants = (f"{PG}.local", f"{PG}.promoted")

    def setUp(self) -> None:
        super().setUp()
        self.needs("callbacks")

    def test_hook_does_not_run_after_a_rejected_commit(self) -> None:
        run(observer(PG), "CREATE TABLE IF NOT EXISTS deferred (n int UNIQUE INITIALLY DEFERRED)")
        self.begin()
        hook = self.add_callback(self.app)
        self.app.call("query", resource=PG, sql="INSERT INTO deferred VALUES (1), (1)")
        self.assert_aborted(self.app.end(), self.differs(
            "native_error_at_global_commit" if self.promoted else "native_error_at_local_commit"))
        self.assertFalse(hook.exists())

    def test_failed_hook_does_not_affect_the_result_or_later_hooks(self) -> None:
        self.begin()
        self.add_callback(self.app).parent.rmdir()
        later = self.add_callback(self.app)
        self.assert_behavior((self.leave(), self.rows(), later.exists()), ("ok", "a", True),
                             hook_error_propagates=("other", "a", False))

    def test_hook_of_an_inner_scope_waits_for_the_outer_one(self) -> None:
        self.begin()
        self.assertEqual(self.enter(), "ok")
        hook = self.add_callback(self.app)
        self.app.finish()
        self.assertFalse(hook.exists())
        self.app.finish()
        self.assertTrue(hook.exists())

    def test_hook_of_a_failed_inner_scope_does_not_run(self) -> None:
        self.begin()
        self.assertEqual(self.enter(), "ok")
        hook = self.add_callback(self.app)
        self.app.fails("throw")
        self.leave()
        self.assertFalse(hook.exists())


class HooksOfJoins(Scenario):
    for_plain_apis, for_scopes = False, True

    def test_hook_runs_only_after_the_caller_has_committed(self) -> None:
        self.needs("callbacks")
        caller, service, hooks = self.driver(), self.called(), []
        for end in ("throw", "return"):
            caller.begin()
            service.join(caller, BOTH)
            self.write(service, "a", BOTH)
            hooks.append(self.add_callback(service))
            service.finish()
            self.assertFalse(hooks[-1].exists())
            caller.attempt(end, value="")
        wait_until("the second hook has run", hooks[1].exists)
        self.assertFalse(hooks[0].exists())
        self.assert_kept("a", "a")
