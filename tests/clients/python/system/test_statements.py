"""Statements and values on real databases, through their agents."""
import datetime
import subprocess
import sys
import unittest
import uuid
from decimal import Decimal
from typing import Any, Dict, Tuple

import assent
from assent_testkit.clients import blocking_client
from assent_testkit.cluster import Cluster, shared

DAY = datetime.timedelta(days=1)
MOMENT = datetime.datetime(2024, 2, 29, 13, 14, 15, 678_901)
PLAIN: Tuple[Any, ...] = (
    None, -7, 2 ** 63 - 1, Decimal("12345678901234567890.0123456789"), 0.1,
    "ü'\"\\%s; DROP TABLE x", b"\x00\xff'", MOMENT, MOMENT.date(), {"a": [1, None, "ü"]})


class Statements(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = shared()
        types: Dict[str, str] = {
            "bank_pg": "bigint, c bigint, d numeric, e float8, f text, g bytea, h timestamp, "
                       "i date, j jsonb, k boolean, l interval, m uuid, n timestamptz, "
                       "o text[], p int[][]",
            "bank_my": "BIGINT, c BIGINT, d DECIMAL(40,10), e DOUBLE, f VARCHAR(100), "
                       "g VARBINARY(100), h DATETIME(6), i DATE, j JSON, k TIME(6), "
                       "l BIGINT UNSIGNED"}
        for connection, columns in ((cls.cluster.connect_postgresql(), types["bank_pg"]),
                                    (cls.cluster.connect_mariadb(), types["bank_my"])):
            with connection.cursor() as cursor:
                cursor.execute(f"CREATE TABLE things(a BIGINT, b {columns})")
                cursor.execute("CREATE TABLE names(name VARCHAR(20) PRIMARY KEY)")
            connection.commit()
            connection.close()

    def setUp(self) -> None:
        self.client = blocking_client(self.cluster)
        self.addCleanup(self.client.close)

    def test_values_round_trip(self) -> None:
        aware = MOMENT.replace(tzinfo=datetime.timezone.utc)
        own: Dict[str, Tuple[Any, ...]] = {
            "bank_pg": (True, -3 * DAY + datetime.timedelta(microseconds=5), uuid.uuid4(), aware,
                        ["a,b", None, 'q"'], [[1, 2], [3, 4]]),
            "bank_my": (-DAY - datetime.timedelta(seconds=1), 2 ** 64 - 1)}
        for resource, more in own.items():
            values = PLAIN + more
            places = ", ".join(["%s"] * len(values))
            with self.client.transaction() as tx:
                tx.execute(resource, f"INSERT INTO things VALUES ({places})", values, expect=1)
                row = tx.execute(resource, "SELECT * FROM things").one()
            if resource == "bank_my":  # MariaDB has JSON as text.
                self.assertEqual(row["j"], '{"a": [1, null, "ü"]}')
                row = assent.Row(PLAIN[-1] if at == 9 else value for at, value in enumerate(row))
            self.assertEqual(row, values)
            self.assertEqual([type(value) for value in row], [type(value) for value in values])

    def test_errors_of_databases(self) -> None:
        for resource in ("bank_pg", "bank_my"):
            with self.client.transaction() as tx:
                tx.execute(resource, "INSERT INTO names VALUES ('a')")
                with self.assertRaises(assent.StatementError) as undone:
                    tx.try_execute(resource, "INSERT INTO names VALUES (%s)", "a")
                tx.execute(resource, "INSERT INTO names VALUES ('b')")
            self.assertIn(undone.exception.sqlstate, ("23505", "23000"))
            with self.assertRaises(assent.Aborted) as aborted:
                with self.client.transaction() as tx:
                    tx.execute(resource, "INSERT INTO names VALUES ('c')")
                    tx.execute(resource, "SELECT nonsense")
            self.assertIn(aborted.exception.sqlstate, ("42703", "42S22"))
            self.assertFalse(aborted.exception.retryable)
            with self.client.transaction() as tx:
                names = tx.execute(resource, "SELECT name FROM names ORDER BY name")
                self.assertEqual(names.rows, [("a",), ("b",)])

    def test_many_rows(self) -> None:
        with self.client.transaction(protocol="3pc") as tx:
            for resource in ("bank_pg", "bank_my"):
                names = [(f"many {number}",) for number in range(250)]
                sql = "INSERT INTO names VALUES (%s)"
                self.assertEqual(tx.execute_many(resource, sql, names, expect=1), 250)
                count = "SELECT count(*) FROM names WHERE name LIKE 'many%'"
                self.assertEqual(tx.execute(resource, count).scalar(), 250)
                gone = tx.execute(resource, "DELETE FROM names WHERE name LIKE 'many%'")
                self.assertEqual(gone.rowcount, 250)
            self.assertEqual(sum(row[0] for row in tx.stream(
                "bank_pg", "SELECT generate_series(1, %s::int)", 50_000)), 1_250_025_000)

    def test_lock_timeout_is_retryable(self) -> None:
        with self.client.transaction() as first:
            first.execute("bank_pg", "LOCK TABLE names")
            with self.assertRaises(assent.Aborted) as raised:
                with self.client.transaction() as tx:
                    tx.open("bank_pg", lock_timeout=0.05, isolation="serializable")
                    tx.execute("bank_pg", "SELECT * FROM names")
        self.assertIs(raised.exception.branch_cause, assent.BranchCause.LOCK_TIMEOUT)
        self.assertTrue(raised.exception.retryable)

    def test_read_only(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "READ_ONLY_VIOLATION"):
            with self.client.transaction() as tx:
                tx.open("bank_my", read_only=True)
                tx.execute("bank_my", "DELETE FROM names")

    def test_resource_without_an_agent(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "it serves: bank_pg"):
            with self.client.transaction() as tx:
                tx.execute("nothing", "SELECT 1")

    def test_outcome_is_known_to_every_process(self) -> None:
        with self.client.transaction(client_key="known") as tx:
            tx.execute("bank_pg", "INSERT INTO names VALUES ('known')")
            self.assertTrue(self.client.outcome(tx.gtrid).unknown)
            with self.assertRaises(assent.KeyInUse) as raised:
                self.client.transaction(client_key="known").begin()
            self.assertEqual(raised.exception.gtrid, tx.gtrid)
        program = "import assent, sys; print(assent.Client().resolve(sys.argv[1]).outcome.name)"
        told = subprocess.run([sys.executable, "-c", program, tx.gtrid], stdout=subprocess.PIPE,
                              env={**self.cluster.environment(), "PYTHONPATH": ":".join(sys.path)},
                              text=True, check=True)
        self.assertEqual(told.stdout, "COMMITTED\n")
        with self.assertRaises(assent.AlreadyCommitted):
            self.client.transaction(client_key="known").begin()


if __name__ == "__main__":
    unittest.main()
