"""Threads and pools around an enlisted connection."""
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from queue import Queue

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute, insert, require

# A process of its own, in which no framework integration has installed any hook.
QUEUED_JOBS = """
import sys, threading, assent, psycopg2
from concurrent.futures import ThreadPoolExecutor
own, ended = psycopg2.connect(sys.argv[1]), threading.Event()
own.autocommit = True
client = assent.Client(patience=assent.Patience(begin=60))

def add(value):
    ended.wait()
    own.cursor().execute("INSERT INTO entries VALUES (%s)", [value])

try:
    with client.transaction(connections={"bank_pg": own}):
        job = ThreadPoolExecutor(1).submit(add, "job")
        threading.Thread(target=add, args=["thread"]).start()
        raise ZeroDivisionError
except ZeroDivisionError:
    ended.set()
    add("owner")
"""


class Workers(EntriesTest):
    def test_work_that_starts_after_the_failure(self) -> None:
        subprocess.run([sys.executable, "-Bc", QUEUED_JOBS, self.cluster.postgresql],
                       env={**self.cluster.environment(), "PYTHONPATH": os.pathsep.join(sys.path)},
                       stderr=subprocess.DEVNULL, timeout=HANG_TIMEOUT, check=True)
        self.assert_kept("owner", "")

    def test_database_thread_survives_a_rollback(self) -> None:
        own = self.postgresql()
        queue: "Queue[str]" = Queue()

        def serve() -> None:
            for value in iter(queue.get, ""):
                with suppress(assent.Error):
                    execute(own, insert(value))
                queue.task_done()

        threading.Thread(target=serve).start()
        self.addCleanup(queue.put, "")
        for value in ("undone", "a"):
            with self.client.transaction(connections={"bank_pg": own}) as tx:
                queue.put(value)
                queue.join()
                if value == "undone":
                    tx.rollback()
        self.assert_kept("a", "")

    def test_background_job_gets_the_same_connection_from_the_pool(self) -> None:
        pool = require("psycopg2.pool").ThreadedConnectionPool(1, 1, self.cluster.postgresql)
        self.addCleanup(pool.closeall)
        own, returned = pool.getconn(), threading.Event()

        def audit() -> None:
            returned.wait(HANG_TIMEOUT)
            self.assertRaisesRegex(assent.InvalidArgument, "ended", execute, own, insert("late"))
            with pool.getconn() as connection:
                execute(connection, insert("audit"))

        with ThreadPoolExecutor(1) as executor:
            with self.client.transaction(connections={"bank_pg": own}):
                job = executor.submit(audit)
            pool.putconn(own)
            returned.set()
            job.result()
        self.assert_kept("audit", "")

    def test_other_connection_keeps_its_own_transactions(self) -> None:
        other = self.postgresql()
        with self.client.transaction(connections={"bank_pg": self.postgresql()}) as tx:
            with other:
                other.cursor().execute(query="INSERT INTO entries VALUES (%s)", vars=["a"])
            with suppress(ZeroDivisionError), other:
                execute(other, insert("undone"))
                raise ZeroDivisionError
            other.reset()
            tx.rollback()
        self.assert_kept("a", "")
