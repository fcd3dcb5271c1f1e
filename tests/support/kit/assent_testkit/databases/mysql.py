"""MySQL from the directory ASSENT_MYSQL, which tests/support/fetch-server prints."""
import os
from typing import Any, Dict, List

from assent_testkit.databases.mysql_family import MysqlFamily
from assent_testkit.databases.server import Server


class Mysql(MysqlFamily):
    kind = "mysql"
    agent_privileges = "XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS"
    source = "source"
    copyable_options = (*MysqlFamily.copyable_options, "--innodb-doublewrite=OFF",
                        "--innodb-flush-method=fsync")

    def _install(self) -> None:
        self.call("cp", "-r", f"{os.environ['ASSENT_MYSQL']}/data", "data")
        (self.data / "auto.cnf").unlink(missing_ok=True)  # Holds the server's UUID.

    def _program(self) -> List[str]:
        return [f"{os.environ['ASSENT_MYSQL']}/mysqld", "--mysqlx=OFF", "--gtid-mode=ON",
                "--enforce-gtid-consistency=ON", "--innodb-redo-log-capacity=8M",
                "--plugin-load=semisync_source.so;semisync_replica.so"]

    def _replicate(self, primary: Server) -> None:
        self.run("SET GLOBAL rpl_semi_sync_replica_enabled = 1",
                 f"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '{primary.machine.address}', "
                 f"SOURCE_PORT = {primary.port}, SOURCE_USER = 'privileged', "
                 "SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1, "
                 "SOURCE_RETRY_COUNT = 3600", "START REPLICA")

    def _has_applied(self, status: Dict[str, Any]) -> bool:
        return bool(self.value(
            f"SELECT GTID_SUBSET('{status['Retrieved_Gtid_Set']}', @@gtid_executed)"))

    def has_replayed(self, primary: Server) -> bool:
        self.check_replication()
        position = primary.value("SELECT @@gtid_executed")
        return bool(self.value(f"SELECT WAIT_FOR_EXECUTED_GTID_SET('{position}', 1) = 0"))

    def follow(self, primary: Server) -> None:
        executed = self.value("SELECT @@gtid_executed")
        errant = primary.value(f"SELECT GTID_SUBTRACT('{executed}', @@gtid_executed)")
        assert not errant, f"only the old primary has {errant}"
        super().follow(primary)

    def position(self) -> List[int]:
        sets = self.value("SELECT @@gtid_executed").split(",")
        return [sum(int(one.rpartition(":")[2].rpartition("-")[2]) for one in sets)]
