"""The database sessions of a parking. Each call runs on them under a savepoint."""
import re
from abc import ABC, abstractmethod
from contextlib import suppress
from typing import Any, List, Optional

from ..._branch.agent_branch import AgentBranch, Statement
from ..._branch.member import Member
from ..._branch.own_branch import State
from ..._drivers.database_errors import Diagnosis
from ..._drivers.loan import Lease, Loan
from ..._drivers.screening import is_plain_read, may_have_effects
from ..._transport.io import Io
from ..._values.aborts import aborted
from ..._values.log import log
from ..._values.options import SessionOptions
from ..._values.service import ServiceOptions
from ...errors import Aborted
from . import statements

_SAVEPOINT = re.compile(r"(?:RELEASE |ROLLBACK TO )?SAVEPOINT \S+")
_IN_FAILED_TRANSACTION = "25P02"
_LATE_WRITE = ("the driver's connection was used after the end of a call, so that work belongs to "
               "no call: finish all work on it before the handler returns")


class ParkedSession(ABC):
    """Only the call that has the turn uses it. The methods raise the errors of the database."""

    conflict: Optional[Aborted] = None  # The first transient error of the running call.

    def __init__(self, postgresql: bool, settings: statements.Settings) -> None:
        self.postgresql = postgresql
        self._settings = settings
        self._calls = 0
        self._may_have_written = False  # The running call.
        self._has_kept_writes = False

    @abstractmethod
    async def _send(self, sql: List[str]) -> None: ...

    @abstractmethod
    async def _has_written_unseen(self) -> bool:
        """Whether the running call has written, although no statement's text has shown that."""

    async def _enter(self, sql: List[str]) -> None:
        """Sends the first statements of a call."""
        await self._send(sql)

    async def _leave(self, sql: List[str]) -> None:
        """Sends the last statements of a call."""
        await self._send(sql)

    async def close_cursors(self) -> None:
        """Precedes the end of a call, whatever its result. An agent's session has none."""

    @property
    def has_writes(self) -> bool:
        return self._has_kept_writes or self._may_have_written

    @property
    def _savepoint(self) -> str:
        return f"SAVEPOINT assent_call_{self._calls}"

    async def start_call(self) -> None:
        settings = self._settings.later_call if self._calls else self._settings.first_call
        self._calls += 1
        self.conflict = None
        await self._enter([*settings, self._savepoint])

    def note_statement(self, sql: str) -> None:
        if not (self._may_have_written or _SAVEPOINT.fullmatch(sql)):
            self._may_have_written = not is_plain_read(sql) and may_have_effects(
                sql, self.postgresql)

    async def keep_call(self) -> bool:
        """Returns whether the call has had effects here."""
        effects = self._may_have_written or await self._has_written_unseen()
        await self._leave([f"RELEASE {self._savepoint}"])
        self._has_kept_writes |= effects
        self._may_have_written = False
        return effects

    async def undo_call(self) -> None:
        await self._leave([f"ROLLBACK TO {self._savepoint}", f"RELEASE {self._savepoint}"])
        self._may_have_written = False


class AgentSession(ParkedSession):
    """The agent limits its lock waits."""

    def __init__(self, branch: AgentBranch, options: SessionOptions, postgresql: bool,
                 service: ServiceOptions) -> None:
        super().__init__(postgresql, statements.for_postgresql(service, limit_locks=False)
                         if postgresql else statements.Settings([], [], []))
        self.branch = branch
        self.options = options

    async def _send(self, sql: List[str]) -> None:
        await self.branch.run([Statement(one) for one in sql])

    async def _has_written_unseen(self) -> bool:
        if not self.postgresql:
            return False
        result, = await self.branch.run([Statement(statements.WROTE_SINCE_SAVEPOINT)])
        return bool(result.rows[0][0])


def _close_all(cursors: List[Any]) -> None:
    for cursor in cursors:
        with suppress(Exception):  # The next statement reports a lost connection.
            cursor.close()


class OwnSession(ParkedSession, Loan):
    """It takes the place of the lease as the member's loan, to restore the session's settings."""

    def __init__(self, io: Io, member: Member, lease: Lease, service: ServiceOptions) -> None:
        postgresql = member.driver.tells
        super().__init__(postgresql, statements.for_postgresql(service) if postgresql else
                         statements.for_mysql(service))
        self.member = member
        self.lease = lease
        self.observable = lease.observable
        self._io = io
        self._writes: object = None  # The latest result of COUNT_WRITES.
        self._counted = False  # The running call has ended with that result.
        self._parked = False
        lease.hold()
        member.driver.loan = self

    async def start_call(self) -> None:
        self.member.guard.last_failure = None
        await super().start_call()

    async def _enter(self, sql: List[str]) -> None:
        """Raises if the application has written on the driver's connection since the last call."""
        parked, self._parked, self._counted = self._parked, False, False
        if self.postgresql:
            try:
                await self._send([*statements.UNPARK, *sql] if parked else sql)
            except Exception as error:
                if parked and Diagnosis(error).code == _IN_FAILED_TRANSACTION:
                    raise self._late_write() from None
                raise
            return
        await self._send(sql)
        if await self._has_written_more() and parked:
            raise self._late_write()

    def _late_write(self) -> Aborted:
        return aborted(f"{self.member.resource}: {_LATE_WRITE}")

    async def _leave(self, sql: List[str]) -> None:
        if not (self.postgresql or self._counted):
            await self._has_written_more()
        await self._send([*sql, *statements.PARK] if self.postgresql else sql)
        self._parked = True

    async def unpark(self) -> None:
        """Precedes PREPARE."""
        if self._parked:
            await self._enter([])

    async def close_cursors(self) -> None:
        # Closing a named one fails after a rollback to a savepoint. It can only run queries.
        cursors = [one for one in self.lease.take_cursors() if not getattr(one, "name", None)]
        if cursors and not self.member.guard.running:  # Otherwise the session is discarded.
            await self._io.shielded(self._io.unqueued(_close_all, cursors))

    async def _send(self, sql: List[str]) -> None:
        try:
            for text in ["; ".join(sql)] if self.postgresql else sql:
                await self.member.driver.run(self._io, text)
        except Exception as error:
            self.member.note_failure(error)
            raise

    async def _has_written_unseen(self) -> bool:
        """A framework does not see the statements on its driver's connection."""
        if self.postgresql:
            return bool(await self.member.driver.tell(self._io, [statements.WROTE_SINCE_SAVEPOINT]))
        self._counted = True
        return await self._has_written_more()

    async def _has_written_more(self) -> bool:
        """Since this was last asked. Only for MariaDB and MySQL."""
        before = self._writes
        try:
            self._writes = await self.member.driver.run(self._io, statements.COUNT_WRITES)
        except Exception as error:
            self.member.note_failure(error)
            raise
        return self._writes != before

    def is_contended(self) -> bool:
        return self.lease.is_contended()

    async def end(self, reusable: bool) -> None:
        member = self.member
        try:
            if reusable and self._calls and self._settings.after_transaction:
                await self._send(self._settings.after_transaction)
        except Exception as error:
            log.info("%s: its connection could not be reset: %s", member.resource, error)
            await member.discard()
        await self.lease.end(reusable and not member.discarded)

    async def end_unless_held(self) -> None:
        if not self.held:
            if self.member.state is not State.OVER:
                await self.member.discard()
            await self.end(reusable=not self.member.discarded)
