"""The cluster that writes and reads the dumps of Assent's tables."""
from typing import List, Mapping

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import Database
from assent_testkit.outbox.webhook import Request, Response

MYSQL = "bank_mysql"


class TablesCluster(OutboxCluster):
    """Records the requests to its destinations and services. Messages get `message_status`."""

    def __init__(self, databases: Mapping[str, Database]) -> None:
        super().__init__(databases, cluster="bank")
        self.message_status = 200
        self._requests: List[Request] = []
        self.add_defaults()

    @staticmethod
    def resource_table(database: Database) -> str:
        """Without `identity`, MariaDB's agent uses the table assent_identity."""
        table = OutboxCluster.resource_table(database)
        return table.replace(f'identity = "{database.resource}"\n', "")

    def _serve(self, request: Request) -> Response:
        self._requests.append(request)
        return 200 if request.path.startswith("/service/") else self.message_status, ""

    def received(self, path: str) -> List[Request]:
        """The first delivery of each request, in order."""
        first: dict[str, Request] = {}
        for request in self._requests:
            if request.path == path:
                first.setdefault(request.headers["webhook-id"], request)
        return list(first.values())

    def step(self, resource: str, id: str, operation: str) -> bool:
        """Whether the inbox lets the operation run."""
        database = self.databases[resource]
        return database.transact(lambda cursor: database.step(cursor, "billing", id, operation))
