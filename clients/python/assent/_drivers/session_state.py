"""The state of a connection's database session that is cached between transactions."""
import time
import uuid
from typing import Any, Dict, Hashable, Optional
from weakref import WeakKeyDictionary

# A pool that resets its connections removes the mark each time, so marking them is wasted.
_LOSSES_MAX = 3


class SessionState:
    def __init__(self) -> None:
        self.connection_id: Optional[int] = None  # MariaDB and MySQL.
        self.backend_pid: Optional[int] = None  # PostgreSQL. It outlasts a reset.
        self.handshake: object = None  # Changes when the driver reconnects.
        self.mark = uuid.uuid4().hex  # Empty if the session no longer tries to vote itself.
        self.marked = False
        # By client and resource, once it is verified. Each mark has its own dictionary.
        self.evidence: Dict[Hashable, str] = {}
        self.opened_with_hooks = False  # None of its methods can have been bound without them.
        self.exposed = False  # The application has obtained the handle of its C library.
        self._identified_at = 0.0
        self._losses = 0

    def identify(self, connection_id: int, handshake: object) -> None:
        self.reset()
        self.connection_id, self.handshake = connection_id, handshake
        self._identified_at = time.monotonic()

    def age_ms(self) -> int:
        """Of connection_id, rounded down to seconds."""
        if self.connection_id is None:
            return 0
        return min(1000 * int(time.monotonic() - self._identified_at), 0xFFFF_FFFF)

    def reset(self) -> None:
        """The session was reset or replaced."""
        self.connection_id = None
        if self.marked:
            self.lose_mark()

    def lose_mark(self, permanently: bool = False) -> None:
        self._losses += _LOSSES_MAX if permanently else 1
        self.evidence = {}
        self.mark = uuid.uuid4().hex if self._losses < _LOSSES_MAX else ""
        self.marked = False

    def note_vote(self) -> None:
        self._losses = 0


_states: "WeakKeyDictionary[Any, SessionState]" = WeakKeyDictionary()


def state_of(connection: Any) -> SessionState:
    return _states.get(connection) or _states.setdefault(connection, SessionState())


def note_reset(connection: Any) -> None:
    if connection in _states:
        _states[connection].reset()
