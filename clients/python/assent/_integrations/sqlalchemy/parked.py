"""Keeps a parked connection from code that has outlived its call. All calls of a transaction use
the same Connection, so each use is attributed by its context."""
import threading
import weakref
from typing import Any, Dict, List

from ..._branch import scope
from ..._drivers.detection import behind_proxies
from ..._transaction import running
from ...errors import InvalidArgument
from .member import Membership
from .usage import usage_of

_OUTLIVED = ("this Connection or cursor belongs to a call that has ended, or to another thread or "
             "task: use it only inside its request, or pass the Session")


def _is_running_call(membership: Membership, info: Dict[str, Any]) -> bool:
    unit, used = membership.unit, usage_of(info)
    return (unit in running.units() or running.starter() is unit or
            used is not None and used.is_given_to(scope.caller()))


def check_statement(membership: Membership, info: Dict[str, Any]) -> None:
    """Between calls, the unit itself refuses it."""
    if not (membership.unit.sealed or _is_running_call(membership, info)):
        raise InvalidArgument(f"{membership.resource}: {_OUTLIVED}")


class _RevocableCursor:
    """The cursors of SQLAlchemy's adapter for asyncpg still run statements after close()."""

    def __init__(self, cursor: Any, revoked: bool) -> None:
        vars(self).update(_cursor=cursor, _revoked=revoked)

    def revoke(self) -> None:
        vars(self)["_revoked"] = True

    def _usable(self) -> Any:
        if self._revoked:
            raise InvalidArgument(_OUTLIVED)
        return self._cursor

    def execute(self, *args: Any, **kwargs: Any) -> Any:
        return self._usable().execute(*args, **kwargs)

    def executemany(self, *args: Any, **kwargs: Any) -> Any:
        return self._usable().executemany(*args, **kwargs)

    def close(self) -> None:
        if not self._revoked:  # Otherwise another call may be using the connection.
            self._cursor.close()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._usable(), name)

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self._cursor, name, value)

    def __iter__(self) -> Any:
        return iter(self._usable())

    def __enter__(self) -> "_RevocableCursor":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Cursors:
    """Replaces cursor() of one pooled connection, which SQLAlchemy discards at its checkin. The
    running call gets the blocking drivers' own cursors, which their helper functions require."""

    def __init__(self, membership: Membership, pooled: Any) -> None:
        self._membership = membership
        self._pooled = weakref.ref(pooled)
        self._info: Dict[str, Any] = pooled.info
        self._lock = threading.Lock()
        self._open: "weakref.WeakSet[Any]" = weakref.WeakSet()
        pooled.cursor = self._create

    def _create(self, *args: Any, **kwargs: Any) -> Any:
        pooled: Any = self._pooled()
        if pooled is None or not pooled.is_valid:
            raise InvalidArgument(_OUTLIVED)
        cursor, membership = pooled.dbapi_connection.cursor(*args, **kwargs), self._membership
        with self._lock:
            if not _is_running_call(membership, self._info) or membership.unit.sealed:
                return _RevocableCursor(cursor, revoked=True)
            if membership.dialect.is_async:
                self._open.add(cursor := _RevocableCursor(cursor, revoked=False))
            else:
                self._open.add(behind_proxies(cursor))
        return cursor

    def take(self) -> List[Any]:
        """See Lease.take_cursors. It revokes those of asyncio's drivers instead."""
        with self._lock:
            cursors, self._open = list(self._open), weakref.WeakSet()
        if not self._membership.dialect.is_async:
            return cursors
        for cursor in cursors:
            cursor.revoke()
        return []
