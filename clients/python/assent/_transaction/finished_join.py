"""The work of a called service after its reply: it waits for the outcome, finishes the branches
that it holds, and runs its callbacks (docs/internals/held-joins.md)."""
import asyncio
import time
from typing import Dict, List, Optional

from .._branch.held_branch import HeldBranch
from .._transport.backoff import left
from .._transport.coordinators import may_ask_again
from .._transport.failure import CallFailed
from .._values import replies
from .._values.log import log
from ..outcome import Result
from ..v1 import transaction_service_pb2 as api
from . import callbacks
from .activity import Work
from .holding import Slot
from .shared import Shared

# The seconds for which one AwaitJoin waits. Its caller checks the pools and the time in between.
_WAIT, _WAIT_WITH_POOL = 0.5, 0.05
_CALL_TIMEOUT = 1.0


class FinishedJoin:
    def __init__(self, shared: Shared, gtrid: str, token: str, tracked: bool,
                 join_id: str = "") -> None:
        self.held: Dict[HeldBranch, Slot] = {}
        self.released: List[str] = []  # Gids that the leader still assigns to this service.
        self._shared = shared
        self._gtrid = gtrid
        self._token = token
        self._join_id = join_id
        self._can_ask = tracked  # Whether the leader answers AwaitJoin.
        self._result: Optional[Result] = None
        self._committed: List[str] = []

    def start(self, pending: callbacks.Callbacks, remaining: float) -> None:
        """Returns at once. `remaining`: seconds until the transaction's deadline."""
        if self.held or self.released or pending:
            work = self._shared.activity.expect_callbacks(self._gtrid) if pending else None
            give_up_at = time.monotonic() + remaining + self._shared.patience.commit
            self._shared.io.spawn_parking(self._run(pending, work, give_up_at))

    async def _run(self, pending: callbacks.Callbacks, work: Optional[Work],
                   give_up_at: float) -> None:
        try:
            await self._end_branches()
            while work and self._result is None and self._can_ask and left(give_up_at):
                await self._ask(_WAIT)
        except asyncio.CancelledError:
            if work is not None:
                work.end()
                callbacks.not_run(self._gtrid, pending, "not known at the end of the event loop")
            raise
        except Exception:
            log.exception("transaction %s: the wait for its outcome has failed", self._gtrid)
        if work is not None:
            callbacks.start(self._shared, self._gtrid, self._result, give_up_at, pending, work)

    async def _end_branches(self) -> None:
        try:
            await self._wait_while_holding()
            await self._finish()
        except (Exception, KeyboardInterrupt, asyncio.CancelledError):
            # Not GeneratorExit, with which a forked child would end its parent's sessions.
            await self._leave()
            raise
        await self._leave()

    async def _wait_while_holding(self) -> None:
        observed = [branch.loan for branch in self.held if branch.loan.observable]
        while self.held and self._can_ask:
            remaining = min(left(slot.until) for slot in self.held.values())
            await self._ask(min(remaining, _WAIT_WITH_POOL if observed else _WAIT))
            if (self._result is not None or any(loan.is_contended() for loan in observed) or
                    not all(left(slot.until) for slot in self.held.values())):
                return

    async def _ask(self, wait: float) -> None:
        """Sets the result, or returns after `wait` seconds."""
        request = api.AwaitJoinRequest(gtrid=self._gtrid, wait_ms=round(1000 * wait),
                                       released=self.released, token=self._token,
                                       join_id=self._join_id)
        now = time.monotonic()
        try:
            reply = await self._shared.coordinators.call_newer(
                "AwaitJoin", request, now + _CALL_TIMEOUT, may_ask_again, server_wait=wait,
                parked=True)
        except CallFailed as failed:
            self._can_ask = may_ask_again(failed.failure)
        else:
            self.released = []
            if replies.is_settled(reply):
                self._note(reply)
        if self._result is None and self._can_ask and left(now + wait):
            await self._shared.io.sleep(left(now + wait))

    def _note(self, reply: api.AwaitJoinReply) -> None:
        evidence = {one.gid: one.later_evidence for one in reply.pending}
        for branch in self.held:
            if later := evidence.get(branch.own.gid):
                branch.own.vote.verify(later)
        if self._result is None:
            self._result = replies.from_await_join(self._gtrid, reply)

    async def _finish(self) -> None:
        result, io, branches = self._result, self._shared.io, list(self.held)
        pausing = [branch.own.driver.pauses for branch in branches]
        if result is not None and result.aborted:
            await io.together([branch.roll_back() for branch in branches], pausing)
        elif result is not None and result.committed and branches:
            done = await io.together([branch.commit() for branch in branches], pausing)
            self._committed = [branch.own.gid for branch, ok in zip(branches, done) if ok]
            for branch, ok in zip(branches, done):
                if not ok:
                    log.warning("%s: this service could not commit branch %s, so the agent will",
                                branch.own.resource, branch.own.gid)

    async def _leave(self) -> None:
        """Returns all connections, reports the committed branches and releases the others."""
        held, self.held = self.held, {}
        try:
            for branch in held:
                await branch.let_go()
                if branch.untouched:
                    self.released.append(branch.own.gid)
                await branch.give_back()
            # The caller's next request may arrive as soon as the commit is reported.
            await self._shared.reports.report(self._gtrid, self._committed)
            if self.released and self._can_ask:
                await self._ask(0)
            if missing := {branch.own.gid for branch in held if branch.missing}:
                self._result = await self._shared.verdict(self._gtrid, missing)
        finally:
            for slot in held.values():
                self._shared.holding.free(slot)
        if held and self._result is not None and self._result.heuristic:
            log.error("transaction %s has a heuristic outcome: a database or an operator ended a "
                      "branch independently. Inspect it with `assentctl show %s`", self._gtrid,
                      self._gtrid)
        elif missing and self._result is not None and self._result.unknown:
            log.error("transaction %s: another session has ended a prepared branch, and its agent "
                      "has not confirmed the commit. Inspect it with `assentctl show %s`",
                      self._gtrid, self._gtrid)
