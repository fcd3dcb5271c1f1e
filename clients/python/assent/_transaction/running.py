"""The units that the running code belongs to. The branch layer tracks them only as scopes."""
from typing import Optional, Tuple, cast

from .._branch import scope, threads
from .unit import Unit


def unit() -> Optional[Unit]:
    found = scope.units()
    return cast(Unit, found[0].resolve()) if found else None


def units() -> Tuple[Unit, ...]:
    return tuple(cast(Unit, one.resolve()) for one in scope.units())


def starter() -> Optional[Unit]:
    found = threads.starter()
    return None if found is None else cast(Unit, found.resolve())
