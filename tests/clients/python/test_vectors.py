"""The vectors that all clients share (tests/clients/vectors)."""
import json
from pathlib import Path
from typing import Any, Optional
from unittest import mock

import assent
import fake
import pytest
from assent._drivers import database_errors, local, screening
from assent._generated.database_errors import Condition, Phase
from assent._values import receipts
from assent._values.hosts import Hosts
from assent.v1 import batch_service_pb2
from assent.v1 import transaction_service_pb2 as api
from test_outcomes import AWAY, WithServers

GID = f"{fake.GTRID}:pg"
ERRORS = {assent.Aborted: "ABORTED", assent.OutcomeUnknown: "UNKNOWN",
          assent.AtomicityViolated: "VIOLATED"}


def vectors(name: str) -> Any:
    found = json.loads((Path(__file__).parents[1] / f"vectors/{name}.json").read_text("utf-8"))
    assert found
    return found


class DriverError(Exception):
    __module__ = "mysql.connector.errors"

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        number, slash, state = code.partition("/")
        numbered = slash or len(code) == 4
        self.errno, self.sqlstate = int(number) if numbered else None, state if numbered else code


def test_receipts() -> None:
    for vector in vectors("receipts"):
        found, fields = receipts.read(vector["header"], "c1"), vector["receipt"]
        expected = fields and ("c1", fields["join"], fields["undone"], fields["effects"])
        assert found == expected, vector
        assert found is None or receipts.read(receipts.write(found), "c1") == found


def test_local_commit() -> None:
    assert vectors("local_commit") == {"end": local.XA_END, "commit": local.XA_COMMIT}


def test_hosts() -> None:
    for vector in vectors("hosts"):
        for option in (vector["entries"], ",".join(vector["entries"])):
            if vector.get("invalid"):
                with pytest.raises(assent.InvalidArgument, match="propagate_to contains"):
                    assent.Client(propagate_to=option)
            else:
                assert Hosts(option).lists(vector["url"]) == vector["listed"], vector


def test_errors() -> None:
    for vector in vectors("errors"):
        error, phase = DriverError(vector["code"], vector["message"]), Phase[vector["phase"]]
        aborted = database_errors.from_driver("pg", "it failed", error, False, phase)
        conditions = filter(database_errors.Diagnosis(error, phase).has, Condition)
        assert vector == {**vector, "cause": aborted.branch_cause.name,
                          "retryable": aborted.retryable,
                          "conditions": sorted(one.name for one in conditions)}


def test_text_of_an_application_error_is_not_classified() -> None:
    for vector in vectors("errors"):
        assert not database_errors.Diagnosis(ValueError(vector["message"])).retryable


def test_screening() -> None:
    dialects = {"postgresql": (screening.POSTGRESQL, screening.POSTGRESQL_BACKSLASHES),
                "mysql": (screening.MYSQL_NO_BACKSLASHES, screening.MYSQL)}
    for vector in vectors("screening"):
        sql = vector["sql"]
        modes = [dialects[vector["dialect"]][vector.get("backslash_escapes", escapes)]
                 for escapes in (False, True)]
        if vector["dialect"] == "mysql":
            modes.append(screening.mysql_dialect_of(sql))
        for dialect in modes:
            verbs = [one.verb.name for one in screening.commands(sql, dialect)]
            assert [verb for verb in verbs if verb != "OTHER"] == vector["control"], sql
            assert bool(screening.why_not_serializable(sql, dialect)) == vector["untracked"], sql


def test_may_write() -> None:
    for vector in vectors("may_write"):
        sql, expected = vector["sql"], vector["may_write"]
        assert screening.may_have_effects(sql, vector["dialect"] == "postgresql") == expected, sql
        assert not (expected and screening.is_plain_read(sql)), sql


