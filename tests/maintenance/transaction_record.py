"""The outcomes that the application has seen, and their comparison with the databases."""
import itertools
from collections import Counter
from enum import Enum
from typing import Dict, FrozenSet, Iterable, List, Mapping, Set


class Outcome(Enum):
    ACKNOWLEDGED = "acknowledged"
    FAILED = "failed"
    UNKNOWN = "unknown"


class TransactionRecord:
    """Any thread may call it. A transaction is identified by the entry that it inserts."""

    def __init__(self) -> None:
        self._numbers = itertools.count(1)
        self._resources: Dict[str, FrozenSet[str]] = {}
        self._outcomes: Dict[str, Outcome] = {}

    def begin(self, way: str, resources: Iterable[str]) -> str:
        entry = f"{way}-{next(self._numbers)}"
        self._resources[entry] = frozenset(resources)
        return entry

    def end(self, entry: str, outcome: Outcome) -> None:
        self._outcomes[entry] = outcome

    def counts(self) -> "Counter[str]":
        return Counter(outcome.value for outcome in self._outcomes.copy().values())

    def acknowledged(self, resource: str) -> Set[str]:
        return {entry for entry, outcome in self._outcomes.copy().items()
                if outcome is Outcome.ACKNOWLEDGED and resource in self._resources[entry]}

    def violations(self, stored: Mapping[str, Set[str]]) -> List[str]:
        """`stored` has the entries of each resource, after all transactions have ended."""
        found = [f"{entry} was never written"
                 for entry in set().union(*stored.values()) - self._resources.keys()]
        for entry, resources in self._resources.items():
            holders = {name for name, entries in stored.items() if entry in entries}
            outcome = self._outcomes[entry]
            allowed = {Outcome.ACKNOWLEDGED: [resources], Outcome.FAILED: [frozenset[str]()],
                       Outcome.UNKNOWN: [resources, frozenset[str]()]}[outcome]
            if holders not in allowed:
                found.append(f"{entry} ({outcome.value}) wrote to {sorted(resources)}, "
                             f"and is stored in {sorted(holders)}")
        return found
