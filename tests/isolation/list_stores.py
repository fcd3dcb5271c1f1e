"""Three private databases, each with a table of lists."""
import atexit
import functools
import os
import signal
from contextlib import ExitStack, suppress
from typing import Any, Dict, List, Tuple

import psycopg2
import pymysql
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.server import Server
from assent_testkit.ports import HOST
from assent_testkit.testbed import databases
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from history import Append, Key

PG, MARIADB, THIRD = RESOURCES = ("bank_pg", "bank_my", "bank_third")
DRIVER_ERRORS = (psycopg2.Error, pymysql.Error)
LOCK_TIMEOUT = 1  # Seconds.


def starts_absent(row: int) -> bool:
    """Such rows test phantoms. They are few: on PostgreSQL an insert conflicts with every reader of
    its index page."""
    return row % 8 == 7


def read_sql(key: Key) -> str:
    return f"SELECT elements FROM lists WHERE id = {key.row}"


def append_sql(append: Append) -> str:
    (resource, row), text = append.key, f"' {append.element}'"
    change = f"elements = CONCAT(lists.elements, {text})"
    if not starts_absent(row):
        return f"UPDATE lists SET {change} WHERE id = {row}"
    upsert = "CONFLICT (id) DO UPDATE SET" if resource == PG else "DUPLICATE KEY UPDATE"
    return f"INSERT INTO lists VALUES ({row}, {text}) ON {upsert} {change}"


def parse_list(text: str) -> Tuple[int, ...]:
    return tuple(map(int, text.split()))


class Store:
    """MariaDB or MySQL."""

    _setup: Tuple[str, ...] = ("GRANT CREATE ON bank.* TO ordinary",)

    def __init__(self, server: Server) -> None:
        self.server = server
        server.run("CREATE TABLE lists (id int PRIMARY KEY, elements text NOT NULL)", *self._setup)

    def reset(self, rows: int) -> None:
        values = ",".join(f"({row}, '')" for row in range(rows) if not starts_absent(row))
        self.server.run("TRUNCATE lists", f"INSERT INTO lists VALUES {values}")

    def crash(self) -> None:
        self.server.crash_and_restart()

    def connect(self) -> Any:
        """As an application."""
        return pymysql.connect(host=HOST, port=self.server.port, user="ordinary", database="bank",
                               init_command=f"SET innodb_lock_wait_timeout = {LOCK_TIMEOUT}")

    def leftovers(self) -> List[Any]:
        """Prepared and open transactions."""
        return [*self.server.prepared(), *self.server.run(
            "DO SLEEP(0.11)",  # InnoDB refreshes this table only after 0.1 s without a reader.
            "SELECT trx_id, trx_state, trx_query FROM information_schema.innodb_trx")]


class PostgresqlStore(Store):
    # Sequential scans, and updates that move a row to another page, would cause needless aborts.
    _setup = ("ALTER TABLE lists SET (fillfactor = 10)",
              "ALTER ROLE ordinary SET enable_seqscan = off", "ALTER ROLE ordinary SET jit = off",
              "ALTER ROLE ordinary SET deadlock_timeout = '50ms'",
              f"ALTER ROLE privileged SET lock_timeout = '{HANG_TIMEOUT:g}s'",
              "GRANT ALL ON lists TO ordinary", "GRANT CREATE ON DATABASE bank TO ordinary")

    def crash_backend(self) -> None:
        """The server then recovers as after a crash, but keeps its start time."""
        sql = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"
        (victim,), = wait_until("the WAL writer runs", lambda: self.server.run(sql))
        os.kill(victim, signal.SIGKILL)

        def recovered() -> bool:
            with suppress(psycopg2.Error):
                return self.server.run(sql) not in ([], [(victim,)])
            return False

        wait_until("PostgreSQL has recovered", recovered)

    def connect(self) -> Any:
        return psycopg2.connect(host=HOST, port=self.server.port, user="ordinary", dbname="bank",
                                options=f"-c lock_timeout={LOCK_TIMEOUT}s")

    def leftovers(self) -> List[Any]:
        return [*self.server.prepared(), *self.server.run(
            "SELECT pid, state, query FROM pg_stat_activity"
            " WHERE pid <> pg_backend_pid() AND coalesce(backend_xmin, backend_xid) IS NOT NULL")]


@functools.lru_cache(maxsize=None)
def stores() -> Dict[str, Any]:
    """By resource. THIRD is MySQL if ASSENT_MYSQL names its folder, or else another MariaDB."""
    cleanup = ExitStack()
    try:
        return {PG: PostgresqlStore(databases()[PG]), MARIADB: Store(databases()[MARIADB]),
                THIRD: Store((Mysql if os.getenv("ASSENT_MYSQL") else Mariadb)(cleanup))}
    finally:
        atexit.register(cleanup.close)
