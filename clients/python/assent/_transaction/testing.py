"""Test mode: no server is contacted, and the databases commit one after another."""
import itertools
import time
import uuid
from typing import Any, Callable, List, Mapping, Optional

from .. import context
from .._branch.member import Member
from .._branch.own_branch import OwnBranch
from .._values.options import BeginOptions
from .local_first import LocalFirstCore
from .locks import LockOptions
from .shared import Shared

_fencing_tokens = itertools.count(1)


class TestModeCore(LocalFirstCore):
    """Idempotency keys, isolation across databases and named locks have no effect."""

    async def _start(self) -> None:
        self.gtrid = self.gtrid or f"test-{uuid.uuid4().hex}"
        self.traceparent = self._options.traceparent
        await super()._start()

    async def _begin_given(self, eager: List[OwnBranch]) -> None:
        for own in eager:
            if not await self._begin_locally(own):
                await self.ensure_gtrid()

    def _has_room_for(self, member: Member) -> bool:
        return True

    def identify(self) -> None:
        if not (self.sealed or self.failed):
            self.check_promotable()
        if not self._options.timeout:
            self.deadline = max(self.deadline, time.monotonic() + 1)

    async def promote(self) -> None:
        self.check_promotable()

    async def ensure_gtrid(self) -> None:
        raise self.refuse("test mode has no agents: run the statement on a connection of a "
                          "supported driver, or run this test with a cluster")

    async def lock(self, options: LockOptions) -> int:
        self.check_promotable()
        self.locking = True
        return next(_fencing_tokens)


class TestModeJoin(TestModeCore):
    """It commits at its own end, whatever the caller does."""

    def __init__(self, shared: Shared, carrier: context.Carrier,
                 connections: Optional[Mapping[str, Any]], label: str) -> None:
        super().__init__(shared, BeginOptions(label=label, connections=connections or {}))
        self.gtrid = context.read(carrier).gtrid

    def set_result(self, value: Any) -> None:
        pass

    async def run(self, public: Any, work: Callable[[Any], Any]) -> Any:
        await self.begin(public, in_block=True)
        try:
            value = await self.shared.io.outside(work, public)
        except BaseException as error:
            await self.leave(error)
            raise
        await self.leave(None)
        return value
