"""Measures the aborts of serializable transactions that insert an order and its lines."""
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

import assent
from assent_testkit.testbed import insert
from list_cluster import ListCluster
from list_stores import MARIADB, PG, stores

_CLIENTS, _ATTEMPTS, _ORDERS = 4, 600, 100_000
_SEQUENTIAL = "bigint GENERATED ALWAYS AS IDENTITY"
# The definitions of the order's key, and of the column that refers to it.
_SCHEMAS = {
    "sequential key": (_SEQUENTIAL, "bigint REFERENCES orders"),
    "deferred foreign key": (_SEQUENTIAL, "bigint REFERENCES orders INITIALLY DEFERRED"),
    "random key": ("uuid DEFAULT gen_random_uuid()", "uuid REFERENCES orders"),
    "no foreign key": (_SEQUENTIAL, "bigint"),
}


def order_aborts(client: assent.Client) -> bool:
    try:
        with client.transaction(isolation="serializable") as tx:
            order = tx.execute(PG, "INSERT INTO orders DEFAULT VALUES RETURNING id").scalar()
            tx.execute(PG, f"INSERT INTO lines SELECT '{order}', generate_series(1, 3)")
            tx.execute(MARIADB, insert(str(uuid.uuid4())))
    except assent.Aborted:
        return True
    return False


class ForeignKeys(unittest.TestCase):
    def test_slow_remedies_avoid_aborts(self) -> None:
        server, aborts = stores()[PG].server, {}
        with ListCluster(1) as cluster, ThreadPoolExecutor(_CLIENTS) as pool:
            client = cluster.client("")
            for name, (key, reference) in _SCHEMAS.items():
                server.run(f"CREATE TABLE orders (id {key} PRIMARY KEY)",
                           f"CREATE TABLE lines (id {reference}, n int, PRIMARY KEY (id, n))",
                           f"INSERT INTO orders SELECT FROM generate_series(1, {_ORDERS})",
                           "ANALYZE orders", "GRANT ALL ON orders, lines TO ordinary")
                aborts[name] = sum(pool.map(order_aborts, [client] * _ATTEMPTS))
                print(f"\nisolation: {name}: {aborts[name]} of {_ATTEMPTS} orders aborted")
                self.assertEqual(server.value("SELECT count(*) FROM lines"),
                                 3 * (_ATTEMPTS - aborts[name]))
                server.run("DROP TABLE lines, orders")
            cluster.wait_until_clean()
        for remedy in ("deferred foreign key", "random key"):
            self.assertLess(2 * aborts[remedy], aborts["sequential key"])
