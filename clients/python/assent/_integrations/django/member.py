"""One of Django's databases in a scope. Nothing is sent to it before its first use."""
import functools
from contextlib import contextmanager, suppress
from typing import Any, Callable, Iterator, List, NoReturn, Optional, Sequence, Sized, cast

from django import db
from django.db.transaction import TransactionManagementError

from ..._branch.member import Member
from ..._drivers.detection import behind_proxies
from ..._drivers.local import (Ends, has_given_up, is_interruption, new_local_name, unknown_outcome,
                               xa_commit, xa_id, xa_rollback)
from ..._drivers.screening import Command, Verb, may_have_effects, why_not_serializable
from ..._transaction.resumed.call import CallCore
from ..._transaction.unit import Unit
from ..._transport.io import finish
from ..._values.aborts import aborted
from ...errors import Aborted
from .control import TransactionControl
from .errors import as_django_error
from .lease import DatabaseLease
from .loans import loan_of
from .rules import Rules, why_unpromotable
from .write_guard import inherited_rules, refuse_stray_write

# The attributes that Django's connect() and close() reset.
_BLOCK_STATE = ("autocommit", "in_atomic_block", "savepoint_ids", "atomic_blocks", "needs_rollback",
                "run_on_commit")
_IDLE, _OPEN, _UNKNOWN = 0, 2, 4  # PGTransactionStatusType
_STATEMENT = "SAVEPOINT assent_statement"
_TRANSACTION_IN_PROGRESS = 1568  # ER_CANT_CHANGE_TX_CHARACTERISTICS


def has_begun(wrapper: Any) -> bool:
    """Whether a statement has begun the transaction of an atomic block that does not use XA."""
    if wrapper.vendor == "postgresql":
        return bool(wrapper.connection.info.transaction_status != _IDLE)
    # MySQL has no variable for it. A transaction refuses this statement, which changes nothing.
    mode = "tx_read_only" if wrapper.mysql_is_mariadb else "transaction_read_only"
    try:
        with wrapper.wrap_database_errors:
            wrapper.connection.query(f"SET @@{mode} = @@session.{mode}")
    except db.Error as error:
        if error.args[:1] != (_TRANSACTION_IN_PROGRESS,):
            raise
        return True
    return False


