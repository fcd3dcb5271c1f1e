"""Runs coroutines of the blocking client in the background. One that is parked has no thread."""
import os
import threading
import types
from collections import deque
from contextvars import Context
from typing import Any, Coroutine, Deque, Generator, List, Protocol, Set

THREAD_NAME = "assent-background"
# The threads delay the exit of the process while a coroutine is unfinished, and this much longer.
_IDLE_MAX = 0.1


class Event(Protocol):
    """A future of the standard library or of gRPC."""

    def add_done_callback(self, callback: Any, /) -> None: ...


@types.coroutine
def park(event: Event) -> Generator[Any, None, None]:
    """In a coroutine of start(): continues in one of the threads when the event is done."""
    yield event


class _Task:
    def __init__(self, step: Coroutine[Any, Any, None]) -> None:
        self._step = step
        self._context = Context()

    def advance(self) -> Any:
        """Returns the event that it waits for. None: it has ended."""
        try:
            while not hasattr(event := self._context.run(self._step.send, None),
                              "add_done_callback"):
                pass  # A pause.
        except StopIteration:
            return None
        return event


class _Threads:
    """Each ready task gets a thread, because it may block on a database."""

    def __init__(self) -> None:
        self.tasks: Set[_Task] = set()
        self._changed = threading.Condition()
        self._ready: Deque[_Task] = deque()
        self._threads = self._idle = 0

    def start(self, task: _Task) -> None:
        with self._changed:
            self.tasks.add(task)
            if not self._threads:
                self._add_thread()
        self._advance(task)

    def _advance(self, task: _Task) -> None:
        event = None
        try:
            event = task.advance()
        finally:
            if event is None:
                self.tasks.discard(task)
            else:
                event.add_done_callback(lambda _: self._resume(task))

    def _resume(self, task: _Task) -> None:
        with self._changed:
            if len(self._ready) >= self._idle:
                self._add_thread()
            if self._threads:
                self._ready.append(task)
                self._changed.notify()
                return
        self._advance(task)

    def _add_thread(self) -> None:
        try:
            Context().run(lambda: threading.Thread(target=self._serve, name=THREAD_NAME,
                                                   daemon=False).start())
        except RuntimeError:  # No threads are left, or the interpreter is exiting.
            return
        self._threads += 1

    def _serve(self) -> None:
        while task := self._next():
            self._advance(task)
            del task  # It may hold the last reference to a client.

    def _next(self) -> Any:
        with self._changed:
            self._idle += 1
            while not self._ready:
                self._changed.wait(_IDLE_MAX)
                if not self._ready and (self._threads > 1 or not self.tasks):
                    self._threads -= 1
                    break
            self._idle -= 1
            return self._ready.popleft() if self._ready else None


_threads = _Threads()
_of_parents: List[_Threads] = []  # Garbage collection would close the parent's connections.


def start(step: Coroutine[Any, Any, None]) -> None:
    """The caller runs it until it first parks. It must not raise."""
    _threads.start(_Task(step))


def _in_child() -> None:
    global _threads
    _of_parents.append(_threads)
    _threads = _Threads()


os.register_at_fork(after_in_child=_in_child)
