"""Seeded conversations. A model of the handlers predicts their statuses and rows."""
import copy
import random
from dataclasses import dataclass, field, replace
from typing import AbstractSet, Callable, Dict, Iterator, List, Optional, Sequence, Tuple, Union

SERVICES = ("pg", "my")
FEATURES = frozenset({"savepoint", "get", "hook", "key", "call", "reads", "lost"})
# Nobody uses the rows a and z. They keep MariaDB's gap locks away from other conversations.
FIRST_ROWS = {"a": 0, "k": 10, "l": 10, "z": 0}
_ROWS = "kkkklm"  # Most calls use one row, so that they depend on earlier ones.

Rows = Dict[str, Dict[str, int]]  # By service and row.


@dataclass
class Call:
    service: str
    op: str
    row: str
    amount: Optional[int] = None
    hook: Optional[str] = None
    inner: Optional["Call"] = None
    fail: Optional[int] = None
    key: Optional[str] = None
    ignore: bool = False
    get: bool = False
    lost: bool = False  # The network loses its reply.
    status: int = 0  # The handler's, according to the model.
    effects: bool = False  # Whether any remain after the call, in its own service or the other.

    def statuses(self) -> List[int]:
        """The status that its caller must see, then the one that the service must see in its own
        call."""
        if self.lost:
            return [0]
        return [self.status, *(self.inner.statuses() if self.inner and self.status == 200 else ())]


Step = Union[Call, List[Call]]  # A list is a savepoint that the caller rolls back.


def flatten(steps: Sequence[Step]) -> Iterator[Call]:
    for step in steps:
        yield from step if isinstance(step, list) else [step]


def first_rows() -> Rows:
    return {service: dict(FIRST_ROWS) for service in SERVICES}


@dataclass
class Conversation:
    seed: int
    steps: List[Step] = field(default_factory=list)
    end: str = "commit"
    limit: str = ""  # The documented limit that it exceeds. It must then abort.
    rows: Rows = field(default_factory=first_rows)  # After its calls, without Assent.

    @property
    def calls(self) -> List[Call]:
        return list(flatten(self.steps))

    @property
    def must_commit(self) -> bool:
        return self.end == "commit" and not self.limit


def _handle(call: Call, rows: Rows) -> None:
    """Sets `status` and `effects`, and changes `rows` as a plain request would."""
    table, amount = rows[call.service], call.amount or 0
    call.effects = False
    if (call.row in table) == (call.op == "create"):
        call.status = 409 if call.op == "create" else 404
    elif call.op == "update" and table[call.row] + amount < 0:
        call.status = 402
    else:
        call.status = call.fail or 200
        if call.inner:
            _handle(call.inner, rows)
            call.effects = call.inner.effects
    if call.status == 200:
        call.effects = call.effects or call.op != "read" or call.hook is not None
        if call.op == "delete":
            del table[call.row]
        elif call.op != "read":
            table[call.row] = table.get(call.row, 0) + amount


def _succeeds(call: Call) -> bool:
    return set(call.statuses()) == {200}


def _is_ignored(call: Call) -> bool:
    return call.ignore and call.status != 200 and not call.get


def _passes_write_on(call: Call) -> bool:
    return call.status != 200 and call.effects


def _ignores_inner_failure(call: Call) -> bool:
    return call.status == 200 and call.inner is not None and _is_ignored(call.inner)


def _is_allowed(call: Call) -> bool:
    """Provided that its caller acknowledges a failure."""
    return not _passes_write_on(call) and not _ignores_inner_failure(call)


