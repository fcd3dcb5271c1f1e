"""A scope's use of one connection: screens its statements, and attributes them to a level."""
import functools
import weakref
from contextlib import suppress
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Tuple

from ..._branch import scope
from ..._branch.calls import Savepoints
from ..._branch.recording import Recording, undo_since
from ..._drivers import screening
from ..._drivers.base import Driver, Status
from ..._drivers.database_errors import Diagnosis, branch_failure
from ..._drivers.detection import driver_of
from ..._drivers.local import has_given_up
from ..._drivers.screening import Command, Verb
from ...errors import AtomicityViolated, InvalidArgument
from .enclosing import next_serial
from .member import Pooled
from .nesting import Level, Nesting

KEY = "assent.usages"  # In the `info` of a pooled connection.
_CACHED_LENGTH = 4096
_IN_PROGRESS = (Status.OPEN, Status.FAILED)
_CONTROL = ("SQL text begins or ends a transaction on the connection of a Session: use its "
            "commit(), rollback() or begin_nested()")
_ENDED = ("commit() or rollback() was called on the driver's connection of a Session, and data may "
          "have been kept there: call them on the Session")


class Text(NamedTuple):
    writes: bool  # It is known to write.
    has_effects: bool  # It may write, so it must not bypass a transaction.
    commands: Tuple[Command, ...]  # Those that concern transactions or savepoints.


def _read(sql: str, lexer: screening.Dialect, postgresql: bool) -> Text:
    found = tuple(one for one in screening.commands(sql, lexer) if one.verb is not Verb.OTHER)
    return Text(screening.may_write(sql, postgresql, by_functions=True),
                screening.may_have_effects(sql, postgresql), found)


_read_cached = functools.lru_cache(maxsize=512)(_read)


def read(sql: str, dialect: Any, driver: Optional[Driver] = None) -> Text:
    """SQLAlchemy repeats its statements, and the lexer would take longer than their execution."""
    postgresql = dialect.name not in ("mysql", "mariadb")
    if driver is not None and "\\" in sql:
        lexer = driver.dialect(sql)
    else:
        lexer = screening.POSTGRESQL if postgresql else screening.mysql_dialect_of(sql)
    if len(sql) > _CACHED_LENGTH:
        if screening.is_plain_read(sql):
            return Text(False, False, ())
        return _read(sql, lexer, postgresql)
    return _read_cached(sql, lexer, postgresql)


class Usage:
    """It does not refer to the Connection, so that the pool gets an abandoned one back."""

    def __init__(self, nesting: Nesting, connection: Any, given: bool) -> None:
        """`given`: the application has bound the Session to the Connection, in test mode."""
        pooled = connection.connection
        self.nesting = nesting
        self.given = given
        self.dialect = connection.dialect
        self.resource = resource_of(self.dialect)
        self.engine = connection.engine
        self.connection = weakref.ref(connection)
        self.user: Optional[Level] = None  # The level that last asked for the connection.
        self.last_used = next_serial()
        self.last_savepoint = ""
        self.driver: Optional[Driver] = None
        self.recordings: List[Recording] = []  # In test mode.
        self._savepoints = Savepoints()
        self._caller: object = None  # The thread or task of `user`.
        self._in_progress = False  # PostgreSQL was in a transaction after the last statement.
        self._info: Dict[str, Any] = pooled.info
        if self.dialect.name != "sqlite":
            with suppress(InvalidArgument):
                self.driver = driver_of(pooled.driver_connection)
        self._info.setdefault(KEY, []).append(self)

    def end(self) -> None:
        self.user = self._caller = None
        self._in_progress = False
        with suppress(KeyError, ValueError):  # The connection has returned to its pool.
            self._info[KEY].remove(self)

    def give_to(self, level: Optional[Level]) -> None:
        self.user, self._caller, self.last_used = level, scope.caller(), next_serial()

    def is_given_to(self, caller: object) -> bool:
        return self._caller is caller

    def screen(self, text: Text) -> bool:
        """Before each statement. False: it must not run."""
        if self._in_progress and self.was_ended():
            raise InvalidArgument(_ENDED)
        for verb, name in text.commands:
            if verb is Verb.SAVEPOINT:
                self.last_savepoint = name
                self._savepoints.note(name)
            elif verb is Verb.ROLLBACK_TO:
                levels = [level for level in list(self.nesting.levels)
                          if level.savepoints.get(self.dialect) == name]
                if not levels and self.nesting.unit is not None:  # A level checks its own.
                    self.nesting.unit.calls.note_rollback(self._savepoints.moment(name))
                if not all(level.start_rollback(self.dialect) for level in levels):
                    return False
                undo_since(self.recordings, self._savepoints.moment(name))
            elif self.nesting.safeguards.apply(_CONTROL):
                raise self.nesting.refuse(_CONTROL)
        return True

    def note_write(self) -> None:
        if (user := self.user) and user.wrote_itself and self.nesting.levels == [user] and (
                user.parent is None and not user.savepoints.get(self.dialect)):
            return  # It is the only level, and has no savepoint that the write could cross.
        levels = [one for one in list(self.nesting.levels) if self.dialect in one.savepoints]
        if self.user in levels and self.user is not None:
            self.user.note_write(self.dialect, foreign=self._caller is not scope.caller())
        elif levels:
            levels[0].note_write(self.dialect, foreign=True)
        for level in levels:  # A listener of the flush may have used another Session.
            if level.flushing and level is not self.user:
                level.note_write(self.dialect)

    def run(self, text: Text, execute: Callable[[], None]) -> None:
        try:
            execute()
        except Exception as error:
            if self.nesting.safeguards.on:
                self._note_failure(text, error)
            raise
        finally:
            self._in_progress = self.driver is not None and self.driver.status() in _IN_PROGRESS

    def _note_failure(self, text: Text, error: Exception) -> None:
        if (self.nesting.without_xa and has_given_up(error, self._send) or
                any(one.verb is Verb.ROLLBACK_TO for one in text.commands)):
            found = Diagnosis(error)
            self.nesting.prevent(branch_failure(
                self.resource, f"its transaction has failed: {error}", found.cause,
                found.database_code))

    def _send(self, sql: str) -> None:
        Pooled(self.connection()).send(sql)

    def expect_end(self) -> None:
        """SQLAlchemy is about to end the transaction."""
        self._in_progress = False

    def was_ended(self) -> bool:
        """Whether the application has ended the transaction on PostgreSQL's driver, which prevents
        the commit. No public hook could refuse that call."""
        unit = self.nesting.unit
        if not (self._in_progress and self._status() is Status.IDLE) or unit and unit.sealed:
            return False
        if not self.nesting.safeguards.apply(_ENDED):
            return False
        self.nesting.prevent(AtomicityViolated(_ENDED))
        for own in unit.own if unit else ():
            own.escaped |= self.driver is not None and (
                own.driver.connection is self.driver.connection)
        return True

    def _status(self) -> Status:
        return Status.UNKNOWN if self.driver is None else self.driver.status()


def resource_of(dialect: Any) -> str:
    """Empty for an engine without the plugin, in test mode."""
    return str(getattr(dialect, "assent_resource", ""))


def usage_of(info: Dict[str, Any]) -> Optional[Usage]:
    """Several scopes share a connection only if a test has bound their Sessions to it."""
    usages: Optional[List[Usage]] = info.get(KEY)
    if not usages:
        return None
    return usages[0] if len(usages) == 1 else max(usages, key=lambda one: one.last_used)
