"""Tracks the transactions of frameworks that are open around the running code, and are not units.
Tasks inherit them from their creator."""
import threading
from contextlib import contextmanager
from contextvars import ContextVar, Token
from typing import Any, Container, ContextManager, Iterator, NamedTuple, Optional, Tuple
from weakref import WeakKeyDictionary


class Lifetime:
    """The lifetime of one transaction. Unlike an entry, it is visible to work that outlives it."""

    def __init__(self, shared: Any) -> None:
        """`shared`: the state of the transaction's client."""
        self.shared = shared
        self.ended = False
        # Set at the end, if late work is to be refused: the tasks that were still running.
        self.outlived_by: Optional[Container[object]] = None
        self.ended_in: object = None  # The job that has ended it, and so is not late.

    def end(self) -> None:
        self.ended, self.ended_in = True, _running_job()


class Request:
    """The entries and lifetimes that AnyIO's workers have opened for one HTTP request. FastAPI runs
    each blocking dependency there, in a context that the path operation function does not
    inherit."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.entries: Tuple[Any, ...] = ()
        self.lifetimes: Tuple[Lifetime, ...] = ()


class Surroundings(NamedTuple):
    detachment: object = None  # Identifies the innermost detached() block.
    entries: Tuple[Any, ...] = ()  # An integration defines them.
    lifetimes: Tuple[Lifetime, ...] = ()  # Of the transactions that this context has begun.
    submitted_in: Tuple[Lifetime, ...] = ()  # Those during which this job was submitted.
    started_in: Tuple[Lifetime, ...] = ()  # Those during which this thread was started.
    request: Optional[Request] = None

    @property
    def running(self) -> Tuple[Lifetime, ...]:
        return tuple(one for one in self.lifetimes if not one.ended)


NONE = Surroundings()
_current: ContextVar[Optional[Surroundings]] = ContextVar("assent_surroundings", default=None)
_inherited: "WeakKeyDictionary[threading.Thread, Surroundings]" = WeakKeyDictionary()
_local = threading.local()


def current() -> Surroundings:
    found = _current.get()
    return _inherited.get(threading.current_thread(), NONE) if found is None else found


def replace(new: Surroundings) -> "Token[Optional[Surroundings]]":
    return _current.set(new)


def restore(token: "Token[Optional[Surroundings]]") -> None:
    _current.reset(token)


def with_request() -> Surroundings:
    """The current surroundings, plus the open entries and lifetimes of their request."""
    found = current()
    if (request := found.request) is None:
        return found
    return found._replace(entries=found.entries + request.entries,
                          lifetimes=found.lifetimes + request.lifetimes, request=None)


def in_request() -> ContextManager[None]:
    return within(current()._replace(request=Request()))


def is_anyio_worker(thread: threading.Thread) -> bool:
    return type(thread).__module__.startswith("anyio.")


def request_of_worker() -> Optional[Request]:
    request = current().request
    return request if request and is_anyio_worker(threading.current_thread()) else None


def for_job(caller: object) -> Surroundings:
    """The job of a task that is late is late too."""
    found = with_request()
    submitted_in = {*_submitted_in(found), *found.running, *filter(None, [outlived(caller)])}
    return found._replace(submitted_in=tuple(submitted_in)) if submitted_in else found


@contextmanager
def as_job(inherited: Surroundings) -> Iterator[None]:
    """The thread also keeps them, because the job of asyncio.to_thread enters another context."""
    outer, _local.job = _running_job(), inherited
    try:
        with within(inherited):
            yield
    finally:
        _local.job = outer


def _running_job() -> Optional[Surroundings]:
    return getattr(_local, "job", None)


def _submitted_in(found: Surroundings) -> Tuple[Lifetime, ...]:
    job = _running_job()
    if job is None or job.detachment is not found.detachment:
        return found.submitted_in
    return tuple(one for one in found.submitted_in + job.submitted_in if one.ended_in is not job)


def pass_to(thread: threading.Thread) -> None:
    found = with_request()
    _inherited[thread] = found._replace(submitted_in=(), started_in=found.running)


def begin(lifetime: Lifetime) -> None:
    found = current()
    replace(found._replace(lifetimes=(*found.running, lifetime)))
    if request := request_of_worker():
        with request.lock:
            request.lifetimes = (*(one for one in request.lifetimes if not one.ended), lifetime)


def outlived(caller: object) -> Optional[Lifetime]:
    """A transaction that has started this task, or the running job or thread, and has ended."""
    found = current()
    starters = _submitted_in(found) + found.started_in
    return next((one for one in found.lifetimes + starters if one.outlived_by is not None and (
        caller in one.outlived_by or one in starters)), None)


@contextmanager
def within(surroundings: Surroundings) -> Iterator[None]:
    token = _current.set(surroundings)
    try:
        yield
    finally:
        _current.reset(token)
