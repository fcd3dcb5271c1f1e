"""Runs the programs of docs/guides/java.md, and compiles its Spring configuration."""
import glob
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import List
from urllib.parse import urlsplit

from cluster import shared
from connect import await_snapshots

ROOT = Path(__file__).parents[3]
FIRST, BEANS, PLAIN, PROPAGATION = re.findall(
    r"^```java\n(.*?)^```$", (ROOT / "docs/guides/java.md").read_text("utf-8"), re.M | re.S)


class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.class_path = (ROOT / "build/java/class-path").read_text("utf-8").strip()

    def run_program(self, source: str, moved: int) -> List[str]:
        cluster = shared()
        pg, before = urlsplit(cluster.postgresql), cluster.balances()
        (self.directory / "First.java").write_text(source, "utf-8")
        output = subprocess.check_output(
            ["java", "-XX:TieredStopAtLevel=1", "-cp", self.class_path, "First.java",
             f"jdbc:postgresql://{pg.hostname}:{pg.port}{pg.path}?user={pg.username}",
             "jdbc:mariadb://{host}:{port}/{database}?user={user}".format(**cluster.mariadb)],
            cwd=self.directory, env=cluster.environment(), text=True)
        self.assertEqual(cluster.balances(), [before[0] - moved, before[1] + moved])
        return output.splitlines()

    def test_first_program(self) -> None:
        self.assertEqual(self.run_program(FIRST, moved=50), ["COMMITTED"])

    def test_plain_api(self) -> None:
        await_snapshots(shared())
        lines = self.run_program(f"""
            import assent.*; import java.time.Duration; import java.util.List;
            class First {{ public static void main(String[] arguments) {{
              try (var client = new AssentClient()) {{ for (int i = 0; i < 2; i++) {{ {PLAIN} }} }}
            }} }}""", moved=50)
        self.assertEqual(lines, ["200000", "already done", "200000"])

    def test_spring_configuration_compiles(self) -> None:
        imports = ["assent.*", "assent.javax.*", "com.zaxxer.hikari.*", "javax.sql.DataSource",
                   *(f"org.springframework.{package}.*"
                     for package in ("context.annotation", "transaction.jta", "web.client"))]
        source = self.directory / "Beans.java"
        source.write_text("".join(f"import {one};" for one in imports) + BEANS + PROPAGATION)
        jars = [self.class_path, *glob.glob("/usr/share/java/spring3-*.jar")]
        subprocess.run(["javac", "-proc:none", "-cp", ":".join(jars), source], check=True)
