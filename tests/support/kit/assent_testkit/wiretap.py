"""A TCP relay in front of a test database, which records round trips and can lose messages."""
import select
import socket
import threading
from contextlib import suppress
from typing import Callable, Dict, List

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


class Wiretap:
    """`before` and `after` map the name of a request to a function. It is called once, before the
    request or its reply is passed on, and may call cut(). `edit` may change each request."""

    def __init__(self, port: int) -> None:
        self.before: Dict[str, Callable[[], object]] = {}
        self.after: Dict[str, Callable[[], object]] = {}
        self.edit: Callable[[bytes], bytes] = lambda request: request
        self.connections = 0
        self._target = ("127.0.0.1", port)
        self._requests: List[str] = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def take(self) -> str:
        """The names of the requests since the last call."""
        requests, self._requests = self._requests, []
        return " ".join(requests)

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                self.connections += 1
                threading.Thread(target=self._relay, args=(client,), daemon=True).start()

    def _relay(self, client: socket.socket) -> None:
        name = ""
        with suppress(OSError), client, socket.create_connection(self._target) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select([client, server], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data:
                    return
                if source is client and len(data) > 5:  # Not a ping or a disconnect.
                    name = next(name for text, name in _NAMES if text in data)
                    self._requests.append(name)
                    data = self.edit(data)
                (self.before if source is client else self.after).pop(name, lambda: None)()
                (server if source is client else client).sendall(data)
                if source is server:
                    name = ""  # A pool's ping must not trigger the hooks of the previous request.


def cut() -> None:
    raise ConnectionAbortedError
