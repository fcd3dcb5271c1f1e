"""The installed MariaDB, and MariaDB 11 from the directory ASSENT_MARIADB11."""
import os
from typing import Any, Dict, List

from assent_testkit.databases.mysql_family import MysqlFamily
from assent_testkit.databases.server import Server

_LOG_SIZE = "--innodb-log-file-size=16M"
_SETTINGS = (_LOG_SIZE, "--log-slave-updates", "--gtid-strict-mode",
             "--rpl-semi-sync-slave-kill-conn-timeout=1")


class Mariadb(MysqlFamily):
    kind = "mariadb"
    agent_privileges = "PROCESS, CONNECTION ADMIN"
    source = "master"

    def _install(self) -> None:
        self.call("mariadb-install-db", "--no-defaults", _LOG_SIZE, f"--datadir={self.data}",
                  "--skip-test-db", f"--tmpdir={self.directory}", "--skip-name-resolve")

    def _program(self) -> List[str]:
        return ["/usr/sbin/mariadbd", "--no-defaults", *_SETTINGS]

    def _replicate(self, primary: Server) -> None:
        self.run("SET GLOBAL rpl_semi_sync_slave_enabled = 1",
                 "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos",
                 f"CHANGE MASTER TO MASTER_HOST = '{primary.machine.address}', "
                 f"MASTER_PORT = {primary.port}, MASTER_USER = 'privileged', "
                 "MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1", "START REPLICA")

    def _has_applied(self, status: Dict[str, Any]) -> bool:
        return bool(self.value(f"SELECT MASTER_GTID_WAIT('{status['Gtid_IO_Pos']}', 1) = 0"))

    def has_replayed(self, primary: Server) -> bool:
        self.check_replication()
        position = primary.value("SELECT @@gtid_binlog_pos")
        return bool(self.value(f"SELECT MASTER_GTID_WAIT('{position}', 1) = 0"))

    def position(self) -> List[int]:
        return [int(self.value("SELECT @@gtid_binlog_pos").rpartition("-")[2])]


class Mariadb11(Mariadb):
    def _install(self) -> None:
        self.call("cp", "-r", f"{os.environ['ASSENT_MARIADB11']}/data", "data")

    def _program(self) -> List[str]:
        # TLS would generate a key at every start.
        return [f"{os.environ['ASSENT_MARIADB11']}/mariadbd", *_SETTINGS, "--skip-ssl"]

    def _replicate(self, primary: Server) -> None:
        self.run("CHANGE MASTER TO MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0")
        super()._replicate(primary)
