"""An address at which no server answers."""
import socket
from contextlib import contextmanager
from typing import Iterator


@contextmanager
def stopped_server() -> Iterator[str]:
    """Its port is bound but does not listen, so it refuses connections as a stopped server does."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"
