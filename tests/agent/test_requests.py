"""Repeated requests and row expectations, on every transport of a real agent."""
import unittest
from typing import Any, Callable, Dict, List

from assent_testkit.testbed import Testbed, databases, insert, stored_in, unique
from assent_testkit.wire import Direct, Refused

Call = Callable[..., Any]


def select(value: int) -> Dict[str, Any]:
    return {"statements": [{"sql": "SELECT $1::int", "parameters": [{"integer": value}]}]}


def field(reply: Any, name: str) -> Any:
    return reply[name] if isinstance(reply, dict) else getattr(reply, name)


class Requests(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(Testbed(tls=False))

    def transports(self) -> Dict[str, Call]:
        grpc, http = self.bed.pg.grpc(""), self.bed.pg.http("")
        routes = http.routes()
        return {"grpc": grpc.call, "direct": Direct(grpc, "BRANCHES").call,
                "http": lambda call, **fields: http.call(routes[call], **fields)}

    def assert_refused(self, call: Call, name: str, **fields: Any) -> None:
        with self.assertRaisesRegex(Refused, "^FAILED_PRECONDITION.*a different request"):
            call(name, **fields)

    def test_only_an_identical_request_is_a_retry(self) -> None:
        for transport, call in self.transports().items():
            with self.subTest(transport):
                begun, entry = self.bed.begin(""), unique()
                write = {"statements": [{"sql": insert(entry)}]}
                opening = {"gtrid": begun.gtrid, "resource": "bank_pg", "open_id": "a"}
                gid = field(call("Open", **opening, **select(1)), "gid")
                self.assertEqual(field(call("Open", **opening, **select(1)), "gid"), gid)
                others: List[Dict[str, Any]] = [select(2), write, {}]
                for other in others:
                    self.assert_refused(call, "Open", **opening, **other)
                    self.assert_refused(call, "Execute", gid=gid, seq=1, **other)
                self.assert_refused(call, "Open", **{**opening, "resource": "other"}, **select(1))
                self.assert_refused(call, "Open", **opening, **select(1), read_only=True)
                first = call("Execute", gid=gid, seq=2, **write)
                self.assert_refused(call, "Execute", gid=gid, seq=2, **select(1))
                self.assertEqual(call("Execute", gid=gid, seq=2, **write), first)
                self.assertEqual(self.bed.commit("", begun), "COMMITTED")
                self.assertEqual(stored_in(entry), ["bank_pg"])

    def test_an_open_id_enlists_one_connection(self) -> None:
        call = self.transports()["grpc"]
        request = {"gtrid": self.bed.begin("").gtrid, "resource": "bank_pg", "open_id": "a"}
        gid = call("Enlist", **request, app_held={"connection_id": "1"}).gid
        self.assertEqual(call("Enlist", **request, app_held={"connection_id": "1"}).gid, gid)
        self.assert_refused(call, "Enlist", **request, app_held={"connection_id": "2"})

    def test_a_signal_does_not_end_the_branch(self) -> None:
        for state in "40001", "08S01":
            reply = self.bed.my.call(
                "", "Open", gtrid=self.bed.begin("").gtrid, resource="bank_my", open_id="a",
                statements=[{"sql": f"SIGNAL SQLSTATE '{state}'", "keep_on_error": True}])
            error = reply.results[0].error
            self.assertEqual((error.database_code, error.branch_doomed), (f"1644/{state}", False))

    def test_a_missed_expect_prevents_the_commit(self) -> None:
        for resource in databases():
            http = self.bed.agents[resource].http("")
            for expect, outcome in (1, "COMMITTED"), (0, "ABORTED"), (2, "ABORTED"):
                with self.subTest(resource, expect=expect):
                    begun, entry = self.bed.begin(""), unique()
                    reply = http.call(
                        http.routes()["Open"], gtrid=begun.gtrid, resource=resource, open_id="a",
                        statements=[{"sql": insert(entry)},
                                    {"sql": insert(unique()), "expect": expect}], prepare=True)
                    self.assertEqual("row(s), got 1" in str(reply["results"][1]), expect != 1)
                    self.assertEqual(self.bed.commit("", begun), outcome)
                    self.assertEqual(stored_in(entry), [resource] * (expect == 1))
