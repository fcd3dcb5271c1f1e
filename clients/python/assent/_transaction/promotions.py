"""Keeps promotions from occupying all database connections while no leader answers."""
import os
from contextlib import contextmanager
from typing import Dict, Iterator, Optional

from ..errors import Unavailable


class Promotions:
    def __init__(self) -> None:
        self._outage: Optional[str] = None  # The failure of the last attempt.
        self._waiting: Dict[int, object] = {}  # By process, so that a fork leaves no waiter behind.

    @contextmanager
    def admit(self) -> Iterator[None]:
        """Surrounds the Begin call. During an outage, only one caller at a time may make it."""
        outage, turn, pid = self._outage, object(), os.getpid()
        if outage is not None and self._waiting.setdefault(pid, turn) is not turn:
            raise Unavailable(f"the transaction can't be promoted: {outage}", retryable=True)
        try:
            yield
            self._outage = None
        except Unavailable as error:
            self._outage = str(error)
            raise
        finally:
            if outage is not None:
                del self._waiting[pid]
