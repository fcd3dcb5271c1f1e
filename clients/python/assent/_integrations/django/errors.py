"""Gives Assent's errors the types that Django's applications catch."""
import functools
from typing import Any, Iterable, Tuple, Type

from django import db

from ..._drivers.database_errors import database_cause
from ...errors import Aborted, Error


@functools.cache
def _combined(own: type, other: type) -> Any:
    def reduce(error: Aborted) -> Any:  # A class that is made here can't be pickled by its name.
        return own, error.args, vars(error)

    return type(own.__name__, (own, other), {"__module__": own.__module__, "__reduce__": reduce})


def also(error: Aborted, other: Type[Exception]) -> Aborted:
    """The same error, as an instance of `other` too."""
    if isinstance(error, other):
        return error
    bases: Tuple[type, type] = type(error), other
    combined: Aborted = _combined(*bases)(*error.args)
    vars(combined).update(vars(error))
    combined.__cause__ = error.__cause__
    return combined


def django_cause(error: Error, wrappers: Iterable[Any]) -> Any:
    """The Django exception for the database error that caused this one, or None."""
    cause = database_cause(error)
    if isinstance(cause, db.Error):
        return cause
    for wrapper in wrappers:
        if cause is not None and isinstance(cause, wrapper.Database.Error):
            try:
                with wrapper.wrap_database_errors:
                    raise cause
            except db.Error as converted:
                return converted
    return None


def as_django_error(error: Aborted, wrappers: Iterable[Any]) -> Any:
    return django_cause(error, wrappers) or also(error, db.OperationalError)
