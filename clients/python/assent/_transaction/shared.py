"""The state that all transactions of a client share."""
import functools
import time
import weakref
from contextlib import suppress
from dataclasses import dataclass
from typing import Callable, ClassVar, List, Optional, Sequence, Set, Union

from .._transport import environment
from .._transport.agent_directory import DEFAULT_AGENT, AgentDirectory
from .._transport.agents import Addresses, Agents
from .._transport.attendance import Attendance
from .._transport.channels import entries
from .._transport.coordinators import Coordinators, may_ask_again
from .._transport.failure import CallFailed
from .._transport.io import Io
from .._transport.kinds import Kinds
from .._transport.tls_files import Tls, security_of
from .._values import replies
from .._values.hosts import Entries, Hosts
from .._values.log import log
from .._values.message import Message
from .._values.safeguards import Safeguards
from .._values.service import ServiceOptions
from ..errors import AccessDenied, Error, InvalidArgument
from ..outcome import Outcome, Result
from ..v1 import transaction_service_pb2 as api
from .activity import CLOSING_WAIT, Activity
from .holding import Holding
from .join_hazards import JoinHazards
from .open_joins import OpenJoins
from .parkings import Parkings
from .promotions import Promotions
from .reports import Reports
from .templates import Templates


@dataclass(frozen=True)
class Patience:
    """Timeouts and retry periods, in seconds."""

    # The timeout of one attempt at a coordinator. Commit may take 10 s to prepare and 5 s to apply,
    # so a value below their sum only causes retries.
    one_try: float = 20
    # How long each call is retried while the server is unreachable or at a limit.
    begin: float = 10
    work: float = 5
    commit: float = 30
    rollback: float = 5
    # How long a promotion waits for a leader. Meanwhile it holds a connection and its locks.
    promote: float = 2
    # How long a finished join holds its sessions for the outcome. An agent then takes over.
    hold: float = 2

    def check(self) -> None:
        for name, seconds in vars(self).items():
            if not 0 < seconds <= 86_400:
                raise InvalidArgument(f"patience: {name} is {seconds!r}; pass seconds above 0, at "
                                      "most 86400")


_with_list: List["weakref.ref[Shared]"] = []  # The clients that have a list of hosts.


def _leave(open_joins: OpenJoins, reports: Reports, attendance: Attendance) -> None:
    open_joins.finish()
    reports.close()
    attendance.leave()


