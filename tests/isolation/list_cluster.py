"""A cluster on the three databases, and the history of its transactions."""
import itertools
from typing import Any, Callable, List, Mapping, Optional

import assent
from assent_testkit.ports import HOST
from assent_testkit.programs import toml
from assent_testkit.testbed import Daemon, Testbed
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from history import Anomaly, Append, Attempt, Key, Read, find_anomalies
from list_stores import DRIVER_ERRORS, PG, THIRD, append_sql, parse_list, read_sql, stores

_ticks = itertools.count(1)  # Also the source of unique elements.


class Recorded:
    """A transaction or snapshot that records its operations."""

    def __init__(self, tx: Any, connections: Mapping[str, Any] = {}, *, snapshot: bool = False,
                 note: str = "") -> None:
        self.tx = tx
        self.attempt = Attempt(note, snapshot=snapshot, began=next(_ticks))
        self.error: Optional[Exception] = None
        self._connections = connections

    def read(self, key: Key, last: bool = False) -> None:
        rows = self._execute(key.resource, read_sql(key), last)
        self.attempt.operations.append(Read(key, parse_list(rows[0][0] if rows else "")))

    def append(self, key: Key, last: bool = False) -> None:
        append = Append(key, next(_ticks))
        self.attempt.operations.append(append)
        self._execute(key.resource, append_sql(append), last)

    def _execute(self, resource: str, sql: str, last: bool) -> List[Any]:
        if resource not in self._connections:
            return list(self.tx.execute(resource, sql, **({"last": True} if last else {})))
        with self._connections[resource].cursor() as cursor:
            cursor.execute(sql)
            return list(cursor.fetchall()) if cursor.description else []


class ListCluster(Testbed):
    """Starts with `rows` empty lists in each database."""

    def __init__(self, rows: int, **options: Any) -> None:
        for store in stores().values():
            store.reset(rows)
        super().__init__(tls=False, three_phase=True, **options)
        self.agents[THIRD] = self.add_agent(THIRD)
        self.history: List[Attempt] = []
        self.unknown: List[Recorded] = []

    def __enter__(self) -> "ListCluster":
        super().__enter__()
        return self

    def add_agent(self, resource: str, suffix: str = "") -> Daemon:
        """Call it before the cluster starts. Clients use only those in `agents`."""
        self.servers.append(self._new_agent(resource, suffix))
        return self.servers[-1]

    def _new_agent(self, resource: str, suffix: str = "") -> Daemon:
        name, server = resource.replace("bank_", "agent-") + suffix, stores()[resource].server
        agent = Daemon(self, "assent-agent", name, agent_id=name, coordinators=self.addresses,
                       voter_listen=self.new_address())
        agent.tables = "[[resource]]\n" + toml({
            "name": resource, "kind": server.kind, "host": HOST, "port": server.port,
            "database": "bank", "user": "ordinary", "identity": resource,
            **({} if resource == PG else {"witness": True})})
        return agent

    def impatient_client(self) -> assent.Client:
        """Reports a refusal or an unknown outcome after a second, instead of retrying."""
        agents = {resource: agent.options["listen"] for resource, agent in self.agents.items()}
        return self.enter_context(assent.Client(
            self.addresses, agents=agents, patience=assent.Patience(begin=1, work=1, commit=1)))

    def run(self, recorded: Recorded, work: Callable[[Recorded], None]) -> Recorded:
        """Makes one attempt. An abort or an unknown outcome is left in `error`."""
        attempt = recorded.attempt
        self.history.append(attempt)
        try:
            with assent.detached(), recorded.tx:
                attempt.name = f"{recorded.tx.gtrid} {attempt.name}"
                work(recorded)
        except assent.OutcomeUnknown as error:
            recorded.error = error
            self.unknown.append(recorded)
        except (assent.Aborted, *DRIVER_ERRORS) as error:
            recorded.error, attempt.committed = error, False
        else:
            attempt.committed, attempt.acknowledged = True, next(_ticks)
        return recorded

    def wait_until_clean(self) -> None:
        """Nothing is prepared, not even a guard, and nothing holds back vacuum or purge."""
        for resource, store in stores().items():
            try:
                wait_until(f"{resource} is clean", lambda: not store.leftovers(), 2 * HANG_TIMEOUT)
            except AssertionError as error:
                raise AssertionError(f"{error}: {store.leftovers()}") from None

    def anomalies(self) -> List[Anomaly]:
        """Call it when no transaction is running."""
        client = self.client("")
        for recorded in self.unknown:
            result = client.resolve(recorded.tx.gtrid, HANG_TIMEOUT)
            assert not result.unknown, result
            if result.outcome is not assent.Outcome.EXPIRED:
                recorded.attempt.committed = result.committed
        self.wait_until_clean()
        return find_anomalies(self.history, {
            Key(resource, row): parse_list(text) for resource, store in stores().items()
            for row, text in store.server.run("SELECT id, elements FROM lists")})
