"""The modes with Assent's Django backends, on psycopg 3 and mysqlclient. The alias of each database
is its resource."""
from typing import Any, Dict, List, Mapping

import assent
import assent.django
import django
from bench_work import Ledger, Mode, Work, Worker
from django.conf import settings
from django.db import connections

# A thread may begin a join before the previous one has returned its connection.
_SESSIONS_PER_THREAD = 2
_HELD_SESSIONS_MAX = 4096


def _database(ledger: Ledger) -> Dict[str, Any]:
    url = ledger.url
    return {"ENGINE": f"assent.django.backends.{'mysql' if ledger.mariadb else 'postgresql'}",
            "HOST": url.hostname, "PORT": url.port, "USER": url.username, "NAME": url.path[1:],
            "CONN_MAX_AGE": None, "ASSENT_RESOURCE": ledger.resource}


def _write(aliases: List[str], work: Work) -> None:
    for alias in aliases:
        with connections[alias].cursor() as cursor:
            for sql, parameters in work[alias]:
                cursor.execute(sql, parameters)


class Service:
    """The called service. It has its own client, and databases that the caller does not use."""

    def __init__(self, client: assent.Client, aliases: List[str]) -> None:
        self.client = client
        self.aliases = aliases

    def serve(self, headers: Mapping[str, str], work: Work) -> None:
        # This is assent.django.join, which would use the caller's client in this process.
        databases = {alias: connections[alias] for alias in self.aliases}
        with assent.detached(), self.client.join(headers, connections=databases):
            _write(self.aliases, work)

    def open_connections(self) -> None:
        """Overlapping joins that write nothing make this thread open its further connections."""
        reads: Work = {alias: [("SELECT 1", ())] for alias in self.aliases}
        callers = []
        for _ in range(_SESSIONS_PER_THREAD):
            with assent.detached():
                callers.append(assent.django.client().transaction().begin())
                self.serve(callers[-1].headers(), reads)
        for caller in callers:
            caller.commit()


class Caller(Worker):
    def __init__(self, aliases: List[str], service: Service) -> None:
        super().__init__()
        self._aliases = aliases
        self._service = service
        self.opened.callback(connections.close_all)
        for alias in aliases:
            connections[alias].ensure_connection()
        if service.aliases:
            service.open_connections()

    def transfer(self, work: Work) -> None:
        with assent.django.atomic(using=self._aliases) as tx:
            _write(self._aliases, work)
            if self._service.aliases:
                self._service.serve(assent.headers(), work)
        if tx.result is None or not tx.result.applied:
            raise RuntimeError(f"the transfer was not applied: {tx.result}")


class DjangoMode(Mode):
    def __init__(self, called: str, coordinators: str, ledgers: List[Ledger]) -> None:
        """`called`: "mariadb" or "postgresql" for the called service's databases; "" for none."""
        agents = {one.resource: one.agent for one in ledgers}
        databases = {one.resource: _database(one) for one in ledgers}
        databases.setdefault("default", {})
        settings.configure(DATABASES=databases,
                           ASSENT={"COORDINATORS": coordinators, "AGENTS": agents})
        django.setup()
        self._service = Service(
            assent.Client(coordinators, agents=agents, max_held_sessions=_HELD_SESSIONS_MAX),
            [one.resource for one in ledgers if called and one.mariadb == (called == "mariadb")])
        self._aliases = [alias for alias in agents if alias not in self._service.aliases]

    def open_worker(self) -> Worker:
        return Caller(self._aliases, self._service)

    def settle(self) -> None:
        self._service.client.close()  # It waits for held sessions, and reconnects at its next use.