class Author:
    """Writes one conversation, with these `features` of the applications."""

    def __init__(self, seed: int, features: AbstractSet[str],
                 services: Sequence[str] = SERVICES) -> None:
        self._random = random.Random(seed)
        self._features = features if len(services) > 1 else features - {"call"}
        self._services = services
        self._conversation = Conversation(seed)
        self._hooks = 0
        self._keyed: Dict[Tuple[str, str], Call] = {}  # The last attempt, by service and key.

    def ordinary(self, steps: int) -> Conversation:
        """It must commit."""
        kinds = self._possible({
            self._plain: set(), self._keyed_call: {"key"}, self._retry: {"key"},
            self._lost_and_retried: {"key", "lost"}, self._ignored_and_retried: {"key"},
            self._harmless_savepoint: {"savepoint", "reads"}})
        weights = {self._plain: 14, self._keyed_call: 3, self._retry: 3}
        for kind in self._random.choices(kinds, [weights.get(one, 1) for one in kinds], k=steps):
            kind()
        return self._conversation

    def any(self) -> Conversation:
        """A fifth exceed a limit, and a tenth roll back. A quarter only write and read back: a
        service that does not see its earlier writes would abort most of the others."""
        conversation = self._conversation
        if conversation.seed % 4 == 0:
            self._write_and_read_back()
        else:
            self.ordinary(self._random.randint(2, 12))
        if conversation.seed % 5 == 0:
            limits = self._possible({
                self._ignored_failure: set(), self._savepoint_across_effects: {"savepoint"},
                self._failure_after_passing_on: {"call"}, self._ignored_inner_failure: {"call"},
                self._lost_write: {"lost"}})
            limit = limits[conversation.seed // 5 % len(limits)]
            limit()
            conversation.limit = limit.__name__.replace("_", " ").strip()
            self.ordinary(self._random.randint(0, 2))
        elif conversation.seed % 10 == 7:
            conversation.end = "rollback"
        return conversation

    def _possible(self, needs: Dict[Callable[[], None], AbstractSet[str]]
                  ) -> List[Callable[[], None]]:
        return [kind for kind, features in needs.items() if features <= self._features]

    def _sometimes(self, feature: str, chance: float) -> bool:
        return self._random.random() < chance and feature in self._features

    def _draft(self, service: str, nested: bool = False) -> Call:
        op = self._random.choice(("create", "read", "update") * 3 + ("read", "update", "delete"))
        call = Call(service, op, self._random.choice(_ROWS), ignore=self._random.random() < 0.2)
        if op == "read" and self._sometimes("get", 0.4):
            return replace(call, get=True)
        if op in ("create", "update"):
            # An ORM sends no UPDATE for a change by 0, so the call would have no effects.
            call.amount = self._random.randint(-14 if op == "update" else 0, 9) or 1
        if self._sometimes("hook", 0.25):
            self._hooks += 1
            call.hook = f"h{self._hooks}"
        if not nested and self._sometimes("call", 0.3):
            call.inner = self._draft(SERVICES[1 - SERVICES.index(service)], nested=True)
        if self._random.random() < 0.15:
            call.fail = self._random.choice((422, 500))
        return call

    def _fits(self, call: Call, wanted: Callable[[Call], bool]) -> bool:
        """If so, the model has run it."""
        rows = copy.deepcopy(self._conversation.rows)
        _handle(call, rows)
        undoes_a_read = call.fail and call.inner and call.inner.status == 200 and not call.effects
        if not wanted(call) or undoes_a_read and "reads" not in self._features:
            return False
        self._conversation.rows = rows
        return True

    def _find(self, wanted: Callable[[Call], bool]) -> Call:
        while True:
            call = self._draft(self._random.choice(self._services))
            if self._fits(call, wanted):
                return call

    def _find_handled(self, wanted: Callable[[Call], bool] = lambda _: True) -> Call:
        return self._find(lambda call: _is_allowed(call) and not _is_ignored(call) and wanted(call))

    def _with_key(self, call: Call) -> Call:
        """Each service counts its own keys, so the services receive the same ones."""
        call.key = f"k{sum(service == call.service for service, _ in self._keyed)}"
        self._keyed[call.service, call.key] = call
        return call

    def _add(self, *steps: Step) -> None:
        self._conversation.steps += steps

    def _plain(self) -> None:
        self._add(self._find_handled())

    def _write_and_read_back(self) -> None:
        write = self._find(lambda call: _succeeds(call) and call.op in ("create", "update"))
        self._add(write, self._find(lambda call: _succeeds(call) and (
            call.service, call.op, call.row) == (write.service, "read", write.row)))

    def _keyed_call(self) -> None:
        self._add(self._with_key(self._find_handled(lambda call: not call.get)))

    def _retry(self) -> None:
        if not self._keyed:
            self._keyed_call()
        name = self._random.choice(list(self._keyed))
        call = replace(copy.deepcopy(self._keyed[name]), ignore=False)
        if call.status == 200 or self._fits(call, _is_allowed):
            self._keyed[name] = call
            self._add(call)
        else:
            self._plain()

    def _lost_and_retried(self) -> None:
        call = self._with_key(self._find_handled(lambda one: one.status == 200 and not one.get))
        self._add(replace(call, lost=True, ignore=False), call)

    def _ignored_and_retried(self) -> None:
        """The retry's success acknowledges the first failure."""
        service, row = self._random.choice(self._services), self._random.choice(_ROWS)
        first = self._with_key(Call(service, "update", row, 1, ignore=True))
        retry = self._keyed[service, str(first.key)] = replace(first)
        for call in (Call(service, "delete", row), first, Call(service, "create", row, 5), retry):
            _handle(call, self._conversation.rows)
            self._add(call)

    def _without_effects(self) -> Call:
        return self._find(lambda call: _is_allowed(call) and not call.effects)

    def _harmless_savepoint(self) -> None:
        self._add([self._without_effects() for _ in range(self._random.randint(1, 3))])

    def _ignored_failure(self) -> None:
        self._add(self._find(lambda call: _is_allowed(call) and _is_ignored(call)))

    def _ignored_inner_failure(self) -> None:
        self._add(self._find(_ignores_inner_failure))

    def _failure_after_passing_on(self) -> None:
        self._add(self._find(lambda call: _passes_write_on(call) and not call.ignore))

    def _savepoint_across_effects(self) -> None:
        self._add([self._find_handled(lambda call: call.effects), self._without_effects()])

    def _lost_write(self) -> None:
        self._add(replace(self._find_handled(lambda call: call.effects), lost=True, ignore=False))
