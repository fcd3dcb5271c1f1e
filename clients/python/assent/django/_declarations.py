"""Declares the views whose atomic requests may include several databases or services."""
import functools
import inspect
from typing import Any, Callable, TypeVar, cast

from .._integrations.django.rules import declare_distributed
from ..errors import InvalidArgument

View = TypeVar("View", bound=Callable[..., Any])
_MARK = "assent_distributed"


def distributed(view: View) -> View:
    """With safeguards, lets the view's atomic request be promoted after it has begun on MariaDB or
    MySQL. It decorates a function, a class of views, one of its handlers, or a ModelAdmin."""
    if not callable(view):
        raise InvalidArgument(f"distributed was given {view!r}: pass a view or its class")
    if isinstance(view, type):
        setattr(view, _MARK, True)
        return cast(View, view)
    if inspect.iscoroutinefunction(view):  # Django has no atomic requests for it.
        return view

    @functools.wraps(view)
    def declared(*args: Any, **kwargs: Any) -> Any:
        declare_distributed()  # An outer decorator, such as api_view, may have hidden the mark.
        return view(*args, **kwargs)

    setattr(declared, _MARK, True)
    return cast(View, declared)


def is_declared(view: Any, method: str) -> bool:
    """The attributes are those of Django's as_view(), of REST framework's, and of the admin."""
    owner = (getattr(view, "view_class", None) or getattr(view, "cls", None) or
             getattr(view, "model_admin", None))
    name = "get" if method == "HEAD" else method.lower()
    actions = getattr(view, "actions", None)
    handler = getattr(owner, actions.get(name, name) if isinstance(actions, dict) else name, None)
    return any(getattr(one, _MARK, False) for one in (view, owner, handler))
