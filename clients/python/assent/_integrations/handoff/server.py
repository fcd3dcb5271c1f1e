"""Identifies a server by the listening sockets that its workers have inherited. A parent process or
a command line could also be that of another service, which must never get the request."""
import functools
import hashlib
import json
import os
import socket
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Dict, List, Optional


def identify(port: object, application: object) -> Optional[str]:
    """Parking.server. `port`: the request's port. `application`: JSON that distinguishes the
    applications of one server. None if the system does not show the sockets."""
    sockets = _sockets(os.getpid(), str(port))
    if sockets is None:
        return None
    return hashlib.sha256(json.dumps([sockets, os.geteuid(), application]).encode()).hexdigest()


@functools.lru_cache(maxsize=64)
def _sockets(_pid: int, port: str) -> Optional[str]:
    try:
        boot = Path("/proc/sys/kernel/random/boot_id").read_text()
        ports = _listeners()
    except OSError:
        return None
    # A proxy's headers may have replaced the port, and a Unix socket has none.
    inodes = [inode for inode in ports if ports[inode] == port] or list(ports)
    return f"{boot} {sorted(inodes)}" if inodes else None


def _listeners() -> Dict[int, str]:
    """The port of each listening socket, by inode. It omits those for handoffs."""
    found = {}
    for descriptor in _socket_descriptors():
        with suppress(OSError):  # Another thread has closed it.
            if (port := _listening_port(descriptor)) is not None:
                found[os.fstat(descriptor).st_ino] = port
    return found


def _socket_descriptors() -> List[int]:
    found = []
    for name in os.listdir("/proc/self/fd"):
        with suppress(OSError):
            if os.readlink(f"/proc/self/fd/{name}").startswith("socket:"):
                found.append(int(name))
    return found


def _listening_port(descriptor: int) -> Optional[str]:
    # A socket object of gevent, or with a default timeout, would make the socket nonblocking.
    blocking, copy = os.get_blocking(descriptor), os.dup(descriptor)
    try:
        probe = socket.SocketType(fileno=copy)
    except OSError:
        os.close(copy)
        raise
    try:
        if os.get_blocking(copy) != blocking:
            os.set_blocking(copy, blocking)
        if not probe.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            return None
        address = probe.getsockname()
    finally:
        probe.close()
    if isinstance(address, tuple):
        return str(address[1])
    return None if Path(os.fsdecode(address)).parent == directory() else ""


def directory() -> Path:
    """The directory of the handoff sockets."""
    return Path(tempfile.gettempdir(), f"assent-{os.geteuid()}")
