"""The kind of each resource's database, which decides how statements and values are written."""
import time
from typing import Any, Dict

from ..errors import Aborted
from ..v1 import transaction_service_pb2 as api
from .coordinators import Coordinators, may_ask_again
from .failure import CallFailed, denied_work

_PATIENCE = 10.0


class Kinds:
    """Learned once for each client."""

    def __init__(self, coordinators: Coordinators) -> None:
        self._coordinators = coordinators
        self._kinds: Dict[str, str] = {}

    def note(self, resource: str, kind: str) -> None:
        if kind:
            self._kinds[resource] = kind

    def knows(self, resource: str) -> bool:
        return resource in self._kinds

    def is_postgresql(self, resource: str) -> bool:
        return self._kinds.get(resource) == "postgresql"

    async def learn(self, resource: str, gtrid: str, deadline: float) -> None:
        """From a transaction that has a branch there."""

        def tells(reply: Any) -> bool:
            for branch in reply.transaction.branches:
                self.note(branch.resource, branch.kind)
            return self.knows(resource) or reply.transaction.state != api.STATE_ACTIVE

        try:
            await self._coordinators.call("Get", api.GetRequest(gtrid=gtrid),
                                          min(deadline, time.monotonic() + _PATIENCE),
                                          may_ask_again, tells)
        except CallFailed as failed:
            if failed.failure.denied:
                raise denied_work(failed.failure, gtrid, resource) from failed
            raise Aborted(f"can't get the database kind of {resource}: {failed.failure.message}",
                          gtrid=gtrid, retryable=True) from failed
        if not self.knows(resource):
            raise Aborted(f"transaction {gtrid} ended before its work in {resource} began",
                          gtrid=gtrid, retryable=True)
