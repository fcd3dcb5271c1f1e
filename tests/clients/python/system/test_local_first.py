"""Local-first transactions without a framework: on connections that are passed in, and on those
that an integration adds with Unit.use."""
import asyncio
import functools
from contextlib import closing, suppress
from dataclasses import replace
from typing import Any, Callable, Iterator, List, Tuple
from unittest import mock
from urllib.parse import urlparse

import assent
from assent._transport.io import finish
from assent_testkit.clients import PATIENCE, async_client
from assent_testkit.wiretap import Wiretap, cut
from entries import EntriesTest, execute, insert, require, sample
from outage import stopped_server

Add = Callable[[Any, str, Any], Any]


def enlist(tx: Any, resource: str, connection: Any) -> None:
    tx.enlist(resource, connection)


def use(tx: Any, resource: str, connection: Any) -> None:
    finish(tx._core.use(resource, connection))


class LocalTest(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        self.nowhere = self.enterContext(stopped_server())
        self.offline = self.enterContext(assent.Client(
            self.nowhere, agents=self.nowhere, local_first=True,
            patience=replace(PATIENCE, promote=0.05)))

    def variants(self) -> Iterator[Tuple[Add, Any, Any]]:
        """Each way to add a connection, with each pair of drivers."""
        for add in (enlist, use):
            for postgresql, mariadb in (("psycopg2", "pymysql"), ("psycopg", "MySQLdb")):
                for connection in (self.pg, self.my):
                    execute(connection, "DELETE FROM entries")
                with closing(require(postgresql).connect(self.cluster.postgresql)) as pg, \
                        closing(require(mariadb).connect(**self.cluster.mariadb)) as my:
                    yield add, pg, my
                    self.assertEqual((pg.info.transaction_status, pg.autocommit), (0, False))


class WithoutServers(LocalTest):
    def test_one_database_commits_and_rolls_back(self) -> None:
        for add, pg, my in self.variants():
            for resource, connection in (("bank_pg", pg), ("bank_my", my)):
                called: List[int] = []
                with self.offline.transaction() as tx:
                    add(tx, resource, connection)
                    execute(connection, insert("a"))
                    tx.on_commit(lambda: called.append(1))
                self.assertEqual((str(tx.result), tx.gtrid, called), ("COMMITTED", "", [1]))
                with suppress(ZeroDivisionError), self.offline.transaction() as tx:
                    add(tx, resource, connection)
                    execute(connection, insert("b"))
                    raise ZeroDivisionError
            self.assert_kept("a", "a")

    def test_notify_and_temporary_tables(self) -> None:
        for add, pg, _ in self.variants():
            with self.offline.transaction() as tx:
                add(tx, "bank_pg", pg)
                execute(pg, f"CREATE TEMPORARY TABLE scratch (n int); NOTIFY jobs; {insert('a')}")
            self.assert_kept("a", "")

    def test_failed_promotion_keeps_nothing_even_if_caught(self) -> None:
        for add, pg, my in self.variants():
            for first, second in ((("bank_pg", pg), ("bank_my", my)),
                                  (("bank_my", my), ("bank_pg", pg))):
                with self.assertRaises(assent.Aborted), self.offline.transaction() as tx:
                    add(tx, *first)
                    execute(first[1], insert("a"))
                    self.assertRaises(assent.Unavailable, add, tx, *second)
            self.assert_kept("", "")

    def test_failed_statement_is_an_abort(self) -> None:
        for add, pg, _ in self.variants():
            with self.assertRaises(assent.Aborted), self.offline.transaction() as tx:
                add(tx, "bank_pg", pg)
                with suppress(Exception):
                    execute(pg, "SELECT 1 / 0")

    def test_expired_timeout_prevents_the_commit(self) -> None:
        pg = self.postgresql()
        with self.assertRaisesRegex(assent.Aborted, "timeout of 0.01 s"), \
                self.offline.transaction(connections={"bank_pg": pg}, timeout=0.01):
            execute(pg, f"{insert('a')}; SELECT pg_sleep(0.02)")
        self.assert_kept("", "")

    def test_lost_reply_to_commit_is_unknown_and_not_retried(self) -> None:
        port = urlparse(self.cluster.postgresql).port
        assert port is not None
        tap = self.enterContext(closing(Wiretap(port)))
        pg = require("psycopg2").connect(self.cluster.postgresql, port=tap.port, sslmode="disable")

        def work(_: Any) -> None:
            execute(pg, insert("a"))
            tap.after["other"] = cut

        with closing(pg), self.assertRaises(assent.OutcomeUnknown):
            self.offline.run(work, connections={"bank_pg": pg})
        self.assert_kept("a", "")

    def test_test_mode(self) -> None:
        with self.assertLogs("assent") as logs:
            client = assent.Client(self.nowhere, test_mode=True)
        self.assertIn("not atomic", logs.output[0])
        for add, pg, my in self.variants():
            with client.transaction(client_key="key") as tx:
                for resource, connection in (("bank_pg", pg), ("bank_my", my)):
                    add(tx, resource, connection)
                    execute(connection, insert("a"))
                headers = assent.headers()
                tx.lock("name")
            client.run_joined(headers, lambda _: execute(pg, insert("b")),
                              connections={"bank_pg": pg})
            self.assert_kept("a b", "a")
        with self.assertRaisesRegex(assent.InvalidArgument, "test mode"), \
                client.transaction() as tx:
            tx.execute("bank_pg", insert("c"))
        self.assertRaisesRegex(assent.InvalidArgument, "test mode", client.batch,
                               [("bank_pg", insert("c"))])


class Promotion(LocalTest):
    def test_both_orders(self) -> None:
        for add, pg, my in self.variants():
            members = [("bank_pg", pg), ("bank_my", my)]
            for value, order in zip("abcd", [members, members[::-1]] * 2):
                with suppress(ZeroDivisionError), self.client.transaction(local_first=True) as tx:
                    for resource, connection in order:
                        add(tx, resource, connection)
                        execute(connection, insert(value))
                    if value in "cd":
                        raise ZeroDivisionError
                self.assertTrue(tx.gtrid)
            self.assert_kept("a b", "a b")

    def test_missing_privilege_names_the_remedy(self) -> None:
        execute(self.my, "CREATE USER narrow@'127.0.0.1'")
        self.addCleanup(execute, self.my, "DROP USER narrow@'127.0.0.1'")
        execute(self.my, "GRANT ALL ON bank.entries TO narrow@'127.0.0.1'")
        my = require("pymysql").connect(**{**self.cluster.mariadb, "user": "narrow"})
        with closing(my), self.assertRaisesRegex(assent.Aborted, "INSERT on the table"):
            with self.client.transaction(connections={"bank_my": my}, local_first=True) as tx:
                execute(my, insert("a"))
                tx.headers()
        self.assert_kept("", "")

    def test_manual(self) -> None:
        client = functools.partial(assent.Client, self.cluster.coordinators,
                                   agents=self.cluster.agents, patience=PATIENCE)
        names = {"assent": mock.Mock(Client=client), "pg": self.postgresql(), "in_other_bank": True,
                 "my": self.enterContext(closing(self.cluster.connect_mariadb()))}
        before = self.cluster.balances()
        exec(sample("local_first=True"), names)
        names["client"].close()
        self.assertEqual(self.cluster.balances(), [before[0] - 50, before[1] + 50])

    def test_inside_a_savepoint_that_is_rolled_back(self) -> None:
        for add, pg, my in self.variants():
            for resource, connection, other in (("bank_pg", pg, "bank_my"),
                                                ("bank_my", my, "bank_pg")):
                with self.client.transaction(local_first=True) as tx:
                    add(tx, resource, connection)
                    for sql in (insert("a"), "SAVEPOINT s", insert("undone")):
                        execute(connection, sql)
                    tx.execute(other, insert("b"))
                    execute(connection, "ROLLBACK TO SAVEPOINT s")
            self.assert_kept("a b", "a b")

    def test_by_passing_the_context_on(self) -> None:
        for add, pg, my in self.variants():
            with self.client.transaction(local_first=True) as tx:
                add(tx, "bank_my", my)
                execute(my, insert("a"))
                with self.client.join(tx.headers()) as joined:
                    add(joined, "bank_pg", pg)
                    execute(pg, insert("b"))
            self.assert_kept("b", "a")

    def test_commit_in_sql_text_is_a_violation(self) -> None:
        pg = self.postgresql()
        with self.assertRaises(assent.AtomicityViolated), \
                self.client.transaction(local_first=True) as tx:
            use(tx, "bank_pg", pg)
            tx.execute("bank_my", insert("a"))
            execute(pg, f"{insert('a')}; COMMIT")
        self.assert_kept("a", "")

    def test_concurrent_tasks(self) -> None:
        async def main() -> None:
            pg = await require("asyncpg").connect(self.cluster.postgresql)
            settings = dict(self.cluster.mariadb)
            my = await require("aiomysql").connect(db=settings.pop("database"), **settings)

            async def write() -> None:
                async with my.cursor() as cursor:
                    await cursor.execute(insert("a"))

            async with async_client(self.cluster) as client:
                both = {"bank_pg": pg, "bank_my": my}
                async with client.transaction(connections=both, local_first=True):
                    await asyncio.gather(pg.execute(f"SELECT pg_sleep(0.05); {insert('a')}"),
                                         write())
                async with client.transaction(connections=both, local_first=True) as tx:
                    await pg.execute(insert("b"))
                self.assertEqual(tx.gtrid, "")
                async with client.transaction(connections=both, local_first=True) as tx:
                    await pg.execute(insert("c"))
                    await tx.promote()
                    self.assertIn(tx.gtrid, tx.headers()[assent.HEADER])
                with self.assertRaisesRegex(assent.InvalidArgument, "await tx.promote"):
                    async with client.transaction(connections=both, local_first=True) as tx:
                        await pg.execute(insert("d"))
                        tx.headers()
            await pg.close()
            my.close()

        asyncio.run(main())
        self.assert_kept("a b c", "a")
