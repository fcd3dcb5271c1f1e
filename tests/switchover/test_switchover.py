"""A planned switchover and the way back, under load from every client. Nothing of Assent and no
application is restarted."""
import os
import time
import unittest
from contextlib import ExitStack, closing
from functools import partial
from typing import Dict, List, Type
from unittest.mock import patch

import assent
import pymysql
from application import VARIANTS, Application, insert
from assent.v1 import common_pb2
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server
from assent_testkit.deployment import Deployment
from assent_testkit.ports import HOST
from assent_testkit.relay import Relay
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_HOLDS
from assent_testkit.waiting import wait_until

# The length of each stage of the outage. Together they outlast the retries of a single call.
_STAGE_SECONDS = 2.5


def _url(server: Server, user: str, port: int) -> str:
    return f"{server.kind.replace('mariadb', 'mysql')}://{user}@{HOST}:{port}/bank"


class Assent(Deployment):
    def __init__(self, bank: str, ledger: str) -> None:
        # The defaults, because they decide how long clients wait for an unavailable database.
        super().__init__(profile=LONG_HOLDS, finish_grace_ms=2000, apply_wait_ms=5000,
                         prepare_timeout_ms=10_000)
        identity = {"identity": "bank"} if bank.startswith("mysql") else {}
        self.agent = self.add_agent("agent", {"ledger": {"url": ledger},
                                              "bank": {"url": bank, **identity}}).address
        self.wait_for_resources(2)


