"""The classification of database errors."""
from contextlib import ExitStack

from assent_testkit.waiting import wait_until
from deployments import deployment
from scenario import BOTH, MY, PG, ROWS, Scenario, connect_options, observer, run

_RAISING = {
    PG: [f"DO 'BEGIN RAISE SQLSTATE ''{code}''; END'"
         for code in ("40001", "55P03", "53200", "53300", "08P01", "42501")],
    MY: [f"SIGNAL SQLSTATE '{state}' SET MYSQL_ERRNO = {number}"
         for number, state in ((1205, "HY000"), (1040, "08004"), (1614, "XA102"), (1142, "42000"))]}


class ErrorCodes(Scenario):
    variants = BOTH

    def retryable(self, op: str, sql: str) -> bool:
        self.app.call("connect", **connect_options(deployment()))  # Errors can close connections.
        self.app.begin([self.variant] if op == "query" else [])
        self.app.fails(op, resource=self.variant, sql=sql)
        unseen = (op, self.variant) == ("query", PG) and "caught errors" in self.client.lacks
        reply = self.app.attempt("rethrow") if unseen else self.app.end()
        self.assert_aborted(reply)
        return bool(reply["retryable"])

    def test_client_and_agent_agree(self) -> None:
        self.app = self.driver()
        by_client, by_agent = ({sql: self.retryable(op, sql) for sql in _RAISING[self.variant]}
                               for op in ("query", "execute"))
        self.assertEqual(set(by_client.items()), set(by_agent.items()))
        self.assertEqual(set(by_agent.values()), {False, True})


class PreparedSlots(Scenario):
    for_scopes = True
    runs_all_clients = True  # The slots are filled once.

    def test_exhausted_prepared_slots_are_retried(self) -> None:
        apps = [self.driver(client=client) for client in self.installed_clients()
                if "retries" not in client.lacks]
        wait_until("no slot is in use", lambda: not run(observer(PG), "TABLE pg_prepared_xacts"))
        with ExitStack() as slots:
            for slot in range(int(run(observer(PG), "SHOW max_prepared_transactions")[0])):
                run(observer(PG), f"BEGIN; PREPARE TRANSACTION 'slot {slot}'")
                slots.callback(run, observer(PG), f"ROLLBACK PREPARED 'slot {slot}'")
            for app in apps:
                app.begin(BOTH, retry=True)
                self.write(app, "a", BOTH)
                self.assertIn("gtrid", app.end(), app.process.args)
        rows = ROWS[:len(apps)]
        for app, row in zip(apps, rows):
            self.write(app, row, BOTH)
            app.finish()
        self.assert_kept(rows, rows)
