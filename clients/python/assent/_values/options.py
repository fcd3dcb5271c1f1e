"""The options of transactions and branches."""
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any, Mapping, NamedTuple, Optional, Sequence

from ..errors import InvalidArgument
from ..v1 import branch_service_pb2 as wire
from ..v1 import transaction_service_pb2 as api

PROTOCOLS = {"2pc": api.PROTOCOL_UNSPECIFIED, "3pc": api.PROTOCOL_THREE_PHASE,
             "parallel": api.PROTOCOL_UNSPECIFIED}  # Deprecated.
DEFAULT_TIMEOUT = 60.0  # The coordinator's default.
ISOLATIONS = {
    None: wire.ISOLATION_LEVEL_UNSPECIFIED,
    "read committed": wire.ISOLATION_LEVEL_READ_COMMITTED,
    "repeatable read": wire.ISOLATION_LEVEL_REPEATABLE_READ,
    "serializable": wire.ISOLATION_LEVEL_SERIALIZABLE,
}


def check_text(name: str, value: object, bytes_max: int) -> None:
    if not isinstance(value, str):
        raise InvalidArgument(f"{name} is {value!r}: pass a string")
    size = len(value.encode())
    if size > bytes_max:
        raise InvalidArgument(f"{name} has {size} bytes: at most {bytes_max} are allowed")


def check_names(name: str, value: object) -> None:
    if isinstance(value, str) and value:
        raise InvalidArgument(f"{name} is the string {value!r}: pass a list, such as [{value!r}]")


def truncated(text: str, bytes_max: int) -> str:
    """Printable text for a label or a message."""
    printable = text[:bytes_max]
    if not printable.isprintable():
        printable = "".join(char if char.isprintable() else " " for char in printable)
    return printable.encode()[:bytes_max].decode(errors="ignore")


@dataclass(frozen=True)
class SessionOptions:
    """The session settings of a branch."""

    isolation: Optional[str] = None
    read_only: bool = False
    lock_timeout: float = 0

    def check(self) -> None:
        if self.isolation not in ISOLATIONS:
            names = ", ".join(repr(name) for name in ISOLATIONS if name)
            raise InvalidArgument(f"isolation is {self.isolation!r}: pass one of {names}")
        if not 0 <= self.lock_timeout <= 86_400:
            raise InvalidArgument(f"lock_timeout is {self.lock_timeout!r}: pass seconds, at most "
                                  "86400, or 0 for the agent's default")


class BeginOptions(NamedTuple):
    label: str = ""
    client_key: str = ""
    timeout: float = 0
    protocol: str = "2pc"
    resources: Sequence[str] = ()
    connections: Mapping[str, Any] = MappingProxyType({})
    wait_applied: bool = True
    traceparent: str = ""
    one_phase: Optional[bool] = None
    isolation: Optional[str] = None
    snapshot: bool = False

    @property
    def level(self) -> api.TransactionIsolation:
        if self.snapshot:
            return api.TRANSACTION_ISOLATION_SNAPSHOT
        return (api.TRANSACTION_ISOLATION_SERIALIZABLE if self.isolation else
                api.TRANSACTION_ISOLATION_UNSPECIFIED)

    def check(self) -> None:
        if not 0 <= self.timeout <= 3600:
            raise InvalidArgument(f"timeout is {self.timeout!r}: pass seconds, at most 3600, or 0 "
                                  "for the coordinator's default")
        check_text("label", self.label, 128)
        check_text("client_key", self.client_key, 128)
        check_names("resources", self.resources)
        if self.snapshot and not 0 < len(self.resources) <= 64:
            raise InvalidArgument(f"resources has {len(self.resources)} entries: a snapshot needs "
                                  "1 to 64")
        if self.isolation not in (None, "serializable"):
            raise InvalidArgument(f"isolation is {self.isolation!r}: pass 'serializable' or None. "
                                  "Transaction.open sets the level of one branch, and "
                                  "Client.snapshot reads consistently")
        if not hasattr(self.connections, "items"):
            raise InvalidArgument(f"connections is a {type(self.connections).__name__}: pass a "
                                  "dict from resource names to connections")
        if not isinstance(self.protocol, str) or self.protocol not in PROTOCOLS:
            raise InvalidArgument(f"protocol is {self.protocol!r}: pass '2pc' or '3pc'")
        if self.protocol == "3pc" and self.connections:
            raise InvalidArgument(f"protocol is {self.protocol!r}, which does not support "
                                  "`connections`: run the statements with execute(), or use '2pc'")
        if len(self.resources) + len(self.connections) > 64:
            raise InvalidArgument("resources and connections have more than 64 entries: name fewer "
                                  "resources; the others are registered on first use")
