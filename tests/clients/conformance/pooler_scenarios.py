"""Own connections through PgBouncer. The agent connects directly."""
from contextlib import closing
from typing import Any, List

import psycopg2
from deployments import deployment
from proxies import pgbouncer, shared_pgbouncer
from scenario import BOTH, MY, PG, Scenario, insert, observer, run

_SESSIONS = 3
_SETTINGS = ("SELECT current_setting(name) FROM unnest(ARRAY['transaction_read_only', "
             "'transaction_isolation', 'idle_in_transaction_session_timeout']) AS name")


class SessionPooler(Scenario):
    for_scopes = True

    def test_deadlock_across_databases_has_one_victim(self) -> None:
        # The agent finds the cycle only if it knows the real process ids.
        older, victim = (self.driver(postgresql=shared_pgbouncer("session")) for _ in range(2))
        for app, resource in ((older, PG), (victim, MY)):
            app.begin(BOTH)
            app.call("query", resource=resource, sql=insert("a"))
        older.send("query", resource=MY, sql=insert("a"))
        victim.fails("query", resource=PG, sql=insert("a"))
        self.assert_behavior(victim.end().get("cause"), "DEADLOCK",
                             native_error_after_caught_error="")
        self.assertIn("value", older.receive())
        older.finish()
        self.assert_kept("a", "a")


class TransactionPooler(Scenario):
    """Consecutive transactions of a connection run in different server sessions."""

    def setUp(self) -> None:
        super().setUp()
        self.url = self.enterContext(pgbouncer("transaction"))
        for other in self.occupy(_SESSIONS):
            self.settings = run(other, _SETTINGS)
            other.commit()
        self.app = self.driver(postgresql=self.url)

    def occupy(self, sessions: int) -> List[Any]:
        """Returns connections of other applications, each in a transaction."""
        others = [self.enterContext(closing(psycopg2.connect(self.url))) for _ in range(sessions)]
        for other in others:
            run(other, "SELECT 1")
        return others

    def test_transactions_are_atomic_and_the_sessions_stay_clean(self) -> None:
        for row, end in zip("abcd", ("return", "throw", "return", "return")):
            self.app.begin(BOTH)
            self.write(self.app, row, BOTH)
            self.assertIn("value" if end == "return" else "error", self.app.attempt(end, value=""))
        for row in "efg":
            self.app.begin([PG], one_phase=True)
            self.app.call("query", resource=PG, sql=insert(row))
            self.app.finish()
        self.assert_kept("acdefg", "acd")
        for other in self.occupy(_SESSIONS):
            self.assertEqual(run(other, _SETTINGS), self.settings)

    def test_abort_spares_the_sessions_of_others(self) -> None:
        self.app.begin(BOTH)
        self.write(self.app, "a", BOTH)
        others = self.occupy(_SESSIONS - 1)
        deployment().assentctl("rollback", self.app.gtrid, "--reason", "a test")
        run(observer(MY), "SELECT id FROM kept FOR UPDATE")  # Waits until the agent has acted.
        self.assert_aborted(self.app.end())
        for other in others:
            self.assertEqual(run(other, _SETTINGS), self.settings)
