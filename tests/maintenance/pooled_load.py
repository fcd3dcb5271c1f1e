"""An application that is never restarted. It has one client, and SQLAlchemy's pools without
pre-ping or recycling."""
import itertools
import logging
import random
import threading
import time
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any, Dict, List, Optional, Sequence

import assent
import assent.sqlalchemy
import sqlalchemy
from assent_testkit.certificates import Certificate
from assent_testkit.timeouts import HANG_TIMEOUT
from owned_database import OwnedDatabase
from sqlalchemy import text
from sqlalchemy.orm import sessionmaker
from transaction_record import Outcome, TransactionRecord

WAYS = ("own", "promoted", "agent", "mixed")
POOL_SIZE = 2
_PAUSE, _PAUSE_AFTER_FAILURE = 0.1, 0.1  # Seconds. They limit the load.

# The pools print a traceback for each connection that an event has closed.
logging.getLogger("sqlalchemy.pool").setLevel(logging.CRITICAL)


class _Worker:
    def __init__(self, way: str) -> None:
        self.way = way
        self.streak: "Counter[str]" = Counter()  # Commits by resource since the last failure.
        self.last_error: Optional[Exception] = None


class PooledLoad(ExitStack):
    """Each transaction writes to every database that exists at its start, in a random order."""

    def __init__(self, coordinators: Sequence[str], certificate: Certificate,
                 databases: Sequence[OwnedDatabase], record: TransactionRecord, seed: str) -> None:
        super().__init__()
        self.last_failure = 0.0  # On the monotonic clock.
        self._record = record
        self._client = self.enter_context(assent.Client(
            ",".join(coordinators), tls=assent.Tls(*certificate), safeguards=True))
        self._sessions = sessionmaker(class_=assent.sqlalchemy.session_class(self._client))
        self._plain_engines: Dict[str, sqlalchemy.Engine] = {}
        self._session_engines: Dict[str, sqlalchemy.Engine] = {}
        self._resources: List[str] = []
        self._workers = [_Worker(way) for way in WAYS]
        self._stopping = threading.Event()
        self._engines = self.enter_context(ExitStack())
        for database in databases:
            self.add(database)
        threads = self.enter_context(ThreadPoolExecutor(len(WAYS)))
        self.callback(self._stopping.set)
        self._running: List[Future[None]] = [
            threads.submit(self._work, worker, random.Random(f"{seed} {worker.way}"))
            for worker in self._workers]

    def add(self, database: OwnedDatabase) -> None:
        database.run(*(f"INSERT INTO totals VALUES ('{way}', 0)" for way in WAYS))
        self._plain_engines[database.name] = self._engine(database)
        self._session_engines[database.name] = self._engine(
            database, plugins=["assent"], assent_resource=database.name)
        self._resources.append(database.name)

    def _engine(self, database: OwnedDatabase, **options: Any) -> sqlalchemy.Engine:
        engine = sqlalchemy.create_engine(database.url(database.app_user), pool_size=POOL_SIZE,
                                          **options)
        self._engines.callback(engine.dispose)

        def read_password(_dialect: Any, _record: Any, _args: Any, keys: Dict[str, Any]) -> None:
            keys["password"] = database.password_file(database.app_user).read_text().strip()

        sqlalchemy.event.listen(engine, "do_connect", read_password)
        for connection in [engine.connect() for _ in range(POOL_SIZE)]:
            connection.close()
        return engine

    def count_anew(self) -> None:
        for worker in self._workers:
            worker.streak = Counter()

    def lagging(self, commits: int = 1) -> List[str]:
        """The ways that lack this many consecutive commits on a resource since `count_anew`."""
        for running in self._running:
            if running.done():
                running.result()
        return [f"{worker.way} lacks commits on {', '.join(resources)}; its last error: "
                f"{worker.last_error!r}" for worker in self._workers
                if (resources := [name for name in self._resources
                                  if worker.streak[name] < commits])]

    def is_running(self) -> bool:
        return not any(running.done() for running in self._running)

    def stop(self) -> None:
        self._stopping.set()
        for running in self._running:
            running.result(HANG_TIMEOUT)

    def _work(self, worker: _Worker, choice: random.Random) -> None:
        write = {"own": self._on_own_connections, "promoted": self._in_a_session,
                 "agent": self._through_the_agent, "mixed": self._in_both_ways}[worker.way]
        while not self._stopping.wait(_PAUSE):
            resources = self._resources.copy()
            choice.shuffle(resources)
            streak, entry = worker.streak, self._record.begin(worker.way, resources)
            try:
                write(resources, [f"INSERT INTO entries (id) VALUES ('{entry}')",
                                  f"UPDATE totals SET n = n + 1 WHERE worker = '{worker.way}'"])
            except (assent.Aborted, assent.OutcomeUnknown, sqlalchemy.exc.DBAPIError) as error:
                unknown = isinstance(error, assent.OutcomeUnknown)
                self._record.end(entry, Outcome.UNKNOWN if unknown else Outcome.FAILED)
                worker.streak, worker.last_error = Counter(), error
                self.last_failure = time.monotonic()
                self._stopping.wait(_PAUSE_AFTER_FAILURE)
            else:
                self._record.end(entry, Outcome.ACKNOWLEDGED)
                streak.update(resources)

    def _on_own_connections(self, resources: List[str], statements: List[str]) -> None:
        with ExitStack() as taken:
            connections = {name: taken.enter_context(self._plain_engines[name].connect())
                           for name in resources}
            with self._client.transaction(connections=connections):
                for connection, sql in itertools.product(connections.values(), statements):
                    connection.execute(text(sql))

    def _in_a_session(self, resources: List[str], statements: List[str]) -> None:
        with self._sessions(distributed=True) as session, session.begin():
            for name, sql in itertools.product(resources, statements):
                session.execute(text(sql), bind_arguments={"bind": self._session_engines[name]})

    def _through_the_agent(self, resources: List[str], statements: List[str]) -> None:
        with self._client.transaction() as tx:
            for name, sql in itertools.product(resources, statements):
                tx.execute(name, sql)

    def _in_both_ways(self, resources: List[str], statements: List[str]) -> None:
        first, *others = resources
        with self._sessions(distributed=True) as session, session.begin():
            for sql in statements:
                session.execute(text(sql), bind_arguments={"bind": self._session_engines[first]})
            for name, sql in itertools.product(others, statements):
                assent.sqlalchemy.transaction(session).execute(name, sql)
