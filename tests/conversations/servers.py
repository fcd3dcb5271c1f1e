"""The databases, coordinators and agents that all applications of a run share."""
import functools
import os
from typing import Dict, List

from assent_testkit.cluster import PREPARED_BRANCHES, open_to_clients
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server
from assent_testkit.deployment import Deployment
from assent_testkit.ports import HOST
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_MS, QUICK_RECOVERY
from assent_testkit.waiting import wait_until

_POSTGRESQL_WORK = (f"{PREPARED_BRANCHES} UNION ALL "
                    "SELECT 1 FROM pg_locks WHERE relation = 'items'::regclass")


class Servers:
    """With `for_kills`, there are three coordinators, which give up on a dead process sooner."""

    def __init__(self, for_kills: bool) -> None:
        self.members = Deployment(
            3 if for_kills else 1, transaction_timeout_ms=10 * LONG_MS,
            profile={**QUICK_RECOVERY, "prepare_timeout_ms": 10_000} if for_kills else {})
        self.databases: Dict[str, Server] = {
            "pg": Postgresql(self.members, options=["--max_connections=300"]),
            "my": (Mysql if os.environ.get("ASSENT_MYSQL") else Mariadb)(
                self.members, options=["--max-connections=300"])}
        self.urls = {name: open_to_clients(server) for name, server in self.databases.items()}
        for server in self.databases.values():
            server.run("CREATE TABLE items (id varchar(80) PRIMARY KEY, balance int NOT NULL)")
        self._agent = self.members.add_agent("agent", {
            f"bank_{name}": {"kind": server.kind, "host": HOST, "port": server.port, "user": user,
                             "database": "bank", "identity": f"bank_{name}"}
            for (name, server), user in zip(self.databases.items(), ("postgres", "root"))})
        self.wait_until_ready()

    def environment(self, database: str) -> Dict[str, str]:
        return {"ASSENT_COORDINATORS": ",".join(self.members.coordinators),
                "ASSENT_AGENTS": self._agent.address, "CONVERSATION_RESOURCE": f"bank_{database}",
                "CONVERSATION_DATABASE": self.urls[database]}

    def wait_until_ready(self) -> None:
        self.members.leader()
        self.members.wait_for_resources(2)
        wait_until("the agent knows the leader",
                   lambda: self._agent.total("assent_agent_linked_to_leader"))

    def insert(self, ids: Dict[str, int]) -> None:
        values: List[str] = [f"('{name}', {balance})" for name, balance in ids.items()]
        for server in self.databases.values():
            server.run(f"INSERT INTO items VALUES {', '.join(values)}")

    def settled_rows(self, prefix: str) -> Dict[str, Dict[str, int]]:
        """By database. It waits for open and prepared transactions, so a leaked one fails here."""
        pg, my = self.databases["pg"], self.databases["my"]
        select = f"SELECT id, balance FROM items WHERE id LIKE '{prefix}%'"
        wait_until("no transaction is open in PostgreSQL", lambda: not pg.run(_POSTGRESQL_WORK))
        return {"pg": dict(pg.run(select)), "my": dict(my.run(
            f"SET innodb_lock_wait_timeout = {HANG_TIMEOUT:.0f}", f"{select} FOR UPDATE"))}


@functools.lru_cache(maxsize=None)
def shared(for_kills: bool = False) -> Servers:
    return Servers(for_kills)
