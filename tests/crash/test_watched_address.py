"""The address of a replica moves to another server, while the first one keeps running."""
import unittest
import uuid
from contextlib import closing

import remedies
from assent_testkit.ports import HOST
from assent_testkit.relay import Relay
from assent_testkit.testbed import insert
from crash_site import Site
from interruptions import Interruptions

IS_PRIMARY = "not checked: this server is the primary"


class WatchedAddress(Interruptions):
    """After a switchover, the address leads to the primary until it is moved."""

    def setUp(self) -> None:
        self.relay = self.enterContext(closing(Relay()))
        self.address = f"{HOST}:{self.relay.port}"
        self.site = self.enterContext(
            Site(self.kind, replica_key="", resource={"watched_replicas": [self.address]}))
        super().setUp()
        self.relay.lead_to(self.primary.port)

    def test_check_follows_the_address_to_the_replica(self) -> None:
        self.site.expect("doctor names the primary", lambda: IS_PRIMARY in self.doctor())
        self.assertEqual(self.site.problems(), [])

        self.relay.lead_to(self.replica.port)
        xid = f"'{uuid.uuid4().hex}','bank',1095978572"
        self.replica.run("SET sql_log_bin = 0", f"XA START {xid}", insert("stray"),
                         f"XA END {xid}", f"XA PREPARE {xid}")
        self.site.wait_for_problem(f"{remedies.ONLY_ON_REPLICA} {self.address}: {xid}")
        self.assertNotIn(IS_PRIMARY, self.doctor())


class ReadAddress(unittest.TestCase):
    def check_that_the_new_server_is_measured(self, kind: str, reason: str) -> None:
        relay = self.enterContext(closing(Relay()))
        site = self.enterContext(
            Site(kind, replica_key="", resource={"replicas": [f"{HOST}:{relay.port}"]}))
        relay.lead_to(site.replica.port)
        site.expect("the replica is in use", lambda: "replica_fresh" in site.agent.log.read_text())
        relay.lead_to(site.database.port)
        site.expect("the server is refused", lambda: reason in site.agent.log.read_text())

    def test_postgresql(self) -> None:
        self.check_that_the_new_server_is_measured("postgresql", "it is not a standby")

    def test_mariadb(self) -> None:
        self.check_that_the_new_server_is_measured("mariadb", "it is writable")
