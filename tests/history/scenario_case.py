"""Steps and assertions that the scenarios share."""
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, Iterator, Set

import assent
from assent_testkit.installation import Installation, statements
from assent_testkit.testbed import unique


class Scenario(unittest.TestCase):
    kind = "postgresql"

    def install(self, **options: Any) -> Installation:
        self.bed = self.enterContext(Installation(self.kind, **options))
        self.bed.wait_until_healthy()
        return self.bed

    def commit_past_a_logged_mark(self) -> Set[str]:
        return self.bed.transfer_and_mark(3) | self.bed.transfer_and_mark()

    def lose_host_and_commits(self) -> Set[str]:
        bed = self.bed
        bed.transfer_and_mark(3)
        bed.build_standby()
        bed.standby.stop()
        lost = self.commit_past_a_logged_mark()
        self.fail_over_to_stopped_standby()
        return lost

    def fail_over_to_stopped_standby(self) -> None:
        bed = self.bed
        bed.primary.stop()
        bed.swap_roles()
        bed.primary.database.boot()
        bed.primary.database.take_over()
        bed.primary.agent.start()

    @contextmanager
    def between_vote_and_decision(self, expected: str) -> Iterator[str]:
        """Yields the gtrid."""
        bed = self.bed
        begun = bed.begin("")
        for resource, sql in statements(unique()):
            bed.open("", begun, resource, sql)
        bed.ledger.agent.freeze()
        with ThreadPoolExecutor() as pool:
            outcome = pool.submit(bed.commit, "", begun)
            bed.expect("the bank has voted", lambda: any(
                one["state"] == "PREPARED" for one in bed.report("show", begun.gtrid)["branches"]))
            yield begun.gtrid
            bed.ledger.agent.thaw()
            self.assertEqual(outcome.result(), expected)

    def try_batch(self, retry_for: float) -> None:
        with self.bed.client_of(self.bed.primary, assent.Patience(begin=1)) as client:
            client.batch(statements(unique()), retry_for=retry_for, timeout=3)

    def assert_lost(self, gtrids: Set[str]) -> None:
        self.assertEqual(len(self.bed.differences()), len(gtrids))
        self.bed.wait_for_finding("commits_lost")
        self.assertLessEqual(gtrids, set(self.bed.torn()))
        self.assertLessEqual({one for one, kind in self.bed.torn().items() if kind == "lost"},
                             gtrids)
        self.assert_needs_operator()

    def assert_needs_operator(self) -> None:
        for command in ("status", "doctor"):
            self.bed.ctl("", command, exits=[3])
