"""A TCP relay in front of a test database, which records round trips and can lose messages."""
from typing import Callable, Dict, List

from assent_testkit.relay import Filter, Relay

# The first text that a request contains gives it its name.
_NAMES = ((b"ONE PHASE", "commit"), (b"@assent_writes", "end"),
          (b"PREPARE TRANSACTION", "prepare"), (b"XA PREPARE", "prepare"),
          (b"COMMIT PREPARED", "commit"), (b"XA COMMIT", "commit"), (b"; COMMIT", "local-commit"),
          (b"pg_current_xact_id", "check"), (b"SAVEPOINT", "savepoint"), (b"ROLLBACK", "rollback"),
          (b"BEGIN", "begin"), (b"XA START", "begin"), (b"XA END", "end"), (b"INSERT", "insert"),
          (b"SELECT IF(@assent_mark", "position"), (b"assent.mark", "mark"),
          (b"assent_mark", "mark"), (b"not the primary", "primary"),
          (b"CONNECTION_ID", "id"), (b"pg_backend_pid", "id"), (b"IS DISTINCT FROM", "check"),
          (b"", "other"))


class Wiretap(Relay):
    """`before` and `after` map the name of a request to a function. It is called once, before the
    request or its reply is passed on, and may call cut(). `edit` may change each request."""

    def __init__(self, port: int) -> None:
        self.before: Dict[str, Callable[[], object]] = {}
        self.after: Dict[str, Callable[[], object]] = {}
        self.edit: Callable[[bytes], bytes] = lambda request: request
        self.connections = 0
        self._requests: List[str] = []
        super().__init__(port)

    def take(self) -> str:
        """The names of the requests since the last call."""
        requests, self._requests = self._requests, []
        return " ".join(requests)

    def new_filter(self) -> Filter:
        self.connections += 1
        name = ""

        def forward(data: bytes, from_client: bool) -> bytes:
            nonlocal name
            if from_client and len(data) > 5:  # Not a ping or a disconnect.
                name = next(name for text, name in _NAMES if text in data)
                self._requests.append(name)
                data = self.edit(data)
            (self.before if from_client else self.after).pop(name, lambda: None)()
            if not from_client:
                name = ""  # A pool's ping must not trigger the hooks of the previous request.
            return data

        return forward


def cut() -> None:
    raise ConnectionAbortedError
