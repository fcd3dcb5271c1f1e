"""Django integration: one transaction over the databases that have an ASSENT_RESOURCE.

    DATABASES["default"].update(ENGINE="assent.django.backends.postgresql", ASSENT_RESOURCE="shop")
    DATABASES["stock"].update(ENGINE="assent.django.backends.mysql", ASSENT_RESOURCE="stock")
    MIDDLEWARE = ["assent.django.JoinMiddleware", *MIDDLEWARE, "assent.django.Middleware"]
    ASSENT = {"SAFEGUARDS": True}

    with assent.django.atomic():
        ...

These backends supersede the use of this package with Django's own backends, which remains
supported but receives no new features.
"""
from . import _own_backends, _plain_blocks, _system_checks
from ._config import client
from ._declarations import distributed
from ._join_middleware import JoinMiddleware
from ._lifespan import Lifespan
from ._middleware import Middleware
from ._publishing import declare_destinations, publish
from ._transactions import atomic, join, run

__all__ = ["JoinMiddleware", "Lifespan", "Middleware", "atomic", "client",
           "declare_destinations", "distributed", "join", "publish", "run"]

_own_backends.load_before_first_connection()
_plain_blocks.register()
_system_checks.register()
