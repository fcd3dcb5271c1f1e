"""Ports on loopback."""
import socket
from contextlib import ExitStack

HOST = "127.0.0.1"


def reserve_port(cleanup: ExitStack, silent: bool = False) -> int:
    """The system gives the port to no other socket. It refuses connections until a server binds
    it. A silent port accepts connections instead, and never answers."""
    held = cleanup.enter_context(socket.socket())
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind((HOST, 0))
    if silent:
        held.listen()
    return int(held.getsockname()[1])


def reserve_address(cleanup: ExitStack, silent: bool = False) -> str:
    return f"{HOST}:{reserve_port(cleanup, silent)}"
