"""Private database servers, and the switchover procedure in docs/guides/databases.md."""
import glob
import os
import shutil
import signal
import subprocess
import tempfile
from abc import ABC, abstractmethod
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any, Dict, List, Optional, Sequence, Set

import psycopg2
import pymysql
from assent_testkit.cluster import HANG_TIMEOUT, wait_until
from assent_testkit.relay import HOST, reserve_port

_AS_NOBODY = ["--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []
_LAUNCHER = ["setpriv", *_AS_NOBODY, "--pdeathsig", "KILL"]
TABLES = ("CREATE TABLE entries (id varchar(80) PRIMARY KEY)",
          "CREATE TABLE totals (worker varchar(80) PRIMARY KEY, n int NOT NULL)")


def is_open(connection: Any) -> bool:
    return bool(connection.open if hasattr(connection, "open") else not connection.closed)


class Server(ABC):
    """Has the database `bank`, and the users `ordinary` and `privileged`."""

    kind: str
    stop_signal = signal.SIGKILL

    def __init__(self, cleanup: ExitStack, primary: Optional["Server"] = None) -> None:
        self.directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        if _AS_NOBODY:
            shutil.chown(self.directory, "nobody")
        self.data = self.directory / "data"
        self.port: int = cleanup.enter_context(reserve_port()).getsockname()[1]
        self._process: Optional[subprocess.Popen[bytes]] = None
        cleanup.callback(self.stop)
        self.create(primary)

    @abstractmethod
    def create(self, primary: Optional["Server"]) -> None: ...

    @abstractmethod
    def connect(self) -> Any:
        """As the administrator, in autocommit mode."""

    @abstractmethod
    def demote(self) -> None: ...

    @abstractmethod
    def has_replayed(self, primary: "Server") -> bool: ...

    @abstractmethod
    def promote(self, old: "Server") -> None: ...

    @abstractmethod
    def follow(self, primary: "Server") -> None: ...

    @abstractmethod
    def prepared(self) -> Set[Any]: ...

    def run(self, *statements: str) -> List[Any]:
        """Returns the rows of the last statement."""
        with closing(self.connect()) as connection, connection.cursor() as cursor:
            for sql in statements:
                cursor.execute(sql)
            return list(cursor.fetchall()) if cursor.description else []

    def value(self, sql: str) -> Any:
        return self.run(sql)[0][0]

    def call(self, *command: str) -> None:
        subprocess.run([*_LAUNCHER, *command], cwd=self.directory, check=True,
                       stdout=subprocess.DEVNULL)

    def start(self, *command: str, wrapper: Sequence[str] = ()) -> None:
        log = self.directory / "log"
        with log.open("ab") as output:
            process = self._process = subprocess.Popen(
                [*wrapper, *_LAUNCHER, *command], cwd=self.directory, stdout=output, stderr=output)

        def answers() -> bool:
            assert process.poll() is None, log.read_text()
            with suppress(psycopg2.OperationalError, pymysql.OperationalError):
                return bool(self.value("SELECT 1"))
            return False

        wait_until(f"{self.kind} has started", answers, 3 * HANG_TIMEOUT)

    def stop(self) -> None:
        if self._process is not None:
            self._process.send_signal(self.stop_signal)
            self._process.wait(HANG_TIMEOUT)


class Postgresql(Server):
    kind = "postgresql"
    stop_signal = signal.SIGINT  # Fast shutdown.
    _bin = Path(max(glob.glob("/usr/lib/postgresql/*/bin/initdb"))).parent

    def create(self, primary: Optional[Server]) -> None:
        if primary is not None:
            self.call(f"{self._bin}/pg_basebackup", "-D", "data", "-h", HOST, "-U", "privileged",
                      "-p", str(primary.port), "--checkpoint=fast", "--no-sync")
            self.follow(primary)
            return
        self.call(f"{self._bin}/initdb", "-D", "data", "-U", "privileged", "-A", "trust",
                  "-E", "UTF8", "--no-locale", "--no-sync")
        self.call("sh", "-c", f"echo CREATE DATABASE bank | {self._bin}/postgres --single -F "
                  "-c log_checkpoints=off -D data postgres")
        self._start()
        self.run(*TABLES, "CREATE ROLE ordinary LOGIN", "GRANT ALL ON entries, totals TO ordinary")

    def _start(self, *options: str) -> None:
        self.start(f"{self._bin}/postgres", "-D", "data", "-k", "", "-h", HOST,
                   "-p", str(self.port), "--max_prepared_transactions=200", "--wal_keep_size=256MB",
                   *options)

    def connect(self) -> Any:
        connection = psycopg2.connect(host=HOST, port=self.port, user="privileged", dbname="bank")
        connection.autocommit = True
        return connection

    def demote(self) -> None:
        self.stop()

    def has_replayed(self, primary: Server) -> bool:
        position = primary.value("SELECT pg_current_wal_lsn()")
        return bool(self.value(f"SELECT pg_last_wal_replay_lsn() >= '{position}'"))

    def promote(self, old: Server) -> None:
        assert self.value("SELECT pg_promote()")

    def follow(self, primary: Server) -> None:
        self.call("touch", "data/standby.signal")
        self._start(f"--primary_conninfo=host={HOST} port={primary.port} user=privileged")
        wait_until("the standby streams", lambda: primary.run(
            "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"))

    def prepared(self) -> Set[Any]:
        return set(self.run("SELECT gid FROM pg_prepared_xacts"))


class MysqlFamily(Server):
    agent_privileges: str

    @abstractmethod
    def install(self) -> List[str]:
        """Creates the data directory, and returns the server's command."""

    def create(self, primary: Optional[Server]) -> None:
        (self.directory / "init.sql").write_text(
            f"SET sql_log_bin = 0;\nCREATE USER privileged@'{HOST}';\n"
            f"GRANT ALL ON *.* TO privileged@'{HOST}' WITH GRANT OPTION;\nCREATE DATABASE bank;\n")
        self.start(*self.install(), f"--datadir={self.data}", f"--tmpdir={self.directory}",
                   f"--socket={self.directory}/socket", f"--init-file={self.directory}/init.sql",
                   f"--bind-address={HOST}", f"--port={self.port}", f"--server-id={self.port}",
                   "--skip-name-resolve", "--log-bin=binlog", "--sync-binlog=1",
                   "--binlog-format=ROW", "--innodb-buffer-pool-size=32M")
        if primary is not None:
            self.demote()
            self.follow(primary)
            return
        user = f"ordinary@'{HOST}'"
        self.run(*TABLES, f"CREATE USER {user}", f"GRANT {self.agent_privileges} ON *.* TO {user}",
                 f"GRANT SELECT, INSERT, UPDATE, DELETE ON bank.* TO {user}")

    def connect(self) -> Any:
        return pymysql.connect(host=HOST, port=self.port, user="privileged", database="bank",
                               autocommit=True, read_timeout=HANG_TIMEOUT)

    def demote(self) -> None:
        self.run("SET GLOBAL read_only = 1")

    def promote(self, old: Server) -> None:
        wait_until("the replica has caught up", lambda: self.has_replayed(old))
        self.run("STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only = 0")

    def replica_status(self) -> Dict[str, Any]:
        with closing(self.connect()) as connection:
            cursor = connection.cursor(pymysql.cursors.DictCursor)
            cursor.execute("SHOW REPLICA STATUS")
            return dict(cursor.fetchone())

    def check_replication(self) -> None:
        status = self.replica_status()
        error = status["Last_SQL_Error"] + status["Last_IO_Error"]
        assert not error, f"{error}\n{(self.directory / 'log').read_text()[-2000:]}"

    def prepared(self) -> Set[Any]:
        return set(self.run("XA RECOVER"))


class Mariadb(MysqlFamily):
    kind = "mariadb"
    agent_privileges = "PROCESS, CONNECTION ADMIN"

    def install(self) -> List[str]:
        options = ["--no-defaults", "--innodb-log-file-size=16M"]
        self.call("mariadb-install-db", *options, f"--datadir={self.data}", "--skip-test-db",
                  f"--tmpdir={self.directory}", "--skip-name-resolve")
        return ["/usr/sbin/mariadbd", *options, "--log-slave-updates", "--gtid-strict-mode"]

    def has_replayed(self, primary: Server) -> bool:
        self.check_replication()
        position = primary.value("SELECT @@gtid_binlog_pos")
        return bool(self.value(f"SELECT MASTER_GTID_WAIT('{position}', 1) = 0"))

    def follow(self, primary: Server) -> None:
        self.run("SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos",
                 f"CHANGE MASTER TO MASTER_HOST = '{HOST}', MASTER_PORT = {primary.port}, "
                 "MASTER_USER = 'privileged', MASTER_USE_GTID = slave_pos", "START REPLICA")


class Mysql(MysqlFamily):
    kind = "mysql"
    agent_privileges = "XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS"

    def install(self) -> List[str]:
        folder = os.environ["ASSENT_MYSQL"]
        self.call("cp", "-r", f"{folder}/data", "data")
        (self.data / "auto.cnf").unlink(missing_ok=True)  # Holds the server's UUID.
        return [f"{folder}/mysqld", "--mysqlx=OFF", "--innodb-redo-log-capacity=8M",
                "--gtid-mode=ON", "--enforce-gtid-consistency=ON"]

    def has_replayed(self, primary: Server) -> bool:
        self.check_replication()
        position = primary.value("SELECT @@gtid_executed")
        return bool(self.value(f"SELECT WAIT_FOR_EXECUTED_GTID_SET('{position}', 1) = 0"))

    def follow(self, primary: Server) -> None:
        executed = self.value("SELECT @@gtid_executed")
        errant = primary.value(f"SELECT GTID_SUBTRACT('{executed}', @@gtid_executed)")
        assert not errant, f"only the old primary has {errant}"
        self.run(f"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{HOST}', "
                 f"SOURCE_PORT = {primary.port}, SOURCE_USER = 'privileged', "
                 "SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1", "START REPLICA")
