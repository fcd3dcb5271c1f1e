"""A process is killed while it locks a row. Its transaction's timeout is an hour, so only the
detection of the dead client frees the row."""
import subprocess
import sys
import time
import unittest

from assent_testkit.cluster import shared
from assent_testkit.timeouts import HANG_TIMEOUT

HOLDS = """
import time, assent
from assent_testkit import clients, waiting
client = assent.Client(patience=clients.PATIENCE)
tx = client.transaction(timeout=3600).begin()
tx.execute("bank_pg", "UPDATE accounts SET balance = 0 WHERE id = 1", expect=1)
# The client renews its Attend call only after the coordinator has answered it.
place, = client._shared.attendance._places.values()
first = waiting.wait_until("Attend is called", lambda: place._call)
waiting.wait_until("Attend is renewed", lambda: place._call is not first)
print("holds", flush=True)
time.sleep(3600)
"""


class Vanished(unittest.TestCase):
    def test_the_rows_of_a_killed_process_are_free(self) -> None:
        self.kill_and_wait_for_row()

    def perf_the_rows_are_free_within_ten_seconds(self) -> None:
        self.assertLess(self.kill_and_wait_for_row(), 10)

    def kill_and_wait_for_row(self) -> float:
        """Returns the seconds from the kill until the row was free."""
        cluster = shared()
        environment = {"PYTHONPATH": ":".join(sys.path), **cluster.environment()}
        with subprocess.Popen([sys.executable, "-Bc", HOLDS], env=environment,
                              stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            self.assertEqual(process.stdout.readline(), "holds\n")
            process.kill()
        killed = time.monotonic()
        connection = cluster.connect_postgresql()
        with connection.cursor() as cursor:
            cursor.execute(f"SET lock_timeout = '{HANG_TIMEOUT:g}s'")
            cursor.execute("SELECT balance FROM accounts WHERE id = 1 FOR UPDATE")
            self.assertNotEqual(cursor.fetchone(), (0,))
        connection.close()
        return time.monotonic() - killed


if __name__ == "__main__":
    unittest.main()
