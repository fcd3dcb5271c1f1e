"""Runs the programs of docs/guides/java.md. The tests in spring/ cover its Spring examples."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import List

from assent_testkit.clients import await_snapshots
from assent_testkit.cluster import shared
from java_programs import GUIDE, JAVA, class_path, example, jdbc_urls


class Manual(unittest.TestCase):
    guide = GUIDE

    def run_program(self, source: str, moved: int) -> List[str]:
        cluster = shared()
        before = cluster.balances()
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "First.java"
        file.write_text(source, "utf-8")
        output = subprocess.check_output([*JAVA, "-cp", class_path(), file, *jdbc_urls(cluster)],
                                         env={**os.environ, **cluster.environment()}, text=True)
        self.assertEqual(cluster.balances(), [before[0] - moved, before[1] + moved])
        return output.splitlines()

    def test_first_program(self) -> None:
        self.assertEqual(self.run_program(example("class First", self.guide), moved=50),
                         ["COMMITTED"])

    def test_plain_api(self) -> None:
        await_snapshots(shared())
        # Subclasses share the cluster, so each needs its own idempotency key. If the JVM stalls
        # during Begin, the abandoned transaction holds that key for its timeout of 60 s.
        body = example("client.snapshot(", self.guide).replace(
            '.key("order-17")', f'.key("{type(self).__name__}").retryFor(Duration.ofMinutes(3))')
        lines = self.run_program(f"""
            import assent.*; import java.time.Duration; import java.util.List;
            class First {{ public static void main(String[] arguments) {{
              try (var client = new AssentClient()) {{ for (int i = 0; i < 2; i++) {{ {body} }} }}
            }} }}""", moved=50)
        self.assertEqual(lines, ["200000", "already done", "200000"])
