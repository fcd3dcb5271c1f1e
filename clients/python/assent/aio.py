"""The asyncio client. See client.py for the documentation of each method."""
from functools import partial
from types import TracebackType
from typing import (Any, AsyncIterator, Awaitable, Callable, Iterable, List, Mapping, Optional,
                    Sequence, Type, TypeVar, Union)

from . import context
from ._api.ask import ask
from ._api.handle import Batch, Handle, batch_statements, must_be_awaited, operation
from ._api.repeat import repeat
from ._branch.agent_branch import Statement
from ._transaction.batch import BatchCall, BatchResult
from ._transaction.locks import LockOptions
from ._transaction.modes import new_join, new_transaction
from ._transaction.publishing import publish
from ._transaction.shared import Patience, Shared
from ._transaction.snapshot import SnapshotCore
from ._transport.agents import Addresses
from ._transport.io import AsyncIo
from ._transport.tls_files import Tls
from ._values.message import Key, Message
from ._values.options import BeginOptions, SessionOptions
from ._values.placeholders import collect
from ._values.results import Row, Rows
from ._values.service import ServiceOptions
from .locks import AsyncLock
from .outcome import Result

T = TypeVar("T")


class AsyncTransaction(Handle):
    """The asyncio version of Transaction. Several tasks may use its resources concurrently."""

    async def begin(self) -> "AsyncTransaction":
        await self._core.begin(self, in_block=False)
        return self

    async def __aenter__(self) -> "AsyncTransaction":
        await self._core.begin(self, in_block=True)
        return self

    async def __aexit__(self, _type: Optional[Type[BaseException]], error: Optional[BaseException],
                        _traceback: Optional[TracebackType]) -> None:
        await self._core.leave(error)

    @operation
    async def execute(self, resource: str, sql: str, *parameters: Any,
                      expect: Optional[int] = None, last: bool = False) -> Rows:
        statement = Statement(sql, collect(parameters), expect=expect)
        return (await self._core.agent_work.run(resource, [statement], last))[0]

    @operation
    async def try_execute(self, resource: str, sql: str, *parameters: Any) -> Rows:
        statement = Statement(sql, collect(parameters), keep_on_error=True)
        return (await self._core.agent_work.run(resource, [statement]))[0]

    @operation
    async def execute_many(self, resource: str, sql: str, rows: Iterable[Any], *,
                           expect: Optional[int] = None) -> int:
        statements = [Statement(sql, parameters, expect=expect) for parameters in rows]
        results = await self._core.agent_work.run(resource, statements)
        return sum(one.rowcount for one in results)

    @operation
    async def execute_batch(self, resource: str, statements: Batch, *,
                            last: bool = False) -> List[Rows]:
        return await self._core.agent_work.run(resource, batch_statements(statements), last)

    async def stream(self, resource: str, sql: str, *parameters: Any,
                     more_results: Optional[List[Rows]] = None) -> AsyncIterator[Row]:
        with self._core.working():
            statement = Statement(sql, collect(parameters))
            stream = await self._core.agent_work.stream(resource, statement, more_results)
        while True:
            with self._core.working():
                rows = await stream.next()
            if rows is None:
                return
            for row in rows:
                yield row

    @must_be_awaited
    async def publish(self, resource: str, destination: str, payload: Any = None, *,
                      key: Optional[Key] = None, content_type: Optional[str] = None,
                      headers: Optional[Mapping[str, str]] = None, route: Optional[str] = None,
                      tombstone: bool = False) -> str:
        return await publish(self._core, resource, destination, payload, key, content_type,
                             headers, route, tombstone)

    @operation
    async def open(self, resource: str, *, isolation: Optional[str] = None,
                   read_only: bool = False, lock_timeout: float = 0) -> None:
        options = SessionOptions(isolation, read_only, lock_timeout)
        await self._core.agent_work.open(resource, options)

    @operation
    async def enlist(self, resource: str, connection: Any, *, role: str = "") -> None:
        await self._core.enlist(resource, connection, role)

    @operation
    async def borrow(self, resource: str, acquire: Callable[[], Any], release: Callable[[Any], Any],
                     *, contended: Optional[Callable[[], object]] = None) -> Any:
        """The functions run in the event loop. The first two may return awaitables."""
        return await self._core.borrow(resource, acquire, release, contended)

    @operation
    async def lock(self, name: str, *, wait: float = 0, shared: bool = False,
                   label: str = "") -> int:
        return await self._core.lock(LockOptions(name, wait, shared, label))

    @operation
    async def promote(self) -> None:
        """Makes a local-first transaction global. Call it before headers() or gtrid, which can't
        await. It has no effect on other transactions."""
        await self._core.promote()

    async def finish(self) -> None:
        await self._join("finish").leave(None)

    async def commit(self) -> Result:
        return await self._core.commit()

    async def rollback(self) -> None:
        await self._core.rollback()


