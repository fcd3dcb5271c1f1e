"""The conformance driver of assent.sqlalchemy.session_class, with psycopg 3 and PyMySQL. See
../README.md."""
from contextlib import suppress
from pathlib import Path
from typing import Any, List, Optional, Sequence

import assent.sqlalchemy
from blocking_driver import Driver, main
from json_lines import client_options, is_named, run_options
from sqlalchemy import URL, create_engine, event, make_url
from sqlalchemy.orm import sessionmaker


def first_field(connection: Any, sql: str, parameters: Sequence[str] = ()) -> Optional[str]:
    result = connection.exec_driver_sql(sql, tuple(parameters),
                                        execution_options={"no_parameters": not parameters})
    row = result.first() if result.returns_rows else None
    return str(row[0]) if row else None


class SqlalchemyDriver(Driver):
    """The argument of a body is its session."""

    @property
    def tx(self) -> assent.Transaction:
        tx: assent.Transaction = assent.sqlalchemy.transaction(self.bodies[-1])
        return tx

    def do_connect(self, **command: Any) -> None:
        self.opened.close()
        login = command["mariadb"]
        urls = {"bank_pg": make_url(command["postgresql"]).set(drivername="postgresql+psycopg"),
                "bank_my": URL.create("mysql+pymysql", login["user"], None, login["host"],
                                      login["port"], login["database"], {"ssl_disabled": "1"})}
        size = command.get("lend", {"size": 1 if command.get("pool") else 4})["size"]
        self.engines, self.second_engines = ({
            resource: create_engine(url, plugins=["assent"], assent_resource=resource,
                                    pool_size=size, max_overflow=0, pool_use_lifo=True)
            for resource, url in urls.items()} for _ in range(2))
        for engine in (*self.engines.values(), *self.second_engines.values()):
            self.opened.callback(engine.dispose)
        self.client = self.opened.enter_context(assent.Client(
            **client_options(command), safeguards=command.get("safeguards", True)))

    def in_session(self, named: bool = True, distributed: bool = False, **options: Any) -> str:
        sessions = sessionmaker(class_=assent.sqlalchemy.session_class(self.client, **options),
                                distributed=distributed)
        with sessions.begin() as session:
            return str(self.body(session, named))

    def do_transaction(self, own: List[str], ordinary: bool = False, declared: bool = False,
                       **options: Any) -> None:
        named, given = is_named(options), {**run_options(**options), "local_first": True}
        if not (given["client_key"] or given["retry_for"]):
            self.in_session(named, declared or not ordinary, timeout=given["timeout"],
                            isolation=given["isolation"])
            return
        with suppress(assent.AlreadyCommitted):
            self.client.run(lambda _: self.in_session(named), **given)

    def do_join(self, context: str, own: List[str], **options: Any) -> Any:
        return self.client.run_joined(context, lambda _: self.in_session(), **options)

    def do_local(self, resource: str) -> None:
        with self.engines[resource].begin() as connection:
            first_field(connection, "SELECT 1")
            self.body(None, named=False)

    def do_context(self) -> str:
        return assent.sqlalchemy.headers(self.bodies[-1])[assent.HEADER]

    def connection(self, resource: str) -> Any:
        return self.bodies[-1].connection({"bind": self.engines[resource]})

    def do_query(self, resource: str, sql: str, parameters: Sequence[str] = ()) -> Optional[str]:
        if self.bodies:
            return first_field(self.connection(resource), sql, parameters)
        return self.do_bypass(resource, sql)

    def do_bypass(self, resource: str, sql: str) -> Optional[str]:
        with self.engines[resource].begin() as connection:
            return first_field(connection, sql)

    def do_outside(self, resource: str, sql: str) -> Optional[str]:
        with assent.detached():
            return self.do_bypass(resource, sql)

    def do_second_pool(self, resource: str, sql: str) -> Optional[str]:
        return first_field(self.bodies[-1].connection({"bind": self.second_engines[resource]}), sql)

    def do_end_locally(self, resource: str, commit: bool) -> None:
        connection = self.connection(resource).connection.driver_connection
        getattr(connection, "commit" if commit else "rollback")()

    def do_nested(self, resource: str, sql: str, commit: bool) -> None:
        with self.bodies[-1].begin_nested() as savepoint:
            self.do_query(resource, sql)
            if not commit:
                savepoint.rollback()

    def do_spawn(self, resource: str) -> None:
        self.task_connection = self.connection(resource)

    def do_in_task(self, sql: str) -> None:
        self.thread.submit(first_field, self.task_connection, sql).result()

    def do_on_commit(self, path: str) -> None:
        if assent.current() or len(self.bodies) > 1:  # An outer transaction refuses the listener.
            super().do_on_commit(path)
        else:
            event.listen(self.bodies[-1], "after_commit", lambda _: Path(path).touch())


if __name__ == "__main__":
    main(SqlalchemyDriver())
