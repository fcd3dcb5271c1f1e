"""Database servers that can be copied, crashed and replicated synchronously. The administrator
connects through a Unix socket, which network faults do not affect."""
import atexit
import functools
import itertools
import os
import selectors
import shutil
import signal
import socket
import subprocess
from abc import abstractmethod
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Dict, List, Optional, Set, Type

import psycopg2
import pymysql
from assent_testkit.cluster import HANG_TIMEOUT, wait_until
from assent_testkit.databases.server import TABLES, Mariadb, Mysql, MysqlFamily, Postgresql, Server
from assent_testkit.network import Machine

_SERVER_IDS = itertools.count(1)


def _copy(source: Path, target: Path) -> None:
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "-a", source, target], check=True)


class Database(Server):
    """Has no data until `initialize`, `restore` or `clone`. `stop` is a crash."""

    mark_table: str
    agent_options: Dict[str, Any] = {}

    def __init__(self, cleanup: ExitStack, machine: Machine) -> None:
        self.machine = machine
        self.server_id = next(_SERVER_IDS)
        super().__init__(cleanup)

    def create(self, primary: Optional[Server]) -> None:
        self.call("mkdir", "-m", "700", "data")

    @abstractmethod
    def initialize(self) -> None:
        """Creates a database with a new identity, and leaves the server stopped."""

    @abstractmethod
    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        """A hidden server accepts only the administrator."""

    @abstractmethod
    def boot_as_standby(self, primary: "Database") -> None: ...

    @abstractmethod
    def take_over(self) -> None:
        """Applies what this standby has received, and makes it writable."""

    @abstractmethod
    def set_synchronous(self, on: bool) -> None: ...

    @abstractmethod
    def back_up(self, target: Path) -> None: ...

    @abstractmethod
    def position(self) -> List[int]:
        """The counters that grow with the log."""

    @abstractmethod
    def connect_as_application(self, timeout: int = int(HANG_TIMEOUT),
                               user: str = "ordinary") -> Any: ...

    @abstractmethod
    def dump(self) -> bytes: ...

    @abstractmethod
    def reload(self, dump: bytes) -> None: ...

    @abstractmethod
    def roll_back_prepared(self) -> None: ...

    def shut_down(self) -> None:
        assert self._process is not None
        self._process.send_signal(signal.SIGINT if self.kind == "postgresql" else signal.SIGTERM)
        self._process.wait(HANG_TIMEOUT)

    def kill(self) -> None:
        """Sends SIGKILL to every process of the server, and waits until all have exited."""
        assert self._process is not None
        pid = self._process.pid
        self._process.send_signal(signal.SIGSTOP)  # It must neither start nor reap a child now.
        os.waitpid(pid, os.WUNTRACED)
        listed = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        children = [os.pidfd_open(int(child)) for child in listed]
        for child in children:
            signal.pidfd_send_signal(child, signal.SIGKILL)
        for child in children:
            with selectors.DefaultSelector() as selector:
                selector.register(child, selectors.EVENT_READ)
                assert selector.select(HANG_TIMEOUT)
            os.close(child)
        self._process.kill()
        self._process.wait(HANG_TIMEOUT)

    def restore(self, backup: Path) -> None:
        self.stop()
        _copy(backup, self.data)

    def clone(self, source: "Database") -> None:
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


