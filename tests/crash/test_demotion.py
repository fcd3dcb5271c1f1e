"""A planned switchover of MariaDB interrupts local commits between their two phases."""
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from crash_site import Site
from writers import HOT_ROWS, Reports, Writer

WRITERS = 8


class Demotion(unittest.TestCase):
    def test_new_primary_completes_interrupted_local_commits(self) -> None:
        site = self.enterContext(Site("mariadb", synchronous=False, replica_key=""))
        old, new, reports = site.database, site.replica, Reports()
        client = site.enter_context(site.client_of(site.primary))
        old.run(*(f"INSERT INTO totals VALUES ('{row}', 0)" for row in HOT_ROWS))

        def demotion_interrupts_a_commit() -> bool:
            old.run("SET GLOBAL read_only = 0")
            stop = threading.Event()
            writers = [Writer(site, client, "local", reports, seed) for seed in range(WRITERS)]
            with ThreadPoolExecutor(WRITERS) as threads:
                running = [threads.submit(writer.run, stop) for writer in writers]
                try:
                    site.expect("every writer commits", lambda: all(one.commits for one in writers))
                    old.demote()
                finally:
                    stop.set()
            for future in running:
                future.result()
            return bool(old.prepared())

        old.run("SET GLOBAL innodb_lock_wait_timeout = 1")
        site.expect("a commit is interrupted", demotion_interrupts_a_commit)
        expected = len(old.entries()) + len(old.prepared())
        new.promote(old)
        site.standby.agent.tables = site.agent.tables.replace(str(old.port), str(new.port))
        site.standby.agent.start()
        site.expect("nothing is prepared", lambda: not new.prepared())
        old.follow(new)
        site.expect("the old primary has caught up", lambda: old.has_replayed(new))

        stored = new.entries()
        self.assertEqual(len(stored), expected)
        self.assertLessEqual(reports.committed, stored)
        self.assertEqual(reports.aborted & stored, set())
        self.assertEqual((old.prepared(), site.replica_differences()), (set(), []))
        site.wait_until_healthy()
