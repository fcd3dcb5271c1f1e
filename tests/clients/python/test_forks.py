"""A forked child works or is refused. It never hangs, and never ends its parent's transaction."""
import os
import subprocess
import sys

from test_outcomes import WithServers

PROGRAM = """
import asyncio, os, signal, sys, assent, timeouts
client = getattr(assent, sys.argv[2])(sys.argv[1])

def done(value):
    return asyncio.run(value) if asyncio.iscoroutine(value) else value

tx = done(client.transaction().begin())
if os.fork() == 0:
    signal.alarm(timeouts.HANG_TIMEOUT)
    for call in (tx.rollback, tx.commit, client.transaction().begin):
        try:
            done(call())
        except assent.Error as error:
            assert "fork" in str(error), error
    os._exit(0)
assert os.wait()[1] == 0
done(tx.commit())
"""


class Forks(WithServers):
    def fork(self, client: str, **environment: str) -> None:
        subprocess.run([sys.executable, "-Bc", PROGRAM, self.coordinator.address, client],
                       env={"PYTHONPATH": os.pathsep.join(sys.path), **environment},
                       check=True, timeout=120)
        self.assertEqual(self.asked(), ["Commit"])

    def test_blocking(self) -> None:
        self.fork("Client")

    def test_fork_support_turned_off(self) -> None:
        self.fork("Client", GRPC_ENABLE_FORK_SUPPORT="0")

    def test_asyncio(self) -> None:
        self.fork("AsyncClient")
