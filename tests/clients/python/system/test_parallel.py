"""Parallel commit on real servers."""
from unittest import mock

import assent
from connect import PATIENCE
from entries import EntriesTest, insert
from solo import Solo

RESOURCES = ("bank_pg", "bank_my")


class WithoutWitness(EntriesTest):
    def test_mariadb_writer_is_refused_without_a_retry(self) -> None:
        work = mock.Mock(side_effect=lambda tx: [tx.execute(one, insert("a")) for one in RESOURCES])
        with self.assertRaisesRegex(assent.InvalidArgument, "witness = true .* bank_my"):
            self.client.run(work, protocol="parallel")
        work.assert_called_once()
        with self.assertRaisesRegex(assent.Error, "witness = true") as caught:
            self.client.batch([(one, insert("a")) for one in RESOURCES], protocol="parallel")
        self.assertFalse(caught.exception.retryable)
        self.assert_kept("", "")


class Parallel(EntriesTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        servers = Solo(witness=True)
        cls.addClassCleanup(servers.close)
        servers.start()
        cls.client = assent.Client(servers.coordinator, agents=servers.agent, patience=PATIENCE)
        cls.addClassCleanup(cls.client.close)

    def test_commit(self) -> None:
        for value in "abc":  # The later ones are begun ahead.
            with self.client.transaction(protocol="parallel", wait_applied=False) as tx:
                for resource in RESOURCES:
                    tx.execute(resource, insert(value))
        self.assert_kept("a b c", "a b c")

    def test_batch(self) -> None:
        self.client.batch([(resource, insert("a")) for resource in RESOURCES], protocol="parallel")
        self.assert_kept("a", "a")

    def test_own_connection_is_refused(self) -> None:
        tx = self.client.transaction(protocol="parallel")
        tx.begin()
        tx.execute("bank_my", insert("a"))
        self.assertRaises(assent.Error, tx.enlist, "bank_pg", self.postgresql())
        tx.rollback()
        self.assert_kept("", "")
