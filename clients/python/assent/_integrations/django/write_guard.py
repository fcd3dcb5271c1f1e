"""Refuses writes to a Django database that takes no part in the running transaction."""
import threading
from typing import Any, Callable, Optional

from ..._branch import scope, threads
from ..._drivers.screening import QUERY_REMEDY, may_have_effects, may_write
from ..._transaction.resumed.call import CallCore
from ..._values.safeguards import Safeguards
from ...errors import InvalidArgument
from .rules import RESOURCE, Rules, rules_of


def _writes(sql: Any, wrapper: Any) -> bool:
    return may_have_effects(str(sql), wrapper.vendor == "postgresql")


class WriteGuard:
    """An execute wrapper."""

    def __init__(self, source: Any, wrapper: Any, allowed: Callable[[Any], bool],
                 safeguards: Safeguards, exclusive: bool = True) -> None:
        """`source`: a Unit or a PendingUnit. `allowed`: whether the database now takes part.
        `exclusive`: as in Rules."""
        self.source = source
        self._wrapper = wrapper
        self._allowed = allowed
        self._safeguards = safeguards
        self._exclusive = exclusive
        wrapper.execute_wrappers.insert(0, self)  # Django pops others from the end.

    def remove(self) -> None:
        if self in self._wrapper.execute_wrappers:
            self._wrapper.execute_wrappers.remove(self)

    def _refuses(self, sql: Any) -> bool:
        if not _writes(sql, self._wrapper):
            return False
        if self._exclusive and may_write(str(sql), self._wrapper.vendor == "postgresql"):
            return True
        return self._safeguards.apply("a write or a function call in a scope commits "
                                      "independently, because its alias takes no part")

    def __call__(self, execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
        wrapper, source = self._wrapper, self.source
        if self._allowed(wrapper) or scope.current() is not source or not self._refuses(sql):
            return execute(sql, params, many, context)
        remedy = ("use assent.django.atomic(), and include the alias in `using`"
                  if wrapper.settings_dict.get(RESOURCE) else
                  f"write through an alias that has an {RESOURCE}, or set its {RESOURCE}, to None "
                  "if it is to commit independently")
        raise self.source.resolve().refuse(f"a write to the database {wrapper.alias!r} would not "
                                           f"be part of the transaction: {remedy}. {QUERY_REMEDY}")


def guard_against(unit: Any, wrapper: Any) -> None:
    """For a transaction that was begun without any of Django's databases."""
    if unit.sealed or wrapper.settings_dict.get(RESOURCE, "") is None or any(
            isinstance(one, WriteGuard) and one.source is unit for one in wrapper.execute_wrappers):
        return
    guard = WriteGuard(unit, wrapper, lambda _: bool(unit.integrated), unit.shared.safeguards)
    unit.exits.append(guard.remove)


def inherited_rules() -> Optional[Rules]:
    """Those of the caller's scope, if that runs in another thread or has ended."""
    rules = rules_of(scope.current() or threads.starter())
    return None if rules is None or rules.thread is threading.current_thread() else rules


def refuse_stray_write(sql: Any, wrapper: Any, rules: Rules) -> None:
    """`rules`: inherited ones. The scope can still commit, as after any other error of a thread."""
    if (rules.covers(wrapper.alias, wrapper.settings_dict) and _writes(sql, wrapper) and
            rules.safeguards.apply("a write or a function call of a scope's thread or task commits "
                                   "independently")):
        why = "has ended" if rules.thread is None else "runs in another thread"
        raise InvalidArgument(
            f"a write to the database {wrapper.alias!r} would not be part of its transaction, "
            f"which {why}: write in the thread of the block, or start independent work inside "
            f"`with assent.detached():`. {QUERY_REMEDY}")


def _guard_thread(execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
    wrapper = context["connection"]
    if getattr(wrapper, "membership", None) is None and (rules := inherited_rules()):
        refuse_stray_write(sql, wrapper, rules)
        if isinstance(call := scope.current() or threads.starter(), CallCore):
            call.check_outside_read(wrapper.settings_dict.get(RESOURCE) or "")
    return execute(sql, params, many, context)


def guard_thread(wrapper: Any) -> None:
    """From now on, the database object refuses the writes of scopes that are not its thread's."""
    if _guard_thread not in wrapper.execute_wrappers:
        wrapper.execute_wrappers.insert(0, _guard_thread)  # Django pops others from the end.
