"""A cluster whose resource `bank` has a replica, and the manual's settings and users.

The agent's user is `assent`. Applications connect as `shop`, or as `restricted`, who has no grant
on assent_names. The tables are `entries (id)` and `totals (worker, n)`."""
import os
import unittest
from typing import Any, Dict, List

from assent_testkit.databases.mysql_family import MysqlFamily
from assent_testkit.databases.server import Server
from assent_testkit.installation import Installation
from assent_testkit.programs import toml

MARIADB = ("mariadb", "mariadb11")
_FETCHED = {"mariadb11": "ASSENT_MARIADB11", "mysql": "ASSENT_MYSQL"}
_WRITE = "SELECT, INSERT, UPDATE, DELETE"


def _users(kind: str) -> List[str]:
    """As in docs/guides/databases.md."""
    if kind == "postgresql":
        return [*(f"CREATE ROLE {user} LOGIN" for user in ("assent", "shop", "restricted")),
                f"GRANT {_WRITE} ON ALL TABLES IN SCHEMA public TO assent, shop, restricted",
                "CREATE SCHEMA assent_history AUTHORIZATION assent",
                "GRANT shop, restricted TO assent"]
    common = ["CREATE USER assent, shop, restricted", f"GRANT {_WRITE} ON bank.* TO assent, shop",
              *(f"GRANT {_WRITE} ON {table} TO restricted" for table in ("entries", "totals")),
              *(f"GRANT CREATE ON assent_{table} TO assent"
                for table in ("history", "names", "witness"))]
    if kind in MARIADB:
        return [*common, "GRANT PROCESS, CONNECTION ADMIN ON *.* TO assent"]
    return [*common, "GRANT XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS ON *.* TO assent",
            *(f"GRANT SELECT ON performance_schema.{table} TO assent"
              for table in ("user_variables_by_thread", "data_lock_waits"))]


class Site(Installation):
    """`kind` is a key of templates.SERVERS. `replica_key` is the key of the resource that names
    the replica, if any. `resource` has further keys, and `options` are those of assentd."""

    def __init__(self, kind: str, *, synchronous: bool = True, binlog_grants: bool = False,
                 replica_key: str = "replicas", resource: Dict[str, Any] = {},
                 **options: Any) -> None:
        if kind in _FETCHED and not os.environ.get(_FETCHED[kind]):
            raise unittest.SkipTest(f"{kind} could not be fetched")
        options = {"resend_interval_ms": 200, "resend_interval_max_ms": 500, **options}
        super().__init__(kind, setup=tuple(_users(kind)), **options)
        self.database: Server = self.primary.database
        self.replica: Server = self.standby.database
        self.replica_address = f"{self.replica.machine.address}:{self.replica.port}"
        self.agent = self.primary.agent
        self._synchronous = synchronous
        self.binlog_grants = binlog_grants
        for agent in self.agents.values():
            agent.options.update(recovery_scan_interval_ms=200, inquiry_age_ms=500)
        self.agent.tables = "[[resource]]\n" + toml({
            "name": "bank", "kind": self.database.kind, "host": self.database.machine.address,
            "port": self.database.port, "database": "bank", "user": "assent",
            **({"identity": "bank"} if kind in MARIADB else {}),
            **({replica_key: [self.replica_address]} if replica_key else {}), **resource})

    def __enter__(self) -> "Site":
        super().__enter__()
        return self

    def _bootstrap(self) -> None:
        super()._bootstrap()
        if self.binlog_grants:
            self.set_binlog_grants(True)
        self.seed_replica()

    def wait_until_ready(self) -> None:
        super().wait_until_ready()
        if self.kind != "postgresql":
            self.expect("the agent has created assent_names",
                        lambda: self.database.run("SHOW TABLES LIKE 'assent_names'"))
        self.wait_until_healthy()

    def seed_replica(self) -> None:
        """Copies the primary's files, so no application may be writing."""
        self.database.set_synchronous(False)
        self.replica.clone(self.database)
        self.replica.boot_as_standby(self.database)
        self.database.set_synchronous(self._synchronous)

    def set_binlog_grants(self, granted: bool) -> None:
        """MariaDB only. Affects the agent's new sessions, such as those after a crash."""
        privileges = "BINLOG MONITOR, BINLOG ADMIN ON *.*"
        self.database.run(f"GRANT {privileges} TO assent" if granted
                          else f"REVOKE {privileges} FROM assent")
        self.binlog_grants = granted

    def connect(self, user: str = "shop") -> Any:
        return self.database.connect_as_application(user=user)

    def crash(self) -> None:
        self.database.kill()

    def restart(self, *options: str) -> None:
        self.database.boot(*options, synchronous=self._synchronous)
        if isinstance(self.replica, MysqlFamily):
            status = self.replica.replica_status
            self.expect("the replica has reconnected", lambda: "Yes" in map(
                status().get, ("Slave_IO_Running", "Replica_IO_Running")))

    def problems(self) -> List[str]:
        """The messages of the `resource_problem` findings."""
        return [one["message"] for one in self.health()["findings"]
                if one["code"] == "resource_problem"]

    def wait_for_problem(self, text: str) -> str:
        return str(self.expect(f"a finding says '{text}'", lambda: next(
            (message for message in self.problems() if text in message), None)))

    def wait_for_replica(self) -> None:
        """Fails if replication has stopped."""
        self.expect("the replica has caught up", lambda: self.replica.has_replayed(self.database))

    def describe(self) -> str:
        """The state of both servers, for the message of a failure."""
        lines = [f"binlog grants: {self.binlog_grants}", self.agent.log.read_text()[-3000:]]
        for name, server in (("primary", self.database), ("replica", self.replica)):
            log = (server.directory / "log").read_text(errors="replace").splitlines()
            lines.append(f"prepared on the {name}: {server.prepared()}")
            lines += [line for line in log if "Aborted connection" not in line][-10:]
        return "\n".join(lines)

    def replica_differences(self) -> List[Any]:
        """The rows of the application that only one server has."""
        return [row for sql in ("SELECT * FROM entries", "SELECT * FROM totals")
                for row in set(self.database.run(sql)) ^ set(self.replica.run(sql))]
