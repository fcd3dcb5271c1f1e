"""A consumer of messages, and a service for try, confirm and cancel. Both apply each request
through the inbox, and first check that all databases of its transaction show the commit."""
import json
import threading
import zlib
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable, Dict, List, Mapping, Optional, Sequence, Set, Tuple

from assent_testkit.outbox.databases import Database, StepRefused
from assent_testkit.outbox.webhook import Request, Response


def note(entry: str, resources: Sequence[str], **more: Any) -> str:
    """A payload that names its transaction's entry and databases."""
    return json.dumps({"entry": entry, "resources": list(resources), **more})


@dataclass
class Arrival:
    destination: str
    id: str
    key: Optional[str]
    headers: Mapping[str, str]
    data: Dict[str, Any]
    operation: str = "message"
    action: str = ""

    @property
    def entry(self) -> str:
        return str(self.data["entry"])


class Receiver:
    """`arrivals` includes duplicates. `early` has each entry and the database that lacked it."""

    def __init__(self, databases: Mapping[str, Database]) -> None:
        self.arrivals: List[Arrival] = []
        self.early: List[Tuple[str, str]] = []
        self._databases = databases
        self._checked: Set[str] = set()

    def of(self, entry: str) -> List[Arrival]:
        return [one for one in self.arrivals if one.entry == entry]

    def inbox_of(self, id: str) -> Database:
        """Spreads the ids over the databases."""
        return list(self._databases.values())[zlib.crc32(id.encode()) % len(self._databases)]

    def effects(self, id: str) -> Set[str]:
        """The operations that were applied. None may be repeated."""
        rows = self.inbox_of(id).server.run(f"SELECT operation FROM effects WHERE id = '{id}'")
        assert len(rows) == len(set(rows)), rows
        return {operation for operation, in rows}

    def _check_commit(self, arrival: Arrival) -> None:
        if arrival.entry not in self._checked:
            self.early += [(arrival.entry, resource) for resource in arrival.data["resources"]
                           if not self._databases[resource].shows(arrival.entry)]
            self._checked.add(arrival.entry)

    def _apply(self, arrivals: Sequence[Arrival]) -> None:
        def work(database: Database, own: List[Arrival], cursor: Any) -> None:
            for one in own:
                database.step(cursor, one.destination, one.id, one.operation)

        for database in self._databases.values():
            if own := [one for one in arrivals if self.inbox_of(one.id) is database]:
                database.transact(partial(work, database, own))


class Consumer(Receiver):
    """`status` gives the webhook's answer to a message, which has been applied by then."""

    def __init__(self, databases: Mapping[str, Database]) -> None:
        super().__init__(databases)
        self.status: Callable[[Arrival], int] = lambda _: 200

    def take(self, arrivals: Sequence[Arrival]) -> None:
        self.arrivals += arrivals
        for one in arrivals:
            self._check_commit(one)
        self._apply(arrivals)

    def serve(self, request: Request) -> Response:
        headers = request.headers
        arrival = Arrival(request.path.rpartition("/")[2], headers["webhook-id"],
                          headers.get("assent-key"), headers, json.loads(request.body))
        self.take([arrival])
        return self.status(arrival), ""


class Service(Receiver):
    """A try with "status" in its data is refused with that status, and one with "slow" waits for
    `proceed`. `refused` lists the requests that the inbox has refused."""

    def __init__(self, databases: Mapping[str, Database]) -> None:
        super().__init__(databases)
        self.proceed = threading.Event()
        self.refused: List[Arrival] = []

    def serve(self, request: Request) -> Response:
        call = json.loads(request.body)
        arrival = Arrival(request.path.rpartition("/")[2], call["id"], None, request.headers,
                          call["data"], call["operation"], call["action"])
        assert request.headers["webhook-id"] == f"{arrival.id}_{arrival.operation}", request
        self.arrivals.append(arrival)
        if arrival.operation == "confirm":
            self._check_commit(arrival)
        elif arrival.operation == "try" and "status" in arrival.data:
            return arrival.data["status"], "no funds"
        elif arrival.operation == "try" and "slow" in arrival.data:
            self.proceed.wait()
        try:
            self._apply([arrival])
        except StepRefused:
            self.refused.append(arrival)
            return 409, ""
        return 200, "reserved"
