"""Faults that only an application sees, and of which health must warn."""
import time
import unittest
from contextlib import closing, suppress

import assent
import pymysql
from assent_testkit.clients import PATIENCE
from assent_testkit.installation import Installation
from assent_testkit.testbed import insert, unique
from assent_testkit.waiting import wait_until
from secured_cluster import SecuredCluster

DAY = 86_400


class Warnings(unittest.TestCase):
    def test_application_without_a_grant(self) -> None:
        def try_to_commit() -> None:
            with closing(database.connect_as_application(user="shop")) as connection:
                with suppress(assent.Aborted, pymysql.Error), client.transaction(
                        connections={"bank": connection}, local_first=True) as tx:
                    connection.cursor().execute(insert(unique()))
                    tx.execute("ledger", insert(unique()))

        def warns() -> bool:
            try_to_commit()
            time.sleep(0.2)
            return "resource_failing" in bed.findings()

        bed = self.enterContext(Installation("mariadb", setup=(
            "CREATE USER shop", "GRANT INSERT ON entries TO shop")))
        bed.wait_until_healthy()
        database, client = bed.primary.database, self.enterContext(bed.client_of(bed.primary))
        bed.expect("health warns", warns)
        self.assertEqual(database.entries(), set())
        database.run("GRANT INSERT ON assent_names TO shop")
        try_to_commit()
        bed.wait_until_healthy()

    def test_callers_certificate_expires_soon(self) -> None:
        def connect() -> None:
            for address in cluster.coordinators:  # Each one knows only its own connections.
                client = self.enterContext(assent.Client(
                    address, tls=assent.Tls(*certificate.files), patience=PATIENCE))
                with client.transaction() as tx:
                    self.assertTrue(tx.gtrid)

        def is_reported() -> bool:
            return "caller shop: expires in 20 days" in str(cluster.findings())

        cluster = self.enterContext(SecuredCluster())
        wait_until("every node has read its files", lambda: sum(
            finding.startswith("node_problem") and "tls_cert_file" in finding
            for finding in cluster.findings()) == len(cluster.nodes))
        for one in cluster.certificates:
            one.renew()
        certificate = cluster.service_certificate
        certificate.expire_in(20.5 * DAY, age=345 * DAY)
        connect()
        wait_until("health warns", is_reported)
        certificate.renew()
        connect()
        wait_until("the warning clears", lambda: not is_reported())
