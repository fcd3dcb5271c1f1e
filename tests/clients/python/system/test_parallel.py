"""Parallel commit on real servers."""
import assent
from entries import EntriesTest, insert

RESOURCES = ("bank_pg", "bank_my")


class Parallel(EntriesTest):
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
