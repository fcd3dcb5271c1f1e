"""Programs that were written for the releases of the Java client, on the current jar."""
import subprocess
import tempfile
from pathlib import Path

import test_java_manual
from java_programs import JAVAC, ROOT, class_path

GIT = ("git", "-C", str(ROOT))


class Released(test_java_manual.Manual):
    release = "83dad9e"
    programs = ["tests/clients/java/system", "tests/clients/conformance/drivers/java"]

    def setUp(self) -> None:
        if subprocess.run([*GIT, "cat-file", "-e", self.release], capture_output=True).returncode:
            self.skipTest(f"commit {self.release} is not in this clone")
        self.guide = subprocess.check_output([*GIT, "show", f"{self.release}:docs/guides/java.md"],
                                             encoding="utf-8")

    def test_its_test_programs_compile(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        archive = subprocess.check_output([*GIT, "archive", self.release, *self.programs])
        subprocess.run(["tar", "-xC", directory], input=archive, check=True)
        sources = map(str, directory.rglob("*.java"))
        self.assertEqual(subprocess.call([*JAVAC, "-cp", class_path(), *sources]), 0)


class FirstRelease(Released):
    release = "b9a1a7c"
    programs = [*Released.programs, "tests/bench/runners"]
