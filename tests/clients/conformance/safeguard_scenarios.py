"""The setting safeguards: its variable, and the behavior and warnings without it."""
import tempfile
from typing import Tuple

from assent_testkit.driver import Driver
from deployments import deployment
from scenario import BOTH, PG, Scenario, connect_options, insert, kind


class _NewProcess(Scenario):
    for_plain_apis, for_scopes = False, True

    def start(self, variable: str) -> Tuple[Driver, str]:
        """Also returns the error of a client that has only the variable, or an empty string."""
        self.log = self.enterContext(tempfile.TemporaryFile("a+"))
        app = Driver(self.client, {"ASSENT_SAFEGUARDS": variable}, self.log)
        self.addCleanup(app.kill)
        reply = app.attempt("connect", **connect_options(deployment()), safeguards=False)
        return app, reply.get("message", "")

    def bypass(self, app: Driver, row: str, op: str = "bypass") -> str:
        app.begin(BOTH, local_first=True)
        app.call("query", resource=PG, sql=insert("a"))
        result = kind(app.attempt(op, resource=PG, sql=insert(row)))
        app.fails("throw")
        return result


class SafeguardsVariable(_NewProcess):
    def test_variable_turns_them_on(self) -> None:
        app, _ = self.start("1")
        self.bypass(app, "b")
        self.assertNotEqual(self.bypass(app, "c", "second_pool"), "ok")
        self.assert_kept("", "")

    def test_bad_value_is_refused_by_name(self) -> None:
        _, error = self.start("maybe")
        self.assertRegex(error, "ASSENT_SAFEGUARDS.*maybe")


class WithoutSafeguards(_NewProcess):
    def test_bypassing_write_commits_and_warns_once(self) -> None:
        self.needs("bypassing writes")
        app, _ = self.start("0")
        self.assertEqual([self.bypass(app, row) for row in "bc"], ["ok", "ok"])
        self.assert_kept("bc", "")
        self.log.seek(0)
        self.assert_behavior(sum("ASSENT_SAFEGUARDS" in line for line in self.log), 1,
                             bypass_causes_no_warning=0)
