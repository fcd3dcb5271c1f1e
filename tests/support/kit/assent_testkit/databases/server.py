"""The base class of all database servers."""
import itertools
import shutil
import signal
import subprocess
from abc import ABC, abstractmethod
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any, Dict, List, Optional, Sequence, Set

import psycopg2
import pymysql
from assent_testkit.network import Machine
from assent_testkit.ports import reserve_port
from assent_testkit.processes import (
    UNPRIVILEGED,
    describe_family,
    kill_children,
    spawn,
    unprivileged_directory,
)
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

TABLES = ("CREATE TABLE entries (id varchar(80) PRIMARY KEY)",
          "CREATE TABLE totals (worker varchar(80) PRIMARY KEY, n int NOT NULL)")
_SERVER_IDS = itertools.count(1)


def is_open(connection: Any) -> bool:
    return bool(connection.open if hasattr(connection, "open") else not connection.closed)


def copy_directory(source: Path, target: Path) -> None:
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "-a", source, target], check=True)


class Server(ABC):
    """A running server with the settings of docs/guides/databases.md. It has the database `bank`
    with TABLES, and the users `ordinary` and `privileged`. The latter is the administrator, and
    `run` connects as it through a Unix socket, which network faults do not affect.

    primary:  makes it a replica of that server, with the same options
    options:  further arguments of the server, which override the kit's
    copyable: tunes it for frequent copies of its files
    blank:    leaves it stopped and without data, until `restore` or `clone`"""

    kind: str
    mark_table: str
    agent_options: Dict[str, Any] = {}  # For its agent, if the server can lose data.
    crash_signal = signal.SIGKILL
    shutdown_signal = signal.SIGTERM

    def __init__(self, cleanup: ExitStack, primary: Optional["Server"] = None, *,
                 options: Sequence[str] = (), machine: Optional[Machine] = None,
                 copyable: bool = False, blank: bool = False) -> None:
        self.directory = unprivileged_directory(cleanup)
        self.data = self.directory / "data"
        self.port = reserve_port(cleanup)
        self.machine = machine or Machine()
        self.server_id = next(_SERVER_IDS)
        self.options: List[str] = [*(primary.options if primary else ()), *options]
        self._copyable = copyable
        self._command: List[str] = []
        self._process: Optional[subprocess.Popen[bytes]] = None
        cleanup.callback(self.stop)
        if blank:
            self.call("mkdir", "-m", "700", "data")
        elif primary:
            self._create_replica(primary)
        else:
            self._create()

    @abstractmethod
    def _create(self) -> None: ...

    @abstractmethod
    def _create_replica(self, primary: "Server") -> None:
        """Applications may be writing to the primary."""

    @abstractmethod
    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        """A hidden server accepts only the administrator."""

    @abstractmethod
    def connect(self) -> Any:
        """As the administrator, in autocommit mode."""

    @abstractmethod
    def connect_as_application(self, timeout: int = int(HANG_TIMEOUT),
                               user: str = "ordinary") -> Any: ...

    @abstractmethod
    def prepared(self) -> Set[Any]: ...

    @abstractmethod
    def roll_back_prepared(self) -> None: ...

    @abstractmethod
    def boot_as_standby(self, primary: "Server") -> None: ...

    @abstractmethod
    def set_synchronous(self, on: bool) -> None:
        """Whether commits wait for a replica."""

    @abstractmethod
    def has_replayed(self, primary: "Server") -> bool: ...

    @abstractmethod
    def take_over(self) -> None:
        """A failover: applies what this standby has received, and makes it writable."""

    @abstractmethod
    def demote(self) -> None:
        """The first step of the manual's switchover. `promote` and `follow` are the others."""

    @abstractmethod
    def promote(self, old: "Server") -> None: ...

    @abstractmethod
    def follow(self, primary: "Server") -> None: ...

    @abstractmethod
    def back_up(self, target: Path) -> None: ...

    @abstractmethod
    def dump(self) -> bytes: ...

    @abstractmethod
    def reload(self, dump: bytes) -> None: ...

    @abstractmethod
    def position(self) -> List[int]:
        """The counters that grow with the log."""

    def run(self, *statements: str) -> List[Any]:
        """Returns the rows of the last statement."""
        with closing(self.connect()) as connection, connection.cursor() as cursor:
            for sql in statements:
                cursor.execute(sql)
            return list(cursor.fetchall()) if cursor.description else []

    def value(self, sql: str) -> Any:
        return self.run(sql)[0][0]

    def call(self, *command: str) -> None:
        subprocess.run([*UNPRIVILEGED, *command], cwd=self.directory, check=True,
                       stdout=subprocess.DEVNULL)

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    def _launch(self, *command: str) -> None:
        log, self._command = self.directory / "log", list(command)
        process = self._process = spawn([*self.machine.wrapper, *UNPRIVILEGED, *command], log,
                                        cwd=self.directory)

        def answers() -> bool:
            assert process.poll() is None, log.read_text()
            with suppress(psycopg2.OperationalError, pymysql.OperationalError):
                return bool(self.value("SELECT 1"))
            return False

        wait_until(f"{self.kind} has started", answers, 3 * HANG_TIMEOUT)

    def _end(self, how: int) -> None:
        if self._process is not None:
            self._process.send_signal(how)
            try:
                self._process.wait(HANG_TIMEOUT)
            except subprocess.TimeoutExpired:
                log = (self.directory / "log").read_text(errors="replace").splitlines()
                raise AssertionError(f"{self.kind} has not stopped: {describe_family(self.pid)}; "
                                     f"its log ends with {log[-3:]}") from None

    def shut_down(self) -> None:
        self._end(self.shutdown_signal)

    def stop(self) -> None:
        """A crash."""
        self._end(self.crash_signal)

    def kill(self) -> None:
        """A crash in which every process of the server receives SIGKILL."""
        kill_children(self.pid)
        self._end(signal.SIGKILL)

    def crash_and_restart(self) -> None:
        self.stop()
        self._launch(*self._command)

    def restore(self, backup: Path) -> None:
        self.stop()
        copy_directory(backup, self.data)

    def clone(self, source: "Server") -> None:
        self.stop()
        source.back_up(self.data)
        (self.data / "auto.cnf").unlink(missing_ok=True)  # Holds MySQL's server UUID.
        self.server_id = next(_SERVER_IDS)

    def overtake(self, position: List[int]) -> None:
        self.run("DELETE FROM totals", "INSERT INTO totals VALUES ('filler', 0)")
        while any(now <= old for now, old in zip(self.position(), position)):
            self._fill_log()

    def _fill_log(self) -> None:
        self.run(*["UPDATE totals SET n = n + 1"] * 100)

    def entries(self) -> Set[str]:
        return {row[0] for row in self.run("SELECT id FROM entries")}

    def mark(self) -> int:
        """Grows with each history mark of any group."""
        try:
            return int(self.value(f"SELECT COALESCE(SUM(mark), 0) FROM {self.mark_table}"))
        except (psycopg2.ProgrammingError, pymysql.ProgrammingError):  # No table yet.
            return 0

    def covered(self) -> int:
        """The number of committed branches that the history marks cover."""
        try:
            return int(self.value(f"SELECT COALESCE(SUM(branches), 0) FROM {self.mark_table}"))
        except (psycopg2.ProgrammingError, pymysql.ProgrammingError):  # No table yet.
            return 0
