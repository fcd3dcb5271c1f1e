"""A replica of MariaDB is promoted while it has a local commit prepared. Its agent has never
reached the old primary."""
from crash_site import Site
from interruptions import ENDED, Interruptions, Local, seeded_bug

START = "UUID_SHORT() << 8 >> 32"


class Failover(Interruptions):
    def setUp(self) -> None:
        self.site = self.enterContext(Site(self.kind, replica_key=""))
        super().setUp()

    def begin(self, user: str = "shop", *setup: str) -> Local:
        self.site.expect("the server's first second has ended", lambda: self.primary.value(
            f"SELECT UNIX_TIMESTAMP() > {START}"))
        return super().begin(user, *setup)

    def fail_over(self) -> None:
        site, old, new = self.site, self.primary, self.replica
        site.wait_for_replica()
        site.standby.agent.tables = site.agent.tables.replace(str(old.port), str(new.port))
        site.primary.stop()
        new.take_over()
        site.standby.agent.start()
        self.primary = new

    def lose_and_repeat_a_commit(self) -> Local:
        """Afterwards only the replica has the first attempt, and replication continues past it."""
        first = self.begin()
        self.crash_after_logging(first.commit)
        self.assertEqual(self.primary.run(
            f"SELECT 1 FROM entries WHERE id = '{first.name}' FOR UPDATE"), [])
        self.begin().commit()
        self.wait_for_scans(2)
        return first

    def test_interrupted_commit_is_completed(self) -> None:
        self.begin().commit()
        self.crash()
        local = self.begin().prepare()
        self.begin().commit()
        self.fail_over()
        self.wait_until_finished()
        self.assertIn(local.name, self.primary.entries())

    def test_commit_that_the_application_has_repeated_is_reported(self) -> None:
        first = self.lose_and_repeat_a_commit()
        self.fail_over()
        xid = self.reported("has since restarted and taken writes", first)
        self.primary.run(f"XA ROLLBACK {xid}")
        self.site.expect("the finding clears", lambda: first.name not in str(self.site.problems()))
        self.assertEqual(len(self.primary.entries()), 1)

    def test_commit_from_the_first_second_of_a_run_is_reported(self) -> None:
        """A restart within that second leaves no marker of a later run."""
        local = self.begin("shop", f"SET timestamp = {START}").prepare()
        self.fail_over()
        self.reported("in the second in which it started", local)

    def test_copy_with_the_old_server_id_does_not_complete_the_lost_commit(self) -> None:
        self.site.set_binlog_grants(True)
        first = self.lose_and_repeat_a_commit()
        self.site.wait_for_replica()
        self.site.agent.stop()
        self.replica.shut_down()
        self.primary.restore(self.replica.data)
        for log in self.primary.data.glob("binlog.*"):
            log.unlink()
        self.primary.boot("--skip-slave-start")
        self.primary.run("RESET REPLICA ALL")
        self.site.agent.start()
        self.site.wait_for_problem("lacks its XA PREPARE")
        self.assertNotIn(first.name, self.primary.entries())

    def test_seeded_commit_of_both_attempts_is_detected(self) -> None:
        with seeded_bug(self.site.standby.agent, "later_run_ignored"):
            self.assertRaisesRegex(AssertionError, ENDED,
                                   self.test_commit_that_the_application_has_repeated_is_reported)
        self.assertEqual(len(self.primary.entries()), 2)


class FailoverOnMariadb11(Failover):
    kind = "mariadb11"
