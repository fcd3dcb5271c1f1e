"""Gives Assent's errors the types that SQLAlchemy's applications catch.

Pickled errors name a function of this module, so the module must keep its path."""
import functools
from typing import Any, Optional, Sequence

from sqlalchemy import exc

from .._drivers.database_errors import database_cause
from ..errors import Aborted


@functools.cache
def _combined(own: type) -> Any:
    def reduce(error: Any) -> Any:  # A class that is made here can't be pickled by its name.
        return _also_operational, (error.orig,)

    return type(own.__name__, (own, exc.OperationalError),
                {"__module__": own.__module__, "__reduce__": reduce})


def _also_operational(error: Aborted) -> Any:
    own: type = type(error)
    combined = Exception.__new__(_combined(own))
    exc.OperationalError.__init__(combined, None, None, error)
    vars(combined).update(vars(error))
    combined.__cause__ = error.__cause__
    return combined


def as_sqlalchemy_error(error: Aborted, dialects: Sequence[Any]) -> Any:
    """The SQLAlchemy exception for the database error that caused this one. Without such a cause,
    the same error as an OperationalError."""
    if isinstance(error, exc.DBAPIError):
        return error
    cause = database_cause(error)
    if isinstance(cause, exc.DBAPIError):
        return cause
    converted = None
    for dialect in dialects:
        if isinstance(cause, dialect.loaded_dbapi.Error):
            converted = exc.DBAPIError.instance(None, None, cause, dialect.loaded_dbapi.Error,
                                                dialect=dialect)
    state = getattr(cause, "sqlstate", None)
    if converted is None and isinstance(state, str):  # From asyncpg, which is not a DBAPI driver.
        kind = exc.IntegrityError if state.startswith("23") else exc.DBAPIError
        converted = kind(None, None, cause)
    if converted is None:
        return _also_operational(error)
    converted.__cause__ = cause
    return converted


class translating:
    """Raises an abort in the block as SQLAlchemy's error."""

    def __init__(self, dialects: Sequence[Any]) -> None:
        self._dialects = dialects

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: Optional[BaseException], _traceback: object) -> None:
        if isinstance(error, Aborted):
            converted = as_sqlalchemy_error(error, self._dialects)
            raise converted from converted.__cause__
