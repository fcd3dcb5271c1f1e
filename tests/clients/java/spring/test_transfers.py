"""A Spring service writes PostgreSQL, and calls a Go service that writes MariaDB. Its JVM is killed
during commits, and never restarted. ASSENT_GO_SERVICE is the Go program."""
import os
import tempfile
import unittest
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, Callable, List, Set, Tuple

from assent_testkit.books import BooksTest
from assent_testkit.cluster import PREPARED_BRANCHES
from assent_testkit.waiting import wait_until
from jvm import environment, java
from line_process import LineProcess
from stacks import STACKS

ACCOUNT = 7


class Transfers(BooksTest):
    committed: Set[str] = set()  # By all tests, which share the books.

    def setUp(self) -> None:
        cleanup = ExitStack()
        self.addCleanup(cleanup.close)
        dsn = "{user}@tcp({host}:{port})/{database}".format(**self.cluster.mariadb)
        service = LineProcess(cleanup, [os.environ["ASSENT_GO_SERVICE"], "127.0.0.1:0", dsn],
                              env=self.cluster.environment())
        word, address = service.line().split(" ", 1)
        self.assertEqual(word, "listening")
        self.home = cleanup.enter_context(tempfile.TemporaryDirectory())
        self.spring = LineProcess(
            cleanup, java("bank.transfer.Commands", self.home, STACKS[0]), cwd=self.home,
            env={**environment(self.cluster), "CREDIT_SERVICE": address})
        self.name = self.id().rsplit(".", 1)[1]

    def test_transfers_of_which_some_fail(self) -> None:
        answers = {"return": "ok", "throw": "IllegalStateException",
                   "fail": "refused",
                   "fail-and-catch": "UnexpectedRollbackException"}
        for number, ending in enumerate(10 * list(answers)):
            transfer = f"{self.name}-{number}"
            command = f"service {transfer} {number % 3 + 1} {number + 1} {ending}"
            self.assertEqual(self.spring.ask(command), answers[ending], command)
            if ending == "return":
                self.committed.add(transfer)
        self.compare_books(self.committed)

    def test_a_kill_before_the_decision_aborts(self) -> None:
        self.halt("service", "AFTER_PREPARE 0")
        self.assertEqual(self.prepared(), (1, 1))
        self.assertEqual(self.locked(), (True, True))
        self.kill_and_compare_books()

    def test_a_kill_after_the_decision_commits(self) -> None:
        self.halt("service", "BEFORE_COMMIT 0")
        # The Go service's branch may have committed by now.
        self.assertEqual((self.prepared()[0], self.locked()[0]), (1, True))
        self.committed.add(self.name)
        self.kill_and_compare_books()

    def test_two_own_branches_before_the_decision_abort(self) -> None:
        self.halt("direct", "AFTER_PREPARE 1")
        self.assertEqual(self.prepared(), (1, 1))
        self.assertEqual(self.locked(), (True, True))
        self.kill_and_compare_books()

    def test_two_own_branches_after_the_decision_commit(self) -> None:
        self.halt("direct", "BEFORE_COMMIT 0")
        self.assertEqual(self.prepared(), (1, 1))
        self.assertEqual(self.locked(), (True, True))
        self.committed.add(self.name)
        self.kill_and_compare_books()

    def test_a_kill_between_two_commits_commits(self) -> None:
        self.halt("direct", "BEFORE_COMMIT 1")
        wait_until("exactly one branch is prepared", lambda: sum(self.prepared()) == 1)
        self.committed.add(self.name)
        self.kill_and_compare_books()

    def halt(self, route: str, place: str) -> None:
        """Commits one transfer, and stops the next during its commit."""
        self.assertEqual(self.spring.ask(f"{route} {self.name}-0 {ACCOUNT} 3 return"), "ok")
        self.committed.add(f"{self.name}-0")
        wait_until("no prepared branch is left", self.cluster.nothing_is_prepared)
        self.assertEqual(self.spring.ask(f"halt {place}"), "ok")
        self.assertEqual(self.spring.ask(f"{route} {self.name} {ACCOUNT} 5 return"), "halted")

    def kill_and_compare_books(self) -> None:
        self.assertEqual(self.files_open_for_writing(), [])
        self.spring.process.kill()
        self.spring.process.wait()
        wait_until("the locks are free", lambda: self.locked() == (False, False))
        self.compare_books(self.committed)
        self.assertEqual(os.listdir(self.home), [])

    def files_open_for_writing(self) -> List[Path]:
        """The JVM's regular files, apart from the standard streams."""
        links = Path(f"/proc/{self.spring.process.pid}/fd").iterdir()
        return [link.resolve() for link in links
                if int(link.name) > 2 and link.is_file() and link.lstat().st_mode & 0o200]

    def prepared(self) -> Tuple[int, int]:
        return (count(self.cluster.connect_postgresql, PREPARED_BRANCHES),
                count(self.cluster.connect_mariadb, "XA RECOVER"))

    def locked(self) -> Tuple[bool, bool]:
        return (is_locked(self.cluster.connect_postgresql), is_locked(self.cluster.connect_mariadb))


def count(connect: Callable[[], Any], query: str) -> int:
    with closing(connect()) as connection, connection.cursor() as cursor:
        cursor.execute(query)
        return len(cursor.fetchall())


def is_locked(connect: Callable[[], Any]) -> bool:
    return count(connect, f"SELECT id FROM purses WHERE id = {ACCOUNT} FOR UPDATE SKIP LOCKED") == 0


if __name__ == "__main__":
    unittest.main()
