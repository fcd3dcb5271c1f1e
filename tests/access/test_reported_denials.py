"""`policy check` also lists the denials that a database or an adapter enforces."""
import unittest
from contextlib import suppress
from functools import partial
from typing import Set

import assent
from assent_testkit.policies import policy
from assent_testkit.testbed import Testbed, databases, insert, stored_in, unique
from assent_testkit.waiting import wait_until

READER = {"service.reports": {"read": ["bank_*"]}}


def listed(bed: Testbed) -> Set[str]:
    servers = bed.ctl_json("anna", "policy", "check", exits=[0, 3])["servers"]
    return {one["missing"] for server in servers for one in server["denials"]}


def write_grant(resource: str) -> str:
    return f'write = ["{resource}"] in [service.reports]'


def select(resource: str, tx: assent.Transaction) -> None:
    tx.open(resource, read_only=True)
    tx.execute(resource, "SELECT 1")


class ReportedDenials(unittest.TestCase):
    def test_a_write_in_the_batch_of_a_reader(self) -> None:
        bed, entry = self.enterContext(Testbed(policy(READER))), unique()
        for sql, denials in (("SELECT 1", set()), ("SELECT no_such_column", set()),
                             (insert(entry), set(map(write_grant, bed.agents)))):
            for resource in bed.agents:
                bed.node.call("reports", "Batch", statements=[{"resource": resource, "sql": sql}])
            self.assertEqual(listed(bed), denials)
        self.assertEqual(stored_in(entry), [])

    def test_a_serializable_read_that_needs_a_write_grant(self) -> None:
        databases()["bank_pg"].run("GRANT CREATE ON DATABASE bank TO ordinary")
        databases()["bank_my"].run("GRANT ALL ON bank.assent_commit_order TO ordinary")
        bed = self.enterContext(Testbed())
        for mode, readable in (("report", {"bank_pg", "bank_my"}), ("enforce", {"bank_pg"})):
            bed.apply(policy(READER, mode))
            client, read = bed.client("reports"), set()
            for resource in bed.agents:
                with suppress(assent.InvalidArgument):
                    client.run(partial(select, resource), isolation="serializable")
                    read.add(resource)
            self.assertEqual(read, readable)
            self.assertEqual(bed.pg.denials(mode), 0)
            self.assertEqual(wait_until("the agent reports", lambda: listed(bed)),
                             {write_grant("bank_my")})
        wait_until("the guards are removed", lambda: not databases()["bank_pg"].prepared())
