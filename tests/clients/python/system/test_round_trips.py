"""The exact cost of each kind of two-phase transaction."""
import asyncio
import threading
from contextlib import closing
from typing import Any
from unittest import mock

import assent
import psycopg2
import pymysql
from assent_testkit.solo import COORDINATOR
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from entries import execute, insert, require
from metered import TWO_PHASES, WRITE, MeteredTest


class Transfers(MeteredTest):
    def expect_overlap(self) -> threading.Barrier:
        """Neither database gets its PREPARE or COMMIT until the other's has been sent."""
        both = threading.Barrier(2, timeout=HANG_TIMEOUT)
        for tap in (self.pg_tap, self.my_tap):
            tap.before.update(prepare=both.wait, commit=both.wait)
        return both


class Blocking(Transfers):
    def setUp(self) -> None:
        super().setUp()
        self.own = {"bank_pg": self.opened(psycopg2.connect(self.pg_url)),
                    "bank_my": self.opened(pymysql.connect(**self.my_options, ssl_disabled=True))}

    def opened(self, connection: Any) -> Any:
        return self.enterContext(closing(connection))

    def transfer(self, times: int = 1, **options: Any) -> None:
        for _ in range(times):
            with self.client.transaction(connections=self.own, **options) as tx:
                for connection in self.own.values():
                    execute(connection, WRITE)
            self.assertEqual(str(tx.result), "COMMITTED")

    def assert_short_path(self) -> None:
        self.transfer(2)
        overlap = self.expect_overlap()
        with self.costs("Commit", TWO_PHASES, TWO_PHASES, decisions=1):
            self.transfer()
        self.assertFalse(overlap.broken)

    def test_first_and_later_transactions(self) -> None:
        with self.costs("Begin Commit", f"id mark {TWO_PHASES}", f"id {TWO_PHASES}",
                        decisions=1, agent_votes=2):
            self.transfer()
        with self.costs("Begin Commit", TWO_PHASES, TWO_PHASES, decisions=1):
            self.transfer()
        self.assert_short_path()
        with self.costs("Begin Commit", TWO_PHASES, TWO_PHASES, decisions=1):
            self.transfer(client_key="round-trips")
        with self.costs("ReportFinished", decisions=0):
            self.client.close()

    def test_psycopg(self) -> None:
        self.own["bank_pg"] = self.opened(require("psycopg").connect(self.pg_url))
        self.assert_short_path()

    def test_mysqlclient(self) -> None:
        self.own["bank_my"] = self.opened(require("MySQLdb").connect(**self.my_options))
        self.assert_short_path()

    def test_unused_connection(self) -> None:
        self.transfer(2)
        with self.costs("Commit", TWO_PHASES, decisions=1):
            with self.client.transaction(connections=self.own):
                execute(self.own["bank_pg"], WRITE)

    def test_rollback(self) -> None:
        self.transfer(2)
        with self.costs("Rollback", "begin check rollback", "begin insert end rollback",
                        decisions=0):
            with self.client.transaction(connections=self.own) as tx:
                execute(self.own["bank_my"], WRITE)
                tx.rollback()

    def test_statements_through_agents(self) -> None:
        for calls in ("Begin Open Open Commit", "Begin Open Open Commit", "Open Open Commit"):
            with self.costs(calls, decisions=1, agent_votes=2), self.client.transaction() as tx:
                for resource in self.own:
                    tx.execute(resource, WRITE)

    def test_first_use_beneath_the_hooks_begins_the_branch(self) -> None:
        own = self.own["bank_my"]
        own.autocommit(True)
        with self.client.transaction(connections=self.own) as tx:
            type(own).query.__wrapped__(own, insert("a"))
            tx.rollback()
        self.assert_kept("", "")

    def test_no_statement_runs_after_a_failed_first_use(self) -> None:
        self.transfer()
        own = self.own["bank_my"]
        own.autocommit(True)
        execute(self.my, f"KILL {own.thread_id()}")
        with self.assertRaises(assent.Aborted) as raised:
            with self.client.transaction(connections=self.own):
                self.assertRaises(assent.Aborted, execute, own, insert("a"))
                own.connect()
                self.assertRaises(assent.InvalidArgument, execute, own, insert("a"))
        self.assertTrue(raised.exception.retryable)
        self.assert_kept("", "")

    def test_reset_sessions_are_verified_again(self) -> None:
        self.transfer(2)
        execute(self.own["bank_pg"], "RESET ALL")
        self.own["bank_pg"].commit()
        self.own["bank_my"].close()
        self.own["bank_my"].connect()
        with self.costs("Begin Commit", TWO_PHASES, f"id {TWO_PHASES}", decisions=1,
                        agent_votes=2):
            self.transfer()
        self.assert_short_path()

    def test_mark_that_mariadb_loses_unseen_costs_an_agents_vote(self) -> None:
        self.transfer(2)
        execute(self.own["bank_my"], "SET @assent_mark = NULL")
        with self.costs("Commit", TWO_PHASES, "begin insert prepare end primary prepare commit",
                        decisions=1, agent_votes=1), self.client.transaction(connections=self.own):
            execute(self.own["bank_my"], insert("a"))
            execute(self.own["bank_pg"], WRITE)
        self.assert_kept("", "a")

    def test_verified_session_does_not_vote_for_a_failed_transaction(self) -> None:
        self.transfer(2)
        with self.assertRaises(assent.Aborted), self.client.transaction(connections=self.own):
            execute(self.own["bank_my"], insert("a"))
            cursor = self.own["bank_pg"].cursor()
            self.assertRaises(psycopg2.Error, type(cursor).execute.__wrapped__, cursor, "wrong")
        self.assert_kept("", "")

    def test_idle_client_sends_its_remaining_reports(self) -> None:
        self.enterContext(mock.patch("assent._transaction.reports._INTERVAL", 0.01))
        name = "assent_transactions_unused_total"
        before = self.servers.metric(name)
        self.transfer(2)
        self.client._shared.coordinators.ahead.expire()
        wait_until("the transaction is given back", lambda: self.servers.metric(name) > before)

    def test_slow_busy_client_connects_directly_and_survives_a_restart(self) -> None:
        def connected() -> bool:
            self.transfer(5)
            node = self.client._shared.coordinators._node(self.servers.coordinator)
            return bool(node.direct._idle)

        wait_until("a direct connection is open", connected)
        with self.assertRaisesRegex(assent.InvalidArgument, "nowhere"):
            self.client.transaction(resources=["nowhere"]).begin()
        self.servers.kill(COORDINATOR)
        self.servers.start()
        self.transfer(label="not begun ahead")


