"""Lets a join keep a connection of SQLAlchemy's pool until the decision."""
from typing import Any, Awaitable, Callable, Optional

from sqlalchemy.pool import NullPool, QueuePool

from ..._drivers.loan import Loan
from ..._transaction.unit import Unit


class PoolLoan(Loan):
    def __init__(self, pool: Any, check_in: Callable[[bool], Awaitable[None]]) -> None:
        self.observable = isinstance(pool, QueuePool)
        self._pool = pool
        self._check_in = check_in

    def is_contended(self) -> bool:
        """The pool shows neither its waiters nor the limit of its overflow."""
        pool = self._pool
        return bool(pool.size() and not pool.checkedin() and pool.overflow() >= 0)

    async def end(self, reusable: bool) -> None:
        await self._check_in(reusable)


def loan_of(unit: Unit, pool: Any, check_in: Callable[[bool], Awaitable[None]]) -> Optional[Loan]:
    """Other kinds of pools give one connection to several users."""
    exclusive = isinstance(pool, (QueuePool, NullPool))
    return PoolLoan(pool, check_in) if unit.holds_sessions and exclusive else None
