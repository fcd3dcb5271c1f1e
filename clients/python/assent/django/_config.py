"""Reads the settings ASSENT and DATABASES[alias]["ASSENT_RESOURCE"]."""
import functools
import inspect
from typing import Any, Dict, Iterable, Optional, Sequence, Union

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connections
from django.db.backends.signals import connection_created

from .._branch import threads
from .._integrations.django.backend import ScopeMixin
from .._integrations.django.rules import RESOURCE
from .._integrations.django.write_guard import guard_thread, inherited_rules
from .._values.safeguards import Safeguards
from ..client import Client
from ..errors import InvalidArgument

Aliases = Optional[Union[str, Sequence[str]]]


@functools.cache
def client() -> Client:
    """The client of this process. The setting ASSENT holds the arguments of assent.Client."""
    options = {name.lower(): value for name, value in getattr(settings, "ASSENT", {}).items()}
    known = inspect.signature(Client).parameters
    for name in options.keys() - known.keys():
        raise ImproperlyConfigured(f"ASSENT has the unknown key {name.upper()!r}: use "
                                   f"{', '.join(known).upper()}")
    created = Client(**options)
    if created._shared.safeguards.on:
        threads.install_hooks()  # Executors and new threads do not inherit the context.
    return created


def safeguards() -> Safeguards:
    return client()._shared.safeguards


def is_test_mode() -> bool:
    return client()._shared.test_mode


def uses_scopes(wrappers: Iterable[Any]) -> bool:
    """Whether these databases have Assent's backend, or need none because this is a test."""
    if is_test_mode():
        return True
    found = {wrapper.alias: isinstance(wrapper, ScopeMixin) for wrapper in wrappers}
    if len(set(found.values())) > 1:
        plain = [alias for alias, has_backend in found.items() if not has_backend]
        raise ImproperlyConfigured(
            f"the database {plain[0]!r} has an {RESOURCE}, but unlike the others it has Django's "
            "ENGINE: set it to 'assent.django.backends.postgresql' or "
            "'assent.django.backends.mysql'")
    return any(found.values())


def resources() -> Dict[str, str]:
    """By alias."""
    found = {alias: database[RESOURCE] for alias, database in settings.DATABASES.items()
             if database.get(RESOURCE)}
    if not found:
        raise ImproperlyConfigured(f"no entry of DATABASES has {RESOURCE}: set it to the "
                                   "database's name in the configuration of its agent")
    if len(set(found.values())) < len(found):
        raise ImproperlyConfigured(f"two entries of DATABASES have the same {RESOURCE} ({found}): "
                                   "keep it only on the one that is written to")
    return found


def databases(using: Aliases) -> Dict[str, Any]:
    """This thread's connections, by resource."""
    known = resources()
    aliases = list(known) if using is None else [using] if isinstance(using, str) else using
    for alias in aliases:
        if alias not in known:
            raise InvalidArgument(f"using names {alias!r}, which has no {RESOURCE}: choose from "
                                  f"{', '.join(known)}")
    return {known[alias]: connections[alias] for alias in aliases}


def _guard_other_backend(connection: Any, **_: Any) -> None:
    """Assent's backends install the guard when they need it."""
    if not isinstance(connection, ScopeMixin) and (
            inherited_rules() or getattr(settings, "ASSENT", {}).get("TEST_MODE")):
        guard_thread(connection)


connection_created.connect(_guard_other_backend)
