"""Finds the transaction to which a call of the running code belongs (docs/guides/calls.md)."""
import asyncio
import hashlib
from abc import ABC, abstractmethod
from typing import Callable, Hashable, List, NamedTuple, Optional, Union, cast

from .._branch import scope, threads
from ..errors import Error
from .pending import PendingUnit
from .shared import Shared
from .unit import Unit

SEPARATE = "`with assent.detached():`"
ENDED = ("its task or thread belongs to a transaction that has ended: wait for it before the "
         f"commit, or start independent work inside {SEPARATE}")
IN_THREAD = ("a thread that the transaction has started is not part of it: use a "
             f"ThreadPoolExecutor, or start the thread inside {SEPARATE}")
_AMBIGUOUS = ("several transactions are open around it: end all but one, or set the header of one "
              "of them by hand")
_OTHER_HEADER = ("it has the header of another transaction: remove that from the request or its "
                 f"session, or make the call inside {SEPARATE}")


class Target(NamedTuple):
    method: str
    url: str

    @property
    def may_write(self) -> bool:
        return self.method.upper() not in ("GET", "HEAD", "OPTIONS")

    def identify(self, key: object, body: object) -> Optional[Hashable]:
        """The key that identifies the retries of a request. None without an idempotency key, and
        for a body that can't be compared, such as a file."""
        if isinstance(body, str):
            body = body.encode(errors="backslashreplace")
        if not key or not isinstance(body, bytes):
            return None
        return key, self.method.upper(), self.url, hashlib.sha256(body).digest()


class Caller(ABC):
    """A transaction around a call. Finding it has no effect on it."""

    def __init__(self, shared: Shared, obstacle: str = "") -> None:
        """`obstacle`: why the call can't carry the transaction, if it can't."""
        self.shared = shared
        self.obstacle = obstacle

    @abstractmethod
    def gtrids(self) -> List[str]:
        """Its own, which may be empty, and those of the transactions around it."""

    @abstractmethod
    def refuse(self, message: str) -> Error:
        """Prevents the commit, and returns the error to raise."""

    def refuse_call(self, why: str) -> Error:
        return self.refuse(f"a call to a listed host was not sent, because {why}")

    @abstractmethod
    def enter(self) -> None:
        """Runs first, in the thread or task of a call that has no obstacle."""

    @property
    @abstractmethod
    def promoted(self) -> bool: ...

    @property
    @abstractmethod
    def loop(self) -> Optional[asyncio.AbstractEventLoop]:
        """Where promote() must run, if the client is asynchronous."""

    @abstractmethod
    async def promote(self) -> None: ...

    @property
    @abstractmethod
    def unit(self) -> Unit:
        """It is read after the promotion."""


class UnitCaller(Caller):
    """The innermost block, scope or join."""

    def __init__(self, source: scope.Scope, obstacle: str = "") -> None:
        self._source = cast(Union[Unit, PendingUnit], source)
        super().__init__(self._source.shared, obstacle)

    @property
    def unit(self) -> Unit:
        return cast(Unit, self._source.resolve())

    def gtrids(self) -> List[str]:
        return ["" if one.pending else cast(Unit, one.resolve()).gtrid
                for one in (self._source, *scope.units())]

    def refuse(self, message: str) -> Error:
        return self.unit.refuse(message)

    def enter(self) -> None:
        if self.unit.sealed:
            raise self.refuse_call(ENDED)
        self.unit.check_open()
        self.unit.exported = True  # A deferred Begin then does not ask for one phase.

    @property
    def promoted(self) -> bool:
        return self.shared.test_mode or bool(self.unit.gtrid) and not self.unit.local

    @property
    def loop(self) -> Optional[asyncio.AbstractEventLoop]:
        owner = self.unit.owner
        return owner.get_loop() if isinstance(owner, asyncio.Task) else None

    async def promote(self) -> None:
        with self.unit.working():
            await self.unit.promote()


# Each returns the transactions of a framework that are open around the running code, and are not
# units.
finders: List[Callable[[Target], List[Caller]]] = []


def around(target: Target) -> List[Caller]:
    """Those whose client lists the host."""
    def listing(found: List[Caller]) -> List[Caller]:
        return [one for one in found if one.shared.hosts.lists(target.url)]

    if (source := scope.current()) is not None:
        return listing([UnitCaller(source)])
    found = listing([one for find in finders for one in find(target)])
    if found or (source := threads.origin()) is None:
        return found
    return listing([UnitCaller(source, ENDED if source.kept else IN_THREAD)])


def refuse(found: List[Caller], why: str) -> Error:
    return [one.refuse_call(why) for one in found][0]


def of(target: Target) -> Optional[Caller]:
    """For a request without the header. Raises if it has a transaction, and can't carry that."""
    found = around(target)
    if len(found) > 1:
        raise refuse(found, _AMBIGUOUS)
    if found and found[0].obstacle:
        raise refuse(found, found[0].obstacle)
    return found[0] if found else None


def is_redundant(target: Target, header: str, call_id: str) -> bool:
    """Whether the request would get the same context without the header that the application has
    set. It is then better removed, because a redirect would pass it on. The headers of a call that
    the application collects itself must stay."""
    found, gtrid = around(target), header.partition(";")[0]
    if found and not any(gtrid in one.gtrids() for one in found):
        raise refuse(found, _OTHER_HEADER)
    return (len(found) == 1 and not found[0].obstacle and found[0].gtrids()[0] == gtrid and
            not (call_id and found[0].unit.account.is_running(call_id)))
