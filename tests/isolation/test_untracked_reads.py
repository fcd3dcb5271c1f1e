"""Reads that the databases' own SERIALIZABLE does not protect against inserts."""
import unittest
from typing import Any

import assent
from list_cluster import ListCluster
from list_stores import MARIADB, PG, THIRD, stores

_AREA = "ST_GeomFromText('POLYGON((0 0, 0 9, 9 9, 9 0, 0 0))')"


class UntrackedReads(unittest.TestCase):
    def setUp(self) -> None:
        cluster = self.enterContext(ListCluster(1))
        self.addCleanup(cluster.wait_until_clean)
        self.client = cluster.client("")

    def test_slow_ctid_range(self) -> None:
        def count_and_insert(tx: assent.Transaction, row: int) -> None:
            count = tx.execute(PG, "SELECT count(*) FROM lists WHERE ctid > '(0,0)'").scalar()
            self.assertEqual(count, 1)
            tx.execute(PG, f"INSERT INTO lists VALUES ({row}, '')")

        with self.assertRaisesRegex(assent.Aborted, "40001"):
            with self.client.transaction(isolation="serializable") as first:
                count_and_insert(first, 1)
                with assent.detached(), self.client.transaction(isolation="serializable") as second:
                    count_and_insert(second, 2)
        self.assertEqual(stores()[PG].server.value("SELECT count(*) FROM lists"), 2)

    def test_slow_spatial_index(self) -> None:
        def count(resource: str, tables: str, condition: str) -> Any:
            sql = f"SELECT count(*) FROM {tables} WHERE {condition}"
            return self.client.run(lambda tx: tx.execute(resource, sql),
                                   isolation="serializable").scalar()

        inside = f"MBRContains({_AREA}, a.p)"
        for resource in (MARIADB, THIRD):
            server = stores()[resource].server
            server.run("CREATE TABLE Places (id int PRIMARY KEY, p point NOT NULL, SPATIAL sp (p))",
                       "INSERT INTO Places VALUES (1, POINT(1, 1))")
            self.addCleanup(server.run, "DROP TABLE Places")
            for tables in ("Places a", "bank.`Places` a IGNORE INDEX (PRIMARY)",
                           "Places IGNORE INDEX (sp), Places a"):
                with self.assertRaisesRegex(assent.Error, r"add IGNORE INDEX \(`sp`\)"):
                    count(resource, tables, inside)
            self.assertEqual(count(resource, "Places AS a IGNORE KEY (PRIMARY, `sp`)", inside), 1)
            self.assertEqual(count(resource, "Places", "ST_X(p) = 1"), 1)
            server.run("DROP INDEX sp ON Places")
            self.assertEqual(count(resource, "Places a", inside), 1)
