"""Refuses writes to a Django database that takes no part in the running transaction."""
from typing import Any, Callable

from ..._branch import scope
from ..._drivers.screening import may_write

RESOURCE = "ASSENT_RESOURCE"


class WriteGuard:
    """An execute wrapper."""

    def __init__(self, source: Any, wrapper: Any, allowed: Callable[[Any], bool]) -> None:
        """`source`: a Unit or a PendingUnit. `allowed`: whether the database now takes part."""
        self.source = source
        self._wrapper = wrapper
        self._allowed = allowed
        wrapper.execute_wrappers.insert(0, self)  # Django pops others from the end.

    def remove(self) -> None:
        if self in self._wrapper.execute_wrappers:
            self._wrapper.execute_wrappers.remove(self)

    def __call__(self, execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
        wrapper = self._wrapper
        if (self._allowed(wrapper) or scope.current() is not self.source or
                not may_write(str(sql), wrapper.vendor == "postgresql")):
            return execute(sql, params, many, context)
        remedy = ("use assent.django.atomic(), and include the alias in `using`"
                  if wrapper.settings_dict.get(RESOURCE) else
                  f"set its {RESOURCE}, to None if it is to commit independently")
        raise self.source.resolve().refuse(f"a write to the database {wrapper.alias!r} would not "
                                           f"be part of the transaction: {remedy}")


def guard_against(unit: Any, wrapper: Any) -> None:
    """For a transaction that was begun without any of Django's databases."""
    if unit.sealed or wrapper.settings_dict.get(RESOURCE, "") is None or any(
            isinstance(one, WriteGuard) and one.source is unit for one in wrapper.execute_wrappers):
        return
    unit.exits.append(WriteGuard(unit, wrapper, lambda _: bool(unit.integrated)).remove)
