"""A new cluster on the tables and routines that 83dad9e left in PostgreSQL and MariaDB, or in MySQL
if ASSENT_MYSQL names a server's folder. make_tables_sample.py describes the sample."""
import json
import os
import subprocess
import time
import unittest
from contextlib import ExitStack, closing
from typing import Any, Dict, List

from assent_testkit.databases.mysql import Mysql
from assent_testkit.outbox.cluster import service_of
from assent_testkit.outbox.databases import DRIVER_ERRORS, Database, StepRefused, start_databases
from assent_testkit.programs import ROOT
from assent_testkit.waiting import wait_until
from tables_cluster import MYSQL, TablesCluster

ARCHIVE = ROOT / "tests/testdata/released/83dad9e/tables.tar.xz"
TIMES = {"outbox": "created_ms", "inbox": "updated_ms", "blocks": "until_ms", "keys": "used_ms"}


def read(name: str) -> str:
    return subprocess.check_output(["tar", "-xOf", ARCHIVE, name], encoding="utf-8")


def load(database: Database) -> Any:
    """Moves the dump's times to the present, since agents delete old inbox entries."""
    expected = json.loads(read(f"{database.server.kind}.json"))
    database.run_script(read(f"{database.server.kind}.sql"))
    age = int(1000 * time.time()) - expected["saved_ms"]
    database.server.run(*(f"UPDATE {database.tables}{table} SET {column} = {column} + {age}"
                          for table, column in TIMES.items()))
    return expected


class StoredTables(unittest.TestCase):
    bed: TablesCluster
    expected: Dict[str, Any]

    @classmethod
    def setUpClass(cls) -> None:
        cleanup = cls.enterClassContext(ExitStack())
        databases = ({MYSQL: Database(cleanup, MYSQL, Mysql(cleanup))} if os.getenv("ASSENT_MYSQL")
                     else start_databases(cleanup))
        cls.bed = TablesCluster(databases)
        cleanup.callback(cls.bed.close)
        cls.expected = {resource: load(database) for resource, database in databases.items()}
        cleanup.enter_context(cls.bed)

    def wait_for_backlog(self, resource: str, count: int) -> None:
        wait_until(f"{resource} has at most {count} messages", lambda: (
            self.bed.databases[resource].count("outbox WHERE destination LIKE 'events%'") <= count))

    def assert_delivered(self, resource: str, messages: List[Any]) -> None:
        """Only messages with the same key have an order, which the stable sort keeps."""
        requests = sorted(self.bed.received(f"/{resource}/events"),
                          key=lambda one: one.headers.get("assent-key", ""))
        messages = sorted(messages, key=lambda one: one["key"] or "")
        self.assertEqual([(one.headers.get("assent-key"), one.body.hex()) for one in requests],
                         [(one["key"], one["payload"]) for one in messages])
        for request, message in zip(requests, messages):
            self.assertLessEqual(message["headers"].items(), request.headers.items())
            if "id" in message:
                self.assertEqual(request.headers["webhook-id"], message["id"])

    def test_messages_are_delivered_intact_and_in_order(self) -> None:
        bed = self.bed
        for resource, expected in self.expected.items():
            with self.subTest(resource):
                *stored, sealed = expected["messages"]
                new = {"key": "order-1", "payload": b"new".hex(), "headers": {}}
                with bed.application().transaction() as tx:
                    tx.execute(resource,
                               bed.databases[resource].publish_sql("events", "order-1", "new"))
                self.assert_delivered(resource, [])

                bed.ctl("", "outbox", "resume", resource, "events")
                self.wait_for_backlog(resource, 1)
                self.assert_delivered(resource, [*stored, new])

                # This cluster does not know the outcome of the sealed message's transaction.
                bed.ctl("", "outbox", "release", resource, expected["sealed_by"],
                        "--reason", "committed")
                self.wait_for_backlog(resource, 0)
                self.assert_delivered(resource, [*stored, new, sealed])

    def test_the_inbox_deduplicates(self) -> None:
        steps = [("applied", "message", False), ("new", "message", True), ("new", "message", False),
                 ("tried", "try", False), ("tried", "confirm", True),
                 ("confirmed", "confirm", False), ("cancelled", "cancel", False)]
        for resource in self.expected:
            with self.subTest(resource):
                self.assertEqual([(id, operation, self.bed.step(resource, id, operation))
                                  for id, operation, _ in steps], steps)
                self.assertRaises(StepRefused, self.bed.step, resource, "cancelled", "try")

    def test_the_open_try_is_cancelled(self) -> None:
        for resource, database in self.bed.databases.items():
            with self.subTest(resource):
                service = service_of(resource)
                wait_until("the try has ended",
                           lambda: not database.count(f"outbox WHERE destination = '{service}'"))
                self.assertEqual(
                    [json.loads(one.body) for one in self.bed.received(f"/service/{service}")],
                    [{**self.expected[resource]["try"], "operation": "cancel"}])


class UpgradedTables(StoredTables):
    """The same rows, and the released routines, after `resource init --upgrade`."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for resource in cls.bed.databases:
            for _ in range(2):
                cls.bed.ctl("", "resource", "init", resource, "--outbox", "--upgrade")

    def test_new_fields_are_accepted_and_a_released_relay_cannot_read(self) -> None:
        for resource, database in self.bed.databases.items():
            with self.subTest(resource), closing(database.connect()) as connection:
                released = database.publish_sql("events", "key", "{}", '{"__TypeId__": "Order"}')
                connection.cursor().execute(released.replace("publish", "publish_message")[:-1]
                                            + ", 'text/plain', NULL, NULL, FALSE)")
                with self.assertRaisesRegex(DRIVER_ERRORS, "column"):
                    connection.cursor().execute(f"SELECT b.id FROM {database.tables}blocks b")
