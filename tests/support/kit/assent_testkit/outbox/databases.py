"""Private databases, as an application sees them. Each transaction inserts its entry into the table
`journal` of all its databases. Consumers record what they apply in `effects`."""
import atexit
import functools
import subprocess
import threading
import time
from collections import defaultdict
from contextlib import ExitStack, closing, suppress
from typing import Any, Callable, Dict, List, Optional, Sequence, TypeVar

import psycopg2
import pymysql
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server
from assent_testkit.outbox.gate import Gate
from assent_testkit.ports import HOST
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

T = TypeVar("T")
PG, MY = BOTH = ("bank_pg", "bank_my")
DRIVER_ERRORS = (psycopg2.Error, pymysql.Error)
_EFFECTS = "CREATE TABLE effects (id varchar(80) NOT NULL, operation varchar(8) NOT NULL)"


class StepRefused(Exception):
    """assent_step has returned that the consumer must refuse the request."""


def journal_sql(entry: str) -> str:
    return f"INSERT INTO journal (entry) VALUES ('{entry}')"


class Database:
    """MariaDB or MySQL. Agents and applications are the user `ordinary`, and pass `gate`."""

    tables = "assent_"  # The prefix of the outbox's tables.
    agent_user = "ordinary@%"
    _call = "CALL"

    def __init__(self, cleanup: ExitStack, resource: str, server: Server) -> None:
        self.resource = resource
        self.server = server
        self.gate = cleanup.enter_context(closing(Gate(server.port)))
        self._cleanup = cleanup
        self._idle: Dict[Server, List[Any]] = defaultdict(list)
        self._sessions = threading.Semaphore(8)
        cleanup.callback(self._close_sessions)

    def reset(self, agent_may_install: bool) -> None:
        """Removes everything that an earlier cluster has left."""
        self._close_sessions()
        for format_id, length, _, xid in self.server.prepared():
            name = f"0x{xid[:length].hex()}, 0x{xid[length:].hex()}, {format_id}"
            with suppress(pymysql.Error):  # Reported for a branch that has written nothing.
                self.server.run(f"XA ROLLBACK {name}")
        privileges = "ALL" if agent_may_install else "SELECT, INSERT, UPDATE, DELETE, CREATE"
        self.server.run(
            "DROP DATABASE bank", "CREATE DATABASE bank", "USE bank", _EFFECTS,
            "CREATE TABLE journal (place serial, entry varchar(80) PRIMARY KEY)",
            "REVOKE ALL PRIVILEGES, GRANT OPTION FROM ordinary",
            f"GRANT {getattr(self.server, 'agent_privileges')} ON *.* TO ordinary",
            f"GRANT {privileges} ON bank.* TO ordinary")

    def connect(self, port: int = 0, lock_seconds: float = HANG_TIMEOUT) -> Any:
        return pymysql.connect(
            host=HOST, port=port or self.gate.port, user="ordinary", database="bank",
            init_command=f"SET innodb_lock_wait_timeout = {lock_seconds:g}")

    def run_script(self, script: str) -> None:
        """As the administrator, with the database's own command-line client."""
        subprocess.run(self._shell(), input=script, text=True, check=True,
                       stdout=subprocess.DEVNULL)

    def _shell(self) -> List[str]:
        return ["mariadb", "--no-defaults", "-h", HOST, "-P", str(self.server.port),
                "-u", "privileged", "bank"]

    def publish_sql(self, destination: str, key: Optional[str], payload: str,
                    headers: Optional[str] = None) -> str:
        arguments = ("NULL" if one is None else f"'{one}'"
                     for one in (destination, key, payload, headers))
        return f"{self._call} assent_publish({', '.join(arguments)})"

    def step(self, cursor: Any, consumer: str, id: str, operation: str) -> bool:
        """Records an effect if the inbox allows it."""
        try:
            cursor.execute(f"{self._call} assent_step(%s, %s, %s)", (consumer, id, operation))
        except DRIVER_ERRORS as error:
            if "refuse the request" in str(error):
                raise StepRefused(str(error)) from None
            raise
        runs = bool(cursor.fetchone()[0] == "run")
        if runs:
            cursor.execute("INSERT INTO effects VALUES (%s, %s)", (id, operation))
        return runs

    def transact(self, work: Callable[[Any], T]) -> T:
        """Commits work(cursor) on the current primary, and repeats it after a database error."""
        deadline = time.monotonic() + 3 * HANG_TIMEOUT
        while True:
            try:
                with self._sessions:
                    return self._transact_once(self.server, work)
            except DRIVER_ERRORS:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.05)

    def _transact_once(self, server: Server, work: Callable[[Any], T]) -> T:
        idle = self._idle[server]
        try:
            connection = idle.pop()
        except IndexError:
            connection = self.connect(server.port)
        try:
            with connection.cursor() as cursor:
                result = work(cursor)
            connection.commit()
        except BaseException:
            with suppress(*DRIVER_ERRORS):
                connection.close()
            raise
        idle.append(connection)
        return result

    def _close_sessions(self) -> None:
        for idle in self._idle.values():
            while idle:
                idle.pop().close()

    def shows(self, entry: str) -> bool:
        def look(cursor: Any) -> bool:
            cursor.execute("SELECT 1 FROM journal WHERE entry = %s", (entry,))
            return bool(cursor.fetchall())

        return self.transact(look)

    def count(self, table: str) -> int:
        """The rows in one of the outbox's tables."""
        return int(self.server.value(f"SELECT COUNT(*) FROM {self.tables}{table}"))

    def crash(self) -> None:
        self.server.crash_and_restart()

    def switch_over(self) -> None:
        """The procedure of docs/guides/databases.md, to a new replica."""
        old = self.server
        new = type(old)(self._cleanup, old)

        def has_tables() -> bool:  # It replays the DROP DATABASE of `reset` first.
            with suppress(*DRIVER_ERRORS):
                return bool(new.run("SELECT COUNT(*) FROM journal"))
            return False

        wait_until("the replica has the tables", has_tables)
        old.demote()
        time.sleep(1)  # The procedure asks for one second.
        new.promote(old)
        self.server = new
        self.gate.lead_to(new.port)


