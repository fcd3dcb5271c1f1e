"""The base class of Transaction and AsyncTransaction."""
import functools
import inspect
from typing import Any, Callable, Dict, Iterable, List, Optional, Sequence, TypeVar, Union, cast

from .. import context
from .._branch.agent_branch import Statement
from .._transaction import running
from .._transaction.callers import Target
from .._transaction.join import JoinCore
from .._transaction.outgoing import Call
from .._transaction.testing import TestModeJoin
from .._transaction.unit import Unit
from .._values import receipts
from ..errors import InvalidArgument
from ..outcome import Result

Method = TypeVar("Method", bound=Callable[..., Any])
Batch = Iterable[Union[str, Sequence[Any]]]


def operation(method: Method) -> Method:
    """The call prevents the commit unless it succeeds: also if its arguments are wrong, or if it is
    never awaited."""
    @functools.wraps(method)
    def blocking(self: "Handle", *args: Any, **kwargs: Any) -> Any:
        with self._core.working():
            return method(self, *args, **kwargs)

    @functools.wraps(method)
    async def asynchronous(self: "Handle", *args: Any, **kwargs: Any) -> Any:
        with self._core.working():
            return await method(self, *args, **kwargs)

    return cast(Method, must_be_awaited(asynchronous) if inspect.iscoroutinefunction(method)
                else blocking)


def must_be_awaited(method: Method) -> Method:
    """The call prevents the commit if it is never awaited."""
    @functools.wraps(method)
    def asynchronous(self: "Handle", *args: Any, **kwargs: Any) -> Any:
        async def awaited() -> Any:
            self._core.operations.discard(unawaited)
            return await method(self, *args, **kwargs)

        unawaited = object()
        self._core.operations.add(unawaited)
        return awaited()

    inspect.markcoroutinefunction(asynchronous)
    return cast(Method, asynchronous)


def batch_statements(batch: Batch) -> List[Statement]:
    if isinstance(batch, str):
        raise InvalidArgument(f"statements is the string {batch[:80]!r}: pass a list")
    statements = []
    for number, entry in enumerate(batch, 1):
        fields = (entry,) if isinstance(entry, str) else entry
        types = (str, (list, tuple, dict), (int, type(None)))
        if not (isinstance(fields, (list, tuple)) and 1 <= len(fields) <= len(types) and
                all(map(isinstance, fields, cast(Any, types)))):
            raise InvalidArgument(f"statement {number} of the batch is {entry!r:.200}: pass sql, "
                                  "(sql, [parameters]) or (sql, [parameters], expect)")
        statements.append(Statement(**dict(zip(("sql", "parameters", "expect"), fields))))
    return statements


def current() -> Any:
    """The Transaction or AsyncTransaction in whose block the caller runs, or None."""
    unit = running.unit()
    if unit is not None and unit.sealed:
        unit.check_open()
    return unit and unit.public


def headers() -> Dict[str, str]:
    """The headers that pass the current transaction to another service."""
    transaction: Optional[Handle] = current()
    if transaction is None:
        raise InvalidArgument("assent.headers() was called outside a transaction: call it inside "
                              "the block, or test assent.current() first")
    return transaction.headers()


class Handle:
    # Notifies an integration of each on_commit callback, so that a savepoint can withdraw it.
    _note_callback: Optional[Callable[[Callable[[], Any]], None]] = None

    def __init__(self, core: Unit) -> None:
        self._core = core

    @property
    def gtrid(self) -> str:
        """The global transaction ID. Store it before the end if another process may have to ask
        for the outcome (Client.resolve). Reading it promotes a local transaction; it is empty
        after one that ended locally."""
        self._core.identify()
        return self._core.gtrid

    @property
    def traceparent(self) -> str:
        """The W3C Trace Context header for the spans of the work. Empty if none was given."""
        self._core.identify()
        return self._core.traceparent

    @property
    def remaining(self) -> float:
        """Seconds until the deadline."""
        self._core.identify()
        return self._core.remaining

    @property
    def result(self) -> Optional[Result]:
        """The outcome, once it is known."""
        return self._core.result

    def headers(self) -> Dict[str, str]:
        """The headers that let another service join this transaction (Client.join). With an
        access policy they contain a secret: don't log them."""
        self._core.exported = self._core.headers_read = True
        self._core.calls.note_headers()
        if self._core.local:
            self._core.check_open()
        return {context.HEADER: context.write(self.gtrid, self.remaining, self._core.token)}

    @operation
    def call(self, method: str, url: str, *, key: str = "",
             body: Union[str, bytes] = b"") -> Call:
        """Begins a call through a library that has no interceptor. The arguments describe the
        request, which the application sends itself.

        key: its idempotency key. A success acknowledges the earlier failures of calls with equal
            arguments."""
        for name, value in (("method", method), ("url", url), ("key", key)):
            if not isinstance(value, str):
                raise InvalidArgument(f"{name} is {value!r}: pass a string")
        target = Target(method, url)
        return Call(self._core, target, target.identify(key, body))

    @operation
    def on_commit(self, callback: Callable[[], Any]) -> None:
        """Calls `callback` after the global commit; in a join, from a background thread or task,
        with the present values of the context variables. Its exceptions are logged."""
        if not callable(callback):
            raise InvalidArgument(f"callback is {callback!r}: pass a function")
        callback = self._core.portable(callback)
        self._core.callbacks.append(callback)
        if self._note_callback is not None:
            self._note_callback(callback)

    @operation
    def set_result(self, value: Any) -> None:
        """For a join with a key: stores the JSON value that a retry gets in
        AlreadyJoined.result."""
        self._join("set_result").set_result(value)

    def reply_headers(self) -> Dict[str, str]:
        """Returns the headers or gRPC trailers for the reply of a join that has ended, even with an
        exception. They contain the join's receipt, if the caller requested one and it exists."""
        join = self._join("reply_headers")
        if join.public is not None:
            raise InvalidArgument("reply_headers() was called inside the join: call it after the "
                                  "end of the block", gtrid=join.gtrid)
        receipt = join.receipt
        return {} if receipt is None else {receipts.RECEIPT_HEADER: receipts.write(receipt)}

    def _join(self, method: str) -> Union[JoinCore, TestModeJoin]:
        if not isinstance(self._core, (JoinCore, TestModeJoin)):
            raise InvalidArgument(f"{method}() applies only to Client.join", gtrid=self._core.gtrid)
        return self._core
