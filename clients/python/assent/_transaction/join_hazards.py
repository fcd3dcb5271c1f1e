"""Reports the hazards of a join that prepares its sessions at its own end."""
import re
from collections import deque
from typing import Deque, Tuple

from .._values.safeguards import Safeguards
from ..errors import InvalidArgument

_REMEMBERED = 256
_LOCKING_READ = re.compile(r"\bFOR\s+(?:UPDATE|SHARE)\b|\bIN\s+SHARE\s+MODE\b", re.I)
_SECOND_SESSION = ("a transaction has called this service twice, and the second call does not see "
                   "the writes of the first")
_OWN_CONNECTION = (f"{_SECOND_SESSION}, because the application has enlisted the connection "
                   "itself: use Assent's Django backends, assent.sqlalchemy.session_class or "
                   "Transaction.execute")
_LOST_LOCKS = ("a called service locks rows for reading on MariaDB or MySQL, which may release "
               "those locks before the caller commits")


class JoinHazards:
    """The join hazards of one client."""

    def __init__(self, safeguards: Safeguards) -> None:
        self._safeguards = safeguards
        self._recent: Deque[Tuple[str, str, str]] = deque(maxlen=_REMEMBERED)

    def note_session(self, gtrid: str, resource: str, join_id: str) -> None:
        """Called for each session of a join that is not parked."""
        if not any(one[:2] == (gtrid, resource) and one[2] != join_id
                   for one in self._recent.copy()):
            self._recent.append((gtrid, resource, join_id))
        elif self._safeguards.apply(_SECOND_SESSION):
            raise InvalidArgument(f"{resource}: {_OWN_CONNECTION}", gtrid=gtrid)

    def note_mysql_statement(self, sql: str) -> None:
        if _LOCKING_READ.search(sql):
            self._safeguards.apply(_LOST_LOCKS)
