"""The conformance driver of assent.AsyncClient, with asyncpg and aiomysql. See ../README.md."""
import asyncio
import contextvars
import functools
import os
import re
import signal
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from typing import Any, Awaitable, Callable, List, Optional, Sequence

import aiomysql
import assent
import asyncpg
from json_lines import (PATIENCE, Message, announce, batch, begins_locally, client_options,
                        is_named, receive, run_options, send, send_error, whole_batch, with_decimal)


class Pool:
    def __init__(self, size: int, connect: Callable[[], Awaitable[Any]]) -> None:
        self.waiting = False
        self._connect = connect
        self._opened: List[Any] = []
        # None stands for an unopened connection.
        self._idle: "asyncio.LifoQueue[Any]" = asyncio.LifoQueue()
        for _ in range(size):
            self._idle.put_nowait(None)

    async def acquire(self) -> Any:
        self.waiting = True
        connection = await self._idle.get()
        self.waiting = False
        if connection is None:
            connection = await self._connect()
            self._opened.append(connection)
        return connection

    def release(self, connection: Any) -> None:
        closed = connection.is_closed() if hasattr(connection, "is_closed") else connection.closed
        self._idle.put_nowait(None if closed else connection)

    async def lend(self, tx: assent.AsyncTransaction, resource: str) -> Any:
        return await tx.borrow(resource, self.acquire, self.release, contended=lambda: self.waiting)

    def close(self) -> None:
        for connection in self._opened:
            getattr(connection, "terminate", connection.close)()


