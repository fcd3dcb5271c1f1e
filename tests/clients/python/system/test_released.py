"""Released clients with the current servers and client."""
import os
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Dict, Optional
from unittest import mock

import assent
import requests
import sqlalchemy
from assent_testkit.clients import PATIENCE
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, insert

HERE = Path(__file__).parent


class WithRelease(EntriesTest):
    release = "83dad9e"

    def setUp(self) -> None:
        super().setUp()
        git = ["git", "-C", str(HERE.parents[3])]
        if subprocess.run([*git, "cat-file", "-e", self.release], capture_output=True).returncode:
            self.skipTest(f"commit {self.release} is not in this clone")
        self.package = self.enterContext(TemporaryDirectory())
        archive = subprocess.check_output([*git, "archive", f"{self.release}:clients/python"])
        subprocess.run(["tar", "-xC", self.package], input=archive, check=True)


class Released(WithRelease):
    def aborted(self, cause: str) -> str:
        return f"^aborted {cause} "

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


class BeforeTrackedJoins(Released):
    release = "f5977cc"

    def aborted(self, cause: str) -> str:
        return "^aborted UNSPECIFIED retryable=False"


@unittest.skipIf(sqlalchemy.__version__.startswith("1."), "session_class needs SQLAlchemy 2")
class Receipts(WithRelease):
    """Callers and services of 0.4.0 know neither call ids nor receipts."""

    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, no_proxy="*"))

    def environment(self, safeguards: Optional[bool]) -> Dict[str, str]:
        """`safeguards`: None for the release."""
        path = self.package if safeguards is None else os.pathsep.join(sys.path)
        return {**self.cluster.environment(), "PYTHONPATH": path,
                "ASSENT_SAFEGUARDS": str(bool(safeguards))}

    def serve(self, safeguards: Optional[bool]) -> str:
        service = self.enterContext(subprocess.Popen(
            [sys.executable, str(HERE / "released_http.py"),
             f"mysql+pymysql://root@127.0.0.1:{self.cluster.mariadb['port']}/bank"],
            stdout=subprocess.PIPE, env=self.environment(safeguards)))
        self.addCleanup(service.kill)
        assert service.stdout is not None
        self.host = f"127.0.0.1:{int(service.stdout.readline())}"
        return f"http://{self.host}"

    def caller(self, safeguards: bool) -> Any:
        return self.enterContext(assent.Client(
            self.cluster.coordinators, agents=self.cluster.agents, patience=PATIENCE,
            safeguards=safeguards, propagate_to=self.host))

    def call_from_release(self, *urls: str) -> str:
        return subprocess.check_output([sys.executable, str(HERE / "released_http.py"), *urls],
                                       env=self.environment(None), text=True).strip()

    def test_caller_with_safeguards_refuses_the_released_service(self) -> None:
        url = self.serve(None)
        caller = self.caller(safeguards=True)
        why = f"{self.host}.*without a receipt.*upgrade"
        with self.assertRaisesRegex(assent.Aborted, why), caller.transaction() as tx:
            tx.execute("bank_pg", insert("a"))
            self.assertRaisesRegex(assent.InvalidArgument, why, requests.post, f"{url}/add/a")
        with self.assertRaisesRegex(assent.Aborted, "status 404"), caller.transaction() as tx:
            tx.execute("bank_pg", insert("b"))
            assent.acknowledge(requests.post(f"{url}/missing/b"))
        with self.assertRaisesRegex(assent.Aborted, "upgrade that"), caller.transaction() as tx:
            lost = tx.call("POST", f"{url}/add/c")
            requests.post(f"{url}/add/c", headers=lost.headers).raise_for_status()
            assent.acknowledge(lost)
        self.assert_kept("", "")

    def test_caller_without_safeguards_commits_the_released_service(self) -> None:
        url = self.serve(None)
        with self.caller(safeguards=False).transaction() as tx:
            tx.execute("bank_pg", insert("a"))
            requests.post(f"{url}/add/a").raise_for_status()
        self.assert_kept("a", "a")

    def test_released_caller_reads_its_writes_at_a_service_with_safeguards(self) -> None:
        url = self.serve(safeguards=True)
        self.assertEqual(self.call_from_release(f"{url}/add/x", f"{url}/missing"), "1 1 aborted")
        self.assert_kept("", "")
        self.assertEqual(self.call_from_release(f"{url}/add/a", f"{url}/add/b", f"{url}/count"),
                         "1 2 2 committed")
        self.assert_kept("a", "a b")

    def test_service_without_safeguards_serves_both_callers(self) -> None:
        url = self.serve(safeguards=False)
        self.assertEqual(self.call_from_release(f"{url}/add/a"), "1 committed")
        caller = self.caller(safeguards=True)
        with caller.transaction():
            requests.post(f"{url}/add/b").raise_for_status()
        with self.assertRaisesRegex(assent.Aborted, "status 404"), caller.transaction():
            assent.acknowledge(requests.post(f"{url}/missing/c"))
        self.assert_kept("a", "a b")
