"""In test mode, a message waits here for the end of its transaction."""
from typing import List

from .._values.message import Message
from .moments import now


class Recording:
    """A commit hook. It records its message, unless a savepoint has undone that."""

    def __init__(self, published: List[Message], message: Message) -> None:
        self.pending = True
        self.moment = now()
        self._published = published
        self._message = message

    def __call__(self) -> None:
        if self.pending:
            self.pending = False
            self._published.append(self._message)


def undo_since(recordings: List[Recording], moment: int) -> None:
    """`recordings`: those of one connection, oldest first. `moment`: that of its savepoint."""
    while recordings and recordings[-1].moment > moment:
        recordings.pop().pending = False
