"""A database service as a provider runs it: a primary, an asynchronous replica, and an address for
each. Only the provider is a superuser."""
import os
import time
from contextlib import ExitStack, closing
from typing import Sequence

from assent_testkit.databases.mysql_family import MysqlFamily
from assent_testkit.databases.templates import KINDS
from assent_testkit.ports import HOST
from assent_testkit.relay import Relay
from assent_testkit.waiting import wait_until

ADMIN, ADMIN_PASSWORD = "admin", "admin-secret"
DATABASE_PREFIX = "shop"

_INNODB_ADMIN = (f"CREATE USER {ADMIN} IDENTIFIED BY '{ADMIN_PASSWORD}'",
                 f"GRANT ALL ON `{DATABASE_PREFIX}%`.* TO {ADMIN} WITH GRANT OPTION",
                 f"GRANT SELECT ON performance_schema.* TO {ADMIN} WITH GRANT OPTION")
_CREATE_ADMIN = {
    "postgresql": (f"CREATE ROLE {ADMIN} LOGIN CREATEDB CREATEROLE PASSWORD '{ADMIN_PASSWORD}' "
                   "IN ROLE pg_signal_backend",),
    "mariadb": (*_INNODB_ADMIN, f"GRANT UPDATE ON mysql.* TO {ADMIN}",
                "GRANT CREATE USER, PROCESS, CONNECTION ADMIN, BINLOG MONITOR, BINLOG ADMIN "
                f"ON *.* TO {ADMIN} WITH GRANT OPTION"),
    "mysql": (*_INNODB_ADMIN,
              "GRANT CREATE USER, ROLE_ADMIN, XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS, "
              f"CONNECTION_ADMIN ON *.* TO {ADMIN} WITH GRANT OPTION")}
_PG_HBA = ("local all,replication privileged trust\n"
           f"host replication privileged {HOST}/32 trust\n"
           f"host all all {HOST}/32 scram-sha-256\n")
_OPTIONS = {"postgresql": ["--max_connections=200"],
            # The manual's switchover requires a lock timeout below the applications' patience.
            **dict.fromkeys(("mariadb", "mysql"),
                            ["--max-connections=300", "--innodb-lock-wait-timeout=5"])}


def can_rename_hosts() -> bool:
    return os.geteuid() == 0 and os.system("unshare --uts true 2>/dev/null") == 0


class DatabaseService:
    def __init__(self, cleanup: ExitStack, kind: str) -> None:
        self.kind = kind
        self.primary = KINDS[kind](cleanup, options=_OPTIONS[kind])
        self.primary.run(*_CREATE_ADMIN[kind])
        if kind == "postgresql":
            (self.primary.data / "pg_hba.conf").write_text(_PG_HBA)
            self.primary.run("SELECT pg_reload_conf()")
        self.replica = KINDS[kind](cleanup, self.primary)
        self.address = cleanup.enter_context(closing(Relay(self.primary.port)))
        self.replica_address = cleanup.enter_context(closing(Relay(self.replica.port)))

    def switch_over(self, move_address_early: bool, patience: float) -> None:
        """The steps of "Planned switchover" in docs/guides/databases.md."""
        old, new = self.primary, self.replica
        old.demote()
        if isinstance(old, MysqlFamily):
            time.sleep(1)
        if move_address_early:
            self.address.lead_to(new.port)
        new.promote(old)
        inherited = new.prepared()
        self.primary, self.replica = new, old
        self.address.lead_to(new.port)
        if isinstance(old, MysqlFamily):
            wait_until("the inherited branches have ended", lambda: not inherited & new.prepared(),
                       patience)
        old.follow(new)
        self.replica_address.lead_to(old.port)

    def restart_as(self, host_name: str) -> None:
        """As in a new container with the same volume."""
        self.primary.shut_down()
        self.primary.machine.wrapper[:] = _with_host_name(host_name)
        self.primary.boot()
        wait_until("the replica has reconnected", self._is_replicating)

    def _is_replicating(self) -> bool:
        if isinstance(self.replica, MysqlFamily):
            return not self.replica.replica_status()["Last_IO_Error"] and bool(self.primary.run(
                "SELECT 1 FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'"))
        return bool(self.primary.run("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"))


def _with_host_name(name: str) -> Sequence[str]:
    return ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', name]