class Shared:
    intercept_calls: ClassVar[Callable[[], None]]  # Set when the package is imported.

    def __init__(self, io: Io, coordinators: Optional[Union[str, Sequence[str]]],
                 agents: Optional[Addresses], tls: Optional[Tls],
                 agent_tls: Optional[Tls], patience: Patience, one_phase: Optional[bool],
                 local_first: bool, test_mode: bool, max_held_sessions: int,
                 safeguards: bool, propagate_to: Optional[Entries],
                 service: ServiceOptions) -> None:
        patience.check()
        for name, value in (("local_first", local_first), ("test_mode", test_mode),
                            ("safeguards", safeguards)):
            if not isinstance(value, bool):
                raise InvalidArgument(f"{name} is {value!r}: pass True or False")
        self.local_first = local_first
        self.test_mode = test_mode
        self._published: List[Message] = []
        self.safeguards = Safeguards(safeguards)
        self.hosts = Hosts(propagate_to)
        if self.hosts:
            Shared.intercept_calls()
            _with_list.append(weakref.ref(self, _with_list.remove))
        self.holding = Holding(io, max_held_sessions)
        self.service = service
        self.parkings = Parkings(io)
        self.join_hazards = JoinHazards(self.safeguards)
        self.promotions = Promotions()
        self.one_phase = one_phase
        # Released programs combine `tls` with agents that have no certificate.
        tls_optional = tls is not None and agent_tls is None
        if coordinators is None:
            coordinators, tls = environment.coordinators(), tls or environment.tls()
        if agents is None:
            agents = environment.agents()
        if isinstance(coordinators, str):
            coordinators = entries(coordinators)
        security, agent_security = security_of(tls, agent_tls)
        self.agents_configured = agents is not None
        self.activity = Activity(io)
        self.io = io
        self.closings = 0  # A closed client can be used again.
        self.warned_of_untracked_joins = False
        self.patience = patience
        self.coordinators = Coordinators(io, coordinators, security, patience.one_try)
        if test_mode:
            self.coordinators.refusal = "test mode has no coordinator: run this test with a cluster"
            log.warning("Assent is in test mode: transactions are not atomic across databases or "
                        "services")
        self.agents = Agents(
            io, () if agents is None else agents, agent_security, patience.work,
            AgentDirectory(io, self.coordinators, DEFAULT_AGENT if agents is None else None),
            tls_optional)
        self.kinds = Kinds(self.coordinators)
        self.templates = Templates()
        self.reports = Reports(self.coordinators)
        self.undeferred_labels: Set[str] = set()  # See TransactionCore.identify.
        self.attendance = Attendance(self.coordinators.dial)
        self.open_joins = OpenJoins(self.coordinators, patience.rollback)
        self._leave = functools.partial(_leave, self.open_joins, self.reports, self.attendance)
        weakref.finalize(self, self._leave)  # For a client that is not closed, or is used again.

    @property
    def published(self) -> List[Message]:
        if not self.test_mode:
            raise InvalidArgument("messages are recorded only in test mode: create the client "
                                  "with test_mode=True")
        return self._published

    @staticmethod
    def any_list() -> bool:
        return bool(_with_list)

    @staticmethod
    def listing(url: str) -> Optional["Shared"]:
        """The shared state of a client whose host list includes the URL's host."""
        return next((one for reference in _with_list.copy()
                     if (one := reference()) is not None and one.hosts.lists(url)), None)

    async def outcome(self, gtrid: str) -> Result:
        """The current outcome. The call is retried, because a leader election may be in
        progress."""
        patience = max(self.patience.one_try, self.patience.begin)
        return await self.watch(gtrid, patience, lambda _: True)

    async def resolve(self, gtrid: str, wait: float) -> Result:
        return await self.watch(gtrid, wait, lambda status: not status.unknown)

    async def watch(self, gtrid: str, wait: float, settled: Callable[[Result], bool],
                    missing: Sequence[str] = ()) -> Result:
        """UNKNOWN unless the status is `settled` within `wait` seconds.
        `missing`: the gids of the branches that this process could not find to commit."""
        await self.reports.send_now(gtrid)
        request = api.GetRequest(gtrid=gtrid, missing=missing)
        try:
            reply = await self.coordinators.call("Get", request,
                                                 time.monotonic() + wait, may_ask_again,
                                                 lambda reply: settled(replies.from_get(reply)))
        except CallFailed as failed:
            if failed.failure.denied:
                raise AccessDenied(failed.failure.message, gtrid=gtrid) from failed
            if not may_ask_again(failed.failure):
                raise InvalidArgument(failed.failure.message, gtrid=gtrid) from failed
            return Result(gtrid, Outcome.UNKNOWN, why_unknown=failed.failure.message)
        return replies.from_get(reply)

    async def verdict(self, gtrid: str, missing: Set[str]) -> Result:
        """Only its agent can determine whether a missing branch was committed or rolled back.
        UNKNOWN if it has not done so in time."""
        def judged(status: Result) -> bool:
            return status.heuristic or status.committed and not any(
                one.gid in missing for one in status.pending)

        with suppress(Error):
            verdict = await self.watch(gtrid, self.patience.commit, judged, sorted(missing))
            if judged(verdict):
                return verdict
        return Result(gtrid, Outcome.UNKNOWN, why_unknown="the agent has not confirmed the commit")

    @property
    def stopping_grace(self) -> float:
        """Seconds for which a process that is stopping keeps sessions for their callers."""
        return min(self.patience.hold, CLOSING_WAIT)

    async def drain_joins(self) -> None:
        """Waits for the callbacks and the sessions of finished joins."""
        await self.parkings.drain(self.stopping_grace, CLOSING_WAIT)
        self.holding.expire_within(CLOSING_WAIT)
        await self.activity.drain_callbacks()
        await self.holding.drain()

    async def flush(self) -> None:
        """Completes the work that a process exit would lose, and leaves the client usable."""
        await self.drain_joins()
        await self.io.outside(self.reports.flush)

    async def close(self) -> None:
        with self.activity.closing():
            await self.activity.drain()
            await self.drain_joins()
            self.closings += 1
            self.open_joins.close()
            await self.io.outside(self._leave)
            await self.coordinators.close()
            await self.agents.close()
