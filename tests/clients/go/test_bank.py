"""examples/go/transfer.go, and the Go tests beside this file, which call its functions, on real
databases. ASSENT_GO is the directory of both programs."""
import os
import re
import subprocess
import threading
import unittest
from typing import Any, Set

from books import BooksTest
from cluster import wait_until

GO = os.environ["ASSENT_GO"]


def count_go_test(line: str) -> None:
    """Reports a result line of `go test -v` as tests/support/run-unittest reports its own tests."""
    match = re.match(r"--- (PASS|FAIL|SKIP): (\S+)", line)
    if match is None:
        return
    formats = {"PASS": "passed {}", "FAIL": "failed {}", "SKIP": "skipped {}: see the log"}
    with open(os.environ.get("ASSENT_TEST_RESULTS", os.devnull), "a", encoding="utf-8") as file:
        print(formats[match[1]].format(match[2]), file=file)


class Go(BooksTest):
    def setUp(self) -> None:
        self.committed: Set[str] = set()

    def test_go_tests_while_the_leader_is_killed(self) -> None:
        command = [f"{GO}/transfer.test", "-test.v", "-test.timeout", "5m"]
        with subprocess.Popen(command, env=self.cluster.environment(), stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as program:
            reader = threading.Thread(target=self.read, args=(program.stdout,))
            reader.start()
            try:
                self.wait_for_commits()
                for _ in range(2):
                    killed = self.cluster.kill_leader()
                    self.wait_for_commits()
                    self.cluster.restart(killed)
            finally:
                assert program.stdin is not None
                program.stdin.close()  # Ends TestBank, and the others follow.
                reader.join()
        self.assertEqual(program.returncode, 0)
        self.compare_books(self.committed)

    def read(self, output: Any) -> None:
        for line in output:
            outcome, *words = line.split()
            if outcome == "COMMITTED":
                self.committed.add(words[0])
            elif outcome != "ABORTED":
                print(line, end="")
                count_go_test(line)

    def wait_for_commits(self) -> None:
        wanted = len(self.committed) + 20
        wait_until("20 more commits", lambda: len(self.committed) >= wanted)

    def test_example(self) -> None:
        leader = wait_until("a coordinator leads", self.cluster.leader)
        before = self.cluster.balances()
        for amount, code, says in (("30", 0, "OUTCOME_COMMITTED"),
                                   ("1000000", 1, "not enough money")):
            ran = subprocess.run(
                [f"{GO}/transfer", leader, *self.cluster.agents.split(","), "1", "2", amount],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            self.assertEqual(ran.returncode, code, ran.stdout)
            self.assertIn(says, ran.stdout)
        wait_until("no prepared branch is left", self.cluster.nothing_is_prepared)
        after = self.cluster.balances()
        self.assertEqual([before[0] - after[0], after[1] - before[1]], [30, 30])


if __name__ == "__main__":
    unittest.main()
