"""Chooses the coordinator node for each call."""
import time
from typing import Dict, Optional, Sequence, Set

from .channels import is_address
from .failure import Failure

NODES_MAX = 16
FIRST_GROUP = "0000"  # Also manages named locks and snapshots.
# With several groups, transactions begin at each node in turn, for this many seconds. Transactions
# of one group share log writes.
_TURN = 0.25
# For this many seconds a node that did not answer is tried last and gets no turn.
_AVOIDED = 10.0

# None stands for Begin, which the leader of any group accepts.
Group = Optional[str]


def group_of(gtrid: str) -> str:
    fields = gtrid.split(".")
    return fields[2] if len(fields) == 5 else FIRST_GROUP


def term_of(gtrid: str) -> str:
    """Equal for the transactions that one leader has begun in one term."""
    return gtrid.rpartition(".")[0]


class Routes:
    """Needs no lock: a race between threads costs at most one redirect."""

    def __init__(self, addresses: Sequence[str]) -> None:
        self.addresses = list(dict.fromkeys(addresses))  # Followed by advertised ones.
        self._configured = len(self.addresses)
        self._current = addresses[0]
        self._leaders: Dict[Group, str] = {}
        self._avoided: Dict[str, float] = {}
        self._several_groups = False
        self._turn_ends = 0.0

    def first(self, group: Group) -> str:
        if group is None and self._several_groups and time.monotonic() >= self._turn_ends:
            self._turn_ends = time.monotonic() + _TURN
            self._current = self._after(self._current, "", set())
        return self._leaders.get(group, self._current) if self._several_groups else self._current

    def answered(self, group: Group, address: str, groups: int = 0) -> None:
        self._avoided.pop(address, None)
        if groups > 1 or group not in (None, FIRST_GROUP):
            self._several_groups = True
        if group is not None:
            self._leaders[group] = address
        if group is None or not self._several_groups:
            self._current = address

    def failed(self, address: str, failure: Failure, tried: Set[str]) -> str:
        """Returns the node to try next: one that is not in `tried`, if any is left. An advertised
        address may be unreachable from here, so it can't take precedence twice in a round."""
        hint = failure.leader if is_address(failure.leader) else ""
        if hint and hint not in self.addresses:
            advertised = [*self.addresses[self._configured:], hint][-NODES_MAX:]
            self.addresses = self.addresses[:self._configured] + advertised
        following = self._after(address, hint, tried)
        if not failure.answered:
            self._avoided[address] = time.monotonic() + _AVOIDED
            # The next call must not start there, even if this call has no time left.
            for group, leader in list(self._leaders.items()):
                if leader == address:
                    self._leaders[group] = following
            if self._current == address:
                self._current = following
        return following

    def _after(self, address: str, hint: str, tried: Set[str]) -> str:
        nodes, now = self.addresses, time.monotonic()
        start = nodes.index(address) + 1 if address in nodes else 0
        return min(nodes[start:] + nodes[:start], key=lambda node: (
            node in tried, self._avoided.get(node, 0) > now, node != hint))