class Driver:
    """Each method do_OP serves the command OP."""

    def __init__(self) -> None:
        self.opened = AsyncExitStack()
        self.closer: Any = None
        self.late: List[str] = []  # The resources that their first query enlists.
        self.last_error: BaseException = RuntimeError("no command has failed")

    async def serve_all(self) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGINT, self.cancel)
        while True:
            self.request = asyncio.create_task(self.serve(**await asyncio.to_thread(receive)))
            await self.request

    def cancel(self) -> None:
        self.request.cancel()
        send(value="cancelled")

    async def serve(self, op: str, **arguments: Any) -> None:
        method = getattr(self, f"do_{op}")
        try:
            send(value=await method(**arguments))
        except (Exception, asyncio.CancelledError) as error:
            self.last_error = error
            send_error(error)

    async def body(self, tx: Any, named: bool = True) -> Any:
        self.tx: assent.AsyncTransaction = tx
        announce(tx, named)
        while (command := await asyncio.to_thread(receive))["op"] != "return":
            if command["op"] == "throw":
                raise RuntimeError("the body failed")
            if command["op"] == "rethrow":
                raise self.last_error
            await self.serve(**command)
        return command["value"]

    async def do_connect(self, postgresql: str, mariadb: Message, **command: Any) -> None:
        await self.opened.aclose()
        self.client = assent.AsyncClient(**client_options(command))
        mariadb["db"] = mariadb.pop("database")
        connect = {"bank_pg": functools.partial(asyncpg.connect, postgresql),
                   "bank_my": functools.partial(aiomysql.connect, **mariadb, autocommit=True)}
        self.own = {name: await one() for name, one in connect.items()}
        self.pools = {name: Pool(command["lend"]["size"], one)
                      for name, one in connect.items() if "lend" in command}
        for pool in self.pools.values():
            self.opened.callback(pool.close)
        self.opened.push_async_callback(self.client.close)
        self.opened.callback(self.own["bank_pg"].terminate)
        self.opened.callback(self.own["bank_my"].close)

    async def do_transaction(self, own: List[str], **options: Any) -> None:
        late = own if begins_locally(options) else []
        given = {name: self.own[name] for name in own if name not in late}

        async def body(tx: assent.AsyncTransaction) -> None:
            self.late = list(late)
            try:
                await self.body(tx, is_named(options))
            finally:
                self.late = []

        with suppress(assent.AlreadyCommitted):
            await self.client.run(body, connections=given, **run_options(**options))

    async def do_context(self) -> str:
        await self.tx.promote()
        return self.tx.headers()[assent.HEADER]

    async def do_snapshot(self, resources: List[str]) -> None:
        async with self.client.snapshot(resources) as view:
            await self.body(view, named=False)

    async def do_run_batch(self, statements: List[Message], key: str = "", **options: Any) -> Any:
        with suppress(assent.AlreadyCommitted):
            results = await self.client.batch(whole_batch(statements), client_key=key, **options)
            return [rows.rowcount for rows in results]

    async def do_on_commit(self, path: str) -> None:
        self.tx.on_commit(Path(path).touch)

    async def do_close(self, wait_ms: int, inside: bool = False) -> bool:
        if inside:
            await self.client.close()
            return True
        if self.closer is None or self.closer.done():
            self.closer = asyncio.create_task(self.client.close(), context=contextvars.Context())
        done, _ = await asyncio.wait([self.closer], timeout=wait_ms / 1000)
        return any(closer.result() is None for closer in done)

    async def do_join(self, context: str, own: List[str], **options: str) -> Any:
        async def borrowing(tx: assent.AsyncTransaction) -> Any:
            kept = self.own
            self.own = {**kept, **{name: await self.pools[name].lend(tx, name) for name in own}}
            try:
                return await self.body(tx)
            finally:
                self.own = kept

        if self.pools:
            return await self.client.run_joined(context, borrowing, **options)
        return await self.client.run_joined(
            context, self.body, connections={name: self.own[name] for name in own}, **options)

    async def do_execute(self, resource: str, sql: str, expect: Optional[int] = None,
                         decimal: Optional[str] = None) -> int:
        rows = await self.tx.execute(resource, *with_decimal(sql, decimal), expect=expect)
        return rows.rowcount

    async def do_batch(self, resource: str, statements: List[Message]) -> List[int]:
        return [rows.rowcount for rows in await self.tx.execute_batch(resource, batch(statements))]

    async def do_result_sets(self, resource: str, sql: str, way: str) -> List[List[int]]:
        sql = sql.replace("?", "%s")
        more: List[assent.Rows] = []
        if way == "stream":
            first = [row[0] async for row in self.tx.stream(resource, sql, 5, more_results=more)]
        else:
            result, = (await self.tx.execute_batch(resource, [(sql, [5])]) if way == "batch" else
                       [await self.tx.execute(resource, sql, 5)])
            first, more = [row[0] for row in result], result.more_results
        return [first, *([row[0] for row in rows] for rows in more)]

    async def do_bad_parameter(self, resource: str) -> None:
        await self.tx.execute(resource, "SELECT %s::text", object())

    async def do_start(self, resource: str, sql: str) -> None:
        self.running = asyncio.gather(self.tx.execute(resource, sql), return_exceptions=True)

    async def do_query(self, resource: str, sql: str, parameters: Sequence[str] = ()) -> Any:
        if resource in self.late:
            await self.tx.enlist(resource, self.own[resource])
            self.late.remove(resource)
        if resource == "bank_my":
            async with self.own[resource].cursor() as cursor:
                await cursor.execute(sql, parameters or None)
                row = await cursor.fetchone()
        elif ";" in re.sub("'[^']*'", "", sql):  # Only execute accepts several statements.
            await self.own[resource].execute(sql)
            return None
        else:
            row = await self.own[resource].fetchrow(sql, *parameters)
        return str(row[0]) if row else None

    async def do_end_locally(self, resource: str, commit: bool) -> None:
        await getattr(self.own[resource], "commit" if commit else "rollback")()

    async def do_nested(self, resource: str, sql: str, commit: bool) -> None:
        local = self.own[resource].transaction() if resource == "bank_pg" else self.own[resource]
        await (local.start() if resource == "bank_pg" else local.begin())
        await self.do_query(resource, sql)
        await (local.commit() if commit else local.rollback())

    async def do_spawn(self, resource: str) -> None:
        self.task = contextvars.copy_context(), resource

    async def do_in_task(self, sql: str) -> None:
        context, resource = self.task
        await asyncio.create_task(self.do_query(resource, sql), context=context)

    async def do_lock(self, name: str, wait_ms: int = 0, shared: bool = False) -> int:
        if assent.current():
            return await self.tx.lock(name, wait=wait_ms / 1000, shared=shared)
        self.lock = await self.client.lock(name, wait=wait_ms / 1000, shared=shared).acquire()
        return self.lock.token

    async def do_held(self) -> bool:
        return self.lock.held

    async def do_unlock(self) -> None:
        await self.lock.release()

    async def do_ask(self, sql: str, **options: Any) -> List[str]:
        return [str(row[-1]) for row in await self.client.ask(sql, timeout=PATIENCE, **options)]

    async def do_outcome(self, gtrid: str) -> str:
        return (await self.client.resolve(gtrid, PATIENCE)).outcome.name

    async def do_fork(self, resource: str, sql: str) -> int:
        if child := os.fork():
            return (await asyncio.to_thread(os.waitpid, child, 0))[1]
        try:
            send(value=asyncio.run(self.client.run(lambda tx: tx.execute(resource, sql))).rowcount)
        except Exception as error:
            send_error(error)
        os._exit(0)  # As multiprocessing does: a child must not return to its parent's event loop.


if __name__ == "__main__":
    asyncio.run(Driver().serve_all())
