"""The programs of docs/guides/go.md and examples/go, in a project outside the checkout that
installs the module from a git URL. With the newest Go, the project also runs `go get -u`."""
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Tuple

from assent_testkit.cluster import shared
from assent_testkit.timeouts import HANG_TIMEOUT
from go_programs import HERE, ROOT, LIBRARIES, database_environment, with_go


class Guide(unittest.TestCase):
    project: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.project = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        page = (ROOT / "docs/guides/go.md").read_text("utf-8")
        first, *functions = re.findall(r"^```go\n(.*?)^```", page, re.M | re.S)
        others = (HERE / "guide.go.in").read_text("utf-8") + "\n".join(["", *functions])
        for name, source in (("first", first), ("others", others)):
            (cls.project / name).mkdir()
            (cls.project / name / "main.go").write_text(source, "utf-8")
        shutil.copytree(ROOT / "examples/go", cls.project / "transfer",
                        ignore=shutil.ignore_patterns("go.mod", "go.sum"))
        subprocess.run(with_go(HERE / "install-project", LIBRARIES, cls.project), check=True)

    def execute(self, program: str, *arguments: str, moves: int) -> Tuple[int, str]:
        """`moves`: the amount that must go from PostgreSQL to MariaDB."""
        before, databases = shared().balances(), database_environment(shared())
        ran = subprocess.run([str(self.project / "bin" / program), *arguments], text=True,
                             env={**shared().environment(),
                                  "PG_DSN": databases["GO_TEST_POSTGRESQL_DSN"],
                                  "MY_DSN": databases["GO_TEST_MARIADB_DSN"]},
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=HANG_TIMEOUT)
        after = shared().balances()
        self.assertEqual([before[0] - after[0], after[1] - before[1]], [moves, moves], ran.stdout)
        return ran.returncode, ran.stdout

    def test_first_program(self) -> None:
        self.assertEqual(self.execute("first", moves=50), (0, ""))

    def test_other_samples(self) -> None:
        self.assertEqual(self.execute("others", moves=200), (0, "done\n" * 8 + "true\n"))

    def test_example(self) -> None:
        self.assertEqual(self.execute("transfer", "-amount", "30", moves=30), (0, "COMMITTED\n"))
        status, output = self.execute("transfer", "-amount", "100000000", moves=0)
        self.assertEqual(status, 1)
        self.assertIn("0 rows, not 1", output)

    def test_example_with_a_service(self) -> None:
        self.assertEqual(self.execute("payouts", "2", "2", "999999", moves=20),
                         (0, "2: paid\n2: paid\n999999: no such account\nCOMMITTED\n"))

    def test_samples_for_frameworks_are_those_of_their_tests(self) -> None:
        page = (ROOT / "docs/guides/go.md").read_text("utf-8")
        samples = re.findall(r"^```go frameworks\n(.*?)^```", page, re.M | re.S)
        self.assertTrue(samples)
        for sample in samples:
            self.assertIn(sample, (HERE / "orms/frameworks_test.go").read_text("utf-8"))

    def test_samples_are_formatted(self) -> None:
        self.assertEqual(subprocess.check_output(with_go("gofmt", "-l", self.project)), b"")
