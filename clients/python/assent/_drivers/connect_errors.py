"""Recognizes a failed attempt to connect to a server that is down, starting or stopping."""
import asyncio
import re
import ssl
import traceback

from ..outcome import BranchCause
from .database_errors import LIBRARIES, classify, is_database_error, unwrapped

_CODES = ("57P03", "2002", "2003", "2005", "3032")
# libpq reports no SQLSTATE before the connection is established.
_MESSAGES = re.compile(
    "Is the server running|Connection refused|the database system is |closed the connection|"
    "terminating connection|timeout expired|SSL SYSCALL|could not translate host name|"
    "failed to resolve host|session is read-only|in hot standby mode|target attribute")


def _raised_in_connect(error: BaseException) -> bool:
    # The error itself may not tell: asyncpg raises OSError, and PyMySQL "lost during query".
    return any(frame.f_code.co_name.lower() in ("connect", "_connect") and
               frame.f_globals.get("__name__", "").startswith((*LIBRARIES, "aiomysql"))
               for frame, _ in traceback.walk_tb(error.__traceback__))


def is_connect_failure(error: BaseException) -> bool:
    """A rejected login does not count."""
    if not any(map(_raised_in_connect, unwrapped(error))):
        return False
    if isinstance(error, (OSError, asyncio.TimeoutError)):
        return not isinstance(error, (ssl.SSLCertVerificationError, PermissionError))
    cause, code = classify(error)
    return is_database_error(error) and (cause is BranchCause.CONNECTION_LOST or code in _CODES or
                                         _MESSAGES.search(str(error)) is not None)
