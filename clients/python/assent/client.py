"""The blocking client. Share one Client among all threads."""
from functools import partial
from types import TracebackType
from typing import (Any, Callable, Iterable, Iterator, List, Mapping, Optional, Sequence, Type,
                    TypeVar, Union)

from . import context
from ._api.ask import ask
from ._api.handle import Batch, Handle, batch_statements, operation
from ._api.repeat import repeat
from ._branch.agent_branch import RowStream, Statement
from ._transaction.batch import BatchCall, BatchResult
from ._transaction.locks import LockOptions
from ._transaction.modes import new_join, new_transaction
from ._transaction.publishing import publish
from ._transaction.shared import Patience, Shared
from ._transaction.snapshot import SnapshotCore
from ._transport.agents import Addresses
from ._transport.io import BlockingIo, finish
from ._transport.tls_files import Tls
from ._values.message import Key, Message
from ._values.options import BeginOptions, SessionOptions
from ._values.placeholders import collect
from ._values.results import Row, Rows
from ._values.service import ServiceOptions
from .locks import Lock
from .outcome import Result

T = TypeVar("T")


class Transaction(Handle):
    """Use it in a with statement: it commits at the end, or rolls back if the body raises.

        with client.transaction(label="order") as tx:
            tx.execute("orders_pg", "UPDATE ... WHERE id = %s", 7)

    Alternatively call begin(), then commit() or rollback(). After a failure of any call except
    try_execute it can only roll back. Several threads may use its resources concurrently.
    """

    def begin(self) -> "Transaction":
        finish(self._core.begin(self, in_block=False))
        return self

    def __enter__(self) -> "Transaction":
        finish(self._core.begin(self, in_block=True))
        return self

    def __exit__(self, _type: Optional[Type[BaseException]], error: Optional[BaseException],
                 _traceback: Optional[TracebackType]) -> None:
        finish(self._core.leave(error))

    @operation
    def execute(self, resource: str, sql: str, *parameters: Any, expect: Optional[int] = None,
                last: bool = False) -> Rows:
        """Runs one statement. The placeholder is %s on every database. Pass parameters as further
        arguments, as one list, or as a dict for %(name)s.

        expect: the number of rows that it must change or return; otherwise the transaction aborts.
        last: prepares the branch after this statement, which saves a round trip at commit."""
        statement = Statement(sql, collect(parameters), expect=expect)
        return finish(self._core.agent_work.run(resource, [statement], last))[0]

    @operation
    def try_execute(self, resource: str, sql: str, *parameters: Any) -> Rows:
        """Like execute, but a failure raises StatementError and undoes only this statement."""
        statement = Statement(sql, collect(parameters), keep_on_error=True)
        return finish(self._core.agent_work.run(resource, [statement]))[0]

    @operation
    def execute_many(self, resource: str, sql: str, rows: Iterable[Any], *,
                     expect: Optional[int] = None) -> int:
        """Runs a statement once for each list or dict of parameters, in batches. Returns the total
        number of rows changed. `expect` applies to each execution."""
        statements = [Statement(sql, parameters, expect=expect) for parameters in rows]
        return sum(one.rowcount for one in
                   finish(self._core.agent_work.run(resource, statements)))

    @operation
    def execute_batch(self, resource: str, statements: Batch, *,
                      last: bool = False) -> List[Rows]:
        """Runs several statements in one round trip. Each is `sql`, `(sql, parameters)` or
        `(sql, parameters, expect)`."""
        return finish(self._core.agent_work.run(resource, batch_statements(statements), last))

    @operation
    def stream(self, resource: str, sql: str, *parameters: Any,
               more_results: Optional[List[Rows]] = None) -> Iterator[Row]:
        """Streams a result of any size. Unread rows are discarded before the next statement on the
        resource. The later result sets of a CALL are appended to `more_results` after the last row
        has arrived."""
        statement = Statement(sql, collect(parameters))
        return self._read(finish(self._core.agent_work.stream(resource, statement, more_results)))

    def _read(self, stream: RowStream) -> Iterator[Row]:
        while True:
            with self._core.working():
                rows = finish(stream.next())
            if rows is None:
                return
            yield from rows

    def publish(self, resource: str, destination: str, payload: Any = None, *,
                key: Optional[Key] = None, content_type: Optional[str] = None,
                headers: Optional[Mapping[str, str]] = None, route: Optional[str] = None,
                tombstone: bool = False) -> str:
        """Adds a message to the resource's outbox, and returns its UUID. It is delivered if the
        transaction commits. The call uses the resource's enlisted connection, or else its agent.

        payload: bytes are sent unchanged, a string as UTF-8, and any other value as JSON.
        key: messages with one key stay in order, and their transactions wait for each other.
        content_type: by default application/octet-stream, text/plain or application/json.
        route: a Kafka topic or a RabbitMQ routing key that the destination allows.
        tombstone: sends a Kafka record with a key and no payload."""
        return finish(publish(self._core, resource, destination, payload, key, content_type,
                              headers, route, tombstone))

    @operation
    def open(self, resource: str, *, isolation: Optional[str] = None, read_only: bool = False,
             lock_timeout: float = 0) -> None:
        """Opens a branch with options. Call it before the first statement on the resource.

        isolation: "read committed", "repeatable read" or "serializable".
        read_only: enforced by the database; the branch needs no prepare or commit.
        lock_timeout: seconds that a statement waits for a lock."""
        options = SessionOptions(isolation, read_only, lock_timeout)
        finish(self._core.agent_work.open(resource, options))

    @operation
    def enlist(self, resource: str, connection: Any, *, role: str = "") -> None:
        """Enlists a connection that was not passed to Client.transaction. See `connections` there
        for the kinds that are superseded.

        role: the connection's PostgreSQL role, if it differs from the agent's. The agent then
            checks that it could finish the branch."""
        finish(self._core.enlist(resource, connection, role))

    @operation
    def borrow(self, resource: str, acquire: Callable[[], T], release: Callable[[T], Any], *,
               contended: Optional[Callable[[], object]] = None) -> T:
        """Takes a connection from a pool with acquire(), enlists it and returns it. The client
        calls release(connection) after the block; after a join, from a background thread when the
        outcome is known. The connection may be closed by then.

        contended: returns whether other work waits for the pool, so that a join releases early."""
        connection: T = finish(self._core.borrow(resource, acquire, release, contended))
        return connection

    @operation
    def lock(self, name: str, *, wait: float = 0, shared: bool = False,
             label: str = "") -> int:
        """Takes a named lock until the transaction has ended in every database, and returns its
        fencing token. wait: seconds until LockNotAvailable aborts the transaction."""
        return finish(self._core.lock(LockOptions(name, wait, shared, label)))

    def finish(self) -> None:
        """Ends a join that was started with begin(), as the end of a with statement does."""
        finish(self._join("finish").leave(None))

    def commit(self) -> Result:
        """Commits in all databases or in none. Raises Aborted, or OutcomeUnknown after a timeout:
        in that case call it again, or keep the gtrid for Client.resolve."""
        return finish(self._core.commit())

    def rollback(self) -> None:
        """Rolls back the whole transaction. In a join, that includes the caller's work."""
        finish(self._core.rollback())


