"""Follows a transaction into other threads, which do not inherit its context. Their writes would
otherwise commit independently without any error."""
import asyncio
import functools
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Callable, Optional, Tuple, Union
from weakref import WeakKeyDictionary

from . import scope, surroundings, waits
from .patching import wrap_method

Job = Union["asyncio.Task[Any]", "Future[None]"]
Worker = Union[Job, threading.Thread]

_started_by: "WeakKeyDictionary[threading.Thread, scope.Scope]" = WeakKeyDictionary()
_local = threading.local()
_follows_surroundings = False
_any_started = False  # By a unit. Most programs start none, and their statements need no lookup.


def install_hooks() -> None:
    wrap_method(ThreadPoolExecutor, "submit", _submit)
    wrap_method(threading.Thread, "start", _start)


def follow_surroundings() -> None:
    """From now on, threads and jobs inherit the surroundings of the code that starts them. A job
    then does not see what earlier jobs have left open in its thread."""
    global _follows_surroundings
    _follows_surroundings = True


def origin() -> Optional[scope.Scope]:
    """The unit that started this thread."""
    return None if scope.is_detached() else _started_by.get(threading.current_thread())


def starter() -> Optional[scope.Scope]:
    """The unit that started this thread, unless it has succeeded. The thread may be a worker that
    also serves other callers, so its writes can be refused, but can't be adopted."""
    unit = origin() if _any_started else None
    return None if unit is None or unit.kept else unit


def job() -> Optional[Job]:
    """The running task, or the running job of an executor if a unit submitted it."""
    caller = scope.caller()
    return caller if isinstance(caller, asyncio.Task) else getattr(_local, "job", None)


def wait() -> Optional[waits.Wait]:
    """The Wait for the running job of an executor, if its calls may be collected."""
    return getattr(_local, "wait", None)


def workers() -> Tuple[Worker, ...]:
    """The running task, job or thread that a unit started, and those that have submitted it."""
    running, thread = job(), threading.current_thread()
    if running is not None:
        return (running, *getattr(_local, "submitters", ()))
    return (thread,) if thread in _started_by else ()


def _submit(original: Any, executor: Any, function: Callable[..., Any], /, *args: Any,
            **kwargs: Any) -> Any:
    # InterpreterPoolExecutor pickles its jobs.
    if _follows_surroundings and type(executor).__module__ != "concurrent.futures.interpreter":
        function = functools.partial(_run_within, surroundings.for_job(scope.caller()), function)
    units = scope.units()
    if not units:
        # A worker thread that starts here also serves other callers.
        with surroundings.within(surroundings.NONE):
            return original(executor, function, *args, **kwargs)
    submitters = workers()
    waiting = waits.Wait(wait()) if _follows_surroundings else None

    def run() -> Any:
        running: "Future[None]" = Future()
        _local.job, _local.submitters, _local.wait = running, submitters, waiting
        try:
            with scope.within(units):
                return function(*args, **kwargs)
        finally:
            _local.job, _local.submitters, _local.wait = None, (), None
            running.set_result(None)

    with scope.detached():  # A worker thread that starts here does not belong to the unit.
        future = original(executor, run)
    if waiting is not None:
        waits.follow(future, waiting)
    return future


def _run_within(inherited: surroundings.Surroundings, function: Callable[..., Any], /, *args: Any,
                **kwargs: Any) -> Any:
    with surroundings.as_job(inherited):
        return function(*args, **kwargs)


def _start(original: Any, thread: threading.Thread, /, *args: Any, **kwargs: Any) -> Any:
    global _any_started
    unit = scope.current()
    # AnyIO's workers receive the context of each job.
    if not surroundings.is_anyio_worker(thread):
        if unit is not None:
            _any_started = True
            _started_by[thread] = unit
        if _follows_surroundings:
            surroundings.pass_to(thread)
    return original(thread, *args, **kwargs)
