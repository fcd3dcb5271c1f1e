"""Wraps methods of third-party classes. Applications keep using the connection objects and cursors
that they already have, so a proxy object would not see their calls."""
import asyncio
import functools
import gc
import inspect
import os
import threading
from typing import Any, Callable, Dict, Tuple

from ..errors import InvalidArgument

_lock = threading.RLock()
os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release,
                    after_in_child=_lock.release)
_wrapped: Dict[Tuple[type, str], Tuple[Any, Callable[..., Any]]] = {}  # The wrapper, and `around`.


def unguardable(what: str, why: object) -> InvalidArgument:
    return InvalidArgument(f"Assent can't intercept {what} ({why}): use a tested version of that "
                           "library on CPython, or describe the connection with assent.Session")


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
        mark_async(method)
    set_attribute(cls, name, method)
    _wrapped[cls, name] = method, around


def set_attribute(cls: type, name: str, value: Any) -> None:
    """Installs a method or a descriptor, also on an extension type. Raises if it can't."""
    what = f"{cls.__module__}.{cls.__name__}.{name}"
    try:
        try:
            setattr(cls, name, value)
        except TypeError:
            _set_on_extension_type(cls, name, value)
    except Exception as error:
        raise unguardable(what, error) from error
    if getattr(cls, name) is not value:
        raise unguardable(what, "the class ignores the replacement")


@functools.lru_cache(maxsize=None, typed=True)
def is_async(function: Callable[..., Any]) -> bool:
    return inspect.iscoroutinefunction(inspect.unwrap(function))


def mark_async(function: Any) -> None:
    """Lets introspection recognize a plain function that returns a coroutine."""
    if hasattr(inspect, "markcoroutinefunction"):
        inspect.markcoroutinefunction(function)
    else:
        function._is_coroutine = vars(asyncio.coroutines)["_is_coroutine"]


def returns_coroutine(function: Any) -> bool:
    """Also recognizes a marked function. Before Python 3.12, only asyncio knows the mark."""
    if hasattr(inspect, "markcoroutinefunction"):
        return inspect.iscoroutinefunction(function)
    return asyncio.iscoroutinefunction(function)


def _set_on_extension_type(cls: type, name: str, method: Any) -> None:
    """For psycopg2, whose C types reject setattr and offer no hook for commit() or rollback().
    Does what an extension module would do: updates tp_dict and calls PyType_Modified."""
    import ctypes  # Optional in some builds of Python, and only needed here.

    modified = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyType_Modified", ctypes.pythonapi))
    attributes, = gc.get_referents(vars(cls))
    attributes[name] = method
    modified(cls)
