"""Proxies between the own connections and PostgreSQL."""
import atexit
import functools
import os
import re
import socket
import subprocess
from contextlib import ExitStack, closing, contextmanager
from typing import Callable, Iterator
from urllib.parse import urlsplit

from assent_testkit import cluster
from assent_testkit.ports import reserve_port
from assent_testkit.processes import UNPRIVILEGED, unprivileged_directory
from assent_testkit.programs import ROOT
from assent_testkit.relay import Filter, Relay
from assent_testkit.waiting import wait_until

_FETCH_PGBOUNCER = ROOT / "tests/support/fetch-pgbouncer"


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
    with ExitStack() as cleanup:
        port, config = reserve_port(cleanup), unprivileged_directory(cleanup) / "pgbouncer.ini"
        config.write_text("\n".join((
            "[databases]", f"* = host=127.0.0.1 port={_server_port()} user=postgres",
            "[pgbouncer]", "listen_addr = 127.0.0.1", f"listen_port = {port}", "unix_socket_dir =",
            "auth_type = any", f"pool_mode = {mode}", "default_pool_size = 100",
            "server_round_robin = 1", "ignore_startup_parameters = extra_float_digits", "")))
        config.chmod(0o644)
        with subprocess.Popen([*UNPRIVILEGED, f"{folder}/pgbouncer", "--quiet", str(config)],
                              env={"PATH": os.defpath, "LD_LIBRARY_PATH": folder}) as process:
            try:
                wait_until("PgBouncer listens", lambda: _listens(port))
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
    def forward(data: bytes, _: bool) -> bytes:
        if found := re.search(rb"COMMIT PREPARED '([^']+)'", data):
            action(found[1].decode())
        return data

    class Intercepting(Relay):
        def new_filter(self) -> Filter:
            return forward

    with closing(Intercepting(_server_port())) as relay:
        yield _url(relay.port)
