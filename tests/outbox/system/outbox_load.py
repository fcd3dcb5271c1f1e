"""Threads that run the campaign's transactions, each of them once."""
import itertools
import math
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, Dict, List, Sequence

import assent
from assent_testkit.outbox.cluster import OutboxCluster, service_of
from assent_testkit.outbox.databases import DRIVER_ERRORS, journal_sql
from assent_testkit.outbox.receivers import note
from outbox_plans import Plan, draw_plan

LOCK_SECONDS = 3
_TRANSACTION_SECONDS = 20
_WORKERS = 6
_TRY = "TRY reserve(%s)"


class _RollBack(Exception):
    pass


def _is_closed(connection: Any) -> bool:
    return bool(connection.closed if hasattr(connection, "closed") else not connection.open)


class Worker:
    """Keeps one connection to each database, as a pool would."""

    def __init__(self, bed: OutboxCluster, client: assent.Client) -> None:
        self._databases = bed.databases
        self._client = client
        self._connections: Dict[str, Any] = {}

    def close(self) -> None:
        while self._connections:
            with suppress(*DRIVER_ERRORS):
                self._connections.popitem()[1].close()

    def run(self, plan: Plan) -> None:
        """Sets `committed`, unless the outcome is unknown."""
        try:
            {"local": self._local, "batch": self._batch}.get(plan.way, self._global)(plan)
            plan.committed = True
            return
        except (_RollBack, assent.Aborted):
            plan.committed = False
        except (assent.OutcomeUnknown, *DRIVER_ERRORS):
            pass
        self.close()
        time.sleep(0 if plan.rolls_back else 0.1)

    def _connection(self, resource: str) -> Any:
        # A commit can succeed although its connection was lost: an agent finishes the branch.
        if resource not in self._connections or _is_closed(self._connections[resource]):
            self._connections[resource] = self._databases[resource].connect(0, LOCK_SECONDS)
        return self._connections[resource]

    def _statements(self, plan: Plan, resource: str) -> List[str]:
        """The journal's place is drawn last, so the keys' locks put it in commit order."""
        return [self._databases[resource].publish_sql(
            one.destination, one.key, note(plan.entry, plan.resources, n=n))
            for n, one in enumerate(plan.messages) if one.resource == resource
        ] + [journal_sql(plan.entry)]

    def _on_own_connection(self, plan: Plan, resource: str) -> None:
        with self._connection(resource).cursor() as cursor:
            for sql in self._statements(plan, resource):
                cursor.execute(sql)

    def _local(self, plan: Plan) -> None:
        resource, = plan.resources
        self._on_own_connection(plan, resource)
        if plan.rolls_back:
            raise _RollBack
        self._connection(resource).commit()

    def _batch(self, plan: Plan) -> None:
        self._client.batch([
            *((resource, sql) for resource in plan.resources
              for sql in self._statements(plan, resource)),
            *((service_of(one.resource), _TRY, [note(plan.entry, plan.resources, n=n)])
              for n, one in enumerate(plan.tries))], retry_for=0, timeout=_TRANSACTION_SECONDS)

    def _global(self, plan: Plan) -> None:
        with self._client.transaction(protocol="3pc" if plan.way == "three-phase" else "2pc",
                                      local_first=plan.way == "promoted",
                                      timeout=_TRANSACTION_SECONDS) as tx:
            for resource in plan.resources:
                if plan.way in ("own", "promoted"):
                    tx.enlist(resource, self._connection(resource))
                    self._on_own_connection(plan, resource)
                else:
                    tx.execute_batch(resource, [(sql,) for sql in self._statements(plan, resource)])
            for n, one in enumerate(plan.tries):
                self._try(tx, plan, n, service_of(one.resource))
            if plan.rolls_back:
                raise _RollBack

    @staticmethod
    def _try(tx: assent.Transaction, plan: Plan, n: int, service: str) -> None:
        if not plan.tries[n].refused:
            tx.execute(service, _TRY, note(plan.entry, plan.resources, n=n))
            return
        with suppress(assent.StatementError):
            tx.try_execute(service, _TRY, note(plan.entry, plan.resources, n=n, status=402))
            raise AssertionError(f"try {n} of {plan} has succeeded")


class Load:
    """Runs for the duration of a with statement."""

    def __init__(self, bed: OutboxCluster, destinations: Sequence[str], seed: int) -> None:
        self.plans: Dict[str, Plan] = {}
        self.messages = self.tries = 0  # Of acknowledged commits.
        self.limit = math.inf  # The workers wait at this number of messages.
        self._bed, self._destinations, self._seed = bed, destinations, seed
        self._client = bed.application(assent.Patience(begin=2, work=2))
        self._lock = threading.Lock()
        self._stopped = threading.Event()
        self._pool = ThreadPoolExecutor(_WORKERS)

    def __enter__(self) -> "Load":
        self._workers = [self._pool.submit(self._work, number) for number in range(_WORKERS)]
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._pool.shutdown()
        self.check()

    def check(self) -> None:
        """Raises the exception that has ended a worker."""
        for worker in self._workers:
            if worker.done():
                worker.result()

    def _work(self, number: int) -> None:
        dice, worker = random.Random(f"{self._seed}/{number}"), Worker(self._bed, self._client)
        for count in itertools.takewhile(lambda _: not self._stopped.is_set(), itertools.count()):
            plan = draw_plan(dice, f"w{number}-{count}", list(self._bed.databases),
                             self._destinations)
            self.plans[plan.entry] = plan
            worker.run(plan)
            if plan.committed:
                with self._lock:
                    self.messages += len(plan.messages)
                    self.tries += len(plan.tries)
            while self.messages >= self.limit and not self._stopped.wait(0.05):
                pass
        worker.close()
