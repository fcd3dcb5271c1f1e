"""The edges of a scope: nesting, caught errors, other threads and tasks, and hooks."""
from typing import Any, Sequence, Tuple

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
            self.app.call("query", resource=MY if self.resource == PG else PG, sql=insert("a"))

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
        self.assert_behavior(self.nest("return", "return"), ("wrote", True, "abc"),
                             nested_scope_is_refused=("refused", True, "ac"))

    def test_inner_scope_rolls_back_with_the_outer_one(self) -> None:
        self.assert_behavior(self.nest("return", "throw"), ("wrote", False, ""),
                             nested_scope_is_refused=("refused", False, ""),
                             nested_scope_commits_separately=("wrote", False, "b"))

    def test_failed_inner_scope_is_undone_alone(self) -> None:
        self.assert_behavior(self.nest("throw", "return"), ("wrote", True, "ac"),
                             nested_scope_is_refused=("refused", True, "ac"),
                             nested_scope_participates=("wrote", False, ""))


class ScopeInPlainTransaction(_Scope):
    variants = [f"{resource}.local" for resource in BOTH]

    def test_nothing_survives_its_rollback(self) -> None:
        self.needs("plain transactions")
        self.assertEqual(self.attempt("local", resource=self.resource), "ok")
        if self.enter() == "ok":
            self.put("a")
            self.leave()
        self.leave("throw")
        self.assert_behavior(self.rows(), "", scope_escapes_plain_transaction="a")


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
            self.assert_behavior(observed, specified, failed_local_commit_returns=("ok", ""))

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
        self.assert_behavior((self.leave() == "ok", self.rows()), (False, ""),
                             transaction_control_is_unguarded=(True, "b"))

    def test_commit_as_text_keeps_nothing(self) -> None:
        self.begin()
        self.attempt("query", resource=PG, sql="COMMIT")
        self.app.fails("throw")
        self.assert_behavior(self.rows(), "", transaction_control_is_unguarded="a")


class OtherWriters(_Scope):
    def test_write_of_a_task_commits_with_the_scope(self) -> None:
        self.begin()
        self.app.call("spawn", resource=self.resource)
        self.app.call("in_task", sql=insert("b"))
        self.app.finish()
        self.assertEqual(self.rows(), "ab")

    def test_write_of_a_task_rolls_back_with_the_scope(self) -> None:
        self.begin()
        self.app.call("spawn", resource=self.resource)
        self.app.call("in_task", sql=insert("b"))
        self.app.fails("throw")
        self.assert_behavior(self.rows(), "", thread_commits_separately="b")

    def test_write_that_bypasses_the_scope_is_not_kept(self) -> None:
        self.begin()
        self.put("b", "bypass")
        self.app.fails("throw")
        self.assert_behavior(self.rows(), "", bypass_commits_separately="b")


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
        observed: Any = "refused"
        if self.enter() == "ok":
            hook = self.add_callback(self.app)
            self.app.finish()
            early = hook.exists()
            self.app.finish()
            observed = early, hook.exists()
        else:
            self.leave()
        self.assert_behavior(observed, (False, True), nested_scope_is_refused="refused",
                             nested_scope_commits_separately=(True, True))

    def test_hook_of_a_failed_inner_scope_does_not_run(self) -> None:
        self.begin()
        if self.enter() == "ok":
            hook = self.add_callback(self.app)
            self.app.fails("throw")
            self.leave()
            self.assertFalse(hook.exists())
        else:
            self.leave()
            self.assertTrue(self.differs("nested_scope_is_refused"))


class HooksOfJoins(Scenario):
    for_plain_apis, for_scopes = False, True

    def test_hook_runs_only_after_the_caller_has_committed(self) -> None:
        self.needs("callbacks")
        caller, service, hooks = self.driver(), self.driver(), []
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
