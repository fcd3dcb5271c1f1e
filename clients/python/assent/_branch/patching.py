"""Wraps methods of third-party classes. Applications keep using the connection objects and cursors
that they already have, so a proxy object would not see their calls."""
import functools
import inspect
import os
import threading
from typing import Any, Callable, Dict, Tuple

from .._values import private
from ..errors import InvalidArgument

_lock = threading.RLock()
os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release,
                    after_in_child=_lock.release)
_wrapped: Dict[Tuple[type, str], Tuple[Any, Callable[..., Any]]] = {}  # The wrapper, and `around`.


def unguardable(what: str, why: object) -> InvalidArgument:
    return private.unsupported(what, f"Assent can't intercept {what} ({why})")


def wrap_method(cls: type, name: str, around: Callable[..., Any]) -> None:
    """Replaces a method with `around(original, self, ...)`, once. Raises if it can't."""
    if (cls, name) in _wrapped:
        return
    with _lock:
        if (cls, name) not in _wrapped:
            _install(cls, name, around)


def restore_wrappers() -> None:
    """A tracing or mocking library that undoes its own, earlier patch also removes the wrapper."""
    with _lock:
        for (cls, name), (method, around) in list(_wrapped.items()):
            found = getattr(cls, name)
            # A mock does not receive `self`, and puts the wrapper back when it stops.
            if found is method or not hasattr(type(found), "__get__"):
                continue
            if inspect.unwrap(found, stop=lambda inner: inner is method) is not method:
                _install(cls, name, around)


def _install(cls: type, name: str, around: Callable[..., Any]) -> None:
    what = f"{cls.__module__}.{cls.__name__}.{name}"
    original: Any = getattr(cls, name, None)
    if original is None:
        raise unguardable(what, "no such method")

    @functools.wraps(original)
    def method(*args: Any, **kwargs: Any) -> Any:
        return around(original, *args, **kwargs)

    if is_async(original):
        inspect.markcoroutinefunction(method)
    set_attribute(cls, name, method)
    _wrapped[cls, name] = method, around


def set_attribute(cls: type, name: str, value: Any) -> None:
    """Installs a method or a descriptor, also on an extension type. Raises if it can't."""
    what = f"{cls.__module__}.{cls.__name__}.{name}"
    try:
        try:
            setattr(cls, name, value)
        except TypeError:
            private.set_on_extension_type(cls, name, value)
    except Exception as error:
        raise unguardable(what, error) from error
    if getattr(cls, name) is not value:
        raise unguardable(what, "the class ignores the replacement")


@functools.lru_cache(maxsize=None, typed=True)
def is_async(function: Callable[..., Any]) -> bool:
    return inspect.iscoroutinefunction(inspect.unwrap(function))
