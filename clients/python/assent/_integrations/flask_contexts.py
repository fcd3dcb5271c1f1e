"""Reads Flask's contexts. Flask is used only if the application has imported it."""
import sys
from contextlib import contextmanager, nullcontext
from typing import Any, Iterator, Optional

from .._branch.scope import detached
from .._transaction.carrying import Restore


def _flask() -> Any:
    """None outside an application context."""
    flask = sys.modules.get("flask")
    return flask if flask is not None and flask.has_app_context() else None


def implicit_session_class() -> Optional[type]:
    """That of Flask-SQLAlchemy's db.session, which is created at its first use."""
    flask = _flask()
    extension = flask and flask.current_app.extensions.get("sqlalchemy")
    factory = getattr(getattr(extension, "session", None), "session_factory", None)
    return getattr(factory, "class_", None)


def capture(_unit: object) -> Restore:
    """A callback inherits the contexts of its request, which Flask has torn down by then. It also
    gets a new application context, whose end closes what the callback has opened."""
    if (flask := _flask()) is None:
        return nullcontext

    @contextmanager
    def restore() -> Iterator[None]:
        context = flask.current_app.app_context()
        for name in flask.g:
            setattr(context.g, name, flask.g.get(name))
        with detached(), context:
            yield

    return restore
