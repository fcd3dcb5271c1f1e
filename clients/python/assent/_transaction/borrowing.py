"""A connection that a unit has taken from the application's pool."""
import inspect
from typing import Any, Callable, Optional

from .._branch.own_branch import OwnBranch
from .._drivers.base import Driver
from .._drivers.detection import driver_of
from .._drivers.loan import Loan
from .._transport.io import Io
from .._values.log import log

_POLL_INTERVAL = 0.01


async def call_pool(io: Io, function: Callable[..., Any], *arguments: Any) -> Any:
    """The methods of an asyncio pool are not thread-safe, even those that are no coroutines."""
    if io.blocks:
        return await io.outside(function, *arguments)
    result = function(*arguments)
    return await result if inspect.isawaitable(result) else result


class Borrowed(Loan):
    def __init__(self, io: Io, connection: Any, release: Callable[[Any], Any],
                 contended: Optional[Callable[[], object]]) -> None:
        self.own: Optional[OwnBranch] = None
        self.observable = contended is not None
        self._driver: Optional[Driver] = None
        self._io = io
        self._connection = connection
        self._release = release
        self._contended = contended

    def driver(self) -> Driver:
        self._driver = driver_of(self._connection)
        self._driver.loan = self
        return self._driver

    def is_contended(self) -> bool:
        return bool(self._contended and self._contended())

    async def end(self, reusable: bool) -> None:
        """A pool recognizes a closed connection."""
        if self._driver is not None:  # An assent.Session is its own driver, and may be used again.
            self._driver.loan = None
        await call_pool(self._io, self._release, self._connection)

    async def end_unless_held(self) -> None:
        if self.held:
            return
        if self.own is not None and self.own.guard.running:
            self._io.spawn(self._end_when_idle(), daemon=True)
        else:
            await self._end_when_idle()

    async def _end_when_idle(self) -> None:
        try:
            while self.own is not None and self.own.guard.running:
                await self._io.sleep(_POLL_INTERVAL)
            if self.own is not None:
                await self.own.discard_if_refused()
            await self.end(reusable=True)
        except Exception:
            log.exception("a connection could not be returned to its pool")
