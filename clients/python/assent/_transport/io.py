"""The I/O operations that differ between threads and asyncio. The rest of the package is written
once, as coroutines that wait through an Io. With BlockingIo every wait blocks the thread, so a
coroutine runs to completion without an event loop."""
import asyncio
import concurrent.futures
import contextvars
import functools
import inspect
import itertools
import os
import select
import socket
import threading
import time
import types
from concurrent.futures import Future, ThreadPoolExecutor
from typing import (Any, AsyncContextManager, Callable, Coroutine, Dict, Generator, List, Protocol,
                    Sequence, Set, Tuple, TypeVar)

import grpc
import grpc.aio
from grpc.experimental import ChannelOptions as Experimental

from ..errors import InvalidArgument
from . import background, greenlets

T = TypeVar("T")
ChannelOptions = Sequence[Tuple[str, Any]]
Metadata = Sequence[Tuple[str, Any]]
_THREADS_MAX = 4096


class Io(Protocol):
    blocks: bool

    def place(self) -> object:
        """Identifies the context in which a new channel is valid. Any other needs its own
        channel."""

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        """`credentials`: None for a plain connection."""

    async def close(self, channel: Any) -> None: ...

    async def call(self, method: Any, request: Any, timeout: float) -> Any:
        """The reply, or grpc.RpcError."""

    async def call_with(self, method: Any, request: Any, timeout: float,
                        metadata: Metadata) -> Tuple[Any, Metadata]:
        """Like call(), with request and reply metadata."""

    def stream(self, method: Any, request: Any, timeout: float) -> "Parts":
        """Starts a server-streaming call."""

    async def connect(self, host: str, port: int, timeout: float) -> socket.socket: ...

    async def readable(self, connection: socket.socket, timeout: float) -> bool: ...

    async def sleep(self, seconds: float) -> None: ...

    def lock(self) -> AsyncContextManager[Any]: ...

    async def together(self, steps: List[Coroutine[Any, Any, T]],
                       pausing: Sequence[bool] = ()) -> List[T]:
        """Runs all of them at the same time. They must not raise.

        pausing: for each step, whether it calls pause() and so needs no thread."""

    async def outside(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Calls a function of a driver or of the user."""

    async def unqueued(self, function: Callable[..., T], *arguments: Any) -> T:
        """Calls a blocking function without waiting for a thread. Those of the application may all
        be waiting for the connection or the lock that this call will free."""

    async def wait_for(self, future: "Future[Any]", timeout: float) -> None:
        """Returns when it is done, or after the timeout."""

    async def shielded(self, step: Coroutine[Any, Any, T]) -> T:
        """Runs the step to its end. A cancellation is raised afterwards."""

    async def start_scheduled(self) -> None:
        """Lets tasks that have been created take their first step."""

    def spawn(self, step: Coroutine[Any, Any, None], daemon: bool) -> None:
        """Runs the step in the background. `daemon`: its thread does not delay the exit."""

    def spawn_parking(self, step: Coroutine[Any, Any, None]) -> None:
        """Like spawn(), but the step has no thread while it waits in the next two methods. It may
        run in the caller's thread until then. It delays the exit."""

    async def park(self, future: "Future[T]") -> T: ...

    async def call_parked(self, method: Any, request: Any, timeout: float) -> Any: ...


@types.coroutine
def pause() -> Generator[Any, None, None]:
    """With BlockingIo, between a request and its reply: lets the other steps of `together` run."""
    yield pause


def finish(coroutine: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that waits with BlockingIo alone."""
    try:
        while coroutine.send(None) is pause:
            pass
    except StopIteration as end:
        result: T = end.value
        return result
    coroutine.close()
    raise RuntimeError("a blocking call was suspended; please report this")


def wait_readable(descriptor: int, timeout: float) -> bool:
    if not hasattr(select, "poll"):  # eventlet removes it.
        return bool(select.select([descriptor], [], [], timeout)[0])
    poll = select.poll()
    poll.register(descriptor, select.POLLIN)
    return bool(poll.poll(1000 * timeout))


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


class _BlockingParts:
    def __init__(self, call: Any) -> None:
        self._call = call

    async def next(self) -> Any:
        return next(self._call, None)

    def cancel(self) -> None:
        self._call.cancel()


class BlockingIo:
    blocks = True

    def place(self) -> object:
        return os.getpid()

    def channel(self, target: str, credentials: Any, options: ChannelOptions) -> Any:
        greenlets.cooperate()
        if credentials is None:
            return grpc.insecure_channel(target, options=options)
        return grpc.secure_channel(target, credentials, options=options)

    async def close(self, channel: Any) -> None:
        channel.close()

    async def call(self, method: Any, request: Any, timeout: float) -> Any:
        return greenlets.shielded(method, request, timeout=timeout)

    async def call_with(self, method: Any, request: Any, timeout: float,
                        metadata: Metadata) -> Tuple[Any, Metadata]:
        reply, call = greenlets.shielded(method.with_call, request, timeout=timeout,
                                         metadata=metadata)
        return reply, call.initial_metadata()

    def stream(self, method: Any, request: Any, timeout: float) -> Parts:
        return _BlockingParts(method(request, timeout=timeout))

    async def connect(self, host: str, port: int, timeout: float) -> socket.socket:
        return socket.create_connection((host, port), timeout)

    async def readable(self, connection: socket.socket, timeout: float) -> bool:
        return wait_readable(connection.fileno(), timeout)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def lock(self) -> AsyncContextManager[Any]:
        return _ThreadLock()

    async def together(self, steps: List[Coroutine[Any, Any, T]],
                       pausing: Sequence[bool] = ()) -> List[T]:
        if len(steps) < 2:
            return [finish(step) for step in steps]
        ends: Dict[int, T] = {}
        paused: List[int] = []
        threads: List[threading.Thread] = []

        def run(index: int) -> None:
            ends[index] = finish(steps[index])

        blocking = [index for index in range(len(steps)) if not (pausing and pausing[index])]
        try:
            for index in blocking[1:]:
                thread = threading.Thread(target=run, args=(index,))
                thread.start()
                threads.append(thread)
            for index in itertools.compress(range(len(steps)), pausing):
                try:
                    steps[index].send(None)
                    paused.append(index)
                except StopIteration as end:
                    ends[index] = end.value
            if blocking:
                run(blocking[0])
        finally:
            try:
                for index in paused:
                    ends[index] = finish(steps[index])
            finally:
                for thread in threads:
                    thread.join()
                for step in steps:
                    step.close()  # Unfinished only after an exception from a signal handler.
        return [ends[index] for index in range(len(steps))]

    async def outside(self, function: Callable[..., Any], *arguments: Any) -> Any:
        result = function(*arguments)
        if result is None:
            return None
        if inspect.iscoroutine(result):
            result.close()
        if inspect.isawaitable(result):
            raise InvalidArgument(f"{function!r} is asynchronous, and this client blocks: use "
                                  "AsyncClient")
        return result

    async def unqueued(self, function: Callable[..., T], *arguments: Any) -> T:
        return function(*arguments)

    async def wait_for(self, future: "Future[Any]", timeout: float) -> None:
        concurrent.futures.wait([future], timeout)

    def shielded(self, step: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
        return step

    async def start_scheduled(self) -> None:
        """Threads start when they are created."""

    def spawn(self, step: Coroutine[Any, Any, None], daemon: bool) -> None:
        threading.Thread(target=finish, args=(step,), name=background.THREAD_NAME,
                         daemon=daemon).start()

    def spawn_parking(self, step: Coroutine[Any, Any, None]) -> None:
        background.start(step)

    async def park(self, future: "Future[T]") -> T:
        await background.park(future)
        return future.result()

    async def call_parked(self, method: Any, request: Any, timeout: float) -> Any:
        return await self.park(method.future(request, timeout=timeout))


class OneThreadIo(BlockingIo):
    """gRPC starts no thread for its streams, so none outlives the caller's. Keepalive is off,
    because unanswered pings would end a stream that is not being read."""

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


@functools.cache
def _driver_threads(_pid: int) -> ThreadPoolExecutor:
    """It starts a thread only if none is idle, so a forked child needs its own."""
    return ThreadPoolExecutor(_THREADS_MAX, "assent-driver")


class AsyncIo:
    blocks = False

    def __init__(self) -> None:
        self._tasks: Set[Any] = set()  # The event loop holds only weak references.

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

    async def connect(self, host: str, port: int, timeout: float) -> socket.socket:
        # The default executor may be full of threads that wait for this transaction's locks.
        thread = ThreadPoolExecutor(1)
        connecting = thread.submit(socket.create_connection, (host, port), timeout)
        thread.shutdown(wait=False)
        return await asyncio.wrap_future(connecting)

    async def readable(self, connection: socket.socket, timeout: float) -> bool:
        loop = asyncio.get_running_loop()
        ready: "asyncio.Future[bool]" = loop.create_future()

        def settle(value: bool) -> None:
            if not ready.done():
                ready.set_result(value)

        loop.add_reader(connection.fileno(), settle, True)
        timer = loop.call_later(timeout, settle, False)
        try:
            return await ready
        finally:
            timer.cancel()
            loop.remove_reader(connection.fileno())

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def lock(self) -> AsyncContextManager[Any]:
        return asyncio.Lock()

    async def together(self, steps: List[Coroutine[Any, Any, T]],
                       pausing: Sequence[bool] = ()) -> List[T]:
        if len(steps) < 2:
            return [await step for step in steps]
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

    async def unqueued(self, function: Callable[..., T], *arguments: Any) -> T:
        context = contextvars.copy_context()
        threads = _driver_threads(os.getpid())
        return await asyncio.wrap_future(threads.submit(lambda: context.run(function, *arguments)))

    async def wait_for(self, future: "Future[Any]", timeout: float) -> None:
        await asyncio.wait([asyncio.wrap_future(future)], timeout=timeout)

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
        task = asyncio.ensure_future(step)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def spawn_parking(self, step: Coroutine[Any, Any, None]) -> None:
        self.spawn(step, daemon=False)

    async def park(self, future: "Future[T]") -> T:
        return await asyncio.wrap_future(future)

    call_parked = call
