"""Loads the compatibility layer for a process that uses Django's own backends."""
import functools
import sys
from types import ModuleType
from typing import Any

from django.conf import settings
from django.db.backends.base.base import BaseDatabaseWrapper

from .._branch import threads
from .._branch.patching import wrap_method
from .._integrations.django.backend import ScopeMixin


@functools.cache
def load() -> ModuleType:
    from .._compat.django import blocks
    return blocks


def load_before_first_connection() -> None:
    """The layer has to see each connection open. This function loads no backend, because a backend
    imports this package, and no settings, because they may import it too."""
    engines = []
    if settings.configured:
        engines = [one.get("ENGINE", "") for one in settings.DATABASES.values()]
        if getattr(settings, "ASSENT", {}).get("TEST_MODE") or any(
                engine.startswith("assent.") for engine in engines):
            return
    if any(map(_is_known_to_lack_scopes, engines)):
        load()
    else:  # No database object without scopes exists yet.
        threads.install_hooks()  # The layer's guards must know threads that start before it loads.
        wrap_method(BaseDatabaseWrapper, "__init__", _create_database)


def _is_known_to_lack_scopes(engine: str) -> bool:
    backend = getattr(sys.modules.get(f"{engine}.base"), "DatabaseWrapper", None)
    return engine.startswith("django.") if backend is None else not issubclass(backend, ScopeMixin)


def _create_database(original: Any, database: Any, /, *args: Any, **kwargs: Any) -> None:
    """Django's signal connection_created would come too late."""
    if not isinstance(database, ScopeMixin):
        load()
    original(database, *args, **kwargs)
