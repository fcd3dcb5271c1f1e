"""Named locks that belong to a client. Client.lock and AsyncClient.lock create them."""
from ._transaction.locks import LeasedLock
from ._transport.io import finish


class Lock(LeasedLock):
    """Use it in a with statement. The lease is renewed in the background."""

    def acquire(self) -> "Lock":
        """Raises LockNotAvailable if others hold the lock for longer than `wait`."""
        finish(self._acquire())
        return self

    def release(self) -> None:
        """Raises LockLost if the lease expired while the lock was in use."""
        finish(self._release(check=True))

    def __enter__(self) -> "Lock":
        return self.acquire()

    def __exit__(self, failed: object, *_: object) -> None:
        finish(self._release(check=failed is None))


class AsyncLock(LeasedLock):
    """The asyncio version of Lock."""

    async def acquire(self) -> "AsyncLock":
        await self._acquire()
        return self

    async def release(self) -> None:
        await self._release(check=True)

    async def __aenter__(self) -> "AsyncLock":
        return await self.acquire()

    async def __aexit__(self, failed: object, *_: object) -> None:
        await self._release(check=failed is None)