class PostgresqlDatabase(Database, Postgresql):
    stop_signal = signal.SIGQUIT
    mark_table = "assent_history.marks"

    def _initdb(self) -> None:
        self.call(f"{self._bin}/initdb", "-D", "data", "-U", "privileged", "-A", "trust",
                  "-E", "UTF8", "--no-locale", "--no-sync", "--wal-segsize=1")
        with (self.data / "pg_hba.conf").open("a") as rules:
            rules.write("host all,replication all samenet trust\n")

    def initialize(self, compact: bool = True) -> None:
        """A compact server lacks the standard databases, which only pg_upgrade needs."""
        self._initdb()
        create = "ALTER DATABASE postgres RENAME TO bank" if compact else "CREATE DATABASE bank"
        self.call("sh", "-c", f"echo {create} | {self._bin}/postgres "
                  "--single -F -c log_checkpoints=off -D data template1")
        self.boot("-F", hidden=True)
        self.run(*TABLES, "CREATE ROLE ordinary LOGIN", "GRANT ALL ON entries TO ordinary",
                 "GRANT CREATE ON DATABASE bank TO ordinary")
        if compact:
            self.run("UPDATE pg_database SET datistemplate = false", "DROP DATABASE template0",
                     "DROP DATABASE template1")
        self.shut_down()

    def upgrade(self) -> None:
        """Runs pg_upgrade, with the same version on both sides."""
        self.shut_down()
        self.call("mv", "data", "old")
        self._initdb()
        self.call(f"{self._bin}/pg_upgrade", "-b", str(self._bin), "-d", "old", "-D", "data",
                  "-U", "privileged", "--no-sync")
        self.boot()

    def recover_to_before(self, backup: Path, xid: str) -> None:
        self.stop()
        self.call("mv", "data/pg_wal", "archive")
        self.restore(backup)
        self.call("touch", "data/recovery.signal")
        self.boot("--restore_command=cp ../archive/%f %p", f"--recovery_target_xid={xid}",
                  "--recovery_target_inclusive=off", "--recovery_target_action=promote")
        wait_until("recovery has ended", lambda: not self.value("SELECT pg_is_in_recovery()"))

    def roll_back_prepared(self) -> None:
        self.run(*(f"ROLLBACK PREPARED '{gid}'" for gid, in self.prepared()))

    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        self._configure(synchronous)
        self.start(f"{self._bin}/postgres", "-D", "data", "-k", str(self.directory),
                   "-h", "" if hidden else self.machine.address, "-p", str(self.port), "-B", "16MB",
                   "--max_prepared_transactions=200", "--wal_keep_size=8MB", "--min_wal_size=2MB",
                   "--wal_retrieve_retry_interval=100ms", *options, wrapper=self.machine.wrapper)

    def _configure(self, synchronous: bool) -> None:
        (self.data / "postgresql.auto.conf").write_text(
            "synchronous_standby_names = 'walreceiver'\n" if synchronous else "")

    def boot_as_standby(self, primary: Database) -> None:
        self.call("touch", "data/standby.signal")
        self.boot(f"--primary_conninfo=host={primary.machine.address} port={primary.port} "
                  "user=privileged")
        wait_until("the standby streams", lambda: self.run(
            "SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'"))

    def take_over(self) -> None:
        assert self.value("SELECT pg_promote()")

    def set_synchronous(self, on: bool) -> None:
        self._configure(on)
        self.run("SELECT pg_reload_conf()")
        wait_until("the setting applies", lambda: on == bool(self.run(
            "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'")))

    def _tool(self, name: str, user: str = "privileged") -> List[str]:
        return [f"{self._bin}/{name}", "-h", str(self.directory), "-p", str(self.port), "-U", user]

    def back_up(self, target: Path) -> None:
        shutil.rmtree(target, ignore_errors=True)
        self.call(*self._tool("pg_basebackup"), "-D", str(target), "--checkpoint=fast", "--no-sync",
                  "--no-manifest", "--wal-method=fetch")

    def position(self) -> List[int]:
        return list(self.run("SELECT (pg_current_wal_lsn() - '0/0')::bigint, "
                             "txid_snapshot_xmax(txid_current_snapshot())")[0])

    def _fill_log(self) -> None:
        super()._fill_log()
        self.run("SELECT pg_switch_wal()")

    def connect(self) -> Any:
        connection = psycopg2.connect(host=str(self.directory), port=self.port, user="privileged",
                                      dbname="bank")
        connection.autocommit = True
        return connection

    def connect_as_application(self, timeout: int = int(HANG_TIMEOUT),
                               user: str = "ordinary") -> Any:
        return psycopg2.connect(host=self.machine.address, port=self.port, user=user,
                                dbname="bank", connect_timeout=timeout, keepalives_idle=1,
                                keepalives_interval=1, tcp_user_timeout=1000 * timeout)

    def dump(self, user: str = "privileged") -> bytes:
        return subprocess.check_output([*self._tool("pg_dump", user), "--clean", "--if-exists",
                                        "bank"])

    def reload(self, dump: bytes) -> None:
        subprocess.check_output([*self._tool("psql"), "-X", "-v", "ON_ERROR_STOP=1", "bank"],
                                input=dump)


