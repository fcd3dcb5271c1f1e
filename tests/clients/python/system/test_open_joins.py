"""A service that starts a join with begin(), never ends it, and exits before its caller commits."""
import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Dict

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute

SERVICE = """
import asyncio, multiprocessing, sys, threading, assent
patience = assent.Patience(begin=60, work=60, rollback=60)
client = assent.Client(patience=patience)
SQL = "INSERT INTO entries VALUES ('a')"

def work(then=int, client=client):
    tx = (client or assent.Client(patience=patience)).join(sys.argv[1]).begin()
    tx.execute("bank_my", SQL)
    then()
    return tx

async def in_asyncio(then=int, close=False):
    client = assent.AsyncClient(patience=patience)
    tx = await client.join(sys.argv[1]).begin()
    await tx.execute("bank_my", SQL)
    then()
    if close:
        await client.close()

def fail():
    raise ZeroDivisionError

def run(cls, *args):
    worker = cls(target=work, args=args)
    worker.start()
    worker.join()

def in_daemon(finished):
    step = threading.Barrier(2)
    hang = lambda: step.wait() + step.wait()
    serve = lambda: bool(work(int if finished else hang)) and hang()
    threading.Thread(target=serve, daemon=True).start()
    step.wait()
"""


class OpenJoins(EntriesTest):
    def call(self, program: str) -> None:
        # A file, because the start methods spawn and forkserver import the main module.
        service = Path(self.enterContext(TemporaryDirectory()), "service.py")
        service.write_text(f"{SERVICE}\nif __name__ == '__main__':\n    {program}\n", "utf-8")
        with self.client.transaction() as tx:
            subprocess.run(
                [sys.executable, "-B", str(service), tx.headers()[assent.HEADER]],
                env={**self.cluster.environment(), "PYTHONPATH": os.pathsep.join(sys.path)},
                stderr=subprocess.DEVNULL, timeout=HANG_TIMEOUT)

    def check(self, commits: Dict[str, bool]) -> None:
        for program, expected in commits.items():
            with self.subTest(program):
                execute(self.my, "DELETE FROM entries")
                if expected:
                    self.call(program)
                else:
                    self.assertRaisesRegex(assent.Aborted, "JOIN_UNFINISHED", self.call, program)
                self.assert_kept("", "a" * expected)

    def test_exit(self) -> None:
        self.check({"tx = work()": True, "work(fail)": False})

    def test_slow_other_ways_to_leave(self) -> None:
        self.check({
            "work(sys.exit)": True, "work(lambda: sys.exit(1))": False,
            "with client: work()": True, "with client: work(fail)": False,
            "work(int, None)": True, "work(fail, None)": False,
            "asyncio.run(in_asyncio())": True, "asyncio.run(in_asyncio(fail))": False,
            "asyncio.run(in_asyncio(close=True))": True,
            "in_daemon(finished=True)": True, "in_daemon(finished=False)": False,
            "run(threading.Thread)": True, "run(threading.Thread, fail, None)": False})

    def test_slow_child_processes(self) -> None:
        for method in ("fork", "forkserver", "spawn"):
            process = f"multiprocessing.get_context({method!r}).Process"
            self.check({f"run({process})": True, f"run({process}, fail)": False,
                        f"run({process}, fail, None)": False})
