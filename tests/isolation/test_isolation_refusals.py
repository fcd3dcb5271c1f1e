"""Servers that lack isolation, and callers that lack a grant."""
import os
import unittest
from pathlib import Path
from contextlib import closing
from typing import Any, List

import assent
from assent_testkit.policies import policy
from assent_testkit.testbed import Daemon, Testbed, insert, stored_in, unique
from assent_testkit.waiting import wait_until
from list_stores import MARIADB, PG, stores

_RELEASED = os.getenv("ASSENT_RELEASED_BIN", "")
_BOTH = [PG, MARIADB]


def write(client: assent.Client, resources: List[str], /, **options: Any) -> str:
    """Returns the new entry."""
    entry = unique()
    client.run(lambda tx: [tx.execute(one, insert(entry)) for one in resources], **options)
    return entry


def select(entry: str) -> str:
    return f"SELECT id FROM entries WHERE id = '{entry}'"


def snapshot_finds(client: assent.Client, resources: List[str], entry: str) -> bool:
    with client.snapshot(resources, timeout=600) as view:  # Outlasts `wait_until_clean`.
        return all(view.execute(one, select(entry)).rows for one in resources)


def wait_until_clean() -> None:
    wait_until("no transaction is open or prepared",
               lambda: not any(stores()[one].leftovers() for one in _BOTH))


def downgrade(daemon: Daemon) -> None:
    daemon.program = Path(f"{_RELEASED}/{daemon.program.name}").absolute()


@unittest.skipUnless(_RELEASED, "ASSENT_RELEASED_BIN names no released programs")
class OlderServers(unittest.TestCase):
    def setUp(self) -> None:
        stores()  # Lets the agents create their tables.
        self.bed = Testbed(tls=False)

    def expect_refusals(self, message: str) -> assent.Client:
        client = self.enterContext(self.bed).client("")
        own = self.enterContext(closing(stores()[PG].connect()))
        ways: List[Any] = [{}, {"resources": _BOTH}, {"connections": {PG: own}}]
        for options in ways:
            with self.subTest(options), self.assertRaisesRegex(assent.Error, message):
                write(client, [MARIADB, PG], isolation="serializable", **options)
        with self.assertRaisesRegex(assent.Error, message):
            snapshot_finds(client, _BOTH, "")
        self.assertEqual(stored_in(write(client, _BOTH)), _BOTH)
        return client

    def test_slow_agent(self) -> None:
        downgrade(self.bed.pg)
        client = self.expect_refusals(f"agent agent-pg of resource {PG} is too old for isolation")
        entry = write(client, [MARIADB], isolation="serializable")
        self.assertTrue(snapshot_finds(client, [MARIADB], entry))
        wait_until_clean()

    def test_slow_coordinator(self) -> None:
        downgrade(self.bed.node)
        self.expect_refusals("the coordinator is too old for isolation")
        wait_until_clean()


class Grants(unittest.TestCase):
    def setUp(self) -> None:
        stores()  # Lets the agents create their tables.
        self.bed = self.enterContext(Testbed(policy({
            "service.teller": {"write": _BOTH}, "service.reports": {"read": _BOTH}})))
        self.addCleanup(wait_until_clean)
        self.entry = write(self.bed.client("teller"), _BOTH, isolation="serializable")

    def test_slow_serializable(self) -> None:
        def run(caller: str, resource: str, sql: str, read_only: bool = True) -> Any:
            def work(tx: assent.Transaction) -> Any:
                tx.open(resource, read_only=read_only)
                return tx.execute(resource, sql).scalar()

            return self.bed.client(caller).run(work, isolation="serializable")

        read = select(self.entry)
        self.assertEqual(run("reports", PG, read), self.entry)
        self.assertEqual(run("billing", MARIADB, read), self.entry)
        with self.assertRaisesRegex(assent.Error, f"needs a write grant for resource {MARIADB}"):
            run("reports", MARIADB, read)
        with self.assertRaisesRegex(assent.Error, "read-only transaction"):
            run("reports", PG, insert(unique()))
        for resource in _BOTH:
            with self.assertRaisesRegex(assent.Error, rf'missing write = \["{resource}"\]'):
                run("reports", resource, read, read_only=False)

    def test_slow_snapshot(self) -> None:
        self.assertTrue(snapshot_finds(self.bed.client("reports"), _BOTH, self.entry))
        for caller, granted, other in (("shop", PG, MARIADB), ("billing", MARIADB, PG)):
            client = self.bed.client(caller)
            self.assertTrue(snapshot_finds(client, [granted], self.entry))
            with self.assertRaisesRegex(assent.Error, rf'Begin: missing read = \["{other}"\]'):
                snapshot_finds(client, _BOTH, self.entry)