def test_may_write_distinguishes_calls_from_other_parentheses() -> None:
    for sql in ("WITH RECURSIVE a(n) AS (SELECT 1), b(n) AS (VALUES (1)) SELECT * FROM a, b",
                "SELECT n::bit(3), substring(v FROM 1 FOR 2) FROM (VALUES (1, '')) AS a (n, v)",
                "SELECT pg_catalog.version(), set_config('TimeZone', %(zone)s, false)",
                "PRAGMA main.table_info(kept)"):
        assert not screening.may_have_effects(sql, True), sql
    for sql in ("SELECT * FROM kept, put_b(n) AS (n int)", "SELECT shop.lower(1)",
                "SELECT shop. lower(1)", "SELECT put_b -- not\n(1)", "VALUES (put_b())",
                "WITH a(n) AS (SELECT put_b()) SELECT 1", "SELECT 1 FROM kept FOR KEY SHARE"):
        assert screening.may_have_effects(sql, True) and not screening.is_plain_read(sql), sql


def commit_reply(outcome: str, applied: bool, heuristic: bool) -> fake.Answer:
    reply = api.CommitReply(outcome=f"OUTCOME_{outcome}", applied=applied, heuristic=heuristic)
    if outcome == "COMMITTED" and not applied:
        reply.pending.add(gid=GID, resource="pg", yours=True)
    return lambda *_: reply


def status(outcome: str, applied: bool, heuristic: bool) -> fake.Answer:
    state = api.BRANCH_STATE_COMMITTED if applied else api.BRANCH_STATE_COMMITTING
    return lambda *_: api.GetReply(transaction=api.Transaction(
        outcome=f"OUTCOME_{outcome}", branches=[api.Branch(gid=GID, state=state)],
        state=api.STATE_HEURISTIC if heuristic else api.STATE_COMMITTED))


class Outcomes(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.give_up_after(commit=1e-9)  # One attempt of each call.

    def begin(self, error: Optional[Exception]) -> assent.Transaction:
        def execute(sql: str) -> None:
            if error and sql in ("commit pg", "rollback pg"):
                raise error

        return self.client.transaction(connections={"pg": assent.Session(1, execute)}).begin()

    def test_vectors(self) -> None:
        for vector in vectors("outcomes"):
            self.coordinator.answers.clear()
            self.coordinator.asked.clear()
            self.coordinator.then("Commit", commit_reply(**vector["reply"]))
            self.coordinator.then("Get", status(**vector["verdict"]) if vector["verdict"] else AWAY)
            tx = self.begin(vector["finish_error"] and DriverError(**vector["finish_error"]))
            callback = mock.Mock()
            if vector["reply"]["outcome"] in ("COMMITTED", "ABORTED"):  # Otherwise it would wait.
                tx.on_commit(callback)
            try:
                told = tx.commit().outcome.name
            except assent.Error as error:
                told = ERRORS[type(error)]
            self.assertEqual((told, bool(self.coordinator.requests("Get")), callback.called),
                             (vector["result"], vector["awaits_verdict"], told == "COMMITTED"),
                             vector["name"])
            for request in self.coordinator.requests("Get"):
                self.assertEqual(request.missing, [GID], vector["name"])

    def test_repeated_commit_still_needs_the_verdict(self) -> None:
        self.coordinator.then("Commit", *[commit_reply("COMMITTED", False, False)] * 2)
        self.coordinator.then("Get", AWAY, status("COMMITTED", False, True))
        tx = self.begin(RuntimeError("an error without a code"))
        self.assertRaises(assent.OutcomeUnknown, tx.commit)
        self.assertIsNone(tx.result)
        self.assertRaises(assent.AtomicityViolated, tx.commit)

    def test_heuristic_batch(self) -> None:
        self.coordinator.then("Batch", lambda *_: batch_service_pb2.BatchReply(
            outcome="OUTCOME_COMMITTED", heuristic=True))
        self.assertRaises(assent.AtomicityViolated, self.client.batch, [("pg", "SELECT 1")])
