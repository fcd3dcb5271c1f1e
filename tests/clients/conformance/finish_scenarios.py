"""Finishing the branches of own connections."""
from contextlib import closing, suppress
from typing import List, Sequence

import psycopg2
from assent_testkit.driver import Reply
from assent_testkit.waiting import wait_until
from deployments import deployment
from proxies import before_commit_prepared
from scenario import BOTH, PG, Scenario, connect, insert, observer, run

# The agent examines an unreported branch after this period.
_SHORT_GRACE = {"finish_grace_ms": 200}
_CLEAR = "DELETE FROM kept"


class VanishedBranch(Scenario):
    for_scopes = True
    grace = _SHORT_GRACE

    def commit_after(self, verb: str) -> Reply:
        """Another session ends the PostgreSQL branch just before the client commits it."""
        ended: List[str] = []

        def end(gid: str) -> None:
            with closing(connect(PG)) as other, suppress(psycopg2.DatabaseError):
                run(other, f"{verb} PREPARED '{gid}'")
                ended.append(gid)

        app = self.driver(deployment(**self.grace),
                          postgresql=self.enterContext(before_commit_prepared(end)))

        def attempt() -> Reply:
            self.setUp()
            app.begin([PG], retry=True)
            self.write(app, "a", [PG])
            called = None if "callbacks" in self.client.lacks else self.add_callback(app)
            reply = app.end()
            if called:
                self.assertEqual(called.exists(), "value" in reply, reply)
            return reply if ended else {}

        return wait_until("the other session is faster than the agent", attempt)

    def test_rolled_back_branch_is_a_violation(self) -> None:
        reply = self.commit_after("ROLLBACK")
        self.assertEqual(reply.get("error"), "violated", reply)
        self.assert_kept("", "a")

    def test_committed_branch_is_a_success(self) -> None:
        self.assertIn("value", self.commit_after("COMMIT"))
        self.assert_kept("a", "a")


class ReportedAbsence(VanishedBranch):
    """Only the client's report can end this grace period before the commit times out."""
    grace = {"finish_grace_ms": 600_000}


class UnfinishedBranch(Scenario):
    for_scopes = True

    def test_connection_lost_at_the_finish_is_a_commit(self) -> None:
        def disconnect(gid: str) -> None:
            raise ConnectionError(gid)

        app = self.driver(deployment(**_SHORT_GRACE),
                          postgresql=self.enterContext(before_commit_prepared(disconnect)))
        app.begin([PG], retry=True)
        self.write(app, "a", [PG])
        app.finish()
        self.assert_kept("a", "a")


class OnePhase(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.prepared: List[str] = []
        self.app = self.driver(
            postgresql=self.enterContext(before_commit_prepared(self.prepared.append)))
        # The first transaction of a session or a leader has two phases.
        wait_until("a commit has one phase", lambda: self.phases([PG], insert("x"), _CLEAR) == 1)

    def phases(self, own: Sequence[str], *statements: str) -> int:
        self.prepared.clear()
        self.app.begin(own, one_phase=True)
        for resource in own:
            for sql in statements:
                self.app.call("query", resource=resource, sql=sql)
        self.app.finish()
        return 1 + len(self.prepared)

    def test_only_a_single_writer_skips_the_prepare(self) -> None:
        self.assertEqual(self.phases([PG], insert("a")), 1)
        self.assertEqual(self.phases(BOTH, insert("b")), 2)
        self.assert_kept("ab", "b")

    def test_rejected_commit_is_an_abort(self) -> None:
        run(observer(PG), "CREATE TABLE IF NOT EXISTS deferred (n int UNIQUE INITIALLY DEFERRED)")
        self.app.begin([PG], one_phase=True)
        for sql in (insert("a"), "INSERT INTO deferred VALUES (1), (1)"):
            self.app.call("query", resource=PG, sql=sql)
        self.assert_aborted(self.app.end(), retryable=False)
