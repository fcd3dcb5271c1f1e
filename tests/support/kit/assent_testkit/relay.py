"""An address that behaves like a DNS name: a change affects only new connections."""
import socket
import threading
from contextlib import suppress
from typing import Optional

HOST = "127.0.0.1"


def reserve_port() -> socket.socket:
    """A server can bind the port, but the system gives it to no other socket."""
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind((HOST, 0))
    return held


def _copy(source: socket.socket, sink: socket.socket) -> None:
    with suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            sink.sendall(data)
    with suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class Address:
    def __init__(self) -> None:
        self._reserved = reserve_port()
        self.port: int = self._reserved.getsockname()[1]
        self._target = 0
        self._listener: Optional[socket.socket] = None

    def lead_to(self, port: int) -> None:
        self._target = port
        if self._listener is None:
            self._listener = socket.create_server((HOST, self.port))
            threading.Thread(target=self._accept, args=[self._listener], daemon=True).start()

    def refuse_connections(self) -> None:
        if self._listener is not None:
            self._listener.shutdown(socket.SHUT_RDWR)
            self._listener = None

    def close(self) -> None:
        self.refuse_connections()
        self._reserved.close()

    def _accept(self, listener: socket.socket) -> None:
        with listener, suppress(OSError):
            while True:
                client = listener.accept()[0]
                threading.Thread(target=self._relay, args=[client], daemon=True).start()

    def _relay(self, client: socket.socket) -> None:
        with client, suppress(OSError), socket.create_connection((HOST, self._target)) as server:
            requests = threading.Thread(target=_copy, args=[client, server], daemon=True)
            requests.start()
            _copy(server, client)
            requests.join()
