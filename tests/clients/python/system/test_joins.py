"""The work of a join commits completely or not at all."""
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute, insert


class Joins(EntriesTest):
    def test_unfinished_join_aborts_the_commit(self) -> None:
        tx = self.client.transaction().begin()
        tx.execute("bank_pg", insert("order"))
        with self.assertRaises(assent.Aborted):
            with self.client.join(tx.headers(), label="billing") as joined:
                joined.execute("bank_my", insert("debit"))
                with self.assertRaisesRegex(assent.Aborted, "JOIN_UNFINISHED.*billing") as raised:
                    tx.commit()
        self.assertTrue(raised.exception.retryable)
        self.assert_kept("", "")

    def test_key(self) -> None:
        def work(joined: assent.Transaction) -> Any:
            with self.assertRaises(assent.KeyInUse):
                impatient.join(joined.headers(), key="k").begin()
            return {"rows": joined.execute("bank_my", insert("a")).rowcount}

        impatient = self.enterContext(assent.Client(self.cluster.coordinators,
                                                    patience=replace(PATIENCE, work=0.01)))
        with self.client.transaction() as tx:
            for _ in range(2):
                self.assertEqual(self.client.run_joined(tx.headers(), work, key="k"), {"rows": 1})
            with self.assertRaises(assent.AlreadyJoined), self.client.join(tx.headers(), key="k"):
                self.fail("the body ran twice")
        with self.assertRaises(assent.JoinTooLate):
            self.client.run_joined(tx.headers(), work, key="k")
        self.assert_kept("", "a")

    def test_join_without_an_end(self) -> None:
        with self.client.transaction() as tx, assent.detached():
            self.client.join(tx.headers()).begin().execute("bank_my", insert("a"))
        with self.assertRaises(assent.Aborted), self.client.transaction() as tx, assent.detached():
            joined = self.client.join(tx.headers()).begin()
            joined.execute("bank_my", insert("b"))
            self.assertRaises(assent.InvalidArgument, joined.execute, "bank_my", "SELECT %s", 1, 2)
        self.assert_kept("", "a")

    def wait_for_the_caller(self, resource: str, caller_owns: bool, service_owns: bool) -> None:
        def write(tx: assent.Transaction, owns: bool) -> None:
            if owns:
                own = (self.postgresql() if resource == "bank_pg" else
                       self.enterContext(self.cluster.connect_mariadb()))
                tx.enlist(resource, own)
                execute(own, insert("a"))
            else:
                tx.execute(resource, insert("a"))

        with self.assertRaises(assent.Aborted) as caller, self.client.transaction() as tx:
            write(tx, caller_owns)
            with self.assertRaises(assent.Aborted) as service:
                self.client.run_joined(tx.headers(), lambda joined: write(joined, service_owns))
        for error in (service.exception, caller.exception):
            self.assertEqual((error.cause.name, error.retryable), ("SELF_DEADLOCK", False), error)
        self.assert_kept("", "")

    def test_service_that_waits_for_its_caller(self) -> None:
        self.wait_for_the_caller("bank_pg", caller_owns=False, service_owns=True)

    def test_slow_self_deadlock_on_each_kind_of_session(self) -> None:
        for kind in itertools.product(("bank_pg", "bank_my"), (False, True), (False, True)):
            with self.subTest(kind):
                self.wait_for_the_caller(*kind)

    def test_self_deadlock_behind_a_prepared_join(self) -> None:
        self.wait_for_a_prepared_join("bank_pg")

    def test_slow_self_deadlock_behind_a_prepared_join(self) -> None:
        self.wait_for_a_prepared_join("bank_my")

    def wait_for_a_prepared_join(self, resource: str) -> None:
        def write(joined: assent.Transaction) -> None:
            if resource == "bank_pg":
                own = self.postgresql()
            else:
                own = self.cluster.connect_mariadb()
                self.addCleanup(lambda: own.open and own.close())
            joined.enlist(resource, own)
            execute(own, insert("a"))

        with self.assertRaisesRegex(assent.Aborted, "SELF_DEADLOCK"):
            with self.client.transaction() as tx:
                self.client.run_joined(tx.headers(), write)
                self.client.run_joined(tx.headers(), write)
        self.assert_kept("", "")

    def test_deadlock_victim_on_own_connections_is_retried(self) -> None:
        both_locked = threading.Barrier(2, timeout=HANG_TIMEOUT)
        attempts = []

        def transfer(first: str, second: str) -> None:
            def work(_: assent.Transaction) -> None:
                attempts.append(first)
                execute(own[first], "UPDATE entries SET v = CONCAT(v, '+')")
                if attempts.count(first) == 1:
                    both_locked.wait()
                execute(own[second], "UPDATE entries SET v = CONCAT(v, '+')")

            with self.cluster.connect_mariadb() as mariadb:
                own = {"bank_pg": self.postgresql(), "bank_my": mariadb}
                self.client.run(work, connections=own, retry_for=HANG_TIMEOUT)

        execute(self.pg, insert("a"))
        execute(self.my, insert("a"))
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(transfer, ["bank_pg", "bank_my"], ["bank_my", "bank_pg"]))
        self.assertGreater(len(attempts), 2)
        self.assert_kept("a++", "a++")
