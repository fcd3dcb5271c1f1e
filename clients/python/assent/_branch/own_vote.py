"""The vote of a session for its own branch (docs/internals/protocols.md 5.1)."""
from typing import Dict, Hashable, Optional

from .._drivers.session_state import SessionState
from ..v1.common_pb2 import Ticket


class OwnVote:
    def __init__(self, session: SessionState, verifier: Hashable) -> None:
        """`verifier`: the client and resource. Evidence from any other is not valid here."""
        self._session = session
        self._verifier = verifier
        self._token: Optional[str] = None  # None: the session may not vote for this branch.
        self._position = ""
        # Where the agent's evidence is stored. It belongs to the mark under which the branch was
        # prepared, and the session may get another mark before the agent has voted.
        self._store: Optional[Dict[Hashable, str]] = None

    @property
    def evidence(self) -> str:
        """Empty unless an agent has verified the session."""
        return self._session.evidence.get(self._verifier, "")

    @property
    def possible(self) -> bool:
        return (self._token is not None and self._store is self._session.evidence and
                bool(self.evidence))

    def prepared(self) -> None:
        """The branch was prepared by statements that return no token."""
        self._token, self._store = "", self._session.evidence

    def told(self, value: str) -> bool:
        """`value`: the result of a check. Returns whether it has the mark and a token."""
        self._token = self._token_of(value) or None
        self._store = self._session.evidence if self._token else None
        return self._token is not None

    def positioned(self, value: str) -> None:
        """`value`: the result of BranchSteps.position."""
        self._position = self._token_of(value)
        if not self._position:
            self.abstain()

    def _token_of(self, value: str) -> str:
        mark, _, token = value.partition(" ")
        if mark and mark == self._session.mark:
            return token
        self._session.reset()
        return ""

    def abstain(self) -> None:
        """The agent votes for this branch. Its evidence is still valid for later ones."""
        self._token = None

    def drop_evidence(self) -> None:
        """The session keeps its mark, but an agent has to verify it again."""
        self._session.evidence.pop(self._verifier, None)

    def verify(self, later_evidence: str) -> None:
        """The agent has voted for this branch."""
        if self._store is not None:
            self._store[self._verifier] = later_evidence

    def cast(self, gid: str) -> Optional[Ticket]:
        """None if the agent has to vote."""
        if not self.possible:
            return None
        self._session.note_vote()
        return Ticket(gid=gid, evidence=self.evidence.replace("{}", self._token or "", 1),
                      position=self._position)
