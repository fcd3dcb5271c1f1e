"""Runs Assent's statements on psycopg's wrapper of libpq. Unlike a cursor, it sends no BEGIN of its
own, lets other branches work during the round trip, and takes a fraction of the CPU time."""
import sys
import time
from typing import Any, List

from .._transport.io import pause, wait_readable
from .._values import private
from .database_errors import is_database_error

_FATAL_ERROR = 7  # ExecStatusType
_WAIT = 1.0  # Seconds. Another thread may close the connection.


async def exchange(connection: Any, sql: str) -> List[Any]:
    """Blocks, and returns a PGresult for each statement. `connection`: a psycopg.Connection."""
    pgconn = connection.pgconn
    results: List[Any] = []
    with connection.lock:
        try:
            pgconn.send_query(sql.encode("ascii" if sql.isascii() else connection.info.encoding))
            while pgconn.flush():
                time.sleep(0.001)
            await pause()
            _receive(pgconn, results)
        except BaseException as error:
            if not is_database_error(error):
                pgconn.finish()  # The next statement would read this one's reply.
                raise
            _raise_failure(connection, results)  # The server may have sent an error first.
            raise
    _raise_failure(connection, results)
    return results


def _receive(pgconn: Any, results: List[Any]) -> None:
    while True:
        while pgconn.is_busy():
            wait_readable(pgconn.socket, _WAIT)
            pgconn.consume_input()
        if (result := pgconn.get_result()) is None:
            break
        results.append(result)
    while notification := pgconn.notifies():  # They arrive at the end of a transaction.
        if pgconn.notify_handler:
            pgconn.notify_handler(notification)


def _raise_failure(connection: Any, results: List[Any]) -> None:
    for result in results:
        if result.status == _FATAL_ERROR:
            as_error = private.PSYCOPG_ERROR.get(sys.modules["psycopg.errors"])
            raise as_error(result, encoding=connection.info.encoding)
