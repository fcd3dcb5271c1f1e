"""Wraps methods of third-party classes. Applications keep using the connection objects and cursors
that they already have, so a proxy object would not see their calls."""
import asyncio
import functools
import gc
import inspect
import threading
from typing import Any, Callable, Set, Tuple

_lock = threading.Lock()
_wrapped: Set[Tuple[type, str]] = set()


def wrap_method(cls: type, name: str, around: Callable[..., Any]) -> None:
    """Replaces a method with `around(original, self, ...)`, once. A method that this version of
    the class lacks is skipped."""
    with _lock:
        original: Any = getattr(cls, name, None)
        if original is None or (cls, name) in _wrapped:
            return

        @functools.wraps(original)
        def method(*args: Any, **kwargs: Any) -> Any:
            return around(original, *args, **kwargs)

        if is_async(original):
            mark_async(method)
        try:
            setattr(cls, name, method)
        except TypeError:
            _set_on_extension_type(cls, name, method)
        _wrapped.add((cls, name))


def is_async(function: Callable[..., Any]) -> bool:
    return inspect.iscoroutinefunction(inspect.unwrap(function))


def mark_async(function: Any) -> None:
    """Lets introspection recognize a plain function that returns a coroutine."""
    if hasattr(inspect, "markcoroutinefunction"):
        inspect.markcoroutinefunction(function)
    else:
        function._is_coroutine = vars(asyncio.coroutines)["_is_coroutine"]


def _set_on_extension_type(cls: type, name: str, method: Any) -> None:
    """For psycopg2, whose C types reject setattr and offer no hook for commit() or rollback().
    Does what an extension module would do: updates tp_dict and calls PyType_Modified."""
    import ctypes  # Optional in some builds of Python, and only needed here.

    attributes, = gc.get_referents(vars(cls))
    attributes[name] = method
    ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyType_Modified", ctypes.pythonapi))(cls)
