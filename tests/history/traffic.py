"""Applications that keep committing during a fault."""
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from typing import Any, Callable, Dict, Iterator, List, Optional

import assent
import psycopg2
import pymysql
from assent_testkit.databases.server import is_open
from assent_testkit.installation import Host, Installation, statements
from assent_testkit.testbed import unique
from assent_testkit.timeouts import HANG_TIMEOUT

TIMEOUT = 3  # Seconds after which an application gives up on a silent host, and starts again.
_PATIENCE = assent.Patience(one_try=TIMEOUT, begin=1, work=1, commit=TIMEOUT, rollback=1)
_PAUSE, _PAUSE_AFTER_FAILURE = 0.03, 0.3  # Seconds. They limit the load.
_PAUSE_WHILE_SLOWED = 2
_EXPECTED = (assent.Aborted, assent.OutcomeUnknown, assent.AlreadyCommitted, assent.KeyInUse,
             assent.AtomicityViolated, psycopg2.Error, pymysql.Error)


class Worker:
    """Uses one host, whatever its role. `way` is "batch", "agent" or "own" (connections)."""

    def __init__(self, bed: Installation, host: Host, way: str, gtrids: Dict[str, str],
                 full_speed: threading.Event) -> None:
        self.way = way
        self.commits = self.failures = 0
        self.last_error: Optional[Exception] = None
        self._bed, self._host, self._gtrids = bed, host, gtrids
        self._full_speed = full_speed

    def __repr__(self) -> str:
        return f"{self.way} on {self._host.agent.name}: {self.commits} commits, {self.last_error!r}"

    def run(self, stop: threading.Event) -> None:
        with self._bed.client_of(self._host, _PATIENCE) as client:
            while not stop.is_set():
                try:
                    self._run_session(client, stop)
                except _EXPECTED as error:
                    self.failures += 1
                    self.last_error = error
                    stop.wait(_PAUSE_AFTER_FAILURE)
                    self._full_speed.wait(_PAUSE_WHILE_SLOWED)

    def _run_session(self, client: assent.Client, stop: threading.Event) -> None:
        hosts = {"bank": self._host, "ledger": self._bed.ledger} if self.way == "own" else {}
        with ExitStack() as cleanup:
            connections = {
                name: cleanup.enter_context(closing(host.database.connect_as_application(TIMEOUT)))
                for name, host in hosts.items()}
            # A commit succeeds even if its connection is lost after the decision.
            while not stop.wait(_PAUSE) and all(map(is_open, connections.values())):
                self._commit(client, connections, f"{self.way}-{unique()}")
                self.commits += 1
                self._full_speed.wait(_PAUSE_WHILE_SLOWED)

    def _commit(self, client: assent.Client, connections: Dict[str, Any], entry: str) -> None:
        if self.way == "batch":
            self._gtrids[entry] = client.batch(statements(entry), client_key=entry, timeout=TIMEOUT,
                                               retry_for=0).result.gtrid
            return
        with client.transaction(connections=connections, timeout=TIMEOUT) as tx:
            for resource, sql in statements(entry):
                if connections:
                    connections[resource].cursor().execute(sql)
                else:
                    tx.execute(resource, sql)
            self._gtrids[entry] = tx.gtrid


class Traffic:
    def __init__(self, bed: Installation) -> None:
        self._bed = bed
        self._gtrids: Dict[str, str] = {}
        self._stop = threading.Event()
        self._full_speed = threading.Event()
        self._full_speed.set()
        self._threads = ThreadPoolExecutor(max_workers=32)
        self._running: List[Future[None]] = []

    def start(self, host: Host) -> List[Worker]:
        workers = [Worker(self._bed, host, way, self._gtrids, self._full_speed)
                   for way in ("batch", "agent", "own")]
        self._running += [self._threads.submit(worker.run, self._stop) for worker in workers]
        return workers

    @contextmanager
    def slowed(self) -> Iterator[None]:
        """Leaves the CPU to a database that is starting."""
        self._full_speed.clear()
        try:
            yield
        finally:
            self._full_speed.set()

    def cancel(self) -> None:
        self._stop.set()

    def stop(self) -> None:
        self.cancel()
        while self._running:
            self._running.pop().result(HANG_TIMEOUT)
        self._stop.clear()

    def wait_for(self, what: str, workers: List[Worker], condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            for future in self._running:
                if future.done():
                    future.result()
            return condition()

        try:
            self._bed.expect(what, holds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{workers}") from None

    def wait_for_commits(self, workers: List[Worker], count: int) -> None:
        goals = {worker: worker.commits + count for worker in workers}
        self.wait_for("every application commits", workers,
                      lambda: all(worker.commits >= goal for worker, goal in goals.items()))

    def gtrid_of(self, entry: str) -> str:
        if entry in self._gtrids:
            return self._gtrids[entry]
        try:  # The reply to this batch was lost.
            self._bed.batches.batch(statements(entry), client_key=entry)
        except assent.AlreadyCommitted as earlier:
            return str(earlier.gtrid)
        raise AssertionError(f"{entry} is stored, but had not committed")
