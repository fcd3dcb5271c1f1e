"""Random list-append transactions from several threads. The seed fixes the transactions of each
thread and the order of the faults, but not the interleaving."""
import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any, Callable, Dict, Iterable, Iterator, List, NamedTuple, Sequence, Tuple

import assent
from assent_testkit.testbed import Daemon
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from history import Key
from list_cluster import ListCluster, Recorded
from list_stores import DRIVER_ERRORS, LOCK_TIMEOUT, PG, RESOURCES, stores

STYLES = ("2pc", "3pc", "own", "snapshot")
_WEIGHTS = (2, 2, 2, 1)
_THREADS = 6
_PROGRESS_EVERY = 10_000
_TIMEOUT = 10  # Seconds. Ends the transactions whose Begin or Commit was lost.
# Transactions use a window of rows, which moves on so that the lists stay short.
_WINDOW = 12
_COMMITS_PER_ROW = 25

Fault = Tuple[str, Callable[[], None]]


def rows_for(commits: int) -> int:
    return commits // _COMMITS_PER_ROW + _WINDOW


def kills(cluster: ListCluster, seed: int) -> Iterator[Fault]:
    """Rounds of every kind of fault. Each restarts what it has killed."""
    def restart(*daemons: Daemon) -> None:
        for daemon in daemons:
            daemon.stop()
        for daemon in daemons:
            daemon.start()

    draw = random.Random(seed)
    faults: List[Fault] = [("leader", lambda: restart(cluster.leader())),
                           ("coordinator", lambda: restart(draw.choice(cluster.nodes))),
                           ("all coordinators", partial(restart, *cluster.nodes)),
                           (f"backend of {PG}", stores()[PG].crash_backend)]
    for resource, agent in cluster.agents.items():
        faults += [(agent.name, partial(restart, agent)), (resource, stores()[resource].crash)]
    while True:
        yield from draw.sample(faults, len(faults))


class _Step(NamedTuple):
    key: Key
    appends: bool


def _is_closed(connection: Any) -> bool:
    return bool(connection.closed) if hasattr(connection, "closed") else not connection.open


