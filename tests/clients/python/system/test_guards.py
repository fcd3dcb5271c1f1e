"""Guards on the connections of each blocking driver."""
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, Callable, List

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from entries import EntriesTest, execute, insert, require

DUPLICATE = insert("a")
# On MariaDB and MySQL, this fails after it has sent its first rows.
FAILS_LATE = ("SELECT EXP(n) FROM (SELECT 1 n UNION ALL SELECT 2 UNION ALL SELECT 3 "
              "UNION ALL SELECT 1000) numbers")


class Shared:
    """Nested, so that unittest does not run the base classes."""

    class Guards(EntriesTest):
        resource = ""
        ends: List[str] = []

        def connect(self) -> Any:
            raise NotImplementedError

        def kill(self, connection: Any) -> None:
            raise NotImplementedError

        def open(self) -> Any:
            def close() -> None:
                with suppress(Exception):
                    connection.close()

            connection = self.connect()
            self.addCleanup(close)
            return connection

        def setUp(self) -> None:
            super().setUp()
            self.own = self.open()

        def transaction(self) -> Any:
            return self.client.transaction(connections={self.resource: self.own})

        def assert_own(self, values: str) -> None:
            self.assert_kept(*((values, "") if self.resource == "bank_pg" else ("", values)))

        def test_local_end_is_refused_and_prevents_the_commit(self) -> None:
            cursor = self.own.cursor()  # Older than the transaction.
            for end in ["commit", "rollback", "/* c */ COMMIT", "SELECT 1; ROLLBACK", *self.ends]:
                with self.subTest(end), self.assertRaisesRegex(assent.Aborted, "not allowed"):
                    with self.transaction():
                        cursor.execute(insert("a"))
                        with self.assertRaises(assent.InvalidArgument):
                            getattr(self.own, end, lambda: cursor.execute(end))()
                        cursor.execute(insert("b"))
            cursor.execute(insert("later"))
            self.own.commit()
            self.assert_own("later")

        def test_nested_transactions_are_savepoints(self) -> None:
            with self.transaction():
                for sql in ("BEGIN", insert("a;COMMIT"), "COMMIT", "BEGIN", insert("b")):
                    execute(self.own, sql)
                self.assertRaises(Exception, execute, self.own, insert("b"))
                self.own.rollback()
                self.assert_own("")
            self.assert_own("a;COMMIT")

        def test_swallowed_failure_prevents_the_commit(self) -> None:
            for failing in ((insert("a"),), ("SELECT %s, %s", (1,))):
                with self.assertRaisesRegex(assent.Aborted, "a statement on its connection failed"):
                    with self.transaction():
                        execute(self.own, insert("a"))
                        self.assertRaises(Exception, self.own.cursor().execute, *failing)
                        with suppress(Exception):  # A later savepoint does not undo it.
                            execute(self.own, "SAVEPOINT s")
                            execute(self.own, "ROLLBACK TO SAVEPOINT s")
            self.assert_own("")

        def test_connection_is_not_enlisted_twice(self) -> None:
            with self.transaction():
                with self.assertRaisesRegex(assent.InvalidArgument, "already enlisted"):
                    self.transaction().begin()
                execute(self.own, insert("a"))
            self.assert_own("a")

        def test_thread_that_outlives_the_body(self) -> None:
            step = threading.Barrier(2, timeout=HANG_TIMEOUT)

            def work() -> None:
                execute(self.own, insert("a"))
                step.wait()
                step.wait()
                execute(self.own, insert("late"))

            with ThreadPoolExecutor(1) as pool:
                with self.assertRaises(ZeroDivisionError), self.transaction():
                    job = pool.submit(work)
                    step.wait()
                    raise ZeroDivisionError
                step.wait()
                self.assertRaisesRegex(assent.InvalidArgument, "has ended", job.result)
                pool.submit(execute, self.own, insert("next")).result()
            self.own.commit()
            self.assert_own("next")

        def test_lost_connection_is_retried(self) -> None:
            connections = [self.open(), self.own]

            def work(tx: assent.Transaction) -> None:
                own = connections.pop()
                tx.enlist(self.resource, own)
                if connections:
                    self.kill(own)
                execute(own, insert("a"))

            self.client.run(work, retry_for=HANG_TIMEOUT)
            self.assert_own("a")

    class Postgresql(Guards):
        resource = "bank_pg"
        ends = ["END", "ABORT", "COMMIT AND CHAIN", "PREPARE TRANSACTION 'x'",
                "BEGIN ISOLATION LEVEL SERIALIZABLE"]

        def kill(self, connection: Any) -> None:
            self.kill_postgresql_session(connection.info.backend_pid)

        def assert_strict_modes(self) -> None:
            for _ in range(2):
                with self.transaction():
                    modes = [execute(self.own, f"SHOW transaction_{name}")[0]
                             for name in ("isolation", "read_only", "deferrable")]
                self.assertEqual(modes, ["serializable", "on", "on"])

        def test_serialization_failure_is_retried(self) -> None:
            seen = []

            def work(_: assent.Transaction) -> None:
                execute(self.own, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
                seen.extend(execute(self.own, "SELECT v FROM entries"))
                execute(self.pg, "UPDATE entries SET v = 'b' WHERE v = 'a'")
                execute(self.own, f"UPDATE entries SET v = '{seen[-1]}c'")

            execute(self.pg, insert("a"))
            self.client.run(work, connections={"bank_pg": self.own}, retry_for=HANG_TIMEOUT)
            self.assert_own("bc")

        def test_running_statement_prevents_the_commit(self) -> None:
            with ThreadPoolExecutor(1) as pool, self.assertRaisesRegex(assent.Aborted, "running"):
                with self.transaction():
                    pool.submit(execute, self.own, f"{insert('a')}; SELECT pg_sleep(60)")
                    wait_until("it runs", lambda: execute(
                        self.pg, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
            self.assert_own("")

    class Mariadb(Guards):
        resource = "bank_my"
        ends = ["/*! COMMIT */", "XA END 'x'"]

        def kill(self, connection: Any) -> None:
            execute(self.my, f"KILL {execute(connection, 'SELECT CONNECTION_ID()')[0]}")

        def test_screening_follows_the_string_syntax(self) -> None:
            for mode, sql in (("", r"SELECT 'it\'s; commit later; it\'s'"),
                              ("NO_BACKSLASH_ESCAPES", r"SELECT 'C:\', 'one; commit later'")):
                execute(self.own, f"SET sql_mode = '{mode}'")
                with self.transaction():
                    self.assertEqual(len(execute(self.own, sql)), 1)

        def test_slow_idle_timeout_is_a_transient_error(self) -> None:
            with self.assertRaises(assent.Aborted) as raised, self.transaction():
                session, = execute(self.own, "SELECT CONNECTION_ID()")
                execute(self.own, "SET wait_timeout = 1")
                wait_until("the server has closed the connection",
                           lambda: session not in execute(self.my, "SHOW PROCESSLIST"))
                self.assertRaises(Exception, execute, self.own, insert("a"))
            self.assertTrue(raised.exception.retryable, raised.exception)

        def assert_failure_is_noticed(self, failing: Callable[[], object],
                                      before: Callable[[], object] = lambda: None) -> None:
            with self.assertRaisesRegex(assent.Aborted, "a statement on its connection failed"):
                with self.transaction():
                    execute(self.own, insert("a"))
                    before()
                    self.assertRaisesRegex(Exception, "Duplicate|out of range", failing)
            self.assert_own("")

        def assert_late_failure_is_noticed(self, cls: type, read: Callable[[Any], object]) -> None:
            self.own = self.open()
            cursor = self.own.cursor(cls)
            self.assert_failure_is_noticed(lambda: read(cursor), lambda: cursor.execute(FAILS_LATE))

        def reconnecting_ping(self) -> None:
            with warnings.catch_warnings():
                warnings.filterwarnings("ignore", ".*reconnect", DeprecationWarning)
                self.own.ping(True)

        def test_no_reconnect(self) -> None:
            for ping in (False, True):
                self.own = self.open()
                with self.transaction():  # The cached session state must not hide the ping.
                    pass
                self.reconnecting_ping()  # In mysqlclient, this enables reconnecting permanently.
                with self.assertRaises(assent.Aborted), self.transaction():
                    self.kill(self.own)
                    for sql in ["SET autocommit = 1", insert("a")] * 2:
                        with suppress(Exception):
                            if ping:
                                self.reconnecting_ping()
                            execute(self.own, sql)
            self.assert_own("")

        def test_mode_of_the_next_transaction(self) -> None:
            execute(self.own, "SET TRANSACTION READ ONLY")
            with self.assertRaisesRegex(Exception, "READ ONLY"), self.transaction():
                execute(self.own, insert("a"))

        def test_read_only_session(self) -> None:
            execute(self.own, "SET SESSION TRANSACTION READ ONLY")
            with self.assertRaisesRegex(Exception, "READ ONLY"), self.transaction():
                execute(self.own, insert("a"))

    class Connector(Mariadb):
        def test_failure_in_info_query(self) -> None:
            self.assert_failure_is_noticed(lambda: self.own.info_query(DUPLICATE))

        def test_failure_in_a_prepared_statement(self) -> None:
            prepared = self.own.cmd_stmt_prepare(DUPLICATE.encode())
            handle = prepared["statement_id"] if isinstance(prepared, dict) else prepared
            self.assert_failure_is_noticed(lambda: self.own.cmd_stmt_execute(handle))

        def test_failure_in_unbuffered_rows(self) -> None:
            cursor = self.own.cursor()
            self.assert_failure_is_noticed(cursor.fetchall, lambda: cursor.execute(FAILS_LATE))

        def test_failure_in_a_later_statement(self) -> None:
            cursor = self.own.cursor()
            self.assert_failure_is_noticed(lambda: cursor.nextset(),
                                           lambda: cursor.execute(f"DO 1; {DUPLICATE}"))


class Psycopg2(Shared.Postgresql):
    def connect(self) -> Any:
        return self.cluster.connect_postgresql()

    def test_modes_are_kept(self) -> None:
        self.own.set_session("SERIALIZABLE", readonly=True, deferrable=True)
        self.assert_strict_modes()

    def test_mode_that_is_set_too_late(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "SERIALIZABLE"), self.transaction():
            self.own.set_session("SERIALIZABLE")

    def test_with_statement_and_other_cursors(self) -> None:
        factory = require("psycopg2.extras").RealDictCursor
        with self.transaction():
            with self.own:
                execute(self.own, insert("a"))
            with suppress(ZeroDivisionError), self.own:
                execute(self.own, insert("b"))
                raise ZeroDivisionError
            cursor = self.own.cursor("named", cursor_factory=factory)
            cursor.execute("SELECT v FROM entries")
            self.assertEqual(cursor.fetchall(), [{"v": "a"}])
            self.assert_own("")
        self.assert_own("a")


class Psycopg(Shared.Postgresql):
    def test_partly_read_stream_aborts_instead_of_hanging(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "still running"), self.transaction():
            execute(self.own, insert("a"))
            rows = self.own.cursor().stream("SELECT generate_series(1, 3)")
            next(rows)
        self.assert_own("")

    def connect(self) -> Any:
        return require("psycopg").connect(self.cluster.postgresql)

    def test_modes_are_kept(self) -> None:
        self.own.isolation_level = require("psycopg").IsolationLevel.SERIALIZABLE
        self.own.read_only = self.own.deferrable = True
        self.assert_strict_modes()

    def test_transaction_block_pipeline_and_copy(self) -> None:
        with self.transaction():
            with self.own.pipeline():
                self.own.execute(insert("a"))
            with self.assertRaises(require("psycopg").IntegrityError), self.own.transaction():
                self.own.execute(insert("a"))
            with self.own.cursor().copy("COPY entries FROM STDIN") as copy:
                copy.write_row(["b"])
        self.assert_own("a b")

    def test_escape_beneath_the_driver_is_reported(self) -> None:
        with self.assertRaisesRegex(assent.AtomicityViolated, "may have been kept"):
            with self.transaction() as tx:
                tx.execute("bank_my", insert("a"))
                self.own.pgconn.exec_(f"{insert('a')}; COMMIT; BEGIN".encode())
        self.assert_kept("a", "")


class PyMysql(Shared.Mariadb):
    def connect(self) -> Any:
        return self.cluster.connect_mariadb()

    def test_failure_in_unbuffered_rows(self) -> None:
        unbuffered = require("pymysql.cursors").SSCursor
        self.assert_late_failure_is_noticed(unbuffered, list)
        self.assert_late_failure_is_noticed(unbuffered, lambda cursor: cursor.scroll(4))
        self.assert_late_failure_is_noticed(unbuffered, lambda cursor: cursor.close())


class Mysqlclient(Shared.Mariadb):
    def connect(self) -> Any:
        return require("MySQLdb").connect(**self.cluster.mariadb)

    def test_failure_in_unbuffered_rows(self) -> None:
        unbuffered = require("MySQLdb.cursors").SSCursor
        self.assert_late_failure_is_noticed(unbuffered, list)
        self.assert_late_failure_is_noticed(unbuffered, lambda cursor: cursor.close())

    def test_failure_in_a_discarded_result(self) -> None:
        name = "discard_result" if hasattr(self.own, "discard_result") else "store_result"
        self.assert_failure_is_noticed(lambda: getattr(self.own, name)(),
                                       lambda: self.own.query(FAILS_LATE))

    def test_failure_in_read_query_result(self) -> None:
        self.assert_failure_is_noticed(lambda: self.own.read_query_result(),
                                       lambda: self.own.send_query(DUPLICATE))


class MysqlConnector(Shared.Connector):
    def connect(self) -> Any:
        return require("mysql.connector").connect(**self.cluster.mariadb, use_pure=True)

    def test_failure_in_cmd_query_iter(self) -> None:
        self.assert_failure_is_noticed(lambda: list(self.own.cmd_query_iter(f"DO 1; {DUPLICATE}")))
        with self.transaction():
            results = self.own.cmd_query_iter(f"DO 1; {insert('a')}")
            self.assertEqual([result["affected_rows"] for result in results], [0, 1])
        self.assert_own("a")


class UnknownDriver(EntriesTest):
    def commit_in_the_body(self, commit_guard: bool) -> None:
        own = self.postgresql()
        own.autocommit = True
        session = assent.Session(own.info.backend_pid, lambda sql: execute(own, sql),
                                 commit_guard=commit_guard)
        with self.client.transaction(connections={"bank_pg": session}):
            execute(own, insert("a"))
        with self.client.transaction(connections={"bank_pg": session}):
            execute(own, f"{insert('b')}; COMMIT")
            raise ZeroDivisionError

    def test_escape_is_reported(self) -> None:
        self.assertRaises(assent.AtomicityViolated, self.commit_in_the_body, False)
        self.assert_kept("a b", "")

    def test_database_refuses_commit(self) -> None:
        self.assertRaisesRegex(Exception, "COMMIT is not allowed", self.commit_in_the_body, True)
        self.assert_kept("a", "")
