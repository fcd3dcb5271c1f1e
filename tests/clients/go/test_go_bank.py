"""Money moves while leaders are killed: with the module, and with generated stubs alone."""
from typing import Set

from assent_testkit.books import BooksTest
from assent_testkit.waiting import wait_until
from go_programs import database_environment, running_tests


class Bank(BooksTest):
    committed: Set[str] = set()  # The tests share the books.

    def consume(self, line: str) -> bool:
        outcome, _, rest = line.partition(" ")
        if outcome == "COMMITTED":
            self.committed.add(rest.split()[0])
        return outcome in ("COMMITTED", "ABORTED")

    def wait_for_commits(self) -> None:
        wanted = len(self.committed) + 50
        wait_until("50 more commits", lambda: len(self.committed) >= wanted)

    def run_while_leaders_are_killed(self, package: str) -> None:
        environment = {**self.cluster.environment(), **database_environment(self.cluster)}
        with running_tests(package, environment, consume=self.consume):
            self.wait_for_commits()
            for _ in range(2):
                killed = self.cluster.kill_leader()
                self.wait_for_commits()
                killed.start()
        self.compare_books(self.committed)

    def test_module(self) -> None:
        self.run_while_leaders_are_killed("bank")

    def test_stubs(self) -> None:
        self.run_while_leaders_are_killed("stubs")
