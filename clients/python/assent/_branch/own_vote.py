"""The vote of a session for its own branch (docs/internals/protocols.md 5.1)."""
from typing import Hashable, Optional

from .._drivers.session_state import SessionState


class OwnVote:
    def __init__(self, session: SessionState, verifier: Hashable) -> None:
        """`verifier`: the client and resource. Evidence from any other is not valid here."""
        self._session = session
        self._verifier = verifier
        self._token: Optional[str] = None  # Set once the session has shown its mark.
        self._mark = ""  # That mark. The session may get another before the agent has voted.

    @property
    def verified(self) -> bool:
        return self._verifier in self._session.evidence

    def mark_checked(self) -> None:
        """A statement has succeeded that fails without the mark."""
        self._token, self._mark = "", self._session.mark

    def told(self, value: str) -> None:
        """`value`: the result of a statement that returns the mark and a token."""
        self._mark, _, token = value.partition(" ")
        self._token = token if self._mark and self._mark == self._session.mark else None
        if self._token is None and self._session.marked:
            self._session.lose_mark()

    def verify(self, later_evidence: str) -> None:
        """The agent has voted for this branch."""
        if self._token is not None and self._mark == self._session.mark:
            self._session.evidence[self._verifier] = later_evidence

    def cast(self) -> str:
        """The evidence for a ticket. Empty if the agent has to vote."""
        if self._token is None or not self.verified:
            return ""
        self._session.note_vote()
        return self._session.evidence[self._verifier].replace("{}", self._token, 1)
