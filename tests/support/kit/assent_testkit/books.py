"""Accounts in PostgreSQL and MariaDB, with a row for each transfer, for tests that transfer money
while coordinators are killed."""
import unittest
from typing import Any, Dict, Set

from assent_testkit.cluster import Cluster, shared
from assent_testkit.waiting import wait_until

ACCOUNTS = 20
START = 1000


class BooksTest(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = shared()
        for connection in (cls.cluster.connect_postgresql(), cls.cluster.connect_mariadb()):
            with connection.cursor() as cursor:
                cursor.execute("CREATE TABLE purses(id BIGINT PRIMARY KEY, balance BIGINT)")
                cursor.execute("CREATE TABLE moved(id VARCHAR(64) PRIMARY KEY, amount BIGINT)")
                for account in range(1, ACCOUNTS + 1):
                    cursor.execute("INSERT INTO purses VALUES (%s, %s)", (account, START))
            connection.commit()
            connection.close()

    def compare_books(self, committed: Set[str]) -> None:
        """`committed`: the transfers from PostgreSQL to MariaDB that were reported as committed."""
        wait_until("no prepared branch is left", self.cluster.nothing_is_prepared)
        given = self._read(self.cluster.connect_postgresql())
        taken = self._read(self.cluster.connect_mariadb())
        self.assertEqual(given["moved"], taken["moved"])
        self.assertEqual(given["moved"].keys(), committed)
        moved = sum(given["moved"].values())
        self.assertEqual((given["sum"], taken["sum"]),
                         (ACCOUNTS * START - moved, ACCOUNTS * START + moved))

    @staticmethod
    def _read(connection: Any) -> Dict[str, Any]:
        with connection.cursor() as cursor:
            cursor.execute("SELECT id, amount FROM moved")
            moved = dict(cursor.fetchall())
            cursor.execute("SELECT sum(balance) FROM purses")
            total = cursor.fetchone()[0]
        connection.close()
        return {"moved": moved, "sum": total}
