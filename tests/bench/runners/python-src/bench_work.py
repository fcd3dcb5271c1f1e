"""The databases and the statements of a transfer."""
from abc import ABC, abstractmethod
from contextlib import ExitStack
from typing import Dict, List, Tuple
from urllib.parse import urlsplit

UPDATE = "UPDATE accounts SET balance = balance + %s WHERE id = %s"
INSERT = "INSERT INTO transfers(id, account, amount) VALUES (%s, %s, %s)"

# The statements of one transfer with their parameters, by resource.
Work = Dict[str, List[Tuple[str, Tuple[int, ...]]]]


class Ledger:
    """One database."""

    def __init__(self, argument: str) -> None:
        self.resource, self.agent, url = argument.split("=", 2)
        self.url = urlsplit(url)
        self.mariadb = self.url.scheme != "postgresql"  # Or MySQL.


class Worker(ABC):
    """It is created, used and closed in one thread."""

    def __init__(self) -> None:
        self.opened = ExitStack()

    @abstractmethod
    def transfer(self, work: Work) -> None: ...


class Mode(ABC):
    """The state that the workers of a process share."""

    @abstractmethod
    def open_worker(self) -> Worker: ...

    def settle(self) -> None:
        """Waits for the work that transfers have left in the background."""
