"""Follows a transaction into other threads. Frameworks give each thread its own connection, whose
writes would otherwise commit independently without any error."""
import threading
import weakref
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Optional

from .._core import scope
from .._core.patching import wrap_method
from .._core.unit import Unit

_started_by: "weakref.WeakKeyDictionary[threading.Thread, weakref.ref[Unit]]" = (
    weakref.WeakKeyDictionary())


def install_hooks() -> None:
    wrap_method(ThreadPoolExecutor, "submit", _submit)
    wrap_method(threading.Thread, "start", _start)


def starter() -> Optional[Unit]:
    """The open unit that started this thread. The thread may be a worker that also serves other
    callers, so its writes can be refused, but can't be adopted."""
    reference = _started_by.get(threading.current_thread())
    unit = reference() if reference else None
    return None if unit is None or unit.sealed or scope.is_detached() else unit


def _submit(original: Any, executor: Any, job: Callable[..., Any], /, *args: Any,
            **kwargs: Any) -> Any:
    units = scope.units()
    if not units:
        return original(executor, job, *args, **kwargs)
    with scope.detached():  # A worker thread that starts here does not belong to the unit.
        return original(executor, scope.within(units)(job), *args, **kwargs)


def _start(original: Any, thread: threading.Thread) -> None:
    unit = scope.current()
    # AnyIO's workers receive the context of each job.
    if unit is not None and not type(thread).__module__.startswith("anyio."):
        _started_by[thread] = weakref.ref(unit)
    original(thread)
