"""Loads the compatibility layer for a process that uses Django's own backends."""
import functools
from types import ModuleType

from django.conf import settings


@functools.cache
def load() -> ModuleType:
    from .._compat.django import blocks
    return blocks


def load_before_first_connection() -> None:
    """The layer has to see each connection open. This function loads no backend, because a backend
    imports this package."""
    if not (settings.configured and _settings_choose_scopes()):
        load()


def _settings_choose_scopes() -> bool:
    return bool(getattr(settings, "ASSENT", {}).get("TEST_MODE")) or any(
        one.get("ENGINE", "").startswith("assent.") for one in settings.DATABASES.values())
