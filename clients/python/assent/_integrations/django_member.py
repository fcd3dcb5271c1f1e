"""One of Django's databases in a scope. Nothing is sent to it before its first use."""
from contextlib import contextmanager, suppress
from typing import Any, Callable, Iterator, List, NoReturn, Optional

from django import db
from django.db.transaction import TransactionManagementError

from .._branch.member import Member
from .._drivers.screening import why_not_serializable
from .._transaction.unit import Unit
from .._transport.io import finish
from ..errors import Aborted
from ..outcome import Abort, AbortCause
from .django_errors import as_django_error

# What Django's connect() and close() reset.
_BLOCK_STATE = ("autocommit", "in_atomic_block", "savepoint_ids", "atomic_blocks", "needs_rollback",
                "run_on_commit")
_IDLE = 0  # PGTransactionStatusType


def aborted(message: str) -> Aborted:
    return Aborted(message, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=message))


class Membership:
    def __init__(self, unit: Unit, resource: str, wrapper: Any) -> None:
        self.wrapper = wrapper
        self.member: Optional[Member] = None  # Set at the first use.
        self.savepoints: List[str] = []  # Those that wait for the first use.
        self.rolled_back = False  # Django has rolled its outermost block back.
        self.rollback_requested = False  # By set_rollback(True).
        self.closed_first = False  # close() was the scope's first failure.
        self.on_block_end: Callable[[], None] = lambda: None
        self._unit = unit
        self._resource = resource
        self._postgresql: bool = wrapper.vendor == "postgresql"

    @property
    def failed(self) -> bool:
        return bool(self.rolled_back or self.wrapper.needs_rollback)

    @property
    def lost(self) -> bool:
        """Whether the scope can only roll back, or has done so."""
        return self._unit.failed or self._unit.sealed

    @property
    def dormant(self) -> bool:
        """Whether nothing can have reached the database. Driver calls can bypass a cursor."""
        return self.member is None and not self.begun_by_driver()

    def attach(self) -> None:
        self._set_driver_autocommit(False)
        self.wrapper.membership = self
        self.wrapper.execute_wrappers.insert(0, self._execute)  # Django pops others from the end.

    def _set_driver_autocommit(self, value: bool) -> None:
        """On PostgreSQL this sends nothing, and the driver begins the transaction even for calls
        that bypass Django. XA START makes it unnecessary elsewhere."""
        connection = self.wrapper.driver_connection
        if self._postgresql and connection is not None and not connection.closed:
            with self.wrapper.wrap_database_errors:
                connection.autocommit = value

    def begun_by_driver(self) -> bool:
        connection = self.wrapper.driver_connection
        return bool(self._postgresql and connection is not None and not connection.closed and
                    connection.info.transaction_status != _IDLE)

    def check(self) -> None:
        """Precedes each statement."""
        try:
            self._unit.check_open()
            if self.member is None:
                self._begin()
        except Aborted as error:
            self._raise(error)

    def _raise(self, error: Aborted) -> NoReturn:
        converted = as_django_error(error, [self.wrapper])
        raise converted from converted.__cause__

    def _begin(self) -> None:
        wrapper = self.wrapper
        wrapper.validate_thread_sharing()
        unchecked = getattr(wrapper, "health_check_enabled", 0) and not wrapper.health_check_done
        if wrapper.driver_connection is None or unchecked and not self.begun_by_driver():
            with self._outside_blocks():
                if unchecked:
                    wrapper.close_if_health_check_failed()
                wrapper.ensure_connection()
        bypassed = self.begun_by_driver()
        try:
            member = self.member = finish(self._unit.use(self._resource, wrapper.driver_connection))
        except Aborted:
            wrapper.errors_occurred = True
            raise
        if member.guard.serializable and self._postgresql:
            # A many-to-many add() then reads the existing rows instead of skipping conflicts.
            wrapper.features.supports_ignore_conflicts = False
        if self.savepoints:
            with self._unit.working(), wrapper.wrap_database_errors:
                if bypassed:
                    raise self._unit.refuse(
                        f"the driver's connection of {wrapper.alias!r} was used before a savepoint "
                        "was sent: create the cursor inside the atomic block")
                for savepoint in self.savepoints:
                    member.driver.execute(wrapper.ops.savepoint_create_sql(savepoint))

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
        if self.member is None and self.wrapper.membership is self:
            self.wrapper.validate_no_broken_transaction()  # The cursor is older than the scope.
        member = self.member
        if member is None:
            return execute(sql, params, many, context)
        if member.guard.serializable:
            text = member.driver.text(sql)
            if why := why_not_serializable(text, member.driver.dialect(text)):
                raise self._unit.refuse(f"{self._resource}: {why}")
        member.guard.running += 1
        try:
            result = execute(sql, params, many, context)
        except db.Error as error:
            if not isinstance(error, (Aborted, TransactionManagementError)):
                member.note_failure(error)
            raise
        finally:
            member.guard.running -= 1
        member.note_statement()
        return result

    def close(self, close: Callable[[], None]) -> None:
        """Rolls back first, because a pool may give the connection to someone else."""
        wrapper = self.wrapper
        if wrapper.driver_connection is None or wrapper.closed_in_transaction:
            return
        self.closed_first = not self._unit.failed
        self._unit.fail(aborted(f"Django's database {wrapper.alias!r} was closed"))
        if self.member is not None:
            finish(self.member.abandon())
        wrapper.membership = None
        try:
            close()
        finally:
            wrapper.membership = self

    def detach(self) -> None:
        """After the scope has ended, and with it every atomic block."""
        wrapper = self.wrapper
        wrapper.membership, wrapper.autocommit, wrapper.needs_rollback = None, True, False
        with suppress(ValueError):  # The application may have replaced the list.
            wrapper.execute_wrappers.remove(self._execute)
        if self.member is not None and self.member.guard.serializable:
            vars(wrapper.features).pop("supports_ignore_conflicts", None)
        if wrapper.closed_in_transaction:
            wrapper.connection = None
        elif not self._restore_connection():
            with suppress(db.Error):
                wrapper.close()  # Django reconnects at the next query.

    def _restore_connection(self) -> bool:
        connection = self.wrapper.driver_connection
        if self._unit.discarded(connection):
            return False
        try:
            if self.member is None and self.begun_by_driver():
                with self.wrapper.wrap_database_errors:
                    connection.rollback()
            self._set_driver_autocommit(True)
        except db.Error:
            return False
        return True
