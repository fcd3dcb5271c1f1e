"""Proxies between the own connections and PostgreSQL."""
import atexit
import functools
import os
import re
import select
import socket
import socketserver
import subprocess
import tempfile
import threading
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Callable, Iterator
from urllib.parse import urlsplit

from assent_testkit import cluster

_FETCH_PGBOUNCER = Path(__file__).resolve().parents[2] / "support/fetch-pgbouncer"


def _server_port() -> int:
    return int(urlsplit(cluster.shared().postgresql).port or 0)


def _url(port: int) -> str:
    return cluster.shared().postgresql.replace(f":{_server_port()}/", f":{port}/")


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def pgbouncer(mode: str) -> Iterator[str]:
    """Yields the URL of a new PgBouncer, which uses its server sessions in rotation."""
    folder = subprocess.check_output([_FETCH_PGBOUNCER], text=True).strip()
    with tempfile.TemporaryDirectory() as directory, socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        port, config = reserved.getsockname()[1], Path(directory, "pgbouncer.ini")
        config.write_text("\n".join((
            "[databases]", f"* = host=127.0.0.1 port={_server_port()} user=postgres",
            "[pgbouncer]", "listen_addr = 127.0.0.1", f"listen_port = {port}", "unix_socket_dir =",
            "auth_type = any", f"pool_mode = {mode}", "default_pool_size = 100",
            "server_round_robin = 1", "ignore_startup_parameters = extra_float_digits", "")))
        for path in (config, config.parent):
            path.chmod(0o755)
        user = ["--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.getuid() == 0 else []
        with subprocess.Popen(["setpriv", *user, "--pdeathsig", "KILL", f"{folder}/pgbouncer",
                               "--quiet", str(config)],
                              env={"PATH": os.defpath, "LD_LIBRARY_PATH": folder}) as process:
            try:
                cluster.wait_until("PgBouncer listens", lambda: _listens(port))
                yield _url(port)
            finally:
                process.kill()


@functools.lru_cache(maxsize=None)
def shared_pgbouncer(mode: str) -> str:
    """Runs until the end of the tests."""
    cleanup = ExitStack()
    atexit.register(cleanup.close)
    return cleanup.enter_context(pgbouncer(mode))


@contextmanager
def before_commit_prepared(action: Callable[[str], None]) -> Iterator[str]:
    """Yields the URL of a relay that calls `action` with the gid before it forwards that statement.
    If `action` raises ConnectionError, the relay closes the connection instead."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", _server_port())) as database, \
                    suppress(ConnectionError):
                peers = {self.request: database, database: self.request}
                while data := (source := select.select(peers, [], [])[0][0]).recv(65536):
                    if found := re.search(rb"COMMIT PREPARED '([^']+)'", data):
                        action(found[1].decode())
                    peers[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield _url(server.server_address[1])
        finally:
            server.shutdown()
