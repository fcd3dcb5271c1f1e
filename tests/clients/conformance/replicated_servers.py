"""Private databases on which a session's own vote needs a position, and their deployments."""
import atexit
import functools
from contextlib import ExitStack
from typing import Any, Dict, Tuple

from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server
from assent_testkit.ports import HOST
from deployments import Deployment

_cleanup = ExitStack()
atexit.register(_cleanup.close)


@functools.lru_cache(maxsize=None)
def postgresql() -> Tuple[Server, Server]:
    """A primary and its synchronous standby."""
    primary = Postgresql(_cleanup)
    standby = Postgresql(_cleanup, primary)
    primary.set_synchronous(True)
    return primary, standby


@functools.lru_cache(maxsize=None)
def second_database(kind: str) -> Server:
    """MariaDB with a semi-synchronous replica, or MySQL without one."""
    if kind == "mysql":
        return Mysql(_cleanup)
    server = Mariadb(_cleanup)
    Mariadb(_cleanup, server)
    server.set_synchronous(True)
    return server


def _login(server: Server) -> Dict[str, Any]:
    return {"host": HOST, "port": server.port, "user": "privileged", "database": "bank"}


class ReplicatedDeployment(Deployment):
    uses_shared_databases = False

    def __init__(self, kind: str) -> None:
        (self.primary, self.standby), self.second = postgresql(), second_database(kind)
        super().__init__()

    def resources(self) -> Dict[str, Dict[str, Any]]:
        return {"bank_pg": {"kind": "postgresql", **_login(self.primary)},
                "bank_my": {"kind": "mysql", **_login(self.second)}}

    def connect_options(self) -> Dict[str, Any]:
        return {"postgresql": f"postgresql://privileged@{HOST}:{self.primary.port}/bank",
                "mariadb": _login(self.second)}


@functools.lru_cache(maxsize=None)
def replicated(kind: str) -> ReplicatedDeployment:
    return ReplicatedDeployment(kind)
