"""All that differs between threads and asyncio. The rest of the package is written once, as
coroutines that wait through one of these; with BlockingIo every wait blocks the thread, so that a
coroutine runs to its end without ever being suspended."""
import asyncio
import inspect
import os
import threading
import time
from typing import (Any, AsyncContextManager, Callable, Coroutine, List, Optional, Protocol,
                    Sequence, Set, Tuple, TypeVar)

import grpc
import grpc.aio
from grpc.experimental import ChannelOptions as Experimental

from ..errors import InvalidArgument

T = TypeVar("T")
ChannelOptions = Sequence[Tuple[str, Any]]
Metadata = Sequence[Tuple[str, Any]]

BACKGROUND_THREAD = "assent-background"


class Io(Protocol):
    def place(self) -> object:
        """Where a channel that is made now can be used; elsewhere it must be made anew."""

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        """`credentials`: None for a plain connection."""

    async def close(self, channel: Any) -> None: ...

    async def call(self, method: Any, request: Any, timeout: float) -> Any:
        """The reply, or grpc.RpcError."""

    async def call_with(self, method: Any, request: Any, timeout: float,
                        metadata: Metadata) -> Tuple[Any, Metadata]:
        """The same with metadata both ways."""

    def stream(self, method: Any, request: Any, timeout: float) -> "Parts":
        """Of a call whose reply comes in parts."""

    def tell(self, method: Any, request: Any, timeout: float) -> None:
        """Calls without waiting for the answer."""

    async def told(self) -> None:
        """Waits until the calls of `tell` have ended."""

    async def sleep(self, seconds: float) -> None: ...

    def lock(self) -> AsyncContextManager[Any]: ...

    async def together(self, steps: List[Coroutine[Any, Any, T]]) -> List[T]:
        """Runs all of them at the same time. They must not raise."""

    async def outside(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Calls a function of a driver or of the user."""

    async def shielded(self, step: Coroutine[Any, Any, T]) -> T:
        """Runs the step to its end. A cancellation is raised afterwards."""

    async def start_scheduled(self) -> None:
        """Lets tasks that have been created take their first step."""

    def spawn(self, step: Coroutine[Any, Any, None], daemon: bool) -> None:
        """Runs the step in the background. `daemon`: its thread does not delay the exit."""


def finish(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that waits with BlockingIo alone."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    coroutine.close()
    raise RuntimeError("a blocking call was suspended; please report this")


class Parts(Protocol):
    async def next(self) -> Any:
        """The next part, or None after the last. Or grpc.RpcError."""

    def cancel(self) -> None: ...


class _ThreadLock:
    def __init__(self) -> None:
        self._lock = threading.Lock()

    async def __aenter__(self) -> None:
        self._lock.acquire()

    async def __aexit__(self, *_: object) -> None:
        self._lock.release()


class _Calls(Set[Any]):
    """That nobody waits for yet: gRPC cancels a call that is forgotten."""

    def __init__(self) -> None:
        super().__init__()
        self._pid = os.getpid()

    def unfinished(self) -> List[Any]:
        """Empty after a fork, where the parent's calls would never finish."""
        return list(self) if self._pid == os.getpid() else []

    def keep(self, call: Any) -> None:
        self.add(call)
        call.add_done_callback(self.discard)


class _BlockingParts:
    def __init__(self, call: Any) -> None:
        self._call = call

    async def next(self) -> Any:
        return next(self._call, None)

    def cancel(self) -> None:
        self._call.cancel()


class BlockingIo:
    def __init__(self) -> None:
        self._calls = _Calls()

    def place(self) -> object:
        return os.getpid()

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        if credentials is None:
            return grpc.insecure_channel(target, options=options)
        return grpc.secure_channel(target, credentials, options=options)

    async def close(self, channel: Any) -> None:
        channel.close()

    async def call(self, method: Any, request: Any, timeout: float) -> Any:
        return method(request, timeout=timeout)

    async def call_with(self, method: Any, request: Any, timeout: float,
                        metadata: Metadata) -> Tuple[Any, Metadata]:
        reply, call = method.with_call(request, timeout=timeout, metadata=metadata)
        return reply, call.initial_metadata()

    def stream(self, method: Any, request: Any, timeout: float) -> Parts:
        return _BlockingParts(method(request, timeout=timeout))

    def tell(self, method: Any, request: Any, timeout: float) -> None:
        self._calls.keep(method.future(request, timeout=timeout))

    async def told(self) -> None:
        for call in self._calls.unfinished():
            call.exception()

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def lock(self) -> AsyncContextManager[Any]:
        return _ThreadLock()

    async def together(self, steps: List[Coroutine[Any, Any, T]]) -> List[T]:
        ends: List[Optional[T]] = [None] * len(steps)

        def run(index: int) -> None:
            ends[index] = finish(steps[index])

        threads = [threading.Thread(target=run, args=(index,)) for index in range(1, len(steps))]
        for thread in threads:
            thread.start()
        try:
            if steps:
                run(0)
        finally:
            for thread in threads:
                thread.join()
        return ends  # type: ignore[return-value]

    async def outside(self, function: Callable[..., Any], *arguments: Any) -> Any:
        result = function(*arguments)
        if inspect.iscoroutine(result):
            result.close()
        if inspect.isawaitable(result):
            raise InvalidArgument(f"{function!r} is asynchronous, and this client blocks: use "
                                  "AsyncClient")
        return result

    async def shielded(self, step: Coroutine[Any, Any, T]) -> T:
        return await step

    async def start_scheduled(self) -> None:
        """Threads start when they are created."""

    def spawn(self, step: Coroutine[Any, Any, None], daemon: bool) -> None:
        threading.Thread(target=finish, args=(step,), name=BACKGROUND_THREAD, daemon=daemon).start()


class OneThreadIo(BlockingIo):
    """gRPC starts no thread for its streams either: none is left when the caller's has ended. And a
    stream that nobody reads is not ended for pings that nobody answers."""

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        own = [(name, value) for name, value in options if name != "grpc.keepalive_time_ms"]
        return super().channel(target, credentials,
                               [*own, (Experimental.SingleThreadedUnaryStream, 1)])


class _AsyncParts:
    def __init__(self, call: Any) -> None:
        self._call = call
        self._parts = call.__aiter__()

    async def next(self) -> Any:
        try:
            return await self._parts.__anext__()
        except StopAsyncIteration:
            return None

    def cancel(self) -> None:
        self._call.cancel()


class AsyncIo:
    def __init__(self) -> None:
        self._tasks = _Calls()
        self._calls = _Calls()

    def place(self) -> object:
        return os.getpid(), asyncio.get_running_loop()

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        if credentials is None:
            return grpc.aio.insecure_channel(target, options=options)
        return grpc.aio.secure_channel(target, credentials, options=options)

    async def close(self, channel: Any) -> None:
        await channel.close()

    async def call(self, method: Any, request: Any, timeout: float) -> Any:
        return await method(request, timeout=timeout)

    async def call_with(self, method: Any, request: Any, timeout: float,
                        metadata: Metadata) -> Tuple[Any, Metadata]:
        call = method(request, timeout=timeout, metadata=metadata)
        return await call, list(await call.initial_metadata())

    def stream(self, method: Any, request: Any, timeout: float) -> Parts:
        return _AsyncParts(method(request, timeout=timeout))

    def tell(self, method: Any, request: Any, timeout: float) -> None:
        self._calls.keep(method(request, timeout=timeout))

    async def told(self) -> None:
        for call in self._calls.unfinished():
            await call.code()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def lock(self) -> AsyncContextManager[Any]:
        return asyncio.Lock()

    async def together(self, steps: List[Coroutine[Any, Any, T]]) -> List[T]:
        # With return_exceptions, a cancellation waits for all the steps.
        ends: List[Any] = await asyncio.gather(*steps, return_exceptions=True)
        for end in ends:
            if isinstance(end, BaseException):
                raise end
        return ends

    async def outside(self, function: Callable[..., Any], *arguments: Any) -> Any:
        if inspect.iscoroutinefunction(function):
            return await function(*arguments)
        result = await asyncio.to_thread(function, *arguments)
        return await result if inspect.isawaitable(result) else result

    async def shielded(self, step: Coroutine[Any, Any, T]) -> T:
        task = asyncio.ensure_future(step)
        cancelled = None
        while not task.done():
            try:
                await asyncio.wait([task])
            except asyncio.CancelledError as error:
                cancelled = error
        if cancelled is not None:
            raise cancelled from task.exception()
        return task.result()

    async def start_scheduled(self) -> None:
        await asyncio.sleep(0)

    def spawn(self, step: Coroutine[Any, Any, None], daemon: bool) -> None:
        self._tasks.keep(asyncio.ensure_future(step))
