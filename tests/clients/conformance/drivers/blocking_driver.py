"""The conformance driver of assent.Client, with PyMySQL. Its argument names the PostgreSQL driver:
psycopg2 or psycopg. See ../README.md."""
import contextvars
import importlib
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from queue import LifoQueue
from typing import Any, Callable, List, Optional, Sequence

import assent
import pymysql
from json_lines import (PATIENCE, Message, announce, batch, begins_locally, client_options,
                        is_named, receive, run_options, send, send_error, whole_batch, with_decimal)


class Pool:
    def __init__(self, size: int, connect: Callable[[], Any]) -> None:
        self.waiting = False
        self._connect = connect
        self._idle: "LifoQueue[Any]" = LifoQueue()  # None stands for an unopened connection.
        for _ in range(size):
            self._idle.put(None)

    def acquire(self) -> Any:
        self.waiting = True
        connection = self._idle.get(timeout=PATIENCE)
        self.waiting = False
        return connection or self._connect()

    def release(self, connection: Any) -> None:
        is_open = getattr(connection, "open", not getattr(connection, "closed", False))
        self._idle.put(connection if is_open else None)

    def lend(self, tx: assent.Transaction, resource: str) -> Any:
        return tx.borrow(resource, self.acquire, self.release,
                         contended=lambda: self.waiting and self._idle.empty())

    def close(self) -> None:
        while not self._idle.empty():
            if connection := self._idle.get():
                connection.close()


def first_field(cursor: Any, sql: str, parameters: Sequence[str] = ()) -> Optional[str]:
    cursor.execute(sql, parameters or None)
    row = cursor.fetchone() if cursor.description else None
    return str(row[0]) if row else None


