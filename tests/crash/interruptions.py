"""Takes local transactions on MariaDB to the states in which a crash can leave them."""
import json
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Callable, Iterator

import pymysql
import remedies
from assent_testkit.programs import ROOT
from assent_testkit.testbed import Daemon, insert
from crash_site import Site

TEMPLATES = json.loads((ROOT / "tests/clients/vectors/local_commit.json").read_text())
ENDED = "the transaction was ended instead of reported"


class Local:
    """A local transaction with one entry, which the test takes through a client's statements."""

    def __init__(self, site: Site, user: str, *setup: str) -> None:
        self.name = uuid.uuid4().hex
        self.xid = f"'{self.name}','bank',1095978572"
        self.connection = site.connect(user)
        self.run(*setup, "XA START {xid}", insert(self.name))

    def run(self, *statements: str) -> None:
        for sql in statements:
            self.connection.cursor().execute(sql.format(xid=self.xid, name=self.name))

    def prepare(self) -> "Local":
        self.run(TEMPLATES["end"], "XA PREPARE {xid}")
        return self

    def commit(self) -> None:
        self.run(TEMPLATES["end"], TEMPLATES["commit"])

    def close(self) -> None:
        if self.connection.open:
            self.connection.close()


@contextmanager
def seeded_bug(agent: Daemon, name: str) -> Iterator[None]:
    """Applies to the starts of the agent inside the block, and restarts it if it is running."""
    def restart() -> None:
        if agent.running:
            agent.stop()
            agent.start()

    wrapper = agent.wrapper
    agent.wrapper = [*wrapper, "env", f"ASSENT_MUTANT={name}"]
    try:
        restart()
        yield
    finally:
        agent.wrapper = wrapper
        restart()


class Interruptions(unittest.TestCase):
    """A subclass provides `site`."""

    kind = "mariadb"
    site: Site

    def setUp(self) -> None:
        self.primary, self.replica = self.site.database, self.site.replica

    def begin(self, user: str = "shop", *setup: str) -> Local:
        return self.enterContext(closing(Local(self.site, user, *setup)))

    def crash(self) -> None:
        self.site.crash()
        self.site.restart()

    def crash_after_logging(self, statement: Callable[[], object],
                            while_down: Callable[[], object] = lambda: None) -> None:
        """The statement waits for the replica after its log write, before InnoDB executes it."""
        site = self.site
        site.agent.stop()
        site.expect("the agent's statements have ended", lambda: not self.primary.run(
            "SELECT 1 FROM information_schema.processlist WHERE user = 'assent'"))
        site.wait_for_replica()
        self.replica.run("STOP REPLICA IO_THREAD")
        with ThreadPoolExecutor(1) as thread:
            running = thread.submit(statement)
            site.expect("the statement is logged", lambda: self.primary.run(
                "SHOW STATUS LIKE 'Rpl_semi_sync_master_wait_sessions'")[0][1] == "1")
            site.crash()
            self.assertIsInstance(running.exception(), pymysql.OperationalError)
        while_down()
        self.replica.run("START REPLICA IO_THREAD")
        site.restart()
        site.agent.start()

    def wait_until_finished(self) -> None:
        self.site.expect("nothing is prepared", lambda: not self.primary.prepared())

    def wait_for_scans(self, count: int) -> None:
        """Each recovery scan deletes the committed names."""
        for _ in range(count):
            self.primary.run("INSERT INTO assent_names VALUES ('scan', '')")
            self.site.expect("the agent has scanned", lambda: not self.primary.run(
                "SELECT 1 FROM assent_names WHERE name = 'scan'"))

    def assert_settled(self, entry: str, *, present: bool) -> None:
        self.wait_until_finished()
        self.site.wait_for_replica()
        self.assertEqual(self.replica.prepared(), set())
        self.assertEqual(entry in self.primary.entries(), present)
        self.assertEqual(self.site.replica_differences(), [])
        self.site.wait_until_healthy()

    def reported(self, finding: str, local: Local) -> str:
        """Returns the XID from the finding."""
        def naming_it() -> str:
            assert local.name in str(self.primary.prepared() | self.replica.prepared()), ENDED
            return next((one for one in self.site.problems() if local.xid in one), "")

        message = self.site.expect(f"a finding names {local.xid}", naming_it)
        self.assertIn(finding, message)
        xid, = remedies.xids_in(message)
        return xid

    def doctor(self) -> str:
        return " ".join(self.site.command("doctor").split())
