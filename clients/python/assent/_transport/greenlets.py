"""Support for gevent. By default gRPC waits in native code, which stops all greenlets."""
import functools
import importlib
import sys
from typing import Any, Callable, Optional, Tuple

# Each waiting call occupies a thread of gevent's pool, which starts them on demand. Calls that wait
# for a lock must leave one for the commit of its holder.
_THREADS_MAX = 10_000


def _in_use() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and monkey.is_module_patched("threading")


def cooperate() -> None:
    """Turns on gRPC's gevent mode, if threads are greenlets."""
    if _in_use() and (hub := sys.modules["gevent"].get_hub()).main_hub:
        _use_pool(hub.threadpool)


@functools.cache
def _use_pool(pool: Any) -> None:
    pool.maxsize = max(pool.maxsize, _THREADS_MAX)
    importlib.import_module("grpc.experimental.gevent").init_gevent()


def shielded(call: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
    """Makes a unary gRPC call, which continues if the caller's greenlet is killed or times out.
    gRPC is thus never unwound while a thread of the pool still waits for that call."""
    if not _in_use():
        return call(*args, **kwargs)

    def run() -> Tuple[Any, Optional[Exception]]:
        try:
            return call(*args, **kwargs), None
        except Exception as error:  # gevent would print it.
            return None, error

    result, failure = sys.modules["gevent"].spawn(run).get()
    if failure is not None:
        raise failure
    return result