class Asyncio(Transfers):
    def assert_short_path(self, connect: Any, pg: str) -> None:
        async def main() -> None:
            own = {"bank_pg": await connect(self.pg_url), "bank_my": await aiomysql.connect(
                host="127.0.0.1", port=self.my_tap.port, user="root", db="bank")}

            async def transfer(both: bool = True) -> None:
                async with client.transaction(connections=own):
                    await own["bank_pg"].execute(WRITE)
                    if both:
                        await own["bank_my"].query(WRITE)

            async with self.new_client(assent.AsyncClient) as client:
                for _ in range(12):  # Enough for a direct connection.
                    await transfer()
                overlap = self.expect_overlap()
                with self.costs("Commit", pg, TWO_PHASES, decisions=1):
                    await transfer()
                self.assertFalse(overlap.broken)
                with self.costs("Commit", pg, decisions=1):
                    await transfer(both=False)
            await own["bank_pg"].close()
            own["bank_my"].close()

        aiomysql = require("aiomysql")
        asyncio.run(main())

    def test_aiomysql_and_psycopg(self) -> None:
        connect = require("psycopg").AsyncConnection.connect
        self.assert_short_path(lambda url: connect(url, prepare_threshold=None), TWO_PHASES)

    def test_aiomysql_and_asyncpg(self) -> None:
        self.assert_short_path(require("asyncpg").connect, "begin insert prepare other commit")
