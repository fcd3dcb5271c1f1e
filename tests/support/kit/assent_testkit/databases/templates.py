"""Data directories that a blank server can restore, which is faster than an installation."""
import atexit
import functools
from contextlib import ExitStack
from pathlib import Path
from typing import Dict, Type

from assent_testkit.databases.mariadb import Mariadb, Mariadb11
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server

KINDS: Dict[str, Type[Server]] = {"postgresql": Postgresql, "mariadb": Mariadb, "mysql": Mysql}
SERVERS: Dict[str, Type[Server]] = {**KINDS, "mariadb11": Mariadb11}


@functools.lru_cache(maxsize=None)
def template(kind: str, name: str, compact: bool = True) -> Path:
    """An empty database in which `ordinary` may create tables. Each name has its own identity.
    A compact PostgreSQL lacks the standard databases, which only pg_upgrade needs."""
    cleanup = ExitStack()
    atexit.register(cleanup.close)
    server = SERVERS[kind](cleanup, copyable=True)
    target = "DATABASE bank" if kind == "postgresql" else "bank.*"
    server.run(f"GRANT CREATE ON {target} TO ordinary")
    if kind == "postgresql" and compact:
        server.run("UPDATE pg_database SET datistemplate = false",
                   *(f"DROP DATABASE {one}" for one in ("postgres", "template0", "template1")))
    server.shut_down()
    return server.data