class MysqlFamilyDatabase(Database, MysqlFamily):
    mark_table = "assent_history"
    agent_options = {"witness": True}
    source: str  # The server's word for a primary.
    options: List[str]
    _commands: Dict[type, List[str]] = {}

    @abstractmethod
    def _replicate(self, primary: Database) -> None: ...

    @abstractmethod
    def _has_applied(self, status: Dict[str, Any]) -> bool: ...

    def initialize(self) -> None:
        self.data.rmdir()
        self._commands[type(self)] = self.install()
        script = self.directory / "init.sql"
        script.write_text("CREATE USER privileged;\nCREATE DATABASE bank;\n"
                          "GRANT ALL ON *.* TO privileged WITH GRANT OPTION;\n")
        self.boot(f"--init-file={script}", hidden=True)
        self.run(*TABLES, "CREATE USER ordinary",
                 f"GRANT {self.agent_privileges} ON *.* TO ordinary",
                 "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE ON bank.* TO ordinary")
        self.shut_down()

    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        semi_sync = f"--rpl-semi-sync-{self.source}"
        self.start(*self._commands[type(self)], *self.options, f"--datadir={self.data}",
                   f"--tmpdir={self.directory}", f"--socket={self.directory}/socket",
                   f"--bind-address={self.machine.address}", f"--port={self.port}",
                   f"--server-id={self.server_id}", f"--skip-networking={hidden:d}",
                   "--skip-name-resolve", "--log-bin=binlog", "--relay-log=relay",
                   "--sync-binlog=1", "--binlog-format=ROW", "--innodb-buffer-pool-size=32M",
                   "--innodb-use-native-aio=0", f"{semi_sync}-enabled={synchronous:d}",
                   f"{semi_sync}-timeout=3600000", f"{semi_sync}-wait-point=AFTER_SYNC", *options,
                   wrapper=self.machine.wrapper)

    def boot_as_standby(self, primary: Database) -> None:
        self.boot("--read-only")
        self._replicate(primary)
        wait_until("the replica is connected", lambda: any(
            row[0] == self.server_id for row in primary.run(
                "SHOW REPLICAS" if self.kind == "mysql" else "SHOW REPLICA HOSTS")))

    def take_over(self) -> None:
        def applied() -> bool:
            status = self.replica_status()
            assert not status["Last_SQL_Error"], status["Last_SQL_Error"]
            return self._has_applied(status)

        self.run("STOP REPLICA IO_THREAD")
        wait_until("the relay log is applied", applied)
        self.run("STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only = 0")

    def set_synchronous(self, on: bool) -> None:
        self.run(f"SET GLOBAL rpl_semi_sync_{self.source}_enabled = {on:d}")

    def back_up(self, target: Path) -> None:
        """Like a snapshot of the disk."""
        assert self._process is not None
        self._process.send_signal(signal.SIGSTOP)
        os.waitpid(self._process.pid, os.WUNTRACED)
        try:
            _copy(self.data, target)
        finally:
            self._process.send_signal(signal.SIGCONT)

    def connect(self) -> Any:
        path = f"{self.directory}/socket"
        with socket.socket(socket.AF_UNIX) as probe:  # PyMySQL leaks a socket that can't connect.
            if error := probe.connect_ex(path):
                raise pymysql.OperationalError(os.strerror(error))
        # MySQL's STOP REPLICA waits 60 s for the rest of a partly received transaction.
        return pymysql.connect(unix_socket=path, user="privileged", ssl_disabled=True,
                               database="bank", autocommit=True, read_timeout=3 * HANG_TIMEOUT)

    def connect_as_application(self, timeout: int = int(HANG_TIMEOUT),
                               user: str = "ordinary") -> Any:
        return pymysql.connect(host=self.machine.address, port=self.port, user=user,
                               database="bank", connect_timeout=timeout, read_timeout=timeout,
                               ssl_disabled=True)

    def dump(self) -> bytes:
        """Like mariadb-dump, which the core packages lack."""
        script = []
        for table, in self.run("SHOW TABLES"):
            script += [f"DROP TABLE IF EXISTS {table}",
                       self.run(f"SHOW CREATE TABLE {table}")[0][1]]
            for row in self.run(f"SELECT * FROM {table}"):
                values = (one if isinstance(one, bytes) else str(one).encode() for one in row)
                literals = ", ".join(f"UNHEX('{value.hex()}')" for value in values)
                script.append(f"INSERT INTO {table} VALUES ({literals})")
        return ";\n".join(script).encode()

    def reload(self, dump: bytes) -> None:
        self.run(*dump.decode().split(";\n"))

    def roll_back_prepared(self) -> None:
        for format_id, length, _, data in self.prepared():
            xid = data if isinstance(data, bytes) else data.encode()
            self.run(f"XA ROLLBACK X'{xid[:length].hex()}', X'{xid[length:].hex()}', {format_id}")


