"""Standbys of the test cluster's PostgreSQL."""
import os
import shutil
import signal
import subprocess
from contextlib import closing, contextmanager, suppress
from tempfile import TemporaryDirectory
from typing import Iterator

import psycopg2
from assent_testkit.cluster import HANG_TIMEOUT, shared, wait_until
from entries import execute

_AS_NOBODY = ["--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []
_LAUNCHER = ["setpriv", *_AS_NOBODY, "--pdeathsig", "KILL"]
# A standby refuses to start with lower values than its primary's.
_INHERITED = ("SELECT '--' || name || '=' || setting FROM pg_settings WHERE name IN "
              "('max_connections', 'max_prepared_transactions', 'max_locks_per_transaction', "
              "'max_wal_senders', 'max_worker_processes', 'port')")


@contextmanager
def standby() -> Iterator[str]:
    """A hot standby, with the rows that exist when it starts. Yields the directory of its socket.
    The user, database and port are the primary's."""
    url = shared().postgresql
    with closing(shared().connect_postgresql()) as primary:
        programs, = execute(primary, "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
        settings = execute(primary, _INHERITED)
    with TemporaryDirectory() as directory:
        def answers() -> bool:
            assert server.poll() is None, "the standby has exited"
            with suppress(psycopg2.OperationalError), \
                    closing(psycopg2.connect(url, host=directory)) as connection:
                return execute(connection, "SELECT pg_is_in_recovery()") == [True]
            return False

        if _AS_NOBODY:
            shutil.chown(directory, "nobody")
        subprocess.run([*_LAUNCHER, f"{programs}/pg_basebackup", "-d", url, "-D", "data",
                        "--checkpoint=fast", "--no-sync"], cwd=directory, check=True)
        open(f"{directory}/data/standby.signal", "w").close()
        with subprocess.Popen([*_LAUNCHER, f"{programs}/postgres", "-D", "data", "-F", "-h", "",
                               "-k", directory, *settings], cwd=directory) as server:
            try:
                wait_until("the standby has started", answers)
                yield directory
            finally:
                server.send_signal(signal.SIGQUIT)
                server.wait(HANG_TIMEOUT)


@contextmanager
def synchronous_standby() -> Iterator["subprocess.Popen[bytes]"]:
    """Commits wait for the process that it yields, which only receives the log."""
    with closing(shared().connect_postgresql()) as primary, TemporaryDirectory() as directory:
        def configure(names: str, state: str) -> None:
            execute(primary, f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
            execute(primary, "SELECT pg_reload_conf()")
            wait_until(f"the standby is {state}", lambda: state in execute(
                primary, "SELECT sync_state FROM pg_stat_replication"))

        primary.autocommit = True
        programs, = execute(primary, "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
        with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", f"{programs}/pg_receivewal", "-d",
                               shared().postgresql, "-D", directory, "--synchronous"]) as receiver:
            try:
                configure("pg_receivewal", "sync")
                yield receiver
            finally:
                try:
                    configure("", "async")
                finally:
                    receiver.kill()
