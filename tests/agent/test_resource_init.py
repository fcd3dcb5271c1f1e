"""`assentctl resource init` without options."""
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Dict

import psycopg2
from assent_testkit.ports import HOST
from assent_testkit.testbed import Testbed, databases
from assent_testkit.waiting import wait_until


class ResourceInit(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(Testbed(tls=False))

    def init(self, resource: str) -> Dict[str, str]:
        """Must exit with 0. Returns the level of each check."""
        examination, = self.bed.ctl_json("", "resource", "init", resource)["examinations"]
        return {one["name"]: one["level"] for one in examination["checks"]}

    def test_a_witness_is_optional(self) -> None:
        databases()["bank_my"].run("GRANT ALL ON bank.assent_commit_order TO ordinary")
        levels = self.init("bank_my")
        self.assertEqual((levels["witness"], levels["serializable"]), ("ADVICE", "OK"))

    def test_another_agent_creates_the_table_concurrently(self) -> None:
        database = databases()["bank_pg"]
        database.run("GRANT CREATE ON DATABASE bank TO ordinary",
                     "DROP SCHEMA IF EXISTS assent_guard CASCADE")
        self.addCleanup(database.run, "DROP SCHEMA IF EXISTS assent_guard CASCADE")
        other = psycopg2.connect(host=HOST, port=database.port, user="ordinary", dbname="bank")
        with ThreadPoolExecutor() as pool, closing(other):
            other.cursor().execute(
                "CREATE SCHEMA assent_guard; CREATE TABLE assent_guard.commit_order ()")
            levels = pool.submit(self.init, "bank_pg")
            wait_until("the agent waits for the schema",
                       lambda: database.run("SELECT 1 FROM pg_locks WHERE NOT granted"))
            other.commit()
        self.assertEqual(levels.result()["serializable"], "OK")
