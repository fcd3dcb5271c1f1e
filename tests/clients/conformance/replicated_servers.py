"""Private databases on which a session's own vote needs a position, and their deployments."""
import atexit
import functools
import os
import signal
from contextlib import ExitStack, contextmanager
from typing import Any, Dict, Iterator, Tuple

from assent_testkit.cluster import wait_until
from assent_testkit.databases.server import Mariadb, Mysql, Postgresql, Server
from assent_testkit.deployment import Deployment
from assent_testkit.relay import HOST

_cleanup = ExitStack()
atexit.register(_cleanup.close)


@contextmanager
def frozen(pid: int) -> Iterator[None]:
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@functools.lru_cache(maxsize=None)
def postgresql() -> Tuple[Server, Server]:
    """A primary and its synchronous standby."""
    primary = Postgresql(_cleanup)
    standby = Postgresql(_cleanup, primary)
    primary.run("ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()")
    wait_until("the standby is synchronous", lambda: primary.run(
        "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'"))
    return primary, standby


@functools.lru_cache(maxsize=None)
def second_database(kind: str) -> Server:
    """MariaDB with a semi-synchronous replica, or MySQL without one."""
    if kind == "mysql":
        return Mysql(_cleanup)
    server = Mariadb(_cleanup)
    Mariadb(_cleanup, server).run(
        "STOP REPLICA", "SET GLOBAL rpl_semi_sync_slave_enabled = ON", "START REPLICA")
    server.run("SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC",
               "SET GLOBAL rpl_semi_sync_master_enabled = ON")
    return server


def _login(server: Server) -> Dict[str, Any]:
    return {"host": HOST, "port": server.port, "user": "privileged", "database": "bank"}


class ReplicatedDeployment(Deployment):
    uses_shared_databases = False

    def __init__(self, kind: str) -> None:
        (self.primary, self.standby), self.second = postgresql(), second_database(kind)
        super().__init__()

    def databases(self) -> Tuple[Dict[str, Any], Dict[str, Any]]:
        return _login(self.primary), _login(self.second)

    def connect_options(self) -> Dict[str, Any]:
        return {"postgresql": f"postgresql://privileged@{HOST}:{self.primary.port}/bank",
                "mariadb": _login(self.second)}


@functools.lru_cache(maxsize=None)
def replicated(kind: str) -> ReplicatedDeployment:
    return ReplicatedDeployment(kind)
