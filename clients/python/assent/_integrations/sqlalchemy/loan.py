"""Lets a join keep a connection of SQLAlchemy's pool until the decision."""
import inspect
from typing import Any, Awaitable, Callable, Dict, Hashable, List, Optional

from sqlalchemy.pool import NullPool, QueuePool

from ..._drivers.loan import Lease, Loan
from ..._transaction.unit import Unit
from .member import CALL_SAVEPOINTS
from .parked import Cursors


def max_overflow(pool_class: type, arguments: Dict[str, Any]) -> Optional[int]:
    """That of a pool which will be created with these arguments. The pool does not show it."""
    parameter = inspect.signature(pool_class).parameters.get("max_overflow")
    limit = arguments.get("max_overflow", parameter and parameter.default)
    return limit if isinstance(limit, int) else None


class PoolLoan(Loan):
    def __init__(self, pool: Any, check_in: Callable[[bool], Awaitable[None]],
                 overflow_limit: Optional[int]) -> None:
        """`overflow_limit`: negative if there is none. An unknown one counts as 0."""
        self.observable = isinstance(pool, QueuePool)
        self._pool = pool
        self._check_in = check_in
        self._overflow_limit = overflow_limit or 0

    def is_contended(self) -> bool:
        """Whether a request would have to wait. The pool does not show its waiters."""
        pool = self._pool
        return bool(pool.size() and not pool.checkedin() and
                    0 <= self._overflow_limit <= pool.overflow())

    async def end(self, reusable: bool) -> None:
        await self._check_in(reusable)


class PoolLease(PoolLoan, Lease):
    savepoints = CALL_SAVEPOINTS

    def __init__(self, pool: Any, check_in: Callable[[bool], Awaitable[None]],
                 overflow_limit: Optional[int], owner: Hashable, state: Any,
                 cursors: Cursors) -> None:
        """`state`: the data that a later call needs to use the connection."""
        super().__init__(pool, check_in, overflow_limit)
        self.owner = owner
        self.state = state
        self._cursors = cursors

    def take_cursors(self) -> List[Any]:
        return self._cursors.take()


def is_exclusive(pool: Any) -> bool:
    """Other kinds of pools give one connection to several users."""
    return isinstance(pool, (QueuePool, NullPool))


def loan_of(unit: Unit, pool: Any, check_in: Callable[[bool], Awaitable[None]],
            overflow_limit: Optional[int] = None) -> Optional[Loan]:
    if unit.holds_sessions and is_exclusive(pool):
        return PoolLoan(pool, check_in, overflow_limit)
    return None