class MariadbDatabase(MysqlFamilyDatabase, Mariadb):
    source = "master"
    options = ["--rpl-semi-sync-slave-kill-conn-timeout=1"]

    def _replicate(self, primary: Database) -> None:
        self.run("SET GLOBAL rpl_semi_sync_slave_enabled = 1",
                 "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos",
                 f"CHANGE MASTER TO MASTER_HOST = '{primary.machine.address}', "
                 f"MASTER_PORT = {primary.port}, MASTER_USER = 'privileged', "
                 "MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1", "START REPLICA")

    def _has_applied(self, status: Dict[str, Any]) -> bool:
        return bool(self.value(f"SELECT MASTER_GTID_WAIT('{status['Gtid_IO_Pos']}', 1) = 0"))

    def position(self) -> List[int]:
        return [int(self.value("SELECT @@gtid_binlog_pos").rpartition("-")[2])]


class Mariadb11Database(MariadbDatabase):
    def install(self) -> List[str]:
        folder = os.environ["ASSENT_MARIADB11"]
        self.call("cp", "-r", f"{folder}/data", "data")
        return [f"{folder}/mariadbd", "--innodb-log-file-size=16M", "--log-slave-updates",
                "--gtid-strict-mode", "--skip-ssl"]  # TLS would generate a key at every start.

    def _replicate(self, primary: Database) -> None:
        self.run("CHANGE MASTER TO MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0")
        super()._replicate(primary)


class MysqlDatabase(MysqlFamilyDatabase, Mysql):
    source = "source"
    options = ["--plugin-load=semisync_source.so;semisync_replica.so", "--innodb-doublewrite=OFF",
               "--innodb-flush-method=fsync"]

    def _replicate(self, primary: Database) -> None:
        self.run("SET GLOBAL rpl_semi_sync_replica_enabled = 1",
                 f"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{primary.machine.address}', "
                 f"SOURCE_PORT = {primary.port}, SOURCE_USER = 'privileged', "
                 "SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1, "
                 "SOURCE_RETRY_COUNT = 3600", "START REPLICA")

    def _has_applied(self, status: Dict[str, Any]) -> bool:
        return bool(self.value(
            f"SELECT GTID_SUBSET('{status['Retrieved_Gtid_Set']}', @@gtid_executed)"))

    def position(self) -> List[int]:
        sets = self.value("SELECT @@gtid_executed").split(",")
        return [sum(int(one.rpartition(":")[2].rpartition("-")[2]) for one in sets)]


KINDS: Dict[str, Type[Database]] = {
    "postgresql": PostgresqlDatabase, "mariadb": MariadbDatabase, "mysql": MysqlDatabase}
SERVERS: Dict[str, Type[Database]] = {**KINDS, "mariadb11": Mariadb11Database}


@functools.lru_cache(maxsize=None)
def template(kind: str, name: str) -> Path:
    """An empty database to restore. Each name has its own identity."""
    cleanup = ExitStack()
    try:
        database = SERVERS[kind](cleanup, Machine())
        database.initialize()
        return database.data
    finally:
        atexit.register(cleanup.close)
