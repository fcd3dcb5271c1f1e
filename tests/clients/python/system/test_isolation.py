"""Serializable transactions and snapshots on real servers."""
import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from typing import Any, Dict, List

import assent
from assent_testkit.clients import async_client, await_snapshots
from entries import EntriesTest, execute, insert, require
from skew import READ, RESOURCES, SERIALIZABLE, Claim, count_claims, on_connections

LOWER = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"
IGNORE = f"{insert('a')} ON CONFLICT DO NOTHING"
UNTRACKED = (("bank_pg", IGNORE, "DO UPDATE"), ("bank_pg", "SELECT lo_get(1)", "bytea"),
             ("bank_my", f"{READ} WHERE MATCH (v) AGAINST ('a')", "rows by key"))


class Serializable(EntriesTest):
    def connect(self, postgresql: str = "psycopg2", mysql: str = "pymysql") -> Dict[str, Any]:
        """Connections that ask for READ COMMITTED."""
        pg = self.enterContext(closing(require(postgresql).connect(self.cluster.postgresql)))
        pg.isolation_level = 1 if postgresql == "psycopg2" else 2
        # The C extension of mysql-connector 9 lacks MariaDB's authentication plugin.
        options = {"use_pure": True} if mysql == "mysql.connector" else {}
        my = self.enterContext(closing(require(mysql).connect(**self.cluster.mariadb, **options)))
        execute(my, LOWER)
        return {"bank_pg": pg, "bank_my": my}

    def test_agents(self) -> None:
        def run(claim: Claim, **options: Any) -> None:
            for _ in range(3):  # These begin transactions ahead at another level.
                self.client.run(lambda tx: None)
            self.client.run(lambda tx: claim(tx.execute), **options)

        self.assertEqual(count_claims(self, run), 2)
        self.assertEqual(count_claims(self, partial(run, **SERIALIZABLE)), 1)

    def check_drivers(self, *drivers: str) -> None:
        idle = [self.connect(*drivers) for _ in range(2)]

        def run(claim: Claim) -> None:
            own = idle.pop()
            self.client.run(lambda _: claim(on_connections(own)), connections=own, one_phase=True,
                            **SERIALIZABLE)
            idle.append(own)

        for _ in range(2):  # The second time, the sessions vote for themselves.
            self.assertEqual(count_claims(self, run), 1)
        self.assertEqual(execute(idle[0]["bank_pg"], "SHOW transaction_isolation"),
                         ["read committed"])
        self.setUp()
        self.check_untracked_reads(idle[0])

    def check_untracked_reads(self, own: Dict[str, Any]) -> None:
        own["bank_pg"].rollback()
        for resource, sql, remedy in UNTRACKED:
            with self.assertRaisesRegex(assent.Aborted, remedy) as caught:
                with self.client.transaction(connections=own, **SERIALIZABLE):
                    execute(own[resource], insert("b"))
                    execute(own[resource], "SAVEPOINT s")
                    self.assertRaises(assent.InvalidArgument, execute, own[resource], sql)
                    execute(own[resource], "ROLLBACK TO SAVEPOINT s")
            self.assertFalse(caught.exception.retryable)
        self.client.run(lambda _: execute(own["bank_pg"], IGNORE), connections=own)
        self.assert_kept("a", "")

    def test_pymysql_and_psycopg2(self) -> None:
        self.check_drivers("psycopg2", "pymysql")

    def test_mysqlclient_and_psycopg(self) -> None:
        self.check_drivers("psycopg", "MySQLdb")

    def test_mysql_connector(self) -> None:
        self.check_drivers("psycopg2", "mysql.connector")

    def test_aiomysql_with_asyncpg_and_psycopg(self) -> None:
        place = {**self.cluster.mariadb}
        place["db"] = place.pop("database")

        async def run(connect: Any, claim: Claim) -> None:
            async def query(resource: str, sql: str) -> Any:
                if hasattr(own[resource], "fetch"):
                    return await own[resource].fetch(sql)
                async with own[resource].cursor() as cursor:
                    await cursor.execute(sql)
                    return cursor.description and await cursor.fetchall()

            async def work(_: Any) -> None:
                loop = asyncio.get_running_loop()
                await asyncio.to_thread(claim, lambda *call: asyncio.run_coroutine_threadsafe(
                    query(*call), loop).result())

            own = {"bank_my": await require("aiomysql").connect(**place, init_command=LOWER),
                   "bank_pg": await connect(self.cluster.postgresql)}
            async with async_client(self.cluster) as client:
                await client.run(work, connections=own, **SERIALIZABLE)
            own["bank_my"].close()
            await own["bank_pg"].close()

        async def main() -> None:
            loop = asyncio.get_running_loop()
            for driver in (require("asyncpg"), require("psycopg").AsyncConnection):
                self.assertEqual(1, await asyncio.to_thread(
                    count_claims, self, lambda claim: asyncio.run_coroutine_threadsafe(
                        run(driver.connect, claim), loop).result()))

        asyncio.run(main())

    def test_unknown_driver(self) -> None:
        def run(claim: Claim) -> None:
            own = self.connect()
            own["bank_pg"].autocommit = True
            ids = (own["bank_pg"].info.backend_pid, own["bank_my"].thread_id())
            sessions = {name: assent.Session(number, partial(execute, own[name]))
                        for name, number in zip(RESOURCES, ids)}
            self.client.run(lambda _: claim(on_connections(own)), connections=sessions,
                            **SERIALIZABLE)

        self.assertEqual(count_claims(self, run), 1)

    def test_join_inherits_the_level(self) -> None:
        def call(claim: Claim, tx: assent.Transaction) -> None:
            own = self.connect()
            with self.client.join(tx.headers(), connections=own):
                claim(on_connections(own))

        self.assertEqual(1, count_claims(
            self, lambda claim: self.client.run(partial(call, claim), **SERIALIZABLE)))

    def test_join_refuses_untracked_reads(self) -> None:
        for resource, sql, remedy in UNTRACKED:
            own = self.connect()
            with self.assertRaises(assent.Aborted), self.client.transaction(**SERIALIZABLE) as tx:
                with self.assertRaisesRegex(assent.Error, remedy):
                    with self.client.join(tx.headers(), connections=own):
                        execute(own[resource], sql)

    def test_untracked_read_through_callproc(self) -> None:
        pg = self.postgresql()
        with self.assertRaisesRegex(assent.Error, "bytea"):
            with self.client.transaction(connections={"bank_pg": pg}, **SERIALIZABLE):
                pg.cursor().callproc("abs", [1])
                pg.cursor().callproc("lo_get", [1])

    def test_untracked_read_that_was_prepared_earlier(self) -> None:
        async def main() -> None:
            pg = await require("asyncpg").connect(self.cluster.postgresql)
            statement = await pg.prepare(IGNORE)
            async with async_client(self.cluster) as client:
                with self.assertRaisesRegex(assent.Error, "DO UPDATE"):
                    async with client.transaction(connections={"bank_pg": pg}, **SERIALIZABLE):
                        await statement.fetch()
            await pg.close()

        asyncio.run(main())
        self.assert_kept("", "")

    def test_read_locks_outlast_a_savepoint_and_a_session_setting(self) -> None:
        execute(self.my, insert("a"))
        own = self.connect()
        with self.client.transaction(connections=own, **SERIALIZABLE):
            for sql in (LOWER, "BEGIN", READ, "ROLLBACK"):
                execute(own["bank_my"], sql)
            with self.assertRaisesRegex(Exception, "1205|3572"):
                execute(self.my, f"{READ} FOR UPDATE NOWAIT")

    def test_postgresql_modes(self) -> None:
        pg = self.postgresql()
        begin = partial(self.client.transaction, connections={"bank_pg": pg}, **SERIALIZABLE)
        with begin():
            for sql in ("BEGIN ISOLATION LEVEL REPEATABLE READ", insert("a"), "COMMIT"):
                execute(pg, sql)
        with self.assertRaisesRegex(assent.Aborted, "assent_needs_serializable") as caught, begin():
            execute(pg, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
            execute(pg, insert("b"))
        self.assertFalse(caught.exception.retryable)
        pg.readonly = True
        self.assertRaisesRegex(assent.InvalidArgument, "read-only", begin().begin)
        self.assert_kept("a", "")

    def test_connection_in_a_transaction_is_refused(self) -> None:
        my = self.connect()["bank_my"]
        execute(my, insert("a"))
        with self.assertRaisesRegex(assent.Aborted, "already in a transaction"):
            self.client.transaction(connections={"bank_my": my}, **SERIALIZABLE).begin()
        my.commit()
        self.assert_kept("", "a")

    def test_missing_guard_is_retried_on_the_same_connection(self) -> None:
        own = self.connect()
        my = own["bank_my"]
        run = partial(self.client.run, **SERIALIZABLE)
        run(lambda tx: tx.execute("bank_my", READ))  # Creates the table.
        execute(self.my, "CREATE DATABASE IF NOT EXISTS unguarded")
        execute(self.my, "CREATE TABLE IF NOT EXISTS unguarded.assent_commit_order "
                         "LIKE assent_commit_order")
        execute(my, "USE unguarded")
        for connections in ({"bank_my": my}, own):  # Begun at once, and at the first use.
            with self.assertRaisesRegex(assent.Aborted, "assent_guard_missing") as caught:
                run(lambda _: execute(my, "SELECT 1"), connections=connections, retry_for=0)
            self.assertTrue(caught.exception.retryable)
            self.assertIs(caught.exception.branch_cause, assent.BranchCause.SERIALIZATION)
        databases = ["bank", "unguarded"] * 2

        def enlist(tx: assent.Transaction) -> None:
            execute(my, f"USE {databases.pop()}")
            tx.enlist("bank_my", my)

        run(enlist)
        run(lambda tx: self.client.run_joined(tx.headers(), enlist))
        self.assertEqual(databases, [])


class Snapshots(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        await_snapshots(self.cluster)

    def add(self, value: str) -> None:
        self.client.run(lambda tx: [tx.execute(one, insert(value)) for one in RESOURCES],
                        wait_applied=False)

    def test_totals_are_exact_beside_transfers(self) -> None:
        for connection in (self.pg, self.my):
            execute(connection, "CREATE TABLE shares (id INT PRIMARY KEY, n INT)")
            execute(connection, "INSERT INTO shares VALUES (0, 0), (1, 0)")
        stop = threading.Event()

        def transfer(row: int) -> None:
            while not stop.is_set():
                self.client.run(lambda tx: [
                    tx.execute(resource, "UPDATE shares SET n = n + %s WHERE id = %s", amount, row)
                    for resource, amount in zip(RESOURCES, (1, -1))], wait_applied=False)

        with ThreadPoolExecutor() as pool:
            writers = [pool.submit(transfer, row) for row in range(2)]
            states: List[int] = []
            try:
                while len(set(states)) < 8 and not any(one.done() for one in writers):
                    with self.client.snapshot(RESOURCES) as view:
                        sums = [view.execute(one, "SELECT sum(n) FROM shares").scalar()
                                for one in RESOURCES]
                    self.assertEqual(sum(sums), 0)
                    states.append(sums[0])
            finally:
                stop.set()
        for writer in writers:
            writer.result()

    def test_sees_acknowledged_commits_and_no_later_ones(self) -> None:
        async def read() -> None:
            async with async_client(self.cluster) as client, client.snapshot(RESOURCES) as view:
                await asyncio.to_thread(self.add, "b")
                for one in RESOURCES:
                    self.assertEqual([row[0] async for row in view.stream(one, READ)], ["a"])
                    await view.execute(one, f"{READ} WHERE v >= %s", "a", expect=1)
                    await view.execute_batch(one, [(READ, [], 1)] * 2)

        self.add("a")
        asyncio.run(read())

    def test_is_independent_of_a_surrounding_transaction(self) -> None:
        with self.client.transaction() as tx:
            tx.execute("bank_my", insert("a"))
            with self.client.snapshot(RESOURCES) as view:
                self.assertIs(assent.current(), tx)
                self.assertEqual(list(view.stream("bank_my", READ)), [])
        self.assertTrue(view._tx.result.committed)
        self.assertRaises(assent.InvalidArgument, view.execute, "bank_my", READ)
        self.assert_kept("", "a")

    def test_refuses_writes_and_other_resources(self) -> None:
        for resource, other in (RESOURCES, RESOURCES[::-1]):
            with self.assertRaises(assent.Aborted), self.client.snapshot([resource]) as view:
                view.execute(resource, insert("a"))
            with self.client.snapshot([resource]) as view:
                self.assertRaisesRegex(assent.InvalidArgument, other, view.execute, other, READ)
        self.assert_kept("", "")