class Driver:
    """Each method do_OP serves the command OP."""

    def __init__(self) -> None:
        self.opened = ExitStack()
        self.thread = ThreadPoolExecutor(1)
        self.closer: Any = None
        self.bodies: List[Any] = []  # The arguments of the running bodies, outermost first.
        self.late: List[str] = []  # The resources that their first query enlists.
        self.last_error: BaseException = RuntimeError("no command has failed")

    @property
    def tx(self) -> assent.Transaction:
        tx: assent.Transaction = self.bodies[-1]
        return tx

    def serve(self, op: str, **arguments: Any) -> None:
        method = getattr(self, f"do_{op}")
        try:
            send(value=method(**arguments))
        except (Exception, KeyboardInterrupt) as error:
            self.last_error = error
            send_error(error)

    def body(self, tx: Any, named: bool = True) -> Any:
        self.bodies.append(tx)
        try:
            announce(self.tx if named else None, named)
            while (command := receive())["op"] != "return":
                if command["op"] == "throw":
                    raise RuntimeError("the body failed")
                if command["op"] == "rethrow":
                    raise self.last_error
                self.serve(**command)
            return command["value"]
        finally:
            self.bodies.pop()

    def do_connect(self, **command: Any) -> None:
        with suppress(pymysql.Error):  # It may be closed already.
            self.opened.close()

        def postgresql() -> Any:
            connection = importlib.import_module(sys.argv[1]).connect(command["postgresql"])
            connection.autocommit = True
            return connection

        def mariadb() -> Any:
            return pymysql.connect(**command["mariadb"], autocommit=True)

        connect = {"bank_pg": postgresql, "bank_my": mariadb}
        self.pools = {name: self.opened.enter_context(closing(Pool(command["lend"]["size"], one)))
                      for name, one in connect.items() if "lend" in command}
        self.client = self.opened.enter_context(assent.Client(**client_options(command)))
        self.own = {name: one() for name, one in connect.items()}
        for connection in self.own.values():
            self.opened.enter_context(closing(connection))

    def do_transaction(self, own: List[str], **options: Any) -> None:
        late = own if begins_locally(options) else []
        given = {name: self.own[name] for name in own if name not in late}

        def body(tx: assent.Transaction) -> None:
            self.late = list(late)
            try:
                self.body(tx, is_named(options))
            finally:
                self.late = []

        with suppress(assent.AlreadyCommitted):
            self.client.run(body, connections=given, **run_options(**options))

    def do_context(self) -> str:
        return self.tx.headers()[assent.HEADER]

    def do_snapshot(self, resources: List[str]) -> None:
        with self.client.snapshot(resources) as view:
            self.body(view, named=False)

    def do_run_batch(self, statements: List[Message], key: str = "", **options: Any) -> Any:
        with suppress(assent.AlreadyCommitted):
            results = self.client.batch(whole_batch(statements), client_key=key, **options)
            return [rows.rowcount for rows in results]

    def do_on_commit(self, path: str) -> None:
        self.tx.on_commit(Path(path).touch)

    def do_close(self, wait_ms: int, inside: bool = False) -> bool:
        if inside:
            self.client.close()
            return True
        if self.closer is None or self.closer.done():
            self.closer = contextvars.Context().run(
                lambda: ThreadPoolExecutor(1).submit(self.client.close))
        done, _ = wait([self.closer], wait_ms / 1000)
        return any(closer.result() is None for closer in done)

    def do_join(self, context: str, own: List[str], **options: str) -> Any:
        def borrowing(tx: assent.Transaction) -> Any:
            kept = self.own
            self.own = {**kept, **{name: self.pools[name].lend(tx, name) for name in own}}
            try:
                return self.body(tx)
            finally:
                self.own = kept

        if self.pools:
            return self.client.run_joined(context, borrowing, **options)
        return self.client.run_joined(
            context, self.body, connections={name: self.own[name] for name in own}, **options)

    def do_execute(self, resource: str, sql: str, expect: Optional[int] = None,
                   decimal: Optional[str] = None) -> int:
        return self.tx.execute(resource, *with_decimal(sql, decimal), expect=expect).rowcount

    def do_batch(self, resource: str, statements: List[Message]) -> List[int]:
        return [rows.rowcount for rows in self.tx.execute_batch(resource, batch(statements))]

    def do_result_sets(self, resource: str, sql: str, way: str) -> List[List[int]]:
        sql = sql.replace("?", "%s")
        more: List[assent.Rows] = []
        if way == "stream":
            first = [row[0] for row in self.tx.stream(resource, sql, 5, more_results=more)]
        else:
            result, = (self.tx.execute_batch(resource, [(sql, [5])]) if way == "batch" else
                       [self.tx.execute(resource, sql, 5)])
            first, more = [row[0] for row in result], result.more_results
        return [first, *([row[0] for row in rows] for rows in more)]

    def do_bad_parameter(self, resource: str) -> None:
        self.tx.execute(resource, "SELECT %s::text", object())

    def do_start(self, resource: str, sql: str) -> None:
        self.thread.submit(self.tx.execute, resource, sql)

    def do_query(self, resource: str, sql: str, parameters: Sequence[str] = ()) -> Optional[str]:
        if resource in self.late:
            self.tx.enlist(resource, self.own[resource])
            self.late.remove(resource)
        with self.own[resource].cursor() as cursor:
            return first_field(cursor, sql, parameters)

    def do_end_locally(self, resource: str, commit: bool) -> None:
        getattr(self.own[resource], "commit" if commit else "rollback")()

    def do_nested(self, resource: str, sql: str, commit: bool) -> None:
        for text in ("BEGIN", sql, "COMMIT" if commit else "ROLLBACK"):
            self.do_query(resource, text)

    def do_spawn(self, resource: str) -> None:
        self.task = contextvars.copy_context(), resource  # As asyncio.to_thread does.

    def do_in_task(self, sql: str) -> None:
        context, resource = self.task
        self.thread.submit(lambda: context.run(self.do_query, resource, sql)).result()

    def do_lock(self, name: str, wait_ms: int = 0, shared: bool = False) -> int:
        if self.bodies:
            return self.tx.lock(name, wait=wait_ms / 1000, shared=shared)
        self.lock = self.client.lock(name, wait=wait_ms / 1000, shared=shared).acquire()
        return self.lock.token

    def do_held(self) -> bool:
        return self.lock.held

    def do_unlock(self) -> None:
        self.lock.release()

    def do_ask(self, sql: str, **options: Any) -> List[str]:
        return [str(row[-1]) for row in self.client.ask(sql, timeout=PATIENCE, **options)]

    def do_outcome(self, gtrid: str) -> str:
        return self.client.resolve(gtrid, PATIENCE).outcome.name

    def do_fork(self, resource: str, sql: str) -> int:
        if child := os.fork():
            return os.waitpid(child, 0)[1]
        try:
            send(value=self.client.run(lambda tx: tx.execute(resource, sql).rowcount))
        except assent.Error as error:
            send_error(error)
        sys.exit(0)  # Unwinds through the parent's transaction.


def interrupt(*_: object) -> None:
    send(value="cancelled")
    raise KeyboardInterrupt


def main(driver: Driver) -> None:
    signal.signal(signal.SIGINT, interrupt)
    while True:
        driver.serve(**receive())


if __name__ == "__main__":
    main(Driver())
