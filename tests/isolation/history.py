"""Finds isolation anomalies in a history of list-append transactions, in the manner of Elle.

Each element is appended once, so the final list of a key is the order of its versions, and a read
shows which version it saw. A history is serializable if its dependencies have no cycle."""
from collections import defaultdict, deque
from dataclasses import dataclass, field
from graphlib import CycleError, TopologicalSorter
from typing import Dict, Iterator, List, Mapping, NamedTuple, Optional, Sequence, Tuple, Union


class Key(NamedTuple):
    resource: str
    row: int

    def __repr__(self) -> str:
        return f"{self.resource}/{self.row}"


class Append(NamedTuple):
    key: Key
    element: int


class Read(NamedTuple):
    key: Key
    elements: Tuple[int, ...]


@dataclass(eq=False)
class Attempt:
    """One transaction. `began` and `acknowledged` are ticks of a counter shared by all clients."""

    name: str
    operations: List[Union[Append, Read]] = field(default_factory=list)
    committed: Optional[bool] = None  # None: unknown.
    snapshot: bool = False
    began: int = 0
    acknowledged: Optional[int] = None

    @property
    def appends(self) -> List[Append]:
        return [one for one in self.operations if isinstance(one, Append)]

    @property
    def reads(self) -> List[Read]:
        return [one for one in self.operations if isinstance(one, Read)]


class Anomaly(NamedTuple):
    kind: str
    evidence: str


Lists = Mapping[Key, Tuple[int, ...]]
_Writers = Mapping[Append, Attempt]
_Graph = Dict[Attempt, Dict[Attempt, str]]  # The successors of each node, with the reason.


def find_anomalies(history: Sequence[Attempt], final: Lists) -> List[Anomaly]:
    """`final` holds the lists after every transaction has ended. Reports at most one cycle."""
    final = defaultdict(tuple, final)
    stored = {Append(key, element) for key, elements in final.items() for element in elements}
    writers = {append: attempt for attempt in history for append in attempt.appends}
    # A snapshot's reads must be correct even if it fails later.
    effective = [one for one in history if one.committed or one.snapshot
                 or (one.committed is None and not stored.isdisjoint(one.appends))]
    found = list(_check_lists(final, writers))
    for attempt in effective:
        found += _check_operations(attempt, final)
    if found:
        return found  # The order of versions is not reliable.
    for attempt in effective:
        if attempt.snapshot:
            found += _check_freshness(attempt, final, writers)
    return [*found, *_check_cycles(_dependencies(effective, final, writers))]


def _check_lists(final: Lists, writers: _Writers) -> Iterator[Anomaly]:
    for key, elements in final.items():
        if len(set(elements)) < len(elements):
            yield Anomaly("duplicate append", f"{key} is {elements}")
        for element in elements:
            writer = writers.get(Append(key, element))
            if writer is None:
                yield Anomaly("unknown element", f"{key} has {element}")
            elif writer.committed is False:
                yield Anomaly("aborted append", f"{key} has {element} of {writer}")


def _check_operations(attempt: Attempt, final: Lists) -> Iterator[Anomaly]:
    # An append follows, and a read includes, all that the transaction has seen or written.
    reached: Dict[Key, int] = defaultdict(int)
    for operation in attempt.operations:
        key, elements = operation.key, final[operation.key]
        if isinstance(operation, Read):
            before = after = len(operation.elements)
            if operation.elements != elements[:after]:
                yield Anomaly("dirty read", f"{key} is {elements} after {attempt}")
                continue
        elif operation.element in elements:
            before = elements.index(operation.element)
            after = before + 1
        else:
            yield Anomaly("lost append", f"{key} is {elements} after {attempt}")
            continue
        if before < reached[key]:
            yield Anomaly("internal order", f"{key} is {elements} after {attempt}")
        reached[key] = after


def _check_freshness(snapshot: Attempt, final: Lists, writers: _Writers) -> Iterator[Anomaly]:
    for key, seen in snapshot.reads:
        for element in final[key][len(seen):]:
            writer = writers[Append(key, element)]
            if writer.acknowledged is not None and writer.acknowledged < snapshot.began:
                yield Anomaly("stale snapshot", f"{snapshot} misses {writer}")


def _dependencies(attempts: Sequence[Attempt], final: Lists, writers: _Writers) -> _Graph:
    graph: _Graph = {attempt: {} for attempt in attempts}
    versions = {key: [writers[Append(key, element)] for element in elements]
                for key, elements in final.items()}

    def add(earlier: Attempt, later: Attempt, reason: str) -> None:
        if earlier is not later:
            graph[earlier].setdefault(later, reason)

    for key, order in versions.items():
        for earlier, later in zip(order, order[1:]):
            add(earlier, later, f"ww {key}")
    for reader in attempts:
        for key, seen in reader.reads:
            if seen:
                add(versions[key][len(seen) - 1], reader, f"wr {key}")
            if len(seen) < len(final[key]):
                add(reader, versions[key][len(seen)], f"rw {key}")
    return graph


def _check_cycles(graph: _Graph) -> Iterator[Anomaly]:
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        cycle = min((_shortest_cycle(graph, start) for start in error.args[1]), key=len)
        yield Anomaly("cycle", "".join(f"\n{earlier}\n  -> {graph[earlier][later]}"
                                       for earlier, later in zip(cycle, [*cycle[1:], cycle[0]])))


def _shortest_cycle(graph: _Graph, start: Attempt) -> List[Attempt]:
    paths, visited = deque([[start]]), {start}
    while True:
        path = paths.popleft()
        successors = graph[path[-1]]
        if start in successors:
            return path
        paths.extend([*path, one] for one in successors if one not in visited)
        visited.update(successors)