class Switchover(unittest.TestCase):
    """The user in a test's name is that of the agent and of the applications."""

    def test_postgresql_ordinary(self) -> None:
        self.there_and_back(Postgresql, "ordinary")

    def test_postgresql_privileged(self) -> None:
        self.there_and_back(Postgresql, "privileged")

    def test_mariadb_ordinary(self) -> None:
        self.there_and_back(Mariadb, "ordinary")

    def test_mariadb_privileged(self) -> None:
        self.there_and_back(Mariadb, "privileged")

    def test_mysql_ordinary(self) -> None:
        self.there_and_back(Mysql, "ordinary")

    def test_mysql_privileged(self) -> None:
        self.there_and_back(Mysql, "privileged")

    @patch("assent._branch.own_branch._CHECK_INTERVAL", 3600)
    def test_a_demotion_seen_on_one_connection_stops_the_others(self) -> None:
        cleanup = self.enterContext(ExitStack())
        ledger, bank = Postgresql(cleanup), Mariadb(cleanup)
        servers = self.enterContext(closing(
            Assent(*(_url(one, "privileged", one.port) for one in (bank, ledger)))))
        client = self.enterContext(assent.Client(servers.coordinators, agents=servers.agent))
        pool = [pymysql.connect(host=HOST, port=bank.port, user="privileged", database="bank")
                for _ in range(2)]
        for connection in pool:
            client.run(lambda _: None, connections={"bank": connection})
        bank.demote()
        worked = []
        for connection in pool:
            with self.assertRaisesRegex(assent.Aborted, "not the primary|read-only server"):
                with client.transaction(connections={"bank": connection}):
                    worked.append(connection)
        self.assertEqual(worked, pool[:1])

    def test_a_connection_opened_before_the_promotion_works(self) -> None:
        cleanup = self.enterContext(ExitStack())
        self.ledger, old = Postgresql(cleanup), Mariadb(cleanup)
        new = Mariadb(cleanup, old)
        self.deploy(old, "ordinary")
        self.switch(old, new, 0)
        # This client sends no age. Report that of a connection from the replica's start.
        age_ms = 1000 * (int(new.run("SHOW STATUS LIKE 'Uptime'")[0][1]) - 1)
        connection = pymysql.connect(host=HOST, port=new.port, user="ordinary", database="bank")
        aged = partial(common_pb2.AppHeld, age_ms=age_ms)
        with patch.object(common_pb2, "AppHeld", wraps=aged) as held:
            with self.client.transaction(connections={"bank": connection}):
                connection.cursor().execute(insert("early"))
        held.assert_called()
        self.assertEqual(new.value("SELECT COUNT(*) FROM entries WHERE id = 'early'"), 1)

    def there_and_back(self, kind: Type[Server], user: str) -> None:
        if kind is Mysql and not os.getenv("ASSENT_MYSQL"):
            self.skipTest("the MySQL server could not be fetched")
        cleanup = self.enterContext(ExitStack())
        self.ledger, first = Postgresql(cleanup), kind(cleanup)
        second = kind(cleanup, first)
        self.deploy(first, user)
        self.switch(first, second, _STAGE_SECONDS)
        self.switch(second, first, 0)  # Too quick for the agent's periodic checks.
        for application in self.applications:
            application.finish()
        self.check_books(first, second)

    def deploy(self, primary: Server, user: str) -> None:
        self.address = self.enterContext(closing(Relay(primary.port)))
        url = _url(primary, user, self.address.port)
        self.assent = self.enterContext(closing(
            Assent(url, _url(self.ledger, user, self.ledger.port))))
        self.client = self.enterContext(
            assent.Client(self.assent.coordinators, agents=self.assent.agent))
        config = {"coordinators": self.assent.coordinators, "agent": self.assent.agent, "url": url,
                  "kind": primary.kind, "port": self.address.port, "user": user}
        self.committed: List[str] = []
        self.applications = [self.enterContext(closing(Application(*variant, config)))
                             for variant in VARIANTS]
        for application in self.applications:
            primary.run(f"INSERT INTO totals VALUES ('{application.name}', 0)")
            application.start()
        self.wait_for_progress()

    def assert_no_failed_run(self) -> None:
        failures = [f"{one.name}: {one.failure}" for one in self.applications if one.failure]
        if failures:
            self.fail("\n".join(failures))

    def wait_for_progress(self) -> None:
        for one, goal in [(one, len(one.committed) + 5) for one in self.applications]:
            wait_until(f"{one.name} commits", lambda: one.failure or len(one.committed) >= goal,
                       2 * HANG_TIMEOUT)
        self.assert_no_failed_run()

    def prepare(self) -> assent.Transaction:
        with assent.detached():
            tx = self.client.transaction(timeout=5 * HANG_TIMEOUT, wait_applied=False)
            tx.begin()
            for resource in ("bank", "ledger"):
                tx.execute(resource, insert(tx.gtrid), last=True)
        return tx

    def decide(self, committing: assent.Transaction, aborting: assent.Transaction) -> None:
        committing.commit()
        self.committed.append(committing.gtrid)
        aborting.rollback()

    def switch(self, old: Server, new: Server, stage_seconds: float) -> None:
        during, after = [(self.prepare(), self.prepare()) for _ in range(2)]
        old.demote()
        self.decide(*during)
        time.sleep(max(stage_seconds, 1))  # The procedure asks for one second.
        if stage_seconds:
            self.address.refuse_connections()
            time.sleep(stage_seconds)
            self.address.lead_to(new.port)
            time.sleep(stage_seconds)
        new.promote(old)
        inherited = new.prepared()
        self.assertGreaterEqual(len(inherited), len(after))
        self.address.lead_to(new.port)
        self.wait_for_progress()
        self.decide(*after)
        wait_until("the inherited branches have ended", lambda: not inherited & new.prepared())
        old.follow(new)
        self.wait_for_progress()

    def check_books(self, primary: Server, replica: Server) -> None:
        self.assert_no_failed_run()
        wait_until("nothing is prepared", lambda: not primary.prepared() | self.ledger.prepared())
        wait_until("the replica has caught up", lambda: replica.has_replayed(primary))
        self.assertEqual(replica.prepared(), set())
        entries = set(self.committed).union(*(one.committed for one in self.applications))
        totals: Dict[str, int] = {one.name: len(one.committed) for one in self.applications}
        for server in (primary, replica, self.ledger):
            self.assertEqual({entry for entry, in server.run("SELECT id FROM entries")}, entries)
        for server in (primary, replica):
            self.assertEqual(dict(server.run("SELECT worker, n FROM totals")), totals)
        wait_until("every transaction has ended",
                   lambda: self.assent.metric("assent_transactions_unfinished") == [0])
        self.assertEqual(self.assent.metric("assent_heuristic_outcomes_total"), [0])
