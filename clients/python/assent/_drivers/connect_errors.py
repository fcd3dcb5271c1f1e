"""Recognizes a failed attempt to connect to a server that is down, starting or stopping."""
import ssl

from .._generated.database_errors import Phase
from .._values import private
from .database_errors import LIBRARIES, Diagnosis, is_database_error, unwrapped


def is_connect_failure(error: BaseException) -> bool:
    """A rejected login does not count."""
    # The error alone is ambiguous: asyncpg raises OSError, and PyMySQL "lost during query".
    if not any(private.raised_in_connect(one, (*LIBRARIES, "aiomysql"))
               for one in unwrapped(error)):
        return False
    if isinstance(error, OSError):
        return not isinstance(error, (ssl.SSLCertVerificationError, PermissionError))
    return is_database_error(error) and Diagnosis(error, Phase.CONNECT).retryable
