"""Connections of each driver on real databases: the work commits or rolls back on both."""
import asyncio
import importlib
import unittest
from typing import Any, Callable, Dict, Tuple

import aiomysql
import assent
import asyncpg
import MySQLdb
import psycopg
import psycopg2
import pymysql
import sqlalchemy
from assent_testkit.clients import async_client, blocking_client
from assent_testkit.cluster import Cluster, shared

ADD = "INSERT INTO notes(text) VALUES ('by its driver')"


def run_with_cursor(connection: Any) -> None:
    with connection.cursor() as cursor:
        cursor.execute(ADD)


def run_with_sqlalchemy(connection: Any) -> None:
    connection.execute(sqlalchemy.text(ADD))


class Drivers(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = shared()
        for connection in (cls.cluster.connect_postgresql(), cls.cluster.connect_mariadb()):
            with connection.cursor() as cursor:
                cursor.execute("CREATE TABLE notes(text VARCHAR(100))")
            connection.commit()
            connection.close()

    def setUp(self) -> None:
        self.client = blocking_client(self.cluster)
        self.addCleanup(self.client.close)

    def count(self) -> Tuple[int, int]:
        counts = []
        for connection in (self.cluster.connect_postgresql(), self.cluster.connect_mariadb()):
            with connection.cursor() as cursor:
                cursor.execute("SELECT count(*) FROM notes")
                counts.append(cursor.fetchone()[0])
            connection.close()
        return counts[0], counts[1]

    def sqlalchemy(self, url: str) -> Any:
        engine = sqlalchemy.create_engine(url, future=True)
        self.addCleanup(engine.dispose)
        return engine.connect()

    def test_blocking(self) -> None:
        place = self.cluster.mariadb
        mysqldb = {**place, "db": place["database"]}
        del mysqldb["database"]
        alchemy = (f"mysql+pymysql://root@127.0.0.1:{place['port']}/bank",
                   self.cluster.postgresql.replace("postgresql:", "postgresql+psycopg2:"))
        pairs: Tuple[Tuple[Any, Any, Callable[[Any], None]], ...] = (
            (psycopg2.connect(self.cluster.postgresql), pymysql.connect(**place), run_with_cursor),
            (psycopg.connect(self.cluster.postgresql), MySQLdb.connect(**mysqldb), run_with_cursor),
            (self.sqlalchemy(alchemy[1]), self.sqlalchemy(alchemy[0]), run_with_sqlalchemy))
        for pg, my, run in pairs:
            with self.subTest(driver=type(pg).__module__):
                self.commit_and_roll_back(pg, my, run)
            pg.close()
            my.close()

    def test_mysql_connector(self) -> None:
        connector = importlib.import_module("mysql.connector")
        pools: Tuple[Dict[str, Any], ...] = ({}, {"pool_name": "shop", "pool_size": 1})
        for pool in pools:
            with self.subTest(**pool):
                pg = psycopg2.connect(self.cluster.postgresql)
                my = connector.connect(**self.cluster.mariadb, **pool)
                self.commit_and_roll_back(pg, my, run_with_cursor)
                pg.close()
                my.close()

    def commit_and_roll_back(self, pg: Any, my: Any, run: Callable[[Any], None]) -> None:
        before = self.count()
        connections: Dict[str, Any] = {"bank_pg": pg, "bank_my": my}
        for _ in range(2):
            with self.client.transaction(connections=connections) as tx:
                run(pg)
                run(my)
            assert tx.result is not None
            self.assertTrue(tx.result.applied)
            with self.assertRaises(ZeroDivisionError):
                with self.client.transaction(connections=connections):
                    run(pg)
                    run(my)
                    raise ZeroDivisionError
        self.assertEqual(self.count(), (before[0] + 2, before[1] + 2))
        # The connections are restored: work without Assent needs its own commit.
        for connection in (pg, my):
            run(connection)
            connection.rollback()
        self.assertEqual(self.count(), (before[0] + 2, before[1] + 2))

    def test_commit_by_hand_is_refused(self) -> None:
        before = self.count()
        my = self.cluster.connect_mariadb()
        pg = psycopg.connect(self.cluster.postgresql)
        for resource, connection in (("bank_pg", pg), ("bank_my", my)):
            with self.assertRaises((assent.InvalidArgument, pymysql.Error)):
                with self.client.transaction(connections={resource: connection}):
                    run_with_cursor(connection)
                    connection.commit()
            connection.close()
        self.assertEqual(self.count(), before)

    def test_connection_in_a_transaction_is_refused(self) -> None:
        for resource, connection in (("bank_pg", self.cluster.connect_postgresql()),
                                     ("bank_my", self.cluster.connect_mariadb())):
            run_with_cursor(connection)
            with self.assertRaisesRegex(assent.Error, f"{resource}: .*transaction"):
                self.client.transaction(connections={resource: connection}).begin()
            connection.rollback()
            connection.close()

    def test_failed_statement_that_was_caught(self) -> None:
        pg = self.cluster.connect_postgresql()
        with self.assertRaisesRegex(assent.Aborted, "bank_pg: a statement on its connection fail"):
            with self.client.transaction(connections={"bank_pg": pg}):
                with pg.cursor() as cursor:
                    self.assertRaises(psycopg2.Error, cursor.execute, "SELECT nonsense")
        pg.close()

    def test_asyncio(self) -> None:
        before = self.count()
        asyncio.run(self.work_in_asyncio())
        self.assertEqual(self.count(), (before[0] + 2, before[1] + 2))

    async def work_in_asyncio(self) -> None:
        place = self.cluster.mariadb
        connect: Any = aiomysql.connect
        my = await connect(host=place["host"], port=place["port"], user="root", db="bank")
        psycopg3 = await psycopg.AsyncConnection.connect(self.cluster.postgresql)
        asyncpg1 = await asyncpg.connect(self.cluster.postgresql)
        async with async_client(self.cluster) as client:
            for pg in (psycopg3, asyncpg1):
                connections = {"bank_pg": pg, "bank_my": my}
                async with client.transaction(connections=connections):
                    await pg.execute(ADD)
                    async with my.cursor() as cursor:
                        await cursor.execute(ADD)
                with self.assertRaises(ZeroDivisionError):
                    async with client.transaction(connections=connections):
                        await pg.execute(ADD)
                        raise ZeroDivisionError
        await psycopg3.close()
        await asyncpg1.close()
        my.close()


if __name__ == "__main__":
    unittest.main()
