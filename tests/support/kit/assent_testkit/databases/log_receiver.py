"""The cheapest synchronous standby of PostgreSQL: it only receives the log."""
import subprocess
from contextlib import closing, contextmanager
from tempfile import TemporaryDirectory
from typing import Iterator

import psycopg2
from assent_testkit.databases.postgresql import program
from assent_testkit.processes import LAUNCHER
from assent_testkit.waiting import wait_until


@contextmanager
def synchronous_receiver(url: str) -> Iterator["subprocess.Popen[bytes]"]:
    """Commits on the server at `url` wait for the process that it yields."""
    with closing(psycopg2.connect(url)) as primary, TemporaryDirectory() as directory:
        primary.autocommit = True
        cursor = primary.cursor()

        def has_state(state: str) -> bool:
            cursor.execute("SELECT sync_state FROM pg_stat_replication")
            return (state,) in cursor.fetchall()

        def configure(names: str, state: str) -> None:
            cursor.execute(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
            cursor.execute("SELECT pg_reload_conf()")
            wait_until(f"the standby is {state}", lambda: has_state(state))

        with subprocess.Popen([*LAUNCHER, program("pg_receivewal"), "-d", url, "-D", directory,
                               "--synchronous"]) as receiver:
            try:
                configure("pg_receivewal", "sync")
                yield receiver
            finally:
                try:
                    configure("", "async")
                finally:
                    receiver.kill()