class Snapshot:
    """Use it in a with statement. Its methods are those of Transaction."""

    def __init__(self, core: SnapshotCore) -> None:
        self._tx = Transaction(core)

    def __enter__(self) -> "Snapshot":
        self._tx.__enter__()
        return self

    def __exit__(self, *error: Any) -> None:
        self._tx.__exit__(*error)

    @property
    def gtrid(self) -> str:
        return self._tx.gtrid

    def execute(self, resource: str, sql: str, *parameters: Any,
                expect: Optional[int] = None) -> Rows:
        return self._tx.execute(resource, sql, *parameters, expect=expect)

    def execute_batch(self, resource: str, statements: Batch) -> List[Rows]:
        return self._tx.execute_batch(resource, statements)

    def stream(self, resource: str, sql: str, *parameters: Any,
               more_results: Optional[List[Rows]] = None) -> Iterator[Row]:
        return self._tx.stream(resource, sql, *parameters, more_results=more_results)


class Client:
    """A client of the coordinators and agents. It connects at the first call.

    coordinators: HOST:PORT of each node, as a list or a comma-separated string. The client finds
        the leader. Default: ASSENT_COORDINATORS, or 127.0.0.1:7400.
    agents: HOST:PORT or unix:/path of each agent, in the same form or as a dict with an address
        or a list for each resource. The client uses whichever agent can serve the resource.
        Default: ASSENT_AGENTS. For a resource without any, the client asks the coordinators.
    tls: the TLS settings. Default: ASSENT_TLS_* if ASSENT_COORDINATORS is used, else plaintext.
    agent_tls: those for agents. Default: the files of `tls`, unless a configured agent lacks TLS.
    patience: timeouts and retry periods.
    one_phase, local_first: the defaults for its transactions.
    test_mode: for unit tests. No server is contacted, and the connections of a transaction commit
        one after another, which is not atomic.
    max_held_sessions: the number of branches that finished joins may keep, to commit them without
        an agent. 0 turns that off.
    safeguards: refuses code that would commit separately from its transaction, instead of logging
        a warning. ASSENT_SAFEGUARDS=1 also sets it.
    propagate_to: the hosts of the services that take part in its transactions, as a list or a
        comma-separated string. Calls to them with requests or httpx carry the transaction.
        Default: ASSENT_PROPAGATE_TO.
    service: the name of this service, equal in all its replicas. Services that share a database or
        idempotency keys need different names. Default: ASSENT_SERVICE.
    join_lock_timeout: with safeguards, the seconds for which a join waits for a lock, or for
        another call of its transaction. 0: the database's own timeout. Default:
        ASSENT_JOIN_LOCK_TIMEOUT_MS, or 5.
    tenant_settings: with safeguards, the PostgreSQL settings besides role and search_path that are
        restored between the calls of a transaction. Default: ASSENT_TENANT_SETTINGS."""

    def __init__(self, coordinators: Optional[Union[str, Sequence[str]]] = None, *,
                 agents: Optional[Addresses] = None, tls: Optional[Tls] = None,
                 agent_tls: Optional[Tls] = None, patience: Patience = Patience(),
                 one_phase: Optional[bool] = None, local_first: bool = False,
                 test_mode: bool = False, max_held_sessions: int = 64,
                 safeguards: bool = False,
                 propagate_to: Optional[Union[str, Sequence[str]]] = None,
                 service: Optional[str] = None, join_lock_timeout: Optional[float] = None,
                 tenant_settings: Optional[Union[str, Sequence[str]]] = None) -> None:
        self._shared = Shared(BlockingIo(), coordinators, agents, tls, agent_tls, patience,
                              one_phase, local_first, test_mode, max_held_sessions, safeguards,
                              propagate_to,
                              ServiceOptions(service, join_lock_timeout, tenant_settings))

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Waits for the blocks, batches and commits of other threads, and disconnects."""
        finish(self._shared.close())

    @property
    def published(self) -> List[Message]:
        """In test mode, the messages of committed transactions, in the order of the commits. Call
        its clear() before each test."""
        return self._shared.published

    def transaction(self, *, label: str = "", client_key: str = "", timeout: float = 0,
                    protocol: str = "2pc", connections: Optional[Mapping[str, Any]] = None,
                    resources: Sequence[str] = (), wait_applied: bool = True,
                    traceparent: str = "", one_phase: Optional[bool] = None,
                    isolation: Optional[str] = None,
                    local_first: Optional[bool] = None) -> Transaction:
        """Creates a transaction, which begins when its with statement is entered.

        label: shown by assentctl.
        client_key: an idempotency key, such as "order-4711". If a transaction with this key has
            committed within the last hour, beginning raises AlreadyCommitted.
        timeout: seconds until it is rolled back unless commit was called. 0: the default, 60.
        protocol: "3pc" lets a majority of the agents decide, even without a coordinator.
            It excludes `connections`. "parallel" is deprecated, and runs two phases.
        connections: your own connections to enlist, by resource. Passing a connection of Django's
            own backends, or a SQLAlchemy Session or Connection, is superseded by the backends of
            assent.django and by assent.sqlalchemy.session_class.
        resources: resources to register at once, saving a round trip each. All must then be used.
        wait_applied: if False, commit returns once the decision is durable.
        traceparent: the W3C Trace Context header of the parent span.
        one_phase: commits without PREPARE if one PostgreSQL connection did all the work. Some
            crashes then leave the outcome unknown permanently. By default it is on for Django's
            databases and registered SQLAlchemy engines, and off for other connections.
        isolation: "serializable" makes committed transactions of this level equivalent to a serial
            order over all databases. It applies to every branch and join. A conflict aborts the
            transaction, so use `run`.
        local_first: it is the database's own transaction, and needs no coordinator, until a second
            connection, an agent, a named lock, headers() or gtrid promotes it."""
        options = BeginOptions(label, client_key, timeout, protocol, resources, connections or {},
                               wait_applied, traceparent, one_phase, isolation)
        return Transaction(new_transaction(self._shared, options, local_first))

    def snapshot(self, resources: Sequence[str], *, label: str = "", timeout: float = 0,
                 traceparent: str = "") -> Snapshot:
        """Creates a read-only view of these resources, which is taken when its with statement is
        entered. It sees each transaction in all of them or in none, and every one that was
        acknowledged before. It takes no row locks. The options are those of `transaction`."""
        return Snapshot(SnapshotCore(self._shared, resources, label, timeout, traceparent))

    def join(self, carrier: context.Carrier, *, connections: Optional[Mapping[str, Any]] = None,
             key: Optional[str] = None, fingerprint: str = "", label: str = "") -> Transaction:
        """The caller's transaction, from the headers or gRPC metadata of its call. The caller can
        commit only if the body has finished without an exception. With safeguards, the joins of
        one transaction see each other's writes, and a caller may handle a join's failure. Send
        Transaction.reply_headers() with the reply.

        key: an idempotency key. If a join with it has finished, entering raises AlreadyJoined.
        fingerprint: a digest of the request. The same key with another one raises KeyMismatch.
        label: names the join in the cause of an abort. Default: the program's name."""
        core = new_join(self._shared, carrier, connections, key, fingerprint, label)
        return Transaction(core)

    def run_joined(self, carrier: context.Carrier,
                   work: Callable[[Transaction], T], **options: Any) -> T:
        """Calls work(tx) in a join; `options` as for `join`. If a join with this key has finished,
        returns its result instead, which was stored as JSON."""
        tx = self.join(carrier, **options)
        answer: T = finish(tx._join("run_joined").run(tx, work))
        return answer

    def run(self, work: Callable[[Transaction], T], *, retry_for: float = 30,
            **options: Any) -> T:
        """Calls work(tx) in a transaction and commits. After a transient error, such as a deadlock,
        it retries with backoff for `retry_for` seconds. OutcomeUnknown is never retried. `options`
        are those of `transaction`."""
        make = partial(self.transaction, **options)
        answer: T = finish(repeat(self._shared, make, work, retry_for))
        return answer

    def batch(self, statements: Iterable[Sequence[Any]], *, label: str = "", client_key: str = "",
              timeout: float = 0, protocol: str = "2pc", isolation: Optional[str] = None,
              retry_for: float = 30, traceparent: str = "") -> BatchResult:
        """Runs up to 100 statements as one transaction, in one call, and retries as `run` does.
        Each is `(resource, sql)`, `(resource, sql, parameters)` or `(resource, sql, parameters,
        expect)`. Without a `client_key`, a lost reply raises OutcomeUnknown."""
        options = BeginOptions(label, client_key, timeout, protocol, traceparent=traceparent)
        return finish(BatchCall(self._shared, statements, options, isolation).run(retry_for))

    def lock(self, name: str, *, wait: float = 0, shared: bool = False,
             label: str = "") -> Lock:
        """A named lock that is independent of transactions. Its with statement acquires it."""
        return Lock(self._shared, LockOptions(name, wait, shared, label))

    def ask(self, sql: str, *, resources: Sequence[str] = (), reduce: str = "union",
            consistent: bool = False, timeout: float = 10) -> Rows:
        """Runs a read-only query on several databases (default: all) and combines the rows, as
        `assentctl ask` does. Raises IncompleteAnswer if a database did not answer."""
        return finish(ask(self._shared, sql, resources, reduce, consistent, timeout))

    def outcome(self, gtrid: str) -> Result:
        """Returns the outcome of any process's transaction, or UNKNOWN while it is active."""
        return finish(self._shared.outcome(gtrid))

    def resolve(self, gtrid: str, timeout: float = 60) -> Result:
        """Waits up to `timeout` seconds for the outcome. A transaction whose Commit never reached
        the coordinator is rolled back at its deadline."""
        return finish(self._shared.resolve(gtrid, timeout))
