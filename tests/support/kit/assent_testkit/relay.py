"""A TCP relay on loopback."""
import select
import socket
import threading
from contextlib import ExitStack, suppress
from typing import Callable, Optional

from assent_testkit.ports import HOST, reserve_port

# Receives the bytes and whether the client sent them, and returns the bytes to forward. It may
# block, or raise OSError to close the connection.
Filter = Callable[[bytes, bool], bytes]


class Relay:
    """Behaves like a DNS name: a change of its target affects only new connections. Without a
    target, it refuses them."""

    def __init__(self, target: int = 0) -> None:
        self._reserved = ExitStack()
        self.port = reserve_port(self._reserved)
        self._listener: Optional[socket.socket] = None
        if target:
            self.lead_to(target)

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

    def new_filter(self) -> Filter:
        """Is called for each connection."""
        return lambda data, _: data

    def serve(self, client: socket.socket) -> None:
        """Runs in the connection's own thread."""
        forward = self.new_filter()
        with client, suppress(OSError), socket.create_connection((HOST, self._target)) as server:
            ends = select.poll()
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                ends.register(end, select.POLLIN)
            while True:
                for descriptor, _ in ends.poll():
                    from_client = descriptor == client.fileno()
                    source, sink = (client, server) if from_client else (server, client)
                    if not (data := source.recv(1 << 16)):
                        return
                    sink.sendall(forward(data, from_client))

    def _accept(self, listener: socket.socket) -> None:
        with listener, suppress(OSError):
            while True:
                client = listener.accept()[0]
                threading.Thread(target=self.serve, args=[client], daemon=True).start()
