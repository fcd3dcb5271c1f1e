"""A prepared branch that its service finishes after the join (docs/internals/held-joins.md)."""
from .._drivers.detection import driver_of
from .._drivers.loan import Loan, StandIn
from .._values.log import log
from .own_branch import OwnBranch, State


class HeldBranch:
    def __init__(self, own: OwnBranch, loan: Loan) -> None:
        self.own = own
        self.loan = loan
        # Whether the service can still promise that it has not finished the branch.
        self.untouched = True
        self._session = own  # Where the branch is finished.

    async def leave_join(self) -> None:
        if isinstance(self.loan, StandIn):
            await self.own.leave_to_agent()
        else:
            self.loan.hold()

    async def commit(self) -> bool:
        if not await self._reach():
            return False
        self.untouched = False
        committed = await self._session.commit()
        self.untouched = self._session.commit_refused
        return committed

    async def roll_back(self) -> None:
        if await self._reach():
            self.untouched = not await self._session.roll_back()

    @property
    def missing(self) -> bool:
        return self._session.missing

    async def _reach(self) -> bool:
        if isinstance(self.loan, StandIn):
            try:
                connection = self.loan.connect()
                self.loan.hold()
                self._session = await self.own.continue_on(driver_of(connection))
            except Exception as error:
                log.info("%s: no connection can finish branch %s, so the agent will: %s",
                         self.own.resource, self.own.gid, error)
        return self._session.state is State.PREPARED

    async def let_go(self) -> None:
        """Leaves the branch to its agent. No session of this process is tied to it afterwards."""
        await self._session.leave_to_agent()

    async def give_back(self) -> None:
        if not self.loan.held:
            return
        stand_in_failed = isinstance(self.loan, StandIn) and self._session is self.own
        try:
            if not stand_in_failed:
                await self._session.discard_if_refused()
            await self.loan.end(reusable=not (stand_in_failed or self._session.discarded))
        except Exception:
            log.exception("%s: a connection could not be returned to its pool", self.own.resource)
