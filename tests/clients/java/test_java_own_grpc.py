"""The library in an application that uses other versions of gRPC, protobuf and Netty."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from assent_testkit.policies import tls_options
from assent_testkit.testbed import Testbed, stored_in
from assent_testkit.timeouts import HANG_TIMEOUT
from java_programs import JAR, JAVA, MAVEN
from test_java_system import addresses


class OwnGrpc(unittest.TestCase):
    def commit_beside(self, profile: str) -> None:
        out = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run([MAVEN, "-f", Path(__file__).with_name("own-grpc"), "-P", profile,
                        f"-Dassent.target={out}", "compile"], check=True)
        others = [f"{out}/classes", *(str(jar) for jar in Path(out).glob("dependency/*.jar")
                                      if jar.name != JAR.name)]
        for tls in (False, True):
            files = list(tls_options("shop").values()) if tls else []
            with Testbed(tls=tls) as bed:
                for place, path in (("first", [str(JAR), *others]), ("last", [*others, str(JAR)])):
                    entry = f"{profile}-{place}-{tls}"
                    outcome = subprocess.check_output(
                        [*JAVA, "-cp", ":".join(path), "OwnGrpc", entry, *files], text=True,
                        env={**os.environ, **addresses(bed)}, timeout=5 * HANG_TIMEOUT)
                    self.assertEqual((outcome.strip(), stored_in(entry)),
                                     ("OUTCOME_COMMITTED", ["bank_pg", "bank_my"]), entry)

    def test_oldest(self) -> None:
        self.commit_beside("oldest")

    def test_newest(self) -> None:
        self.commit_beside("newest")
