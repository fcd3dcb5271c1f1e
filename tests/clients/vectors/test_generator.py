"""Runs the generator of proto/database_errors.toml on edited copies of the table."""
import json
import runpy
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PYTHON = "clients/python/assent/_generated/database_errors.py"
VECTORS = "tests/clients/vectors/errors.json"


class Generator(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "proto", self.root / "proto")

    def generate(self, rows: str, *flags: str) -> subprocess.CompletedProcess[str]:
        """Puts the rows before PostgreSQL's causes."""
        table = (ROOT / "proto/database_errors.toml").read_text()
        (self.root / "proto/database_errors.toml").write_text(
            table.replace("causes = [", f"causes = [{rows},", 1))
        return subprocess.run(
            [sys.executable, self.root / "proto/database_errors/generate", *flags],
            capture_output=True, text=True)

    def retryable(self, code: str) -> list[bool]:
        return [vector["retryable"] for vector in json.loads((self.root / VECTORS).read_text())
                if vector["code"] == code]

    def test_one_edit_changes_the_retry_rule_in_every_language(self) -> None:
        paths = self.generate('{code = "YY001", cause = "MISUSE"}').stdout.split()
        self.assertCountEqual([Path(path).suffix for path in paths],
                              [".h", ".py", ".ts", ".java", ".go", ".json"])
        before = {path: set((self.root / path).read_text().splitlines()) for path in paths}
        self.assertEqual(self.retryable("YY001"), [False])

        edited = '{code = "YY001", cause = "DEADLOCK"}'
        self.assertEqual(self.generate(edited, "--check").returncode, 1)
        self.generate(edited)
        self.assertEqual(self.generate(edited, "--check").returncode, 0)
        self.assertEqual(self.retryable("YY001"), [True])
        for path in paths:
            (line,) = set((self.root / path).read_text().splitlines()) - before[path]
            self.assertIn("YY001", line)
            self.assertIn("DEADLOCK", line.upper())

    def test_matching(self) -> None:
        self.generate("""{code = "YY001", cause = "DEADLOCK", contains = "red ... green"},
                         {code = "YY002", cause = "PERMISSION", message = "blue"},
                         {code = "YY003", cause = "UNAVAILABLE", phase = "PREPARE"},
                         {code = ["YY", "77"], cause = "MISUSE"}""")
        lookup = runpy.run_path(str(self.root / PYTHON))
        for phase, code, message, cause in (
                ("STATEMENT", "YY001", "red and green", "DEADLOCK"),
                ("STATEMENT", "YY001", "red", "MISUSE"),
                ("STATEMENT", "", "red and green", "STATEMENT_FAILED"),
                ("STATEMENT", "YY002", "translated", "PERMISSION"),
                ("STATEMENT", "", "blue", "PERMISSION"),
                ("STATEMENT", "ZZ001", "blue", "STATEMENT_FAILED"),
                ("PREPARE", "YY003", "", "UNAVAILABLE"),
                ("FINISH", "YY003", "", "MISUSE"),
                ("STATEMENT", "77001", "", "MISUSE"),
                ("STATEMENT", "7700", "", "STATEMENT_FAILED"),
                ("STATEMENT", "77001/YY002", "", "STATEMENT_FAILED")):
            with self.subTest(phase=phase, code=code, message=message):
                self.assertEqual(lookup["cause_of"](lookup["Phase"][phase], code, message), cause)

    def test_an_ineffective_row_is_refused(self) -> None:
        for rows, problem in (
                ('{code = "YY001", cause = "DEADLOK"}', "unknown cause"),
                ('{code = "YY001", cause = "DEADLOCK", retry = false}', "unknown key"),
                ('{code = "YY001", cause = "DEADLOCK", phase = "LATER"}', "unknown phase"),
                ('{code = "1213", cause = "DEADLOCK"}', "invalid code"),
                ('{code = 40001, cause = "DEADLOCK"}', "must be a string"),
                ('{contains = "red", cause = "DEADLOCK"}', "missing code"),
                ('{code = "YY", cause = "MISUSE"}, {code = "YY001", cause = "DEADLOCK"}', "hides")):
            with self.subTest(rows):
                result = self.generate(rows)
                self.assertEqual((result.returncode, result.stdout), (1, ""))
                self.assertIn(problem, result.stderr)


if __name__ == "__main__":
    unittest.main()
