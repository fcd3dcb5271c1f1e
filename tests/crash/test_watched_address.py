"""After a switchover, the address in `watched_replicas` leads to the primary until it is moved."""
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
    def setUp(self):
        self.relay = self.enterContext(closing(Relay()))
        self.address = f"{HOST}:{self.relay.port}"
        self.site = self.enterContext(
            Site(self.kind, replica_key="", resource={"watched_replicas": [self.address]}))
        super().setUp()
        self.relay.lead_to(self.primary.port)

    def test_check_follows_the_address_to_the_replica(self):
        self.site.expect("doctor names the primary", lambda: IS_PRIMARY in self.doctor())
        self.assertEqual(self.site.problems(), [])

        self.relay.lead_to(self.replica.port)
        xid = f"'{uuid.uuid4().hex}','bank',1095978572"
        self.replica.run("SET sql_log_bin = 0", f"XA START {xid}", insert("stray"),
                         f"XA END {xid}", f"XA PREPARE {xid}")
        self.site.wait_for_problem(f"{remedies.ONLY_ON_REPLICA} {self.address}: {xid}")
        self.assertNotIn(IS_PRIMARY, self.doctor())
