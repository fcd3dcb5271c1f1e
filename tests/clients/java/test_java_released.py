"""Programs that were written for the first release of the Java client, on the current jar."""
import subprocess
import tempfile
from pathlib import Path

import test_java_manual
from java_programs import JAVAC, ROOT, class_path

RELEASE = "b9a1a7c"
GIT = ("git", "-C", str(ROOT))


class Released(test_java_manual.Manual):
    def setUp(self) -> None:
        if subprocess.run([*GIT, "cat-file", "-e", RELEASE], capture_output=True).returncode:
            self.skipTest(f"commit {RELEASE} is not in this clone")
        self.guide = subprocess.check_output([*GIT, "show", f"{RELEASE}:docs/guides/java.md"],
                                             encoding="utf-8")

    def test_its_test_programs_compile(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        archive = subprocess.check_output(
            [*GIT, "archive", RELEASE, "tests/clients/java/system", "tests/bench/runners",
             "tests/clients/conformance/drivers/java"])
        subprocess.run(["tar", "-xC", directory], input=archive, check=True)
        sources = map(str, directory.rglob("*.java"))
        self.assertEqual(subprocess.call([*JAVAC, "-cp", class_path(), *sources]), 0)
