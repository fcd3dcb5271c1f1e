"""Publishes on Django's connections."""
from contextlib import nullcontext
from typing import Any, Mapping, Optional, Tuple

import django
from django.db import DEFAULT_DB_ALIAS

from .._branch import scope as context
from .._branch.recording import Recording
from .._drivers.outbox_sql import declaration, naming_remedy, publication
from .._integrations.django.recorder import Recorder
from .._integrations.django.scope import TestScope, scope_of
from .._transaction import running
from .._values.message import Key, compose
from ..errors import InvalidArgument
from ._config import client, databases, is_test_mode, resources
from ._enclosing import blocks_in_test


def publish(destination: str, payload: Any = None, *, key: Optional[Key] = None,
            content_type: Optional[str] = None, headers: Optional[Mapping[str, str]] = None,
            route: Optional[str] = None, tombstone: bool = False,
            using: Optional[str] = None) -> str:
    """Like Transaction.publish, inside a scope or transaction.atomic. Returns the message's UUID.

    using: the alias of the database whose outbox takes the message. The default is "default", or
        the only database that has an ASSENT_RESOURCE."""
    resource, wrapper = _database(using)
    message = compose(_trace_context(), resource, destination, payload, key, content_type, headers,
                      route, tombstone)
    testing = is_test_mode()
    blocks = wrapper.in_atomic_block and (not testing or _blocks_of_application(wrapper))
    if not blocks:
        raise InvalidArgument(f"publish was called outside a transaction of the database "
                              f"{wrapper.alias!r}: call it inside assent.django.atomic or "
                              "transaction.atomic")
    # In test mode the statement passes the guards of the scope, and is then dropped.
    with wrapper.execute_wrapper(_drop) if testing else nullcontext():
        with naming_remedy(resource), wrapper.cursor() as cursor:
            cursor.execute(*publication(message, wrapper.vendor != "mysql"))
    if testing:
        Recorder.of(wrapper).add(Recording(client().published, message), blocks)
    return message.id


def declare_destinations(*names: str, using: Optional[str] = None) -> None:
    """For tests of code that calls the SQL routines itself: registers destinations in the outbox of
    a test database, which no agent serves. It is refused outside test mode."""
    _, wrapper = _database(using)
    calls = [declaration(name, is_test_mode(), wrapper.vendor) for name in names]
    with wrapper.cursor() as cursor:
        for call in calls:
            cursor.execute(*call)


def _database(using: Optional[str]) -> Tuple[str, Any]:
    if using is None:
        first, *others = resources()
        using = DEFAULT_DB_ALIAS if others else first
    (resource, wrapper), = databases([using]).items()
    return resource, wrapper


def _trace_context() -> str:
    """A pending scope has none, and is not to be resolved."""
    source = context.current()
    unit = None if source is None or source.pending else running.unit()
    return unit.trace_context if unit else ""


def _drop(_execute: Any, _sql: Any, _params: Any, _many: bool, details: Any) -> None:
    details["connection"].validate_no_broken_transaction()


def _blocks_of_application(wrapper: Any) -> int:
    """In test mode. The blocks of a TestCase do not count."""
    if django.VERSION >= (4, 1):
        return blocks_in_test(wrapper)
    unit = running.unit()
    scope = unit and scope_of(unit)
    if not isinstance(scope, TestScope):
        raise InvalidArgument("before Django 4.1, test mode can't tell transaction.atomic from the "
                              "blocks of a TestCase: publish inside assent.django.atomic")
    return scope.blocks_inside(wrapper)