class AsyncSnapshot:
    """The asyncio version of Snapshot."""

    def __init__(self, core: SnapshotCore) -> None:
        self._tx = AsyncTransaction(core)

    async def __aenter__(self) -> "AsyncSnapshot":
        await self._tx.__aenter__()
        return self

    async def __aexit__(self, *error: Any) -> None:
        await self._tx.__aexit__(*error)

    @property
    def gtrid(self) -> str:
        return self._tx.gtrid

    async def execute(self, resource: str, sql: str, *parameters: Any,
                      expect: Optional[int] = None) -> Rows:
        return await self._tx.execute(resource, sql, *parameters, expect=expect)

    async def execute_batch(self, resource: str, statements: Batch) -> List[Rows]:
        return await self._tx.execute_batch(resource, statements)

    def stream(self, resource: str, sql: str, *parameters: Any,
               more_results: Optional[List[Rows]] = None) -> AsyncIterator[Row]:
        return self._tx.stream(resource, sql, *parameters, more_results=more_results)


class AsyncClient:
    """The asyncio version of Client."""

    def __init__(self, coordinators: Optional[Union[str, Sequence[str]]] = None, *,
                 agents: Optional[Addresses] = None, tls: Optional[Tls] = None,
                 agent_tls: Optional[Tls] = None, patience: Patience = Patience(),
                 one_phase: Optional[bool] = None, local_first: bool = False,
                 test_mode: bool = False, max_held_sessions: int = 64,
                 safeguards: bool = False,
                 propagate_to: Optional[Union[str, Sequence[str]]] = None,
                 service: Optional[str] = None, join_lock_timeout: Optional[float] = None,
                 tenant_settings: Optional[Union[str, Sequence[str]]] = None) -> None:
        self._shared = Shared(AsyncIo(), coordinators, agents, tls, agent_tls, patience, one_phase,
                              local_first, test_mode, max_held_sessions, safeguards, propagate_to,
                              ServiceOptions(service, join_lock_timeout, tenant_settings))

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        await self._shared.close()

    @property
    def published(self) -> List[Message]:
        return self._shared.published

    def transaction(self, *, label: str = "", client_key: str = "", timeout: float = 0,
                    protocol: str = "2pc", connections: Optional[Mapping[str, Any]] = None,
                    resources: Sequence[str] = (), wait_applied: bool = True,
                    traceparent: str = "", one_phase: Optional[bool] = None,
                    isolation: Optional[str] = None,
                    local_first: Optional[bool] = None) -> AsyncTransaction:
        options = BeginOptions(label, client_key, timeout, protocol, resources, connections or {},
                               wait_applied, traceparent, one_phase, isolation)
        return AsyncTransaction(new_transaction(self._shared, options, local_first))

    def snapshot(self, resources: Sequence[str], *, label: str = "", timeout: float = 0,
                 traceparent: str = "") -> AsyncSnapshot:
        return AsyncSnapshot(SnapshotCore(self._shared, resources, label, timeout, traceparent))

    def join(self, carrier: context.Carrier, *, connections: Optional[Mapping[str, Any]] = None,
             key: Optional[str] = None, fingerprint: str = "", label: str = "") -> AsyncTransaction:
        core = new_join(self._shared, carrier, connections, key, fingerprint, label)
        return AsyncTransaction(core)

    async def run_joined(self, carrier: context.Carrier,
                         work: Callable[[AsyncTransaction], Awaitable[T]], **options: Any) -> T:
        tx = self.join(carrier, **options)
        answer: T = await tx._join("run_joined").run(tx, work)
        return answer

    async def run(self, work: Callable[[AsyncTransaction], Awaitable[T]], *,
                  retry_for: float = 30, **options: Any) -> T:
        make = partial(self.transaction, **options)
        answer: T = await repeat(self._shared, make, work, retry_for)
        return answer

    async def batch(self, statements: Iterable[Sequence[Any]], *, label: str = "",
                    client_key: str = "", timeout: float = 0, protocol: str = "2pc",
                    isolation: Optional[str] = None, retry_for: float = 30,
                    traceparent: str = "") -> BatchResult:
        options = BeginOptions(label, client_key, timeout, protocol, traceparent=traceparent)
        return await BatchCall(self._shared, statements, options, isolation).run(retry_for)

    def lock(self, name: str, *, wait: float = 0, shared: bool = False,
             label: str = "") -> AsyncLock:
        return AsyncLock(self._shared, LockOptions(name, wait, shared, label))

    async def ask(self, sql: str, *, resources: Sequence[str] = (), reduce: str = "union",
                  consistent: bool = False, timeout: float = 10) -> Rows:
        return await ask(self._shared, sql, resources, reduce, consistent, timeout)

    async def outcome(self, gtrid: str) -> Result:
        return await self._shared.outcome(gtrid)

    async def resolve(self, gtrid: str, timeout: float = 60) -> Result:
        return await self._shared.resolve(gtrid, timeout)