class Membership:
    """While its unit is pending, it runs the local transaction itself, as long as that succeeds."""

    used = False
    member: Optional[Member] = None  # Set once it is used and the unit exists.
    block_has_begun = False  # Until then, Django must find the database in autocommit mode.
    rolled_back = False  # Django has rolled its outermost block back.
    rollback_requested = False  # By set_rollback(True).
    closed_first = False  # close() was the scope's first failure.
    on_block_end: Optional[Callable[[], None]] = None
    statement_undone = False  # The last one has failed outside the application's blocks.
    _lease: Optional[DatabaseLease] = None  # Set once it uses a parked session.
    _local_name = _xid = ""
    _block_savepoint: Optional[str] = None  # That of the outermost block at the first use.
    _running = 0  # Statements.
    _restarted = False  # See Member.note_statement.
    _opened = False  # PostgreSQL was in a transaction after the last statement.
    _without_xa = False  # On MariaDB or MySQL, its transaction is that of plain Django.
    _broken = False  # Its own commit has failed.

    def __init__(self, source: Any, rules: Rules, resource: str, wrapper: Any,
                 siblings: List["Membership"]) -> None:
        """`source`: a Unit or a PendingUnit. `siblings`: all memberships of the scope."""
        self.wrapper = wrapper
        self.savepoints: List[str] = []  # Those that wait for the first use.
        self.control = TransactionControl(source, wrapper, rules.safeguards)
        self._source = source
        self._rules = rules
        self._siblings = siblings
        self._resource = resource
        self._postgresql: bool = wrapper.vendor == "postgresql"

    @property
    def _unit(self) -> Unit:
        unit: Unit = self._source.resolve()
        return unit

    @property
    def failed(self) -> bool:
        return bool(self.rolled_back or self.wrapper.needs_rollback)

    @property
    def lost(self) -> bool:
        """Whether the scope can only roll back, or has done so."""
        return not self._source.pending and (self._unit.failed or self._unit.sealed)

    @property
    def dormant(self) -> bool:
        """Whether nothing can have reached the database. Driver calls can bypass a cursor."""
        return not (self.used or self.begun_by_driver())

    def end_block(self) -> None:
        """Django has left the outermost atomic block."""
        if self.on_block_end is not None:
            self.on_block_end()

    def attach(self) -> None:
        self.block_has_begun = self.wrapper.in_atomic_block
        if not self.block_has_begun:
            self._set_driver_autocommit(False)
        elif not self._postgresql and self._rules.ordinary:
            self.used = self._without_xa = True
            if not self._source.pending:
                self.join_unit()
        elif not self._postgresql:
            self._send("SET autocommit = 1")  # As in any scope: XA START begins the transaction.
        self.wrapper.membership = self
        self.wrapper.execute_wrappers.insert(0, self._execute)  # Django pops others from the end.

    def _set_driver_autocommit(self, value: bool) -> None:
        """On PostgreSQL this sends nothing, and the driver begins the transaction even for calls
        that bypass Django. XA START makes it unnecessary elsewhere."""
        connection = self.wrapper.driver_connection
        if self._postgresql and connection is not None and not connection.closed:
            with self.wrapper.wrap_database_errors:
                connection.autocommit = value

    def _status(self) -> int:
        """Only PostgreSQL's drivers report the status."""
        connection = self.wrapper.driver_connection
        if not self._postgresql or connection is None:
            return _UNKNOWN
        status: int = connection.info.transaction_status
        return status

    def begun_by_driver(self) -> bool:
        return self._status() not in (_IDLE, _UNKNOWN)

    def check(self) -> None:
        """Precedes each statement."""
        if self.used and self._source.pending:
            return
        try:
            if not self._source.pending:
                self._unit.check_open()
            if not self.used:
                self._begin()
        except Aborted as error:
            self._raise(error)

    def _raise(self, error: Aborted) -> NoReturn:
        converted = as_django_error(error, [self.wrapper])
        raise converted from converted.__cause__

    def _begin(self) -> None:
        wrapper = self.wrapper
        wrapper.validate_thread_sharing()
        self._block_savepoint = next(iter(wrapper.savepoint_ids), None)
        if isinstance(self._source, CallCore) and self._resume(self._source):
            return
        self._connect()
        bypassed = self.savepoints and self.begun_by_driver()
        if self._rules.ordinary and not self._postgresql and self._is_first():
            with wrapper.wrap_database_errors:
                wrapper.driver_connection.autocommit(False)
            self._without_xa = True
        if not (self._source.pending and self._begin_alone()):
            self.join_unit()
        if self.savepoints:
            self._send_savepoints(bool(bypassed))

    def _connect(self) -> None:
        wrapper = self.wrapper
        unchecked = getattr(wrapper, "health_check_enabled", 0) and not wrapper.health_check_done
        if wrapper.driver_connection is not None and (not unchecked or self.begun_by_driver()):
            return
        try:
            with self._outside_blocks():
                if unchecked:
                    wrapper.close_if_health_check_failed()
                wrapper.ensure_connection()
        except db.Error as error:
            if isinstance(self._source, CallCore):
                timed_out = type(error.__cause__).__module__.startswith("psycopg_pool")
                self._source.lacks_connection(self._resource, error, timed_out)
            raise

    def _resume(self, call: CallCore) -> bool:
        """Continues the session of an earlier call, if there is one."""
        wrapper = self.wrapper
        with wrapper.wrap_database_errors:
            session = finish(call.resume(self._resource, wrapper.alias, self._savepoint_sql()))
        if session is None:
            return False
        if self.begun_by_driver():
            raise call.refuse(f"the driver's connection of {wrapper.alias!r} was used outside the "
                              "transaction's session: create the cursor inside the request")
        self._set_driver_autocommit(True)
        self._lease = cast(DatabaseLease, session.lease)
        self._lease.put_into(wrapper)
        self._take(session.member)
        return True

    def _is_first(self) -> bool:
        if self._source.pending:
            return not any(one.used for one in self._siblings)
        return self._unit.local and not any(own.used for own in self._unit.own)

    def _begin_alone(self) -> bool:
        with self._source.lock:
            if not self._source.pending or any(one.used for one in self._siblings):
                return False
            if not (self._postgresql or self._without_xa):
                name = new_local_name()
                xid = xa_id(name, self._resource)
                self._send(f"XA START {xid}")
                self._local_name, self._xid = name, xid
            self.used = True
            return True

    def _send(self, sql: str) -> None:
        with self.wrapper.wrap_database_errors:
            if self._postgresql:
                with self.wrapper.driver_connection.cursor() as cursor:
                    cursor.execute(sql)
            else:
                self.wrapper.driver_connection.query(sql)

    def join_unit(self) -> None:
        wrapper, connection, ends = self.wrapper, self.wrapper.driver_connection, None
        if self._without_xa:
            ends = Ends(connection.commit, connection.rollback)
            self._unit.unpromotable = why_unpromotable(wrapper.alias)
        lease = (DatabaseLease(wrapper, self._savepoint_sql())
                 if isinstance(self._source, CallCore) else None)
        try:
            with wrapper.wrap_database_errors:
                member = finish(self._unit.use(
                    self._resource, connection, local_name=self._local_name,
                    loan=lease or loan_of(self._unit, wrapper), without_xa=ends))
        except Aborted:
            wrapper.errors_occurred = True
            raise
        finally:
            self._lease = lease if lease is not None and lease.held else None
        self._take(member)

    def _take(self, member: Member) -> None:
        member.restarted, member.guard.running = self._restarted, self._running
        member.opened = self._opened and self._rules.safeguards.on
        self.member, self.used = member, True
        if member.guard.serializable and self._postgresql:
            # A many-to-many add() then reads the existing rows instead of skipping conflicts.
            self.wrapper.features.supports_ignore_conflicts = False

    def _send_savepoints(self, bypassed: bool) -> None:
        if bypassed:
            raise self._unit.refuse(f"the driver's connection of {self.wrapper.alias!r} was used "
                                    "before a savepoint was sent: create the cursor inside the "
                                    "atomic block")
        try:
            for sql in self._savepoint_sql() if self._lease is None else ():  # Or the parking has.
                self._send(sql)
        except BaseException as error:
            self._unit.fail(error)
            raise

    def _savepoint_sql(self) -> List[str]:
        return [self.wrapper.ops.savepoint_create_sql(one) for one in self.savepoints]

    def omits_release(self, savepoint: str) -> bool:
        """Only for that of an atomic block. A later rollback to any other must fail."""
        return self.member is not None and savepoint == self._block_savepoint and self._unit.omits(
            self.member, self.wrapper.ops.savepoint_commit_sql(savepoint))

    def can_commit_alone(self) -> bool:
        if self.rolled_back or self.wrapper.needs_rollback or self.wrapper.savepoint_ids:
            return False
        return not self._postgresql or not self._was_ended() and self._status() in (
            (_IDLE, _OPEN) if self.used else (_IDLE, _UNKNOWN))

    def _was_ended(self) -> bool:
        """Whether the scope must abort because of a commit or rollback on the driver's connection,
        which can be noticed only afterwards."""
        return self._opened and self._status() == _IDLE and self._rules.safeguards.apply(
            "a commit or rollback on the driver's connection has ended a scope's transaction")

    def commit_alone(self) -> None:
        """Raises Django's errors, or OutcomeUnknown."""
        self._broken = True
        if self._postgresql or self._without_xa:
            with self.wrapper.wrap_database_errors:
                self.wrapper.driver_connection.commit()
        else:
            try:
                self._send_both(*xa_commit(self._xid, self._local_name))
            except db.Error as error:
                with suppress(db.Error):  # Closing the session would not undo an XA PREPARE.
                    xa_rollback(self._xid, self._send)
                if is_interruption(error):
                    raise unknown_outcome(error) from error
                raise
        self._broken = self.wrapper.errors_occurred = False

    def _send_both(self, first: str, second: str) -> None:
        """In one round trip with mysqlclient, which allows several statements since 2.1."""
        wrapper, driver = self.wrapper, self.wrapper.Database
        if not (driver.__name__ == "MySQLdb" and driver.version_info >= (2, 1) and
                wrapper.settings_dict["OPTIONS"].get("multi_statements", True)):
            self._send(first)
            self._send(second)
            return
        with wrapper.wrap_database_errors:
            wrapper.driver_connection.query(f"{first}; {second}")
            if wrapper.driver_connection.next_result() != 0:
                raise driver.OperationalError("there was no reply to XA COMMIT")

    @contextmanager
    def _outside_blocks(self) -> Iterator[None]:
        """Django connects only outside atomic blocks."""
        wrapper = self.wrapper
        self._set_driver_autocommit(True)
        state = {name: getattr(wrapper, name) for name in _BLOCK_STATE if hasattr(wrapper, name)}
        wrapper.membership, wrapper.in_atomic_block, wrapper.autocommit = None, False, True
        wrapper.needs_rollback, wrapper.run_on_commit = False, []
        try:
            yield
        finally:
            vars(wrapper).update(state, membership=self)
            self._set_driver_autocommit(False)

    def _execute(self, execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
        if not self.used and self.wrapper.membership is self:
            self.wrapper.validate_no_broken_transaction()  # The cursor is older than the scope.
        if not self.used:
            return execute(sql, params, many, context)
        if self._running or not self._source.shared.hosts:  # A nested statement has the turn.
            return self._run(execute, sql, params, many, context)
        with self._turn():
            return self._run(execute, sql, params, many, context)

    @contextmanager
    def _turn(self) -> Iterator[None]:
        """A call from a job may promote the scope, which uses this connection. It has to wait."""
        if self._source.pending:
            with self._source.lock:
                if self._source.pending:
                    yield
                    return
        self._source.resolve()  # It waits while another thread creates the unit.
        if self.member is None or not self.member.local:
            yield
            return
        finish(self.member.lock.__aenter__())
        try:
            yield
        finally:
            finish(self.member.lock.__aexit__(None, None, None))

    def _run(self, execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
        self._admit(sql, context["cursor"])
        commands = self.control.screen(sql)
        self.statement_undone = False
        if self._is_autocommitted_write(sql, commands):
            execute = functools.partial(self._run_alone, execute)
        self._count_running(1)
        try:
            result = execute(sql, params, many, context)
        except db.Error as error:
            if not isinstance(error, (Aborted, TransactionManagementError)):
                self._source.resolve()
                self._note_failure(error)
            raise
        finally:
            self._count_running(-1)
            self.control.track(commands)
        if many and isinstance(params, Sized) and len(params) == 0:  # psycopg2 omits even BEGIN.
            return result
        self._opened = self._postgresql and self._status() != _IDLE
        if self.member is not None:
            self.member.note_statement()
            self.member.opened = self._opened and self._rules.safeguards.on
        elif self._postgresql and not self._opened:
            self._restarted = True
        return result

    def _is_autocommitted_write(self, sql: Any, commands: Sequence[Command]) -> bool:
        """Without the caller's transaction, its failure would affect no other statement."""
        return (self._lease is not None and not self.wrapper.savepoint_ids and
                all(one.verb is Verb.OTHER for one in commands) and
                may_have_effects(str(sql), self._postgresql))

    def _run_alone(self, execute: Any, *arguments: Any) -> Any:
        """MariaDB and MySQL undo a failed statement by themselves."""
        if self._postgresql:
            self._send(_STATEMENT)
        try:
            result = execute(*arguments)
        except db.Error:
            with suppress(db.Error):
                if self._postgresql:
                    self._send(f"ROLLBACK TO {_STATEMENT}; RELEASE {_STATEMENT}")
                self.statement_undone = True
            raise
        if self._postgresql:
            self._send(f"RELEASE {_STATEMENT}")
        return result

    def note_cursor_call(self) -> None:
        """Execute wrappers do not see callproc()."""
        if self._lease is not None and self.member is not None and not self._running:
            self._unit.note_statement(self.member, "CALL")

    def _admit(self, sql: Any, cursor: Any) -> None:
        if self._lease is not None and (behind_proxies(cursor.connection) !=
                                        behind_proxies(self._lease.connection)):
            raise self._unit.refuse(f"a cursor of {self.wrapper.alias!r} is closed, or is older "
                                    "than the join: create another")
        if (rules := inherited_rules()) and rules.thread is None:  # The work of an earlier scope.
            refuse_stray_write(sql, self.wrapper, rules)
        if not self.lost and self._was_ended():
            self._unit.fail(aborted(f"the transaction of the database {self.wrapper.alias!r} was "
                                    "ended on the driver's connection: use transaction.atomic"))
            if self.member is not None:
                self.member.escaped = True
        if self.member is not None:
            text = self.member.driver.text(sql)
            self._unit.note_statement(self.member, text)
            if self.member.guard.serializable and (
                    why := why_not_serializable(text, self.member.driver.dialect(text))):
                raise self._unit.refuse(f"{self._resource}: {why}")

    def _note_failure(self, error: Exception) -> None:
        if self.member is None:
            return
        self._unit.note_failure(self.member, error)
        guard = self.member.guard
        if self._without_xa and guard.failure is None and has_given_up(error, self._send):
            guard.failure = guard.last_failure

    def _count_running(self, change: int) -> None:
        self._running += change
        if self.member is not None:
            self.member.guard.running = self._running

    def close(self, close: Callable[[], None]) -> None:
        """Rolls back first, because a pool may give the connection to someone else."""
        wrapper = self.wrapper
        if wrapper.driver_connection is None or wrapper.closed_in_transaction:
            return
        self.closed_first = not self._unit.failed
        self._unit.fail(aborted(f"Django's database {wrapper.alias!r} was closed"))
        if self.member is not None:
            finish(self.member.abandon())
        if self._lease is not None:  # The parking closes it.
            self.statement_undone = False
            self._lease.closed = wrapper.closed_in_transaction = wrapper.needs_rollback = True
            return
        wrapper.membership = None
        try:
            close()
        finally:
            wrapper.membership = self

    def detach(self) -> None:
        """After the scope has ended, and with it every atomic block."""
        wrapper = self.wrapper
        wrapper.membership, wrapper.autocommit, wrapper.needs_rollback = None, True, False
        if self._execute in wrapper.execute_wrappers:  # The application may have replaced the list.
            wrapper.execute_wrappers.remove(self._execute)
        if self.member is not None and self.member.guard.serializable:
            vars(wrapper.features).pop("supports_ignore_conflicts", None)
        if self._lease is not None:
            self._lease.take_out(wrapper)
        elif wrapper.closed_in_transaction:
            wrapper.connection = None
        elif not self._restore_connection():
            with suppress(db.Error):
                wrapper.close()  # Django reconnects at the next query.

    def _restore_connection(self) -> bool:
        connection = self.wrapper.driver_connection
        if self._broken and self._status() != _IDLE:
            return False
        if not self._source.pending and self._unit.discarded(connection):
            return False
        try:
            if self._without_xa and connection is not None:
                with self.wrapper.wrap_database_errors:
                    if self.member is None and not self._source.kept:
                        connection.rollback()  # Turning autocommit on would commit.
                    connection.autocommit(True)
            if not self.used and self.begun_by_driver():
                with self.wrapper.wrap_database_errors:
                    connection.rollback()
            self._set_driver_autocommit(True)
        except db.Error:
            return False
        return True
