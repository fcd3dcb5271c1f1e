"""Released clients with the current servers and client."""
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, insert

HERE = Path(__file__).parent


class Released(EntriesTest):
    release = "83dad9e"
    minimum_python = (3, 9)

    def aborted(self, cause: str) -> str:
        return f"^aborted {cause} "

    def setUp(self) -> None:
        super().setUp()
        if sys.version_info < self.minimum_python:
            self.skipTest(f"release {self.release} can't be imported on this Python version")
        git = ["git", "-C", str(HERE.parents[3])]
        if subprocess.run([*git, "cat-file", "-e", self.release], capture_output=True).returncode:
            self.skipTest(f"commit {self.release} is not in this clone")
        self.package = self.enterContext(TemporaryDirectory())
        archive = subprocess.check_output([*git, "archive", f"{self.release}:clients/python"])
        subprocess.run(["tar", "-xC", self.package], input=archive, check=True)

    def start(self, *arguments: str) -> None:
        self.program = self.enterContext(subprocess.Popen(
            [sys.executable, str(HERE / "released_program.py"), *arguments],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env={**self.cluster.environment(), "PYTHONPATH": self.package}))
        self.addCleanup(self.program.kill)

    def finish(self) -> str:
        return self.program.communicate(timeout=HANG_TIMEOUT)[0].strip()

    def join_released_caller(self) -> assent.Transaction:
        self.start("bank_pg")
        assert self.program.stdout is not None
        headers = {assent.HEADER: self.program.stdout.readline().strip()}
        joined: assent.Transaction = self.client.join(headers, label="billing")
        return joined

    def call_released_service(self, resource: str, expected: str) -> None:
        with self.client.transaction() as tx:
            tx.execute("bank_pg", insert("a"))
            self.start(resource, tx.headers()[assent.HEADER])
            self.assertRegex(self.finish(), expected)

    def test_caller_commits_a_finished_join(self) -> None:
        with self.join_released_caller() as joined:
            joined.execute("bank_my", insert("b"))
        self.assertEqual(self.finish(), "done")
        self.assert_kept("a", "b")

    def test_caller_with_an_unfinished_join(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "JOIN_UNFINISHED"):
            with self.join_released_caller() as joined:
                joined.execute("bank_my", insert("b"))
                self.assertRegex(self.finish(), self.aborted("JOIN_UNFINISHED") + ".*billing")
        self.assert_kept("", "")

    def test_caller_in_a_self_deadlock(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "SELF_DEADLOCK"):
            with self.join_released_caller() as joined:
                joined.execute("bank_pg", insert("a"))
        self.assertRegex(self.finish(), self.aborted("SELF_DEADLOCK"))
        self.assert_kept("", "")

    def test_service_is_committed(self) -> None:
        self.call_released_service("bank_my", "^done$")
        self.assert_kept("a", "a")

    def test_service_in_a_self_deadlock(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "SELF_DEADLOCK"):
            # The statement succeeds if the caller's branch is rolled back before the service's.
            self.call_released_service("bank_pg", "^aborted|^done$")
        self.assert_kept("", "")


class BeforePromotion(Released):
    release = "b9a1a7c"
    minimum_python = (3, 11)


class BeforeTrackedJoins(Released):
    release = "f5977cc"

    def aborted(self, cause: str) -> str:
        return "^aborted UNSPECIFIED retryable=False"
