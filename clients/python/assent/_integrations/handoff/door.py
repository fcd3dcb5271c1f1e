"""The Unix socket on which a worker takes requests from the other workers of its server. Only
their user can open it."""
import atexit
import json
import os
import re
import secrets
import socket
import stat
import struct
import threading
from contextlib import suppress
from contextvars import Context
from pathlib import Path
from typing import IO, Any, Callable, NamedTuple, Optional
from weakref import WeakSet

from ..._transaction.parkings import Seat
from ..._values.log import log
from . import server

_NAME = re.compile(r"[0-9a-f]{16}")
_LENGTHS = struct.Struct("!QQ")
_TRANSFER_TIMEOUT = 60.0
_ACCEPT_PAUSE = 0.1
_doors: "WeakSet[Door]" = WeakSet()


class Message(NamedTuple):
    head: Any  # It is sent as JSON.
    body: bytes


class Door:
    """It opens at the first call of seat() in each process. Each request gets a thread of its own,
    because two workers may be waiting for each other."""

    def __init__(self, handle: Callable[[Message], Message]) -> None:
        self._handle = handle
        self._reset()
        _doors.add(self)

    def _reset(self) -> None:
        self._name = secrets.token_hex(8)
        self._lock = threading.Lock()
        self._listener: Optional[socket.socket] = None
        self._failed = False

    def seat(self, port: object, application: object) -> Optional[Seat]:
        """The arguments are those of server.identify(). None if no other worker can reach it."""
        identity = server.identify(port, application)
        with self._lock:
            if identity is not None and self._listener is None and not self._failed:
                self._open()
            return None if identity is None or self._failed else Seat(identity, self._name)

    def _open(self) -> None:
        listener = socket.socket(socket.AF_UNIX)
        try:
            directory = _private_directory()
            _remove_dead_sockets(directory)
            # Under its final name, a socket that refuses connections is dead.
            listener.bind(str(directory / f"{self._name}.new"))
            listener.listen(socket.SOMAXCONN)
            (directory / f"{self._name}.new").rename(directory / self._name)
            listener.settimeout(None)
            _start_thread(self._accept, listener)
        except (OSError, RuntimeError) as error:
            listener.close()
            self._failed = True
            log.warning("a call that reaches another worker than its transaction's first call will "
                        "abort, because this worker has no socket for it (%s): set TMPDIR to a "
                        "short path that this user can write to", error)
            return
        self._listener = listener
        atexit.register(_remove, os.getpid(), directory / self._name)

    def _accept(self, listener: socket.socket) -> None:
        while True:
            try:
                connection, _ = listener.accept()
            except OSError:  # The process has no descriptors left.
                threading.Event().wait(_ACCEPT_PAUSE)
                continue
            try:
                _start_thread(self._serve, connection)
            except RuntimeError:  # No threads are left, or the interpreter is exiting.
                connection.close()

    def _serve(self, connection: socket.socket) -> None:
        try:
            with connection:
                connection.settimeout(_TRANSFER_TIMEOUT)
                if connection.recv(1, socket.MSG_PEEK):  # A probe sends nothing.
                    _send(connection, self._handle(_receive(connection)))
        except Exception:
            log.exception("a request that another worker has passed on has failed")

    def leave_to_parent(self) -> None:
        if self._listener is not None:
            self._listener.close()
        self._reset()


def exchange(holder: str, request: Message, timeout: float) -> Message:
    """Passes a request to another worker. Raises OSError."""
    if not _NAME.fullmatch(holder):
        raise OSError(f"{holder!r} is not the name of a worker")
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(timeout)
        connection.connect(str(_private_directory() / holder))
        _send(connection, request)
        return _receive(connection)


def _private_directory() -> Path:
    directory = server.directory()
    directory.mkdir(mode=0o700, exist_ok=True)
    status = directory.lstat()
    if not stat.S_ISDIR(status.st_mode) or status.st_uid != os.geteuid() or status.st_mode & 0o077:
        raise PermissionError(f"{directory} is not a directory that only this user can open")
    return directory


def _remove_dead_sockets(directory: Path) -> None:
    """Removes the sockets of workers that were killed."""
    for path in directory.iterdir():
        if _NAME.fullmatch(path.name) and path.is_socket():
            with socket.socket(socket.AF_UNIX) as probe, suppress(OSError):
                probe.setblocking(False)
                try:
                    probe.connect(str(path))
                except ConnectionRefusedError:
                    path.unlink()


def _remove(pid: int, path: Path) -> None:
    if pid == os.getpid():
        with suppress(OSError):
            path.unlink()


def _start_thread(target: Callable[[socket.socket], None], argument: socket.socket) -> None:
    Context().run(lambda: threading.Thread(target=target, args=(argument,), name="assent-handoff",
                                           daemon=True).start())


def _send(connection: socket.socket, message: Message) -> None:
    head = json.dumps(message.head).encode()
    connection.sendall(_LENGTHS.pack(len(head), len(message.body)) + head)
    if message.body:
        connection.sendall(message.body)


def _receive(connection: socket.socket) -> Message:
    with connection.makefile("rb") as stream:
        head_length, body_length = _LENGTHS.unpack(_read(stream, _LENGTHS.size))
        return Message(json.loads(_read(stream, head_length)), _read(stream, body_length))


def _read(stream: IO[bytes], length: int) -> bytes:
    data = stream.read(length)
    if len(data) < length:
        raise ConnectionError("the other worker has closed the connection")
    return data


def _in_child() -> None:
    for door in list(_doors):
        door.leave_to_parent()


os.register_at_fork(after_in_child=_in_child)
