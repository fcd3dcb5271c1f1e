"""The modes without a framework. They use psycopg2 and PyMySQL."""
import uuid
from contextlib import closing
from typing import Any, Dict, List, Type

import assent
import psycopg2
import pymysql
from bench_work import Ledger, Mode, Work, Worker


def connect(ledger: Ledger) -> Any:
    url = ledger.url
    if ledger.mariadb:
        return pymysql.connect(host=url.hostname, port=url.port or 3306, user=url.username,
                               database=url.path[1:], autocommit=True)
    connection = psycopg2.connect(url.geturl())
    connection.autocommit = True
    return connection


class Plain(Worker):
    def __init__(self, client: assent.Client, ledgers: List[Ledger]) -> None:
        super().__init__()
        self.client = client


class Execute(Plain):
    """One call to an agent for each statement."""

    def transfer(self, work: Work) -> None:
        with self.client.transaction() as tx:
            for resource, statements in work.items():
                for sql, parameters in statements:
                    tx.execute(resource, sql, parameters)


class Batch(Plain):
    """The whole transaction in one call."""

    def transfer(self, work: Work) -> None:
        self.client.batch([(resource, *statement) for resource, statements in work.items()
                           for statement in statements])


class Connected(Plain):
    def __init__(self, client: assent.Client, ledgers: List[Ledger]) -> None:
        super().__init__(client, ledgers)
        *self.postgresql, self.mariadb = [ledger.resource for ledger in ledgers]
        self.connections = {ledger.resource: self.opened.enter_context(closing(connect(ledger)))
                            for ledger in ledgers}
        self.cursors = {name: one.cursor() for name, one in self.connections.items()}
        self._prefix, self._count = uuid.uuid4().hex, 0

    def write(self, resource: str, work: Work) -> None:
        for sql, parameters in work[resource]:
            self.cursors[resource].execute(sql, parameters)

    def new_xids(self) -> Dict[str, str]:
        """SQL literals that no agent takes for its own."""
        self._count += 1
        return {name: f"'{self._prefix}-{self._count}-{name}'" for name in self.cursors}


class Own(Connected):
    """Assent on the application's connections."""

    def transfer(self, work: Work) -> None:
        with self.client.transaction(connections=self.connections):
            for resource in work:
                self.write(resource, work)


class Xa(Connected):
    """Sequential XA without a coordinator or a log."""

    def transfer(self, work: Work) -> None:
        xids, mariadb = self.new_xids(), self.cursors[self.mariadb]
        for name, cursor in self.cursors.items():
            cursor.execute(f"XA START {xids[name]}" if cursor is mariadb else "BEGIN")
            self.write(name, work)
        for name in self.postgresql:
            self.cursors[name].execute(f"PREPARE TRANSACTION {xids[name]}")
        mariadb.execute(f"XA END {xids[self.mariadb]}")
        mariadb.execute(f"XA PREPARE {xids[self.mariadb]}")
        for name in self.postgresql:
            self.cursors[name].execute(f"COMMIT PREPARED {xids[name]}")
        mariadb.execute(f"XA COMMIT {xids[self.mariadb]}")


class PlainMode(Mode):
    def __init__(self, worker: Type[Plain], coordinators: str, ledgers: List[Ledger]) -> None:
        self._worker = worker
        self._ledgers = ledgers
        self._client = assent.Client(coordinators,
                                     agents={one.resource: one.agent for one in ledgers})

    def open_worker(self) -> Worker:
        return self._worker(self._client, self._ledgers)
