"""Runs bank.transcript.Transcript on real databases, and parses its output."""
import functools
import subprocess
import tempfile
from contextlib import closing
from dataclasses import dataclass, field
from typing import Dict, Optional

from assent_testkit.cluster import shared
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from jvm import BITRONIX, environment, java
from stacks import StackTest


@dataclass(frozen=True)
class Result:
    """The exception and events of one case, and the labels of the rows that each database kept."""
    thrown: str
    events: str
    postgresql: str
    mariadb: str
    causes: str = field(default="", compare=False)


Transcript = Dict[str, Result]


def run(stack: str, *beans: str, variables: Optional[Dict[str, str]] = None) -> Transcript:
    cluster = shared()
    for connection in (cluster.connect_postgresql(), cluster.connect_mariadb()):
        with closing(connection), connection.cursor() as cursor:
            cursor.execute("DROP TABLE IF EXISTS marks")
            cursor.execute("CREATE TABLE marks(id VARCHAR(160) PRIMARY KEY, owner VARCHAR(128),"
                           " label VARCHAR(32), version INT DEFAULT 0)")
            cursor.execute("CREATE INDEX marks_owner ON marks(owner)")
            connection.commit()
    with tempfile.TemporaryDirectory() as home:
        output = subprocess.run(
            [*java("bank.transcript.Transcript", home, stack), *beans], cwd=home,
            env={**environment(cluster), **(variables or {})}, stdout=subprocess.PIPE, text=True,
            timeout=5 * HANG_TIMEOUT, check=True).stdout
    wait_until("no prepared branch is left", cluster.nothing_is_prepared)
    lines = (line.split("\t") for line in output.splitlines())
    return {name: Result(*fields) for name, *fields in lines}


@functools.lru_cache(maxsize=None)
def on_bitronix(stack: str, *cases: str) -> Transcript:
    return run(stack, BITRONIX, *cases)


class TranscriptTest(StackTest):
    maxDiff = None
    transcript: Transcript

    def expect(self, name: str, thrown: str, rows: str, mariadb: Optional[str] = None) -> Result:
        """`rows` are those of both databases, unless `mariadb` is given."""
        result = self.transcript[name]
        self.assertEqual((result.thrown, result.postgresql, result.mariadb),
                         (thrown, rows, rows if mariadb is None else mariadb), (name, result))
        return result

    def expect_same(self, other: Transcript, *exceptions: str) -> None:
        """The two transcripts differ in exactly the named cases."""
        self.assertEqual(self.transcript.keys(), other.keys())
        different = {name for name, result in self.transcript.items() if result != other[name]}
        details = [f"{name}\n  {self.transcript[name]}\n  {other[name]}"
                   for name in sorted(different.symmetric_difference(exceptions))]
        self.assertEqual(different, set(exceptions), "\n" + "\n".join(details[:20]))
