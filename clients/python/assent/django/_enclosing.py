"""A middleware, such as django-reversion's, may run the view inside transaction.atomic. If the view
needs a scope, that block becomes the scope's outermost one."""
from contextlib import ExitStack
from typing import Any, Collection, Dict, Iterable, Optional

from django.conf import settings
from django.core.signals import request_started
from django.db import connections

from .._integrations.django.backend import ScopeMixin
from .._integrations.django.member import has_begun
from .._integrations.django.rules import RESOURCE, Rules
from .._values import private
from ..errors import InvalidArgument
from ._config import is_test_mode
from ._outermost import BlockScope


def _note_older_blocks(**_: Any) -> None:
    """A block that surrounds the request, such as that of a TestCase, is not a middleware's."""
    for alias, database in settings.DATABASES.items():
        if database.get(RESOURCE) and isinstance(wrapper := connections[alias], ScopeMixin):
            wrapper.block_predates_request = wrapper.in_atomic_block


def mark_blocks_of_middleware(stack: ExitStack, wrappers: Iterable[Any]) -> None:
    """Called before the view. The marks last until the stack closes."""
    for wrapper in wrappers:
        if wrapper.in_atomic_block and (
                blocks_in_test(wrapper) if is_test_mode() else
                isinstance(wrapper, ScopeMixin) and not wrapper.block_predates_request):
            wrapper.in_block_of_middleware = True
            stack.callback(setattr, wrapper, "in_block_of_middleware", False)


def blocks_in_test(wrapper: Any) -> int:
    """The atomic blocks that are not those of a TestCase. Django distinguishes them since 4.1."""
    return sum(not private.DJANGO_FROM_TESTCASE.find(block, True)
               for block in getattr(wrapper, "atomic_blocks", ()))


def surrounded_in_test(wrappers: Iterable[Any]) -> Optional[Any]:
    """In test mode, a database whose atomic block would prevent a scope in production."""
    inside = [wrapper for wrapper in wrappers for _ in range(blocks_in_test(wrapper))]
    adopted = len(inside) == 1 and getattr(inside[0], "in_block_of_middleware", False)
    return inside[0] if inside and not adopted else None


def adopt_block_of_middleware(wrappers: Collection[Any], options: Dict[str, Any],
                              rules: Rules) -> Optional[BlockScope]:
    """Begins a scope, if exactly one of the databases is in a block, and that is a middleware's."""
    inside = [wrapper for wrapper in wrappers if wrapper.in_atomic_block]
    if len(inside) != 1 or not (can_adopt(wrapper := inside[0]) and
                                wrapper.in_block_of_middleware):
        return None
    needs_xa = wrapper.vendor != "postgresql" and not rules.ordinary
    if (needs_xa or "isolation" in options) and has_begun(wrapper):
        raise InvalidArgument(
            f"a middleware's atomic block has already used the database {wrapper.alias!r}, whose "
            "transaction can no longer become part of a scope: let no middleware run the view in "
            "transaction.atomic. For django-reversion, set atomic = False in a subclass of "
            "RevisionMiddleware")
    return adopt(wrapper, options, rules)


def adopt(wrapper: Any, options: Dict[str, Any], rules: Rules) -> BlockScope:
    return BlockScope(options, rules,
                      lambda scope: scope.adopt(wrapper.settings_dict[RESOURCE], wrapper))


def can_adopt(wrapper: Any) -> bool:
    return (isinstance(wrapper, ScopeMixin) and wrapper.membership is None and
            wrapper.commit_on_exit and not (wrapper.savepoint_ids or wrapper.needs_rollback))


request_started.connect(_note_older_blocks)
