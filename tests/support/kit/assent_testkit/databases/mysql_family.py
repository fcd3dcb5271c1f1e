"""Code shared by MariaDB and MySQL."""
import os
import socket
from abc import abstractmethod
from contextlib import closing
from pathlib import Path
from typing import Any, Callable, Dict, List, Sequence, Set

import pymysql
from assent_testkit.databases.server import TABLES, Server, copy_directory
from assent_testkit.processes import frozen
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

_SETTINGS = ("--innodb-flush-log-at-trx-commit=1", "--log-bin=binlog", "--sync-binlog=1",
             "--binlog-format=ROW", "--relay-log=relay", "--skip-name-resolve",
             "--innodb-buffer-pool-size=32M")


class MysqlFamily(Server):
    mark_table = "assent_history"
    agent_options = {"witness": True}
    agent_privileges: str
    source: str  # The server's term for a primary.
    copyable_options: Sequence[str] = ("--innodb-use-native-aio=0",)

    @abstractmethod
    def _install(self) -> None:
        """Creates the data directory."""

    @abstractmethod
    def _program(self) -> List[str]: ...

    @abstractmethod
    def _replicate(self, primary: Server) -> None: ...

    @abstractmethod
    def _has_applied(self, status: Dict[str, Any]) -> bool: ...

    def _boot_empty(self, *options: str) -> None:
        self._install()
        script = self.directory / "init.sql"
        script.write_text("SET sql_log_bin = 0;\nCREATE USER privileged;\nCREATE DATABASE bank;\n"
                          "GRANT ALL ON *.* TO privileged WITH GRANT OPTION;\n")
        self.boot(f"--init-file={script}", *options)
        script.write_text("")  # It runs again at each restart.

    def _create(self) -> None:
        self._boot_empty()
        self.run(*TABLES, "CREATE USER ordinary",
                 f"GRANT {self.agent_privileges} ON *.* TO ordinary",
                 "GRANT SELECT, INSERT, UPDATE, DELETE ON bank.* TO ordinary")

    def _create_replica(self, primary: Server) -> None:
        """Replays the whole binary log, because a copy of the files would need crash recovery."""
        self._boot_empty("--read-only")
        self._attach(primary)

    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        semi_sync = f"--rpl-semi-sync-{self.source}"
        self._launch(*self._program(), *_SETTINGS, f"--datadir={self.data}",
                     f"--tmpdir={self.directory}", f"--socket={self.directory}/socket",
                     f"--bind-address={self.machine.address}", f"--port={self.port}",
                     f"--server-id={self.server_id}", f"--skip-networking={hidden:d}",
                     f"{semi_sync}-enabled={synchronous:d}", f"{semi_sync}-timeout=3600000",
                     f"{semi_sync}-wait-point=AFTER_SYNC",
                     *(self.copyable_options if self._copyable else ()), *self.options, *options)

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

    def prepared(self) -> Set[Any]:
        return set(self.run("XA RECOVER"))

    def roll_back_prepared(self) -> None:
        for format_id, length, _, data in self.prepared():
            xid = data if isinstance(data, bytes) else data.encode()
            self.run(f"XA ROLLBACK X'{xid[:length].hex()}', X'{xid[length:].hex()}', {format_id}")

    def boot_as_standby(self, primary: Server) -> None:
        self.boot("--read-only")
        self._attach(primary)

    def _attach(self, primary: Server) -> None:
        self._replicate(primary)
        wait_until("the replica is connected", lambda: any(
            row[0] == self.server_id for row in primary.run(
                "SHOW REPLICAS" if self.kind == "mysql" else "SHOW REPLICA HOSTS")))

    def set_synchronous(self, on: bool) -> None:
        self.run(f"SET GLOBAL rpl_semi_sync_{self.source}_enabled = {on:d}")

    def replica_status(self) -> Dict[str, Any]:
        with closing(self.connect()) as connection:
            cursor = connection.cursor(pymysql.cursors.DictCursor)
            cursor.execute("SHOW REPLICA STATUS")
            return dict(cursor.fetchone())

    def check_replication(self) -> None:
        status = self.replica_status()
        error = status["Last_SQL_Error"] + status["Last_IO_Error"]
        assert not error, f"{error}\n{(self.directory / 'log').read_text()[-2000:]}"

    def take_over(self) -> None:
        def applied() -> bool:
            status = self.replica_status()
            assert not status["Last_SQL_Error"], status["Last_SQL_Error"]
            return self._has_applied(status)

        self.run("STOP REPLICA IO_THREAD")
        self._replay_until("the relay log is applied", applied)
        self._become_primary()

    def demote(self) -> None:
        self.run("SET GLOBAL read_only = 1")

    def promote(self, old: Server) -> None:
        self._replay_until("the replica has caught up", lambda: self.has_replayed(old))
        self._become_primary()

    def _replay_until(self, what: str, done: Callable[[], bool]) -> None:
        """Fails only if replication stalls, because the size of the backlog depends on the load."""
        def replayed() -> Any:
            return self.replica_status()[f"Exec_{self.source.title()}_Log_Pos"]

        while not done():
            before = replayed()
            wait_until(what, lambda: replayed() != before or done())

    def _become_primary(self) -> None:
        self.run("STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only = 0")
        self._command = [word for word in self._command if word != "--read-only"]

    def follow(self, primary: Server) -> None:
        self._replicate(primary)

    def back_up(self, target: Path) -> None:
        """Like a snapshot of the disk."""
        with frozen(self.pid):
            copy_directory(self.data, target)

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