class _Caller:
    """The transactions and connections of one thread."""

    def __init__(self, cluster: ListCluster, client: assent.Client, ordered: bool) -> None:
        self._cluster, self._client, self._ordered = cluster, client, ordered
        self._connections: Dict[str, Any] = {}

    def disconnect(self) -> None:
        while self._connections:
            with suppress(*DRIVER_ERRORS):
                self._connections.popitem()[1].close()

    def _connect(self, resources: Sequence[str]) -> Dict[str, Any]:
        """Leaves out the databases that are down."""
        for resource in set(resources) - set(self._connections):
            with suppress(*DRIVER_ERRORS):
                self._connections[resource] = stores()[resource].connect()
        return {one: self._connections[one] for one in resources if one in self._connections}

    def attempt(self, style: str, draw: random.Random, first_row: int) -> Recorded:
        steps = [_Step(Key(draw.choice(RESOURCES), first_row + draw.randrange(_WINDOW)),
                       style != "snapshot" and draw.random() < 0.5)
                 for _ in range(draw.randint(2, 8 if style == "snapshot" else 5))]
        if draw.random() < 0.9:  # Deadlocks across databases take long, so most agree on an order.
            order = random.Random(first_row // _WINDOW).sample(RESOURCES, len(RESOURCES))
            steps.sort(key=lambda step: order.index(step.key.resource))
        used = sorted({step.key.resource for step in steps})
        if style == "snapshot":
            reader = Recorded(self._client.snapshot(used, timeout=_TIMEOUT), snapshot=True)
            return self._cluster.run(reader, partial(self._work, steps, [], []))

        own = self._connect(draw.sample(used, draw.randint(1, len(used))) if style == "own" else [])
        named, opened, early = ([one for one in used if draw.random() < 0.4 and one not in own]
                                for _ in range(3))
        late = {one: own[one] for one in own if draw.random() < 0.3}
        tx = self._client.transaction(
            isolation="serializable" if self._ordered else None, resources=named, timeout=_TIMEOUT,
            protocol="2pc" if style == "own" else style, wait_applied=draw.random() < 0.5,
            connections={one: own[one] for one in own if one not in late},
            one_phase=style == "own" and draw.random() < 0.5)

        def work(recorded: Recorded) -> None:
            for resource, connection in late.items():
                tx.enlist(resource, connection)
            self._work(steps, opened if self._ordered else used, early, recorded)

        note = f"{style} own={list(own)} {opened=} {early=}"
        recorded = self._cluster.run(Recorded(tx, own, note=note), work)
        # A commit succeeds even if a connection is lost before it has finished its branch.
        if own and (recorded.error or any(map(_is_closed, own.values()))):
            self.disconnect()
        return recorded

    def _work(self, steps: List[_Step], opened: List[str], early: List[str],
              recorded: Recorded) -> None:
        """Branches in `opened` get options. Those in `early` prepare with their last statement."""
        written = {step.key.resource for step in steps if step.appends}
        for resource in opened:
            recorded.tx.open(resource, read_only=resource not in written, lock_timeout=LOCK_TIMEOUT,
                             isolation=None if self._ordered else "serializable")
        final = {step.key.resource: index for index, step in enumerate(steps)}
        for index, (key, appends) in enumerate(steps):
            last = key.resource in early and final[key.resource] == index
            (recorded.append if appends else recorded.read)(key, last)


def _cause(error: Exception) -> str:
    if type(error) is not assent.Aborted:
        return type(error).__name__
    cause = error.branch_cause if error.branch_cause.value else error.cause
    return str(cause.name) + ("" if error.retryable else " (not retryable)")


class Workload:
    """Unless `ordered`, branches are serializable only in their own databases."""

    def __init__(self, cluster: ListCluster, seed: int, ordered: bool = True) -> None:
        self.committed: Counter[str] = Counter()
        self.failed: Counter[str] = Counter()
        self.faults: Counter[str] = Counter()
        self._cluster, self._ordered = cluster, ordered
        self._styles = STYLES if ordered else STYLES[:2]
        self._seeds = random.Random(seed)
        self._clients = cluster.client(""), cluster.impatient_client()
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._began = time.monotonic()

    def _commits(self) -> Counter[str]:
        with self._lock:
            return self.committed.copy()

    def _call(self, client: assent.Client, seeds: random.Random, goal: int) -> None:
        caller = _Caller(self._cluster, client, self._ordered)
        try:
            while not self._stop.is_set():
                style, = seeds.choices(self._styles, _WEIGHTS[:len(self._styles)])
                draw = random.Random(seeds.random())
                first_row = min(self._commits().total(), goal) // _COMMITS_PER_ROW
                error = caller.attempt(style, draw, first_row).error
                with self._lock:
                    if error is None:
                        self.committed[style] += 1
                        if self.committed.total() % _PROGRESS_EVERY == 0:
                            print(f"progress: {self.committed.total()} of {goal} committed in "
                                  f"{time.monotonic() - self._began:.0f} s", flush=True)
                    else:
                        self.failed[_cause(error)] += 1
                        if self.failed[_cause(error)] == 1:
                            print(f"first {_cause(error)}: {style}: {error}", flush=True)
                if error is not None:
                    time.sleep(draw.uniform(0, 0.03))
        finally:
            self._stop.set()
            caller.disconnect()

    def _advance(self, goal: int) -> None:
        """Waits for `goal` commits in all, and for further commits of every style."""
        while not self._stop.is_set():
            wanted = self._commits() + Counter(self._styles)
            wait_until("transactions of every style commit",
                       lambda: self._stop.is_set() or self._commits() >= wanted, 2 * HANG_TIMEOUT)
            if self._commits().total() >= goal:
                return

    def run(self, goal: int, faults: Iterable[Fault] = (), spacing: int = 1) -> None:
        """Until `goal` transactions have committed, with a fault after every `spacing` of them."""
        self._stop.clear()
        with ThreadPoolExecutor(_THREADS) as pool:
            callers = [pool.submit(self._call, self._clients[number % 2],
                                   random.Random(self._seeds.random()), goal)
                       for number in range(_THREADS)]
            try:
                for due, (name, inject) in zip(range(spacing, goal, spacing), faults):
                    self._advance(due)
                    if self._stop.is_set():
                        break
                    print(f"{time.strftime('%T')} {self._commits().total()} committed; "
                          f"killing {name}", flush=True)
                    inject()
                    self.faults[name] += 1
                self._advance(goal)
            finally:
                self._stop.set()
        for caller in callers:
            caller.result()
