"""When Client.batch retries its statements, and which outcome it reports."""
from typing import Any

import assent
import fake
from assent.v1 import batch_service_pb2, common_pb2
from test_outcomes import AWAY, NOT_LEADER, WithServers

WORK = [("pg", "DELETE FROM carts")]


def answers(outcome: Any, **reply: Any) -> fake.Answer:
    return lambda *_: batch_service_pb2.BatchReply(gtrid=fake.GTRID, outcome=outcome, **reply)


class Batches(WithServers):
    def test_redirect_is_followed_but_a_lost_reply_is_not_retried(self) -> None:
        self.coordinator.then("Batch", NOT_LEADER, AWAY)
        self.assertRaisesRegex(assent.OutcomeUnknown, "client_key", self.client.batch, WORK)
        self.assertEqual(len(self.coordinator.requests("Batch")), 2)

    def test_lost_reply_is_retried_with_a_key(self) -> None:
        self.coordinator.then("Batch", AWAY,
                              answers(common_pb2.OUTCOME_COMMITTED, already_committed=True))
        self.assertRaises(assent.AlreadyCommitted, self.client.batch, WORK, client_key="k")

    def test_committed_key_with_a_heuristic_outcome_is_a_violation(self) -> None:
        self.coordinator.then("Batch", answers(common_pb2.OUTCOME_COMMITTED, already_committed=True,
                                               heuristic=True))
        self.assertRaises(assent.AtomicityViolated, self.client.batch, WORK, client_key="k")

    def test_failed_retry_does_not_resolve_the_lost_attempt(self) -> None:
        self.coordinator.then("Batch", AWAY, answers(common_pb2.OUTCOME_ABORTED))
        self.assertRaises(assent.OutcomeUnknown, self.client.batch, WORK, client_key="k")

    def test_commit_settles_an_unknown_outcome(self) -> None:
        self.coordinator.then("Batch", answers(common_pb2.OUTCOME_UNKNOWN,
                                               results=[{"rows_affected": 3}]))
        done = self.client.batch(WORK)
        self.assertEqual((done.result.committed, done[0].rowcount), (True, 3))
        self.assertEqual(self.asked(), ["Commit"])

    def test_older_coordinator(self) -> None:
        self.assertRaisesRegex(assent.InvalidArgument, "too old", self.client.batch, WORK)

    def test_invalid_statements_are_not_sent(self) -> None:
        statements: object
        for statements in ([], "SELECT 1", WORK * 101, [("pg",)], [("pg", "SELECT %s", 1)],
                           [("pg", "SELECT 1", [], -1)], [("pg", "x" * (1 << 20))]):
            self.assertRaises(assent.InvalidArgument, self.client.batch, statements)
        self.assertEqual(self.coordinator.asked, [])