class PostgresqlDatabase(Database):
    tables = "assent_messages."
    agent_user = "ordinary"
    _call = "SELECT"

    def reset(self, agent_may_install: bool) -> None:
        self._close_sessions()
        self.server.run(
            *(f"ROLLBACK PREPARED '{gid}'" for gid, in self.server.prepared()),
            "DROP OWNED BY ordinary CASCADE",
            "DROP SCHEMA IF EXISTS public, assent_messages CASCADE", "CREATE SCHEMA public",
            "GRANT USAGE ON SCHEMA public TO PUBLIC", _EFFECTS,
            "CREATE TABLE journal (place bigint GENERATED ALWAYS AS IDENTITY, "
            "entry varchar(80) PRIMARY KEY)",
            "GRANT ALL ON journal, effects TO ordinary")
        if agent_may_install:
            self.server.run("GRANT CREATE ON DATABASE bank TO ordinary",
                            "GRANT CREATE ON SCHEMA public TO ordinary")

    def connect(self, port: int = 0, lock_seconds: float = HANG_TIMEOUT) -> Any:
        return psycopg2.connect(host=HOST, port=port or self.gate.port, user="ordinary",
                                dbname="bank", options=f"-c lock_timeout={lock_seconds:g}s")

    def _shell(self) -> List[str]:
        return ["psql", "-X", "-v", "ON_ERROR_STOP=1", "-h", HOST, "-p", str(self.server.port),
                "-U", "privileged", "bank"]


def start_databases(cleanup: ExitStack, mariadb_options: Sequence[str] = ()) -> Dict[str, Database]:
    postgresql = Postgresql(cleanup, options=["--max_connections=250"])
    return {PG: PostgresqlDatabase(cleanup, PG, postgresql),
            MY: Database(cleanup, MY, Mariadb(cleanup, options=mariadb_options))}


@functools.lru_cache(maxsize=None)
def shared_databases() -> Dict[str, Database]:
    """For one cluster at a time."""
    cleanup = ExitStack()
    try:
        return start_databases(cleanup)
    finally:
        atexit.register(cleanup.close)
