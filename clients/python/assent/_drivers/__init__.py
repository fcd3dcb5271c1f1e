"""Adapters for the application's own connections. No driver is imported."""
from typing import Any

from ..errors import InvalidArgument
from .base import Driver
from .mysql import Aiomysql, Mysqlclient, MysqlConnector, PyMysql
from .postgresql import Asyncpg, AsyncPsycopg, Psycopg, Psycopg2
from .session import Session


def driver_of(given: Any) -> Driver:
    """Chooses by the module of the connection's class, or of a base class."""
    if isinstance(given, Session):
        return given
    if hasattr(given, "__wrapped__"):  # A proxy of a tracing library.
        return driver_of(given.__wrapped__)
    bases = type(given).__mro__
    for base in bases if hasattr(given, "cursor") else ():
        module = base.__module__
        package = module.partition(".")[0]
        if package == "psycopg2":
            return Psycopg2(given)
        if package == "psycopg":
            asynchronous = any(one.__name__ == "AsyncConnection" for one in bases)
            return AsyncPsycopg(given) if asynchronous else Psycopg(given)
        if package == "asyncpg":
            return Asyncpg(given)
        if package == "MySQLdb":
            return Mysqlclient(given, package)
        if package == "pymysql":
            return PyMysql(given, package)
        if module.startswith("mysql.connector.") and not module.startswith("mysql.connector.aio"):
            return MysqlConnector(given)
        if package == "aiomysql":
            return Aiomysql(given, package)
    raise InvalidArgument(
        f"{type(given).__module__}.{type(given).__name__} is not a connection of a supported "
        "driver: pass a connection (not a pool or a cursor), or describe it with assent.Session")
