"""Databases in which a migration tool meets all of Assent's objects."""
import re
from contextlib import ExitStack
from pathlib import Path
from typing import List

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import open_to_clients
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.deployment import Deployment
from assent_testkit.ports import HOST

GUIDE = Path(__file__).parents[4] / "docs/guides/migrations.md"


def blocks(language: str) -> List[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", GUIDE.read_text("utf-8"), re.M | re.S)


class Databases(ExitStack):
    """Each server has an empty database `bank`."""

    def __init__(self) -> None:
        super().__init__()
        self.servers = {"pg": Postgresql(self), "my": Mariadb(self)}
        self.users = {"pg": "postgres", "my": "root"}
        for server in self.servers.values():
            open_to_clients(server)
            server.run("DROP TABLE accounts")

    def install_assent(self) -> None:
        """With every feature that adds an object."""
        members = self.enter_context(Deployment())
        agent = members.add_agent("agent", {
            name: {"kind": "postgresql" if name == "pg" else "mysql", "host": HOST,
                   "port": server.port, "database": "bank", "user": self.users[name],
                   **({"witness": True} if name == "my" else {})}
            for name, server in self.servers.items()})
        members.wait_for_resources(2)
        for name in self.servers:
            members.assentctl("resource", "init", name)
            members.assentctl("resource", "init", name, "--outbox", "--inbox")
        self._client = self.enter_context(assent.Client(members.coordinators, agents=agent.address,
                                                        patience=PATIENCE))

    def commit(self, sql: str) -> None:
        """Runs it on both databases, in one transaction."""
        self._client.run(lambda tx: [tx.execute(name, sql) for name in self.servers])

    def tables_of_assent(self) -> List[str]:
        """On MariaDB."""
        return sorted(name for name, in self.servers["my"].run("SHOW TABLES")
                      if name.startswith("assent_") and name != "assent_forms")
