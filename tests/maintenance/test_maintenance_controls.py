"""Faulty maintenance, which the conditions of test_maintenance.py must detect."""
import unittest
from contextlib import ExitStack

from maintained_site import MaintainedSite
from routine_events import renew_before_expiry


class Controls(unittest.TestCase):
    def setUp(self) -> None:
        self.site = MaintainedSite(self.enterContext(ExitStack()), ["postgresql", "mariadb"], "7")
        self.on_postgresql, self.on_mariadb = self.site.databases

    def assert_no_recovery(self, *report: str) -> None:
        with self.assertRaisesRegex(AssertionError, "^seed 7, the control: not within") as failure:
            with self.site.step("the control"):
                self.site.require_recovery()
        for line in report:
            self.assertRegex(str(failure.exception), line)

    def test_a_withheld_password(self) -> None:
        database = self.on_postgresql
        database.change_password(database.agent_user)
        database.end_sessions(database.agent_user)
        self.assert_no_recovery(f"resource_problem: {database.name}", "agent lacks commits")

    def test_a_certificate_that_is_not_renewed(self) -> None:
        """Only the missing commits show it: the servers don't know of the expiry."""
        cluster = self.site.cluster
        renew_before_expiry(self.site, [one for one in cluster.certificates
                                        if one is not cluster.service_certificate])
        self.assert_no_recovery("own lacks commits", "agent lacks commits")

    def test_a_migration_that_drops_the_tables_of_assent(self) -> None:
        self.on_mariadb.migrate(include_name=lambda *_: True)
        self.assert_no_recovery(f"resource_problem: {self.on_mariadb.name}")

    def test_a_lossy_failover(self) -> None:
        service = self.on_mariadb.service
        service.replica.run("STOP REPLICA IO_THREAD")
        self.site.wait_for_commits()
        service.primary.stop()
        service.replica.take_over()
        service.primary = service.replica
        service.address.lead_to(service.primary.port)
        service.replica_address.refuse_connections()
        self.assert_no_recovery(f"commits_lost: {self.on_mariadb.name}")
        with self.assertRaisesRegex(AssertionError, r"wrong transactions: .*\(acknowledged\)"):
            self.site.require_equal_data()
