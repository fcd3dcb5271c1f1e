"""The statements that a call runs through agents, in the branches of its parking."""
from typing import Any, List, Optional, Sequence

from ..._branch.agent_branch import RowStream, Statement
from ..._drivers.database_errors import branch_failure
from ..._values.options import SessionOptions
from ..._values.results import Rows
from ...errors import StatementError
from ..agent_work import AgentWork
from .sessions import AgentSession


class ParkedAgentWork(AgentWork):
    _unit: Any  # The CallCore.

    async def _enter(self, resource: str, statements: Sequence[Statement],
                     options: Optional[SessionOptions] = None) -> AgentSession:
        self.check_not_enlisted(resource)
        session: AgentSession = await self._unit.agent_session(resource, options)
        self._branches[resource] = session.branch
        for statement in statements:
            session.note_statement(statement.sql)
        return session

    async def run(self, resource: str, statements: Sequence[Statement],
                  last: bool = False) -> List[Rows]:
        """It ignores `last`, because another call may follow."""
        session = await self._enter(resource, statements)
        try:
            return await super().run(resource, statements)
        except StatementError as error:
            failure = branch_failure(resource, str(error), error.branch_cause, error.database_code)
            session.conflict = session.conflict or (failure if failure.retryable else None)
            raise

    async def stream(self, resource: str, statement: Statement,
                     more_results: Optional[List[Rows]]) -> RowStream:
        await self._enter(resource, [statement])
        return await super().stream(resource, statement, more_results)

    async def is_postgresql(self, resource: str) -> bool:
        await self._enter(resource, ())
        return await super().is_postgresql(resource)

    async def open(self, resource: str, options: SessionOptions) -> None:
        options.check()
        await self._enter(resource, (), options)
