"""Closing a client. A close that must wait is given 50 ms to return wrongly."""
from assent_testkit.timeouts import LONG_MS
from scenario import BOTH, PG, Scenario


class Shutdown(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.needs("close")
        self.app = self.driver()

    def finish_while_closing(self) -> None:
        self.write(self.app, "a", [PG])
        self.assertFalse(self.app.call("close", wait_ms=50))
        self.write(self.app, "b", [PG])
        self.app.finish()
        self.assertTrue(self.app.call("close", wait_ms=LONG_MS))

    def test_close_waits_for_a_transaction(self) -> None:
        self.app.begin([PG])
        called = self.add_callback(self.app)
        self.finish_while_closing()
        self.assertTrue(called.exists())
        self.assert_kept("ab", "ab")

    def test_close_waits_for_a_join(self) -> None:
        caller = self.driver()
        caller.begin()
        self.app.join(caller, [PG])
        self.finish_while_closing()
        caller.finish()
        self.assert_kept("ab", "ab")

    def test_close_runs_the_callback_of_a_join(self) -> None:
        self.needs("join callbacks")
        caller = self.driver()
        caller.begin()
        self.app.join(caller)
        self.write(self.app, "a")
        called = self.add_callback(self.app)
        self.app.finish()
        self.assertFalse(self.app.call("close", wait_ms=50))
        caller.finish()
        self.assertTrue(self.app.call("close", wait_ms=LONG_MS))
        self.assertTrue(called.exists())

    def test_closed_client_refuses_work(self) -> None:
        self.needs("final close")
        for _ in range(2):
            self.assertTrue(self.app.call("close", wait_ms=LONG_MS))
            self.assertIn("closed", self.app.fails("transaction", own=[], retry=True)["message"])

    def test_close_inside_a_body_returns(self) -> None:
        self.needs("close inside")
        self.app.begin(BOTH)
        self.write(self.app, "a", BOTH)
        self.assertTrue(self.app.call("close", wait_ms=LONG_MS, inside=True))
        self.app.fails("throw")
        self.assert_kept("", "")
