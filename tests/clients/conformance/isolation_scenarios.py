"""Serializable transactions and snapshots."""
from scenario import BOTH, MY, PG, Scenario, insert, kind

_ROWS = "SELECT id FROM kept"


class Serializable(Scenario):
    for_scopes = True
    variants = ("agent", "own")

    def setUp(self) -> None:
        super().setUp()
        self.needs("serializable")
        self.own = BOTH if self.variant == "own" else ()
        self.op = "query" if self.own else "execute"

    def test_write_skew_across_databases_aborts_one(self) -> None:
        # Each reads what the other writes, but neither database sees a cycle.
        first, second = self.driver(), self.driver()
        for app, resource in ((first, MY), (second, PG)):
            app.begin(self.own, serializable=True)
            app.call(self.op, resource=resource, sql=_ROWS)
        first.attempt(self.op, resource=PG, sql=insert("a"))
        one = first.end()
        second.attempt(self.op, resource=MY, sql=insert("b"))
        other = second.end()
        native = self.differs("native_error_at_global_commit")
        self.assertCountEqual([(kind(end), bool(end.get("retryable"))) for end in (one, other)],
                              [("ok", False), ("other", False) if native else ("aborted", True)])
        self.assert_kept(*(("a", "") if "value" in one else ("", "b")))

    def test_join_inherits_the_level(self) -> None:
        caller, service = self.driver(), self.called()
        caller.begin(serializable=True)
        service.join(caller, self.own)
        service.call(self.op, resource=PG,
                     sql="INSERT INTO kept (id) VALUES (current_setting('transaction_isolation'))")
        service.finish()
        caller.finish()
        self.assert_kept("serializable", "")

    def test_untracked_read_is_refused(self) -> None:
        if self.own:
            self.needs("screening")
        app, untracked = self.driver(), "INSERT INTO kept (id) VALUES (1) ON CONFLICT DO NOTHING"
        for sql in (untracked, f"DO 'BEGIN {untracked}; END'"):
            app.begin(self.own, serializable=True)
            app.fails(self.op, resource=PG, sql=sql)
            self.assert_aborted(app.end(), retryable=False)


class Snapshots(Scenario):
    def test_earlier_commit_is_seen_everywhere_and_a_later_one_nowhere(self) -> None:
        reader, writer = self.driver(), self.driver()
        reader.begin(BOTH)
        self.write(reader, "a", BOTH)
        reader.finish()
        self.assertIn("gtrid", reader.attempt("snapshot", resources=BOTH))
        reader.call("execute", resource=PG, sql=_ROWS, expect=1)
        writer.begin()
        self.write(writer, "b")
        writer.finish()
        for resource in BOTH:
            reader.call("execute", resource=resource, sql=_ROWS, expect=1)
        reader.finish()

    def test_snapshot_cannot_write(self) -> None:
        app = self.driver()
        for resource in BOTH:
            self.assertIn("gtrid", app.attempt("snapshot", resources=BOTH))
            app.fails("execute", resource=resource, sql=insert("a"))
            app.end()
        self.assert_kept("", "")
