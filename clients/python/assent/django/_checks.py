"""Refuses settings with which an atomic request would commit its databases separately. These are
not system checks, because WSGI and ASGI servers do not run those."""
from typing import Any, Iterable, List

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.core.signals import request_started
from django.db import connections

from .._integrations.django.backend import ScopeMixin
from .._integrations.django.rules import RESOURCE
from ._config import is_test_mode

OUTSIDE = "ASSENT_OUTSIDE_REQUESTS"


def check_with_middleware(wrappers: Iterable[Any]) -> None:
    """`wrappers`: the databases that have a resource."""
    request_started.disconnect(check_without_middleware)
    atomic: List[str] = []
    undecided: List[str] = []
    for wrapper in wrappers:
        has_backend, outside = isinstance(wrapper, ScopeMixin), wrapper.settings_dict.get(OUTSIDE)
        if outside and wrapper.settings_dict["ATOMIC_REQUESTS"]:
            raise ImproperlyConfigured(f"the database {wrapper.alias!r} has both ATOMIC_REQUESTS "
                                       f"and {OUTSIDE}: remove one of them")
        if outside and not (has_backend or is_test_mode()):
            raise ImproperlyConfigured(
                f"the database {wrapper.alias!r} has {OUTSIDE}, but with Django's ENGINE a request "
                "covers all databases: use the backends in assent.django.backends")
        if has_backend and not outside:
            found = atomic if wrapper.settings_dict["ATOMIC_REQUESTS"] else undecided
            found.append(wrapper.alias)
    if atomic and undecided:
        raise ImproperlyConfigured(
            f"the database {atomic[0]!r} has ATOMIC_REQUESTS and {undecided[0]!r} does not, so a "
            f"view would not commit them together: set ATOMIC_REQUESTS on {undecided[0]!r} too, "
            f"or set its {OUTSIDE} to True if its statements are to commit independently")


def check_without_middleware(**_: Any) -> None:
    """Receives request_started until the middleware is created, which precedes any request."""
    atomic = [alias for alias, database in settings.DATABASES.items()
              if database.get("ATOMIC_REQUESTS") and database.get(RESOURCE) and
              not database.get(OUTSIDE) and isinstance(connections[alias], ScopeMixin)]
    if len(atomic) > 1:
        raise ImproperlyConfigured(
            f"the databases {atomic[0]!r} and {atomic[1]!r} have ATOMIC_REQUESTS, but a view would "
            "commit them separately: add 'assent.django.Middleware' to MIDDLEWARE, or set "
            f"{OUTSIDE} to True on the one that is to commit independently")


request_started.connect(check_without_middleware)
