"""A call that waits must not stop the other greenlets of a gevent worker."""
import subprocess
import sys
import threading
from pathlib import Path

from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest
from settled import wait_until_settled


class Gevent(EntriesTest):
    def setUp(self) -> None:
        self.worker = self.enterContext(subprocess.Popen(
            [sys.executable, Path(__file__).with_name("gevent_worker.py"),
             self.cluster.coordinators, self.cluster.agents],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(self.worker.kill)
        watchdog = threading.Timer(HANG_TIMEOUT, self.worker.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)

    def finish(self) -> None:
        self.assertEqual((self.worker.communicate("\n")[0], self.worker.returncode), ("12\n", 0))

    def test_greenlets_wait_for_each_other(self) -> None:
        self.finish()

    def test_slow_leader_change(self) -> None:
        assert self.worker.stdout is not None
        print(file=self.worker.stdin, flush=True)
        self.assertEqual(self.worker.stdout.readline(), "12\n")
        self.addCleanup(wait_until_settled, self.cluster)
        self.addCleanup(self.cluster.kill_leader().start)
        self.finish()
