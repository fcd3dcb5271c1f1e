"""The agent lacks a privilege on the commit order table."""
import unittest
from contextlib import suppress
from typing import Any

import assent
from assent_testkit.testbed import enum_name, insert, unique
from assent_testkit.waiting import wait_until
from list_cluster import ListCluster
from list_stores import MARIADB, PG, THIRD, stores


class MissingPrivilege(unittest.TestCase):
    def check(self, resource: str, privilege: str, remedy: str) -> None:
        server = stores()[resource].server
        with ListCluster(1) as cluster:
            client = cluster.client("")

            def examine(call: str, **fields: Any) -> Any:
                reply = cluster.node.call("", call, **fields)
                found, = (check for one in reply.examinations for check in one.checks
                          if check.name == "serializable")
                return found

            def write(**options: Any) -> None:
                client.run(lambda tx: tx.execute(resource, insert(unique())), **options)

            def accepted() -> bool:
                with suppress(assent.Error):  # The agent repeats a refusal until its next attempt.
                    write(isolation="serializable")
                    return True
                return False

            examine("InitResource", resource=resource)
            if resource == PG:
                target, grantees = "assent_guard.commit_order", "ordinary"
                if privilege == "INSERT":
                    grantees += ", PUBLIC"
            else:
                # The privilege covers the whole database, so the other tables need their own.
                target, grantees = "bank.*", "ordinary"
                server.run(*(f"GRANT {privilege} ON {table} TO {grantees}"
                             for table in ("entries", "assent_witness")))
            server.run(f"REVOKE {privilege} ON {target} FROM {grantees}")
            try:
                found = examine("Examine", resources=[resource])
                self.assertRegex(enum_name(found, "level"), "ADVICE$")
                self.assertIn(remedy, found.remedy)
                with self.assertRaisesRegex(assent.Error, remedy):
                    write(isolation="serializable")
                write()

                server.run(remedy if resource == PG else
                           f"GRANT SELECT, INSERT, DELETE ON assent_commit_order TO {grantees}")
                self.assertIn("the agent can use", examine("Examine", resources=[resource]).found)
                wait_until("a serializable transaction commits", accepted)
                if resource != PG:
                    server.run(f"REVOKE ALL ON assent_commit_order FROM {grantees}")
            finally:
                server.run(f"GRANT {privilege} ON {target} TO {grantees}")
            cluster.wait_until_clean()

    def check_each(self, resource: str, remedy: str) -> None:
        for privilege in ("DELETE", "INSERT"):
            with self.subTest(privilege):
                self.check(resource, privilege, remedy)

    def test_slow_postgresql(self) -> None:
        self.check_each(
            PG, 'GRANT SELECT, INSERT, DELETE ON assent_guard.commit_order TO "ordinary"')

    def test_slow_mariadb(self) -> None:
        self.check_each(MARIADB, "grant SELECT, INSERT and DELETE on the table")

    def test_slow_mysql(self) -> None:
        self.check_each(THIRD, "grant SELECT, INSERT and DELETE on the table")
