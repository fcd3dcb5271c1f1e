"""The units that the running code belongs to. The branch layer tracks them only as scopes."""
from typing import Optional, Tuple, cast

from .._branch import scope, threads
from .unit import Unit


def _resolved(found: Optional[scope.Scope]) -> Optional[Unit]:
    return None if found is None else cast(Unit, found.resolve())


def unit() -> Optional[Unit]:
    return _resolved(scope.current())


def units() -> Tuple[Unit, ...]:
    return tuple(cast(Unit, one.resolve()) for one in scope.units())


def starter() -> Optional[Unit]:
    return _resolved(threads.starter())
