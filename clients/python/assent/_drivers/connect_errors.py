"""Recognizes a failed attempt to connect to a server that is down, starting or stopping."""
import asyncio
import ssl
import traceback

from .._generated.database_errors import Phase
from .database_errors import LIBRARIES, Diagnosis, is_database_error, unwrapped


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
    return is_database_error(error) and Diagnosis(error, Phase.CONNECT).retryable
